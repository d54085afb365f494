/**
 * Job: reads batches and indexes from any {@code RemoteStorageManager}, checks them, and downloads
 * ahead of sequential readers into a bounded cache on disk.
 *
 * <p>Start reading at: {@link io.tidelog.tiered.read.RemoteReader}.
 *
 * <p>Uses: disk, objectstore, record, record.compress, storage.runtime, storage.scan,
 * storage.segment, tiered.layout.
 *
 * <p>Threads: {@code tidelog-remote-read-N} run the reads, and {@code tidelog-remote-ahead-N}
 * download ahead of them. A read waits only for a download that is running.
 */
package io.tidelog.tiered.read;
