/**
 * Job: applies the metadata image to the local partition logs, and gives handlers and coordinators
 * each {@link io.tidelog.replica.Partition} in its role. In a cluster it also gives each local
 * replica its role.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.replica.CombinedNode}, then {@link
 * io.tidelog.replica.MetadataCache}. {@code MetadataPublisher} fills it on a single node, and
 * {@link io.tidelog.replica.ReplicaManager} in a cluster.
 *
 * <p>Uses: config, controller, disk, healing, metadata, metrics, record, replication, security.acl,
 * storage.append, storage.checkpoint, storage.config, storage.epoch, storage.heal, storage.ids,
 * storage.log, storage.loss, storage.producer, storage.replica, storage.runtime, storage.scan,
 * storage.store, storage.tier, storage.view, Kafka's image classes, slf4j.
 *
 * <p>Threads: any thread may read the cache. After startup only the controller's thread changes it
 * and calls its listeners. In a cluster the metadata thread does, under the replica manager's lock,
 * and a background thread drives the leaders' timers.
 */
package io.tidelog.replica;
