package io.tidelog.handler.fetch;

import io.tidelog.storage.view.ReadUpTo;
import org.jspecify.annotations.NullMarked;

/**
 * Who fetches, as far as that decides which changes of a log concern it.
 *
 * @param replicaId negative unless a follower fetches
 * @param awaitsCommits whether a new high watermark alone wakes a waiting fetch
 */
@NullMarked
record FetchReader(ReadUpTo bound, int replicaId, long brokerEpoch, boolean awaitsCommits) {
  static final FetchReader UNCOMMITTED = new FetchReader(ReadUpTo.HIGH_WATERMARK, -1, -1, true);
  static final FetchReader COMMITTED = new FetchReader(ReadUpTo.LAST_STABLE_OFFSET, -1, -1, true);
  static final FetchReader HEALING = new FetchReader(ReadUpTo.LOG_END, -1, -1, true);

  boolean isFollower() {
    return replicaId >= 0;
  }

  // The generated methods are slow until the optimizing compiler has inlined their handles.
  @Override
  public boolean equals(Object other) {
    return other instanceof FetchReader reader
        && bound == reader.bound
        && replicaId == reader.replicaId
        && brokerEpoch == reader.brokerEpoch
        && awaitsCommits == reader.awaitsCommits;
  }

  @Override
  public int hashCode() {
    return replicaId;
  }
}
