/**
 * Job: the four delegation token APIs: who may call them, and their responses.
 *
 * <p>Start reading at: {@link io.tidelog.handler.token.TokenApis}.
 *
 * <p>Uses: config, controller, handler.common, protocol, replica, security.acl, storage.runtime,
 * storage.store, Kafka's message classes, slf4j.
 *
 * <p>Threads: changes complete on the controller's thread. Listing tokens and the periodic removal
 * of expired ones run on a background thread.
 */
package io.tidelog.handler.token;
