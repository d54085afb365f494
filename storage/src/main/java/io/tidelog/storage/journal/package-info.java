/**
 * Job: makes the small tails of many logs durable with one sync, and puts them back into their
 * segments after a power cut.
 *
 * <p>Start reading at: {@link io.tidelog.storage.journal.Journal}. {@link
 * io.tidelog.storage.journal.JournalReplay} runs at startup.
 *
 * <p>Uses: disk, record, storage.checkpoint, storage.ids, storage.pace, storage.runtime.
 *
 * <p>Threads: any thread may ask for a round. The rounds of a data directory run one at a time.
 */
package io.tidelog.storage.journal;
