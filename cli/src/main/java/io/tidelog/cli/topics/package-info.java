/**
 * Job: {@code tidelog topics}.
 *
 * <p>Start reading at: {@link io.tidelog.cli.topics.TopicsCommand}.
 *
 * <p>Uses: text, cli.client, cli.terminal, Kafka's clients, picocli.
 *
 * <p>Threads: the main thread.
 */
@Internal
package io.tidelog.cli.topics;

import io.tidelog.disk.Internal;
