/**
 * Job: the options with which the offline commands find a remote store.
 *
 * <p>Start reading at: {@link io.tidelog.cli.remote.RemoteOptions}.
 *
 * <p>Uses: cli.terminal, config, disk, metadata.repair, storage.tools.verify, tiered.inspect,
 * picocli.
 *
 * <p>Threads: none.
 */
package io.tidelog.cli.remote;
