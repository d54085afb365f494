package io.tidelog.cli.cluster;

import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.terminal.CommandException;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;

/** Reports what the running moves wait for, and gives up on a broker that does not return. */
final class MoveWatch {
  private static final long REMINDER_NS = TimeUnit.MINUTES.toNanos(1);
  private static final int MAX_NAMES = 3;

  private final int waitSeconds;
  private final LongSupplier nanoClock;
  private final Consumer<String> notes;

  /** By stopped broker, since when a move has needed it. */
  private final Map<Integer, Long> neededSinceNs = new HashMap<>();

  private Set<TopicPartition> moving = Set.of();
  private long lastNewsNs;

  MoveWatch(int waitSeconds, LongSupplier nanoClock, Consumer<String> notes) {
    this.waitSeconds = waitSeconds;
    this.nanoClock = nanoClock;
    this.notes = notes;
  }

  /**
   * Takes the moves that are under way and the ids of the running brokers.
   *
   * @throws CommandException if a move has needed a stopped broker for too long
   */
  void check(Map<TopicPartition, Move> moves, List<Integer> running) {
    long nowNs = nanoClock.getAsLong();
    Set<Integer> needed = new TreeSet<>();
    moves.values().forEach(move -> needed.addAll(move.stoppedBrokers(running)));
    neededSinceNs.keySet().retainAll(needed);
    for (int id : needed) {
      Long sinceNs = neededSinceNs.putIfAbsent(id, nowNs);
      if (sinceNs == null) {
        notes.accept(
            "Waiting up to %d s for broker %d, which is not running, to move %s."
                .formatted(waitSeconds, id, names(needing(id, moves, running))));
      } else if (nowNs - sinceNs >= TimeUnit.SECONDS.toNanos(waitSeconds)) {
        throw CommandException.failed(
            "Broker %d is not running, so %s cannot move. Start it, or run tidelog cluster cancel-moves. Then run this command again."
                .formatted(id, names(needing(id, moves, running))));
      }
    }
    if (!moving.equals(moves.keySet()) || !needed.isEmpty()) {
      moving = Set.copyOf(moves.keySet());
      lastNewsNs = nowNs;
    } else if (!moving.isEmpty() && nowNs - lastNewsNs >= REMINDER_NS) {
      lastNewsNs = nowNs;
      notes.accept("Waiting for the new replicas of " + names(moving) + " to join the ISR.");
    }
  }

  private static List<TopicPartition> needing(
      int broker, Map<TopicPartition, Move> moves, List<Integer> running) {
    return moves.keySet().stream()
        .filter(partition -> moves.get(partition).stoppedBrokers(running).contains(broker))
        .toList();
  }

  /** The first few partitions, users' topics first, and the number of the others. */
  static String names(Collection<TopicPartition> partitions) {
    return partitions.stream()
            .sorted(
                Comparator.comparing((TopicPartition each) -> Topic.isInternal(each.topic()))
                    .thenComparing(Partitions.ORDER))
            .limit(MAX_NAMES)
            .map(TopicPartition::toString)
            .collect(Collectors.joining(", "))
        + (partitions.size() > MAX_NAMES
            ? " and " + (partitions.size() - MAX_NAMES) + " more"
            : "");
  }
}
