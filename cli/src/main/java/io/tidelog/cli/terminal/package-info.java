/**
 * Job: what commands share: where they read and write, how they end, how results, bytes and
 * progress look.
 *
 * <p>Start reading at: {@link io.tidelog.cli.terminal.Streams}, then {@link
 * io.tidelog.cli.terminal.CommandException}.
 *
 * <p>Uses: protocol, text.
 *
 * <p>Threads: one.
 */
@Internal
package io.tidelog.cli.terminal;

import io.tidelog.disk.Internal;
