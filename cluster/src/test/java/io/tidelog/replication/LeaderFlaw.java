package io.tidelog.replication;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.metadata.PartitionRegistration;

/** A leader that lacks one rule. The simulation must fail with each of them. */
public enum LeaderFlaw {
  IGNORES_PROPOSED_MEMBERS,
  IGNORES_MEMBERS_BEING_REMOVED,
  COMMITS_BELOW_MIN_ISR,
  NEVER_COUNTS_AN_ADDED_REPLICA,
  ADMITS_BELOW_HIGH_WATERMARK,
  ADMITS_BELOW_EPOCH_START,
  PROPOSES_WITHOUT_BROKER_EPOCH,
  TRUSTS_FETCHES_OF_OLD_BROKER_EPOCHS,
  FORGETS_A_REJECTED_MEMBER,
  ADOPTS_OLDER_METADATA,
  COUNTS_ITS_UNSYNCED_RECORDS;

  private static final PartitionRegistration ANY_STATE =
      new PartitionRegistration(new PartitionRecord());

  /** Gives a running leader these rules, with the state of its own. A second call has no effect. */
  public void injectInto(Leader leader) {
    try {
      Field rules = Leader.class.getDeclaredField("rules");
      rules.setAccessible(true);
      if (!(rules.get(leader) instanceof Flawed)) {
        rules.set(leader, copyOf((LeaderRules) rules.get(leader)));
      }
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("The fields of Leader have changed", e);
    }
  }

  private Flawed copyOf(LeaderRules sound) throws ReflectiveOperationException {
    Field host = LeaderRules.class.getDeclaredField("host");
    host.setAccessible(true);
    Flawed copy =
        new Flawed(
            new LeaderRules.Start(0, ANY_STATE, 1, 0, 0, (LeaderHost) host.get(sound)), this);
    for (Field field : LeaderRules.class.getDeclaredFields()) {
      if (!Modifier.isStatic(field.getModifiers())) {
        field.setAccessible(true);
        field.set(copy, field.get(sound));
      }
    }
    return copy;
  }

  /** The methods of {@link LeaderRules} that some flaw overrides. */
  static List<String> removedRules() {
    return Arrays.stream(Flawed.class.getDeclaredMethods())
        .filter(method -> !method.isSynthetic())
        .map(Method::getName)
        .toList();
  }

  private static final class Flawed extends LeaderRules {
    private final LeaderFlaw flaw;
    private final Set<Replica> added = new HashSet<>();

    Flawed(Start start, LeaderFlaw flaw) {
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
    boolean countsForMinIsr(Replica follower) {
      if (flaw == NEVER_COUNTS_AN_ADDED_REPLICA && follower.isFirstCopy) {
        added.add(follower);
      }
      return super.countsForMinIsr(follower) && !added.contains(follower);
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
    boolean mayJoinLate(Replica follower) {
      return flaw != FORGETS_A_REJECTED_MEMBER && super.mayJoinLate(follower);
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
