/**
 * Job: segments as objects, in the layout of Aiven's plugin, behind Kafka's {@code
 * RemoteStorageManager}. With the package objectstore it is also the plugin for Apache Kafka, so it
 * must not use the engine.
 *
 * <p>Start reading at: {@link io.tidelog.tiered.layout.TidelogRemoteStorageManager}, then {@link
 * io.tidelog.tiered.layout.Manifest}.
 *
 * <p>Uses: objectstore, disk.
 *
 * <p>Threads: none of its own. Every call blocks its caller, and any number may run at once.
 */
package io.tidelog.tiered.layout;
