/**
 * Job: a broker's side of KRaft: registration and heartbeats, applying metadata, forwarding, ISR
 * proposals, producer ids, directory assignments, the hand-over for a hung disk, and the clients of
 * a leader that is cut off.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.cluster.broker.KraftControl}.
 *
 * <p>Uses: broker.node, cluster.net, cluster.raft, config, controller, disk, metadata, protocol,
 * replica, replication, storage.heal, storage.ids, storage.log, storage.pace, storage.runtime,
 * storage.store, storage.view, Kafka's image and request classes, slf4j.
 *
 * <p>Threads: metadata is applied on the loader's thread. Responses arrive on the threads of the
 * senders, and retries start on the timer. The threads for syncs probe the voters' ports.
 */
package io.tidelog.cluster.broker;
