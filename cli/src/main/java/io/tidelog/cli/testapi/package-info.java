/**
 * Job: keeps the test API away from real data, and has the commands that call it.
 *
 * <p>Start reading at: {@link io.tidelog.cli.testapi.TestDirectories}.
 *
 * <p>Uses: broker, cli.client, cli.terminal, config, disk, faults, feature, health, storage.store,
 * picocli.
 *
 * <p>Threads: the thread that starts or resets the node, or that runs the command.
 */
package io.tidelog.cli.testapi;
