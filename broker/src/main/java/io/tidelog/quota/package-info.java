/**
 * Job: enforces client quotas and connection limits, and keeps them in step with the metadata
 * image.
 *
 * <p>Start reading at: {@link io.tidelog.quota.Quotas}, then {@code MeteredRequest} for requests
 * and {@code ConnectionQuotas} for connections.
 *
 * <p>Uses: config, net, protocol, replica, storage.limit, Kafka's image and message classes, slf4j.
 *
 * <p>Threads: none of its own. The controller's thread replaces the limits. Event loops, and
 * threads that complete a response, record usage under short locks.
 */
package io.tidelog.quota;
