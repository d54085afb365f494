/**
 * Job: prints the contents of the files in a data directory, valid or corrupt, without a broker.
 *
 * <p>Start reading at: {@link io.tidelog.cli.dump.DumpCommand}, then {@link
 * io.tidelog.cli.dump.LogDump}.
 *
 * <p>Uses: cli.decode, cli.remote, cli.terminal, config, disk, inspect, record, record.compress,
 * storage.checkpoint, storage.ids, storage.journal, storage.producer, storage.scan,
 * storage.segment, storage.tools.explain, storage.txn, tiered.inspect, tiered.metadata, picocli.
 *
 * <p>Threads: one.
 */
package io.tidelog.cli.dump;
