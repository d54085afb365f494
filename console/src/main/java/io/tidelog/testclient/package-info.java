/**
 * Job: sends, reads and waits for a test, inside the broker. The embedded broker and the test API
 * share it.
 *
 * <p>Start reading at: {@link io.tidelog.testclient.LocalClient}.
 *
 * <p>Uses: activity, broker.node, config, console.backend, disk, feature, lag, metadata, protocol,
 * record, record.compress, replica, security.acl, storage.segment, storage.text, storage.view,
 * Kafka's clients.
 *
 * <p>Threads: a call waits on its caller's thread, and reads and writes on a thread of the broker.
 */
package io.tidelog.testclient;
