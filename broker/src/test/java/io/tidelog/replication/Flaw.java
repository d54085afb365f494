package io.tidelog.replication;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/** A leader that lacks one rule. The simulation must fail with each of them. */
enum Flaw {
  NONE,
  IGNORES_PROPOSED_MEMBERS,
  IGNORES_MEMBERS_BEING_REMOVED,
  COMMITS_BELOW_MIN_ISR,
  ADMITS_BELOW_HIGH_WATERMARK,
  ADMITS_BELOW_EPOCH_START,
  PROPOSES_WITHOUT_BROKER_EPOCH,
  TRUSTS_FETCHES_OF_OLD_BROKER_EPOCHS,
  TAKES_ANY_ERROR_FOR_A_REJECTION,
  ADOPTS_OLDER_METADATA,
  COUNTS_ITS_UNSYNCED_RECORDS,
  IGNORES_DIVERGENCE,
  ACKNOWLEDGES_BY_OFFSET_ALONE;

  LeaderRules rules(LeaderRules.Start start) {
    return this == NONE ? new LeaderRules(start) : new Flawed(start, this);
  }

  /** The methods of {@link LeaderRules} that some flaw overrides. */
  static List<String> removedRules() {
    return Arrays.stream(Flawed.class.getDeclaredMethods())
        .filter(method -> !method.isSynthetic())
        .map(Method::getName)
        .toList();
  }

  private static final class Flawed extends LeaderRules {
    private final Flaw flaw;

    Flawed(Start start, Flaw flaw) {
      super(start);
      this.flaw = flaw;
    }

    @Override
    boolean isElectable(Replica follower) {
      return switch (flaw) {
        case IGNORES_PROPOSED_MEMBERS -> follower.isInIsr;
        case IGNORES_MEMBERS_BEING_REMOVED -> follower.isProposed;
        default -> super.isElectable(follower);
      };
    }

    @Override
    boolean mayCommit() {
      return flaw == COMMITS_BELOW_MIN_ISR || super.mayCommit();
    }

    @Override
    boolean hasHighWatermark(Replica follower) {
      return flaw == ADMITS_BELOW_HIGH_WATERMARK || super.hasHighWatermark(follower);
    }

    @Override
    boolean hasEpochStart(Replica follower) {
      return flaw == ADMITS_BELOW_EPOCH_START || super.hasEpochStart(follower);
    }

    @Override
    long epochToPropose(Replica follower) {
      return flaw == PROPOSES_WITHOUT_BROKER_EPOCH ? -1 : super.epochToPropose(follower);
    }

    @Override
    boolean isStale(Replica follower, long brokerEpoch) {
      return flaw != TRUSTS_FETCHES_OF_OLD_BROKER_EPOCHS && super.isStale(follower, brokerEpoch);
    }

    @Override
    boolean isRejection(Errors error) {
      return flaw == TAKES_ANY_ERROR_FOR_A_REJECTION || super.isRejection(error);
    }

    @Override
    boolean isNewer(int otherPartitionEpoch) {
      return flaw == ADOPTS_OLDER_METADATA || super.isNewer(otherPartitionEpoch);
    }

    @Override
    long ownOffset(long endOffset, long durableEnd) {
      return flaw == COUNTS_ITS_UNSYNCED_RECORDS
          ? endOffset
          : super.ownOffset(endOffset, durableEnd);
    }
  }
}
