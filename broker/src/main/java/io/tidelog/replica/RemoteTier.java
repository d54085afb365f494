package io.tidelog.replica;

import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.RemoteEnd;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.OffsetAtTime;
import io.tidelog.storage.view.ReadUpTo;
import java.util.concurrent.CompletableFuture;

/** The remote store, as the replicas of one broker use it. Thread-safe, and no method blocks. */
public interface RemoteTier {
  /** See {@link Partition#readRemote}. */
  CompletableFuture<LogSlice> read(PartitionLog log, long offset, int maxBytes, ReadUpTo bound);

  /** See {@link Partition#searchRemote}. */
  CompletableFuture<OffsetAtTime> search(PartitionLog log, long timestampMs);

  /** See {@link Partition#lastUploaded}. */
  CompletableFuture<Long> lastUploaded(PartitionLog log);

  /** Makes an elected replica continue after the remote log, if that has records which it lacks. */
  CompletableFuture<Void> settle(PartitionLog log, int leaderEpoch);

  /**
   * The end of a remote segment that has an offset in a leader epoch, for a follower.
   *
   * @param attempt each number selects another segment, if several have the offset
   */
  CompletableFuture<RemoteEnd> endOf(PartitionLog log, int leaderEpoch, long offset, int attempt);
}
