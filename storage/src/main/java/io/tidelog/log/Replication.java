package io.tidelog.log;

import io.tidelog.log.ReplicaRole.Kind;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/**
 * What differs between the log of a single node and a replica in a cluster. It is a class, so that
 * its methods stay inside the package.
 */
@NullMarked
abstract sealed class Replication permits Replication.SingleCopy, LogReplica {
  final boolean isReplica() {
    return this instanceof LogReplica;
  }

  /** The settings that apply, given those of the topic. */
  abstract LogSettings effective(LogSettings wanted);

  abstract Kind kind();

  abstract boolean leadsIn(int leaderEpoch);

  /** Throws {@link FencedLogException} unless the log leads in the offer's epoch. */
  void admitAsLeader(Offer offer) {}

  /** Throws {@link FencedLogException} unless the log has this role. */
  void requireRole(Kind kind, int leaderEpoch) {}

  /** Makes reads correct impossible leader epochs in the segments of a view. */
  void checkEpochsIn(LogView view) {}

  /** See {@link ReplicaHost}, also for the next two. */
  void allowGaps() throws IOException {}

  void saveHighWatermark(long atLeast) throws IOException {}

  void lowerSavedHighWatermark() throws IOException {}

  /** It always leads, commits its own appends, and stores no high watermark. */
  static final class SingleCopy extends Replication {
    @Override
    LogSettings effective(LogSettings wanted) {
      return wanted;
    }

    @Override
    Kind kind() {
      return Kind.LEADER;
    }

    @Override
    boolean leadsIn(int leaderEpoch) {
      return true;
    }
  }
}
