/**
 * Job: the one model of health, for a single node and for a cluster. A {@code Survey} asks the
 * nodes for {@code Facts}, which include their {@code Views} of the cluster, and {@code Diagnosis}
 * turns those into findings, which {@code FindingGroup} groups by cause. The command, the console
 * and the metrics differ only in how they reach the nodes.
 *
 * <p>Start reading at: {@link io.tidelog.health.Facts}, then {@link io.tidelog.health.Diagnosis}.
 *
 * <p>Uses: config, controller, coordinator.txn, disk, healing, metadata, metrics, metrics.snapshot,
 * replica, replication, storage.heal, storage.ids, storage.limit, storage.log, storage.producer,
 * storage.retention, storage.runtime, storage.store, storage.text, storage.view, Kafka's message
 * and request classes.
 *
 * <p>Threads: a survey blocks its caller. A scrape starts one on {@code tidelog-health}, which ends
 * when it is idle. Nothing runs until somebody asks, except a single node's look for stalled
 * directories.
 */
package io.tidelog.health;
