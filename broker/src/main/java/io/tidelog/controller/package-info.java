/**
 * Job: turns a request and the current image into metadata records, makes them durable, and hands
 * the change to a {@link io.tidelog.controller.ChangePublisher}. It touches no partition files.
 * {@link io.tidelog.controller.ControlPlane} is what it shares with the controllers of a cluster.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.controller.Controller}, then {@code ControllerEventQueue}.
 *
 * <p>Uses: config, disk, metadata, protocol, storage.checkpoint, storage.ids, storage.limit,
 * storage.log, storage.runtime, Kafka's image classes, slf4j.
 *
 * <p>Threads: any thread may submit a change. One thread decides, writes and publishes all changes
 * in order and completes their futures, so no event loop waits for the disk.
 */
package io.tidelog.controller;
