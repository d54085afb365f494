/**
 * Job: prints the contents of the files in a data directory, valid or corrupt, without a broker.
 *
 * <p>Start reading at: {@link io.tidelog.cli.dump.DumpCommand}, then {@link
 * io.tidelog.cli.dump.LogDump}.
 *
 * <p>Uses: cli.remote, tiered.inspect, tiered.metadata, config, cli.decode, cli.terminal, inspect,
 * explain, log, segment, producer, checkpoint, record, record.compress, disk, picocli.
 *
 * <p>Threads: one.
 */
package io.tidelog.cli.dump;
