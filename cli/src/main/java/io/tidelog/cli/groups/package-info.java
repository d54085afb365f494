/**
 * Job: {@code tidelog groups}: members, lag, committed offsets, and the records in flight and dead
 * letters of share groups.
 *
 * <p>Start reading at: {@link io.tidelog.cli.groups.GroupsCommand}.
 *
 * <p>Uses: activity, cli.client, cli.terminal, health, inspect, lag, member, metrics, share,
 * storage.text, Kafka's clients, picocli.
 *
 * <p>Threads: the main thread.
 */
package io.tidelog.cli.groups;
