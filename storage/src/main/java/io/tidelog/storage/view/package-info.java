/**
 * Job: what a reader sees of a log: an immutable snapshot of its segments and offsets, slices of
 * those segments, and which of them are in the page cache.
 *
 * <p>Start reading at: {@link io.tidelog.storage.view.LogView}, then {@link
 * io.tidelog.storage.view.LogSlice}.
 *
 * <p>Uses: disk, storage.ids, storage.segment.
 *
 * <p>Threads: any thread may use a view. A slice belongs to its reader until that releases it.
 */
package io.tidelog.storage.view;
