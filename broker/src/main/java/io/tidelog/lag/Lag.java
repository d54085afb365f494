package io.tidelog.lag;

import io.tidelog.activity.Progress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How far a group is behind. The commands, the console, the metrics and the explanation all get
 * their numbers here.
 *
 * @param committed the group's offsets
 * @param ends the high watermarks that are known
 * @param reported the lags that the coordinator of a share group knows, which leave out the records
 *     that are finished above the start offset; empty for other groups
 */
@NullMarked
public record Lag(
    Map<TopicPartition, Long> committed,
    Map<TopicPartition, Long> ends,
    Map<TopicPartition, Long> reported) {

  public Lag(Map<TopicPartition, Long> committed, Map<TopicPartition, Long> ends) {
    this(committed, ends, Map.of());
  }

  /** An offset past the end has no lag. */
  static long between(long offset, long end) {
    return Math.max(0, end - offset);
  }

  public Lag withEnds(Map<TopicPartition, Long> known) {
    return new Lag(committed, known, reported);
  }

  /** The lag in a partition; null without a committed offset or an end offset. */
  public @Nullable Long of(TopicPartition partition) {
    if (reported.containsKey(partition)) {
      return reported.get(partition);
    }
    Long offset = committed.get(partition);
    Long end = ends.get(partition);
    return offset == null || end == null ? null : Long.valueOf(between(offset, end));
  }

  /** The sum over all partitions but the {@link #unknown} ones; null if no other is left. */
  public @Nullable Long total() {
    long sum = 0;
    boolean isKnown = false;
    for (TopicPartition partition : committed.keySet()) {
      Long lag = of(partition);
      sum += lag == null ? 0 : lag;
      isKnown |= lag != null;
    }
    return isKnown ? Long.valueOf(sum) : null;
  }

  /** The partitions that have a committed offset, and whose leader has not reported. */
  public List<TopicPartition> unknown() {
    return committed.keySet().stream().filter(partition -> of(partition) == null).toList();
  }

  /** The lag in each topic that has a committed offset. */
  public SortedMap<String, Lag> byTopic() {
    SortedMap<String, Lag> topics = new TreeMap<>();
    committed.forEach((name, offset) ->
        topics
            .computeIfAbsent(name.topic(), first -> new Lag(new HashMap<>(), ends, reported))
            .committed
            .put(name, offset));
    return topics;
  }

  /** Returns the history. */
  public List<Progress.Sample> addTo(
      Progress progress, Set<TopicPartition> assigned, long nowNanos) {
    return reading(assigned)
        .map(whole -> progress.read(whole, nowNanos))
        .orElseGet(() -> progress.history(nowNanos));
  }

  /** Empty if an end offset is unknown, because a partial sum would look like progress. */
  Optional<Progress.Reading> reading(Set<TopicPartition> assigned) {
    Map<TopicPartition, Long> own = new HashMap<>();
    for (Set<TopicPartition> names : List.of(committed.keySet(), assigned)) {
      for (TopicPartition name : names) {
        Long end = ends.get(name);
        if (end == null) {
          return Optional.empty();
        }
        own.put(name, end);
      }
    }
    long total = Objects.requireNonNullElse(total(), 0L);
    return Optional.of(new Progress.Reading(committed, assigned, own, total));
  }
}
