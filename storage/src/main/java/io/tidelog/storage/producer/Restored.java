package io.tidelog.storage.producer;

import java.util.List;

/**
 * The result of restoring a partition's producers from a snapshot.
 *
 * @param replayFrom the batches from this offset on must still be applied
 * @param dropped corrupt snapshots, which were deleted
 */
public record Restored(long replayFrom, List<CorruptSnapshotException> dropped) {}
