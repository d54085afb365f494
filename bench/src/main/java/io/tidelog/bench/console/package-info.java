/**
 * Job: measures what metrics and the console cost a broker, and how fast they respond on a large
 * one and on a large cluster.
 *
 * <p>Start reading at: {@link io.tidelog.bench.console.ConsoleBench}.
 *
 * <p>Uses: load, life, run, server, wire, result.
 *
 * <p>Threads: one for the load, and one that sends HTTP requests meanwhile.
 */
package io.tidelog.bench.console;
