/**
 * Job: {@code tidelog groups}: members, lag and committed offsets.
 *
 * <p>Start reading at: {@link io.tidelog.cli.groups.GroupsCommand}.
 *
 * <p>Uses: cli.client, cli.terminal, inspect, Kafka's clients, picocli.
 *
 * <p>Threads: the main thread.
 */
@Internal
package io.tidelog.cli.groups;

import io.tidelog.disk.Internal;
