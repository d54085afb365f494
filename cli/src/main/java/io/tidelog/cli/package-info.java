/**
 * Job: the {@code tidelog} program: finds the requested command, runs it and returns an exit code.
 * It also has the commands that start a local cluster, grow a node into one, and run the console
 * alone.
 *
 * <p>Start reading at: {@link io.tidelog.cli.Tidelog}.
 *
 * <p>Uses: broker, broker.node, cli.backup, cli.client, cli.cluster, cli.configs, cli.dump,
 * cli.explain, cli.groups, cli.records, cli.repair, cli.schemas, cli.security, cli.serve,
 * cli.terminal, cli.testapi, cli.topics, cli.transactions, cli.verify, config, console, disk,
 * feature, http.access, lag, metadata, storage.checkpoint, storage.journal, storage.text, picocli,
 * slf4j.
 *
 * <p>Threads: each command runs on the main thread. A signal is handled on a thread of the JVM.
 */
package io.tidelog.cli;
