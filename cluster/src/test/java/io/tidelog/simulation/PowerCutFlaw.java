package io.tidelog.simulation;

import io.tidelog.replica.Partition;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.loss.LossState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.internals.Topic;

/** Rules of release 0.4 with which clients do not survive an {@link OrdinaryDay}. */
enum PowerCutFlaw implements Flaw {
  /** A partition keeps a transaction that its coordinator has lost. */
  UNSYNCED_DECISIONS_HANG("A transaction waits for an operator") {
    @Override
    public Map<String, String> settings() {
      return NO_SYNC;
    }
  },

  /**
   * Both logs fall back to before an abort, and the producer's next commit includes its records.
   */
  UNSYNCED_DECISIONS_EXPOSE_AN_ABORT("which its producer did not request") {
    @Override
    public Map<String, String> settings() {
      return NO_SYNC;
    }
  },

  /** Only the coordinator syncs. */
  UNSYNCED_ABORT_MARKERS("which its producer did not request") {
    @Override
    public void afterEvent(Simulation sim, Machine machine) {
      stopSyncs(machine, topic -> !topic.equals(Topic.TRANSACTION_STATE_TOPIC_NAME));
    }
  },

  /** The share coordinator loses a partition that the group coordinator has initialized. */
  UNSYNCED_SHARE_INITIALIZATION("SHARE_FETCH failed") {
    @Override
    public void afterEvent(Simulation sim, Machine machine) {
      stopSyncs(machine, Topic.SHARE_GROUP_STATE_TOPIC_NAME::equals);
    }

    @Override
    Scenario scenario(long seed) {
      return cuts(seed, 1, Scenario.Extra.UNREPLICATED, Scenario.Extra.SHARE_GROUP);
    }
  },

  /** A lost tail counts as damage, so an elected replica waits for the broker that is down. */
  WAITS_FOR_A_LOST_TAIL("for the forced election") {
    @Override
    public void afterEvent(Simulation sim, Machine machine) {
      machine.replicas().stream()
          .map(Partition::log)
          .filter(log -> !log.isClosed() && LogHealing.of(log).end() == LossState.End.TAIL_LOST)
          .forEach(PowerCutFlaw::doubtEnd);
    }

    @Override
    Scenario scenario(long seed) {
      return cuts(seed, 3, Scenario.Extra.BROKER_STAYS_DOWN);
    }
  };

  private static final Map<String, String> NO_SYNC =
      Map.of("tidelog.transaction.sync.enable", "false");

  /** A part of the violation's message. */
  final String symptom;

  PowerCutFlaw(String symptom) {
    this.symptom = symptom;
  }

  Scenario scenario(long seed) {
    return cuts(seed, 1, Scenario.Extra.UNREPLICATED, Scenario.Extra.EVENT_TIME);
  }

  static Scenario cuts(long seed, int brokers, Scenario.Extra... extras) {
    return new Scenario(
        seed,
        brokers,
        false,
        4000,
        false,
        true,
        -1,
        4000,
        Set.of(Fault.POWER_CUT),
        EnumSet.of(Scenario.Extra.ORDINARY_DAY, extras));
  }

  static void doubtEnd(PartitionLog log) {
    try {
      LogHealing.of(log).doubtEnd();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void stopSyncs(Machine machine, Predicate<String> isChosenTopic) {
    for (Partition partition : machine.replicas()) {
      if (isChosenTopic.test(partition.topicPartition().topic())) {
        Fields.set(Fields.get(partition.log(), "appender"), "decisions", Optional.empty());
        Fields.set(Fields.get(Fields.get(partition.log(), "state"), "flusher"), "decidedEnd", 0L);
      }
    }
  }
}
