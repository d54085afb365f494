/**
 * Job: {@code tidelog serve}: gathers the settings, sets up logging, and runs a node with its
 * console until it is stopped.
 *
 * <p>Start reading at: {@link io.tidelog.cli.serve.Serving}.
 *
 * <p>Uses: broker, broker.node, cli.security, cli.terminal, cli.testapi, config, console,
 * console.metrics, disk, faults, metrics.snapshot, protocol, quota, registry, replica, testclient,
 * picocli, slf4j.
 *
 * <p>Threads: the command runs on the main thread. It also starts a short-lived thread, {@code
 * ServeWarmUp}.
 */
package io.tidelog.cli.serve;
