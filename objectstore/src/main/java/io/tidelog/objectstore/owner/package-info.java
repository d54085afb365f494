/**
 * Job: decides who may write to and delete from a location, for tiered storage and the backup. The
 * invariant: a copy of a data directory, a restored node or an empty one changes nothing there
 * until an operator has said that it replaces the original.
 *
 * <p>Start reading at: {@link io.tidelog.objectstore.owner.Ownership}.
 *
 * <p>Uses: controller, disk, metadata, objectstore, replica, storage.checkpoint, storage.runtime,
 * slf4j.
 *
 * <p>Threads: those that call the store.
 */
package io.tidelog.objectstore.owner;
