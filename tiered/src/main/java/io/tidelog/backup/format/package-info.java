/**
 * Job: the objects of a backup: restore points, and the packs that hold their batches.
 *
 * <p>Start reading at: {@link io.tidelog.backup.format.Point}, then {@link
 * io.tidelog.backup.format.Archive}.
 *
 * <p>Uses: disk, tiered.store, metadata, config, checkpoint, record, tiered.owner.
 *
 * <p>Threads: none.
 */
@Internal
package io.tidelog.backup.format;

import io.tidelog.disk.Internal;
