/**
 * Job: compares a broker's wall clock and retention settings with those of the other brokers, so
 * that one wrong clock or file deletes nothing. Each broker also uses its monotonic clock.
 *
 * <p>Start reading at: {@link io.tidelog.clock.PeerClocks}.
 *
 * <p>Uses: config, disk, feature, health, metadata, replica, security.acl, storage.config,
 * storage.ids, storage.log, storage.runtime, storage.store, storage.text, Kafka's metadata image
 * and request classes, slf4j.
 *
 * <p>Threads: the background threads ask, and a network thread records the responses. Any thread
 * may check a time.
 */
package io.tidelog.clock;
