/**
 * Job: ShareFetch and ShareAcknowledge, with their sessions. This package is internal and may
 * change.
 *
 * <p>A request first stores its acknowledgements, and then fetches. So it pins no file while it
 * waits for the share coordinator, and can use the locks that it has freed.
 *
 * <p>Start reading at: {@code ShareHandler}, then {@code ShareFetch}.
 *
 * <p>Uses: config, coordinator.share, feature, handler.common, health, metrics, protocol, replica,
 * security.acl, share, storage.limit, storage.store, Kafka's message and request classes.
 *
 * <p>Threads: a request runs on its event loop. A session may move between loops, so the sessions
 * have a lock.
 */
package io.tidelog.handler.share;
