package io.tidelog.storage.log;

import io.tidelog.storage.append.Offer;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/**
 * What differs between the log of a single node and a replica in a cluster. The package {@code
 * replica} implements it for a replica.
 */
@NullMarked
public interface Replication {
  /** The role of a log. */
  enum Kind {
    NONE,
    LEADER,
    FOLLOWER
  }

  boolean isReplica();

  /** The settings that apply, given those of the topic. */
  LogSettings effective(LogSettings wanted);

  Kind kind();

  boolean leadsIn(int leaderEpoch);

  /** The leader epoch in which a replica leads now, or -1. It is 0 for a single node. */
  int ledEpoch();

  /** Throws {@link FencedLogException} unless the log leads in the offer's epoch. */
  void admitAsLeader(Offer offer);

  /** Throws {@link FencedLogException} unless the log has this role. */
  void requireRole(Kind kind, int leaderEpoch);

  /**
   * See {@link PartitionLog#commitStatus}.
   *
   * @param highWatermark read before this call, so that a later leader cannot have set it
   */
  CommitStatus commitStatus(int leaderEpoch, long endOffset, long highWatermark);

  /** Makes reads correct impossible leader epochs in the segments of a view. */
  void checkEpochsIn(LogView view);

  /** See {@link ReplicaHost}, also for the next two. */
  void allowGaps() throws IOException;

  void saveHighWatermark(long atLeast) throws IOException;

  void lowerSavedHighWatermark() throws IOException;

  /** It always leads, commits its own appends, and stores no high watermark. */
  final class SingleCopy implements Replication {
    @Override
    public boolean isReplica() {
      return false;
    }

    @Override
    public LogSettings effective(LogSettings wanted) {
      return wanted;
    }

    @Override
    public Kind kind() {
      return Kind.LEADER;
    }

    @Override
    public boolean leadsIn(int leaderEpoch) {
      return true;
    }

    @Override
    public int ledEpoch() {
      return 0;
    }

    @Override
    public CommitStatus commitStatus(int leaderEpoch, long endOffset, long highWatermark) {
      return highWatermark >= endOffset ? CommitStatus.COMMITTED : CommitStatus.PENDING;
    }

    @Override
    public void admitAsLeader(Offer offer) {}

    @Override
    public void requireRole(Kind kind, int leaderEpoch) {}

    @Override
    public void checkEpochsIn(LogView view) {}

    @Override
    public void allowGaps() {}

    @Override
    public void saveHighWatermark(long atLeast) {}

    @Override
    public void lowerSavedHighWatermark() {}
  }
}
