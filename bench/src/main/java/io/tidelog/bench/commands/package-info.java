/**
 * Job: measures the commands and the console's search as whole processes, beside what a user would
 * run instead. Other benchmarks time the rest: {@code verify} a large segment, {@code decode}
 * schemas, {@code console} and {@code exporter} the pages and metrics, {@code registry} its routes,
 * {@code backup} the backup and the restore, {@code tiered} remote reads, and {@code library} logs.
 *
 * <p>Start reading at: the table in {@link io.tidelog.bench.commands.CommandLoads}.
 *
 * <p>Uses: result, run, server, verify, wire, and as processes bash, GNU time, kcat, curl and jq.
 *
 * <p>Threads: one; processes run one at a time.
 */
package io.tidelog.bench.commands;
