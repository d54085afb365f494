/**
 * Job: decides which segments retention deletes, and why. The decision is pure; the log applies it.
 *
 * <p>Start reading at: {@link io.tidelog.storage.retention.Retention}.
 *
 * <p>Uses: storage.config, storage.segment, storage.view.
 *
 * <p>Threads: none of its own, no state.
 */
package io.tidelog.storage.retention;
