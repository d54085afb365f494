/**
 * Job: the options with which the offline commands find a remote store.
 *
 * <p>Start reading at: {@link io.tidelog.cli.remote.RemoteOptions}.
 *
 * <p>Uses: tiered.inspect, cli.terminal, metadata.repair, verify, config, disk, picocli.
 *
 * <p>Threads: none.
 */
package io.tidelog.cli.remote;
