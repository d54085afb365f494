/**
 * Job: bounds the descriptors, index pages and memory maps of all segments, and reads an index file
 * through them.
 *
 * <p>Start reading at: {@link io.tidelog.storage.filecache.FileCache}, then {@link
 * io.tidelog.storage.filecache.IndexFile}.
 *
 * <p>Uses: disk, storage.ids, storage.scan.
 *
 * <p>Threads: all threads share a cache. An index file has one writer at a time, and any number of
 * readers.
 */
package io.tidelog.storage.filecache;
