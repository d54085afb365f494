package io.tidelog.broker;

import io.tidelog.healing.HealingRound;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.util.List;

/** Accepts the losses of a single node as an operator does, but on the caller's thread. */
final class GivenUp {
  private GivenUp() {}

  /** Gives up all that is lost in a topic, if it exists. Returns whether there was a loss. */
  static boolean allIn(TestBroker broker, String topic) throws IOException {
    boolean hasLost = false;
    for (PartitionLog log : logsOf(broker, topic)) {
      LogHealing.of(log).findDamage();
      OffsetRanges lost = LogHealing.of(log).ranges();
      if (!lost.isEmpty()) {
        HealingRound round = new HealingRound(log, List.of());
        round.restore().join();
        round.splice(lost).join();
        round.giveUp(lost);
        hasLost = true;
      }
    }
    return hasLost;
  }

  /** Lets reads pass the missing offsets of a topic, and changes no segment. */
  static void missingIn(TestBroker broker, String topic) throws IOException {
    for (PartitionLog log : logsOf(broker, topic)) {
      for (OffsetRange range : LogHealing.of(log).ranges()) {
        if (LogHealing.of(log).hasMissingIn(range)) {
          LogLosses.of(log).skip(range);
        }
      }
    }
  }

  private static List<PartitionLog> logsOf(TestBroker broker, String name) {
    return broker.topics().find(name).stream()
        .flatMap(topic -> topic.localPartitions().stream())
        .filter(partition -> !partition.isClosed())
        .map(partition -> partition.log())
        .toList();
  }
}
