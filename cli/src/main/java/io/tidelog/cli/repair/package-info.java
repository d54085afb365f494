/**
 * Job: the command that repairs a data directory that no broker uses.
 *
 * <p>Start reading at: {@link io.tidelog.cli.repair.RepairCommand}.
 *
 * <p>Uses: cli.backup, cli.terminal, cli.verify, disk, metadata.repair, storage.checkpoint,
 * storage.ids, storage.text, storage.tools.repair, storage.tools.verify, picocli.
 *
 * <p>Threads: one; a check uses threads of its own.
 */
package io.tidelog.cli.repair;
