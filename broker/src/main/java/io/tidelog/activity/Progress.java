package io.tidelog.activity;

import static io.tidelog.activity.Activity.msBetween;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Compares each reading of a group's offsets with the one before it. Not thread-safe. */
public final class Progress {
  /** Between two readings of each group, and between two samples of its history. */
  public static final long INTERVAL_MS = 10_000;

  /** How long a loss is reported. */
  public static final long LOSS_MEMORY_MS = TimeUnit.MINUTES.toMillis(10);

  private static final int MAX_SAMPLES = 60;

  /** The first samples may be a second apart, so that a new group soon has a trend. */
  private static final int QUICK_SAMPLES = 20;

  /** A record that has waited for this long is part of a backlog. */
  private static final long BACKLOG_MS = 15_000;

  /** As in Kafka's protocol. */
  private static final long NO_COMMIT = -1;

  private static final Comparator<TopicPartition> BY_INDEX =
      (a, b) -> Integer.compare(a.partition(), b.partition());

  private static final int MAX_LOSSES = 100;
  private static final int SAMPLE_FIELDS = 5;
  private static final int TOPIC_BYTES = 160;
  private static final int LOSS_BYTES = 200;

  /**
   * The group at one time.
   *
   * @param consumed the offsets that it has committed since the first sample
   * @param produced the offsets that were appended to its partitions since then
   * @param uncommitted how many of its assigned partitions have no commit
   */
  public record Sample(long agoMs, long lag, long consumed, long produced, long uncommitted) {}

  /** Offsets that a member asked for after they were deleted. All are below the start offset. */
  public record Loss(String topic, int partition, long offsets, long startOffset, long agoMs) {}

  private record Lost(long startOffset, long offsets, long atNanos) {}

  /**
   * One topic's last reading, in arrays because a group may have thousands of partitions.
   *
   * @param checkedEnds the end offsets at the last check for a backlog
   * @param hasBacklog whether the commit at that check was below the end at the check before
   */
  private record Marks(
      int[] partitions,
      long[] committed,
      long[] ends,
      long[] movedNanos,
      long[] checkedEnds,
      boolean[] hasBacklog) {
    Marks(int count) {
      this(
          new int[count],
          new long[count],
          new long[count],
          new long[count],
          new long[count],
          new boolean[count]);
    }
  }

  /**
   * A group's offsets at one time.
   *
   * @param assigned empty if the group has no members, or is in a rebalance
   * @param ends of exactly the partitions that are committed or assigned
   */
  public record Reading(
      Map<TopicPartition, Long> committed,
      Set<TopicPartition> assigned,
      Map<TopicPartition, Long> ends,
      long lag) {}

  private final Map<TopicPartition, Lost> losses = new LinkedHashMap<>(2);
  private Map<String, Marks> marks = Map.of();

  /** The fields of each sample, the oldest first. */
  private long[] samples = new long[0];

  private long consumed;
  private long produced;
  private long checkedNanos;

  /** When the group last committed records of a backlog, or when it was first seen. */
  private long workedNanos;

  public Progress(long nowNanos) {
    this.checkedNanos = nowNanos;
    this.workedNanos = nowNanos;
  }

  /** Adds a reading, and returns the history up to it. That begins with the first commit. */
  public List<Sample> read(Reading reading, long nowNanos) {
    List<Sample> history = history(nowNanos);
    add(reading, nowNanos);
    if (reading.committed.isEmpty()) {
      return List.of();
    }
    history.add(new Sample(0, reading.lag, consumed, produced, uncommitted(reading)));
    return history;
  }

  /** This runs for every group on a timer, and rarely enough to stay unoptimized. */
  public void add(Reading reading, long nowNanos) {
    boolean checks = msBetween(checkedNanos, nowNanos) >= BACKLOG_MS;
    checkedNanos = checks ? nowNanos : checkedNanos;
    Map<String, List<TopicPartition>> byTopic = new HashMap<>(2);
    for (TopicPartition name : reading.ends.keySet()) {
      byTopic.computeIfAbsent(name.topic(), first -> new ArrayList<>()).add(name);
    }
    Map<String, Marks> next = new HashMap<>(2);
    for (Map.Entry<String, List<TopicPartition>> topic : byTopic.entrySet()) {
      topic.getValue().sort(BY_INDEX);
      Marks before = marks.get(topic.getKey());
      next.put(topic.getKey(), compare(before, topic.getValue(), reading, checks, nowNanos));
    }
    marks = Map.copyOf(next);
    int count = samples.length / SAMPLE_FIELDS;
    long leastGapMs = count < QUICK_SAMPLES ? 1_000 : INTERVAL_MS - 1_000;
    if (!reading.committed.isEmpty() && (count == 0 || sampleAgoMs(nowNanos) >= leastGapMs)) {
      int from = count == MAX_SAMPLES ? SAMPLE_FIELDS : 0;
      samples = Arrays.copyOfRange(samples, from, samples.length + SAMPLE_FIELDS);
      long[] sample = {nowNanos, reading.lag, consumed, produced, uncommitted(reading)};
      System.arraycopy(sample, 0, samples, samples.length - SAMPLE_FIELDS, SAMPLE_FIELDS);
    }
  }

  private long sampleAgoMs(long nowNanos) {
    return msBetween(samples[samples.length - SAMPLE_FIELDS], nowNanos);
  }

  private static long uncommitted(Reading reading) {
    return (long) reading.ends.size() - reading.committed.size();
  }

  private Marks compare(
      Marks before, List<TopicPartition> names, Reading reading, boolean checks, long nowNanos) {
    Marks after = new Marks(names.size());
    for (int i = 0; i < names.size(); i++) {
      TopicPartition name = names.get(i);
      long offset = reading.committed.getOrDefault(name, NO_COMMIT);
      long end = reading.ends.get(name);
      int at = before == null ? -1 : Arrays.binarySearch(before.partitions, name.partition());
      after.partitions[i] = name.partition();
      after.committed[i] = offset;
      after.ends[i] = end;
      after.movedNanos[i] =
          at >= 0 && offset == before.committed[at] ? before.movedNanos[at] : nowNanos;
      after.checkedEnds[i] = at < 0 || checks ? end : before.checkedEnds[at];
      if (at < 0) {
        continue;
      }
      after.hasBacklog[i] = checks ? offset < before.checkedEnds[at] : before.hasBacklog[at];
      if (offset != before.committed[at] && before.hasBacklog[at]) {
        workedNanos = nowNanos;
      }
      if (before.committed[at] != NO_COMMIT) {
        consumed += Math.max(0, offset - before.committed[at]);
      }
      if (reading.assigned.isEmpty() || reading.assigned.contains(name)) {
        produced += Math.max(0, end - before.ends[at]);
      }
    }
    return after;
  }

  /** For how long the readings have shown no work on a backlog. */
  public long calmMs(long nowNanos) {
    return msBetween(workedNanos, nowNanos);
  }

  /** The oldest first. */
  public List<Sample> history(long nowNanos) {
    List<Sample> history = new ArrayList<>();
    for (int i = 0; i < samples.length; i += SAMPLE_FIELDS) {
      history.add(
          new Sample(
              msBetween(samples[i], nowNanos),
              samples[i + 1],
              samples[i + 2],
              samples[i + 3],
              samples[i + 4]));
    }
    return history;
  }

  private int indexOf(TopicPartition partition) {
    Marks known = marks.get(partition.topic());
    return known == null ? -1 : Arrays.binarySearch(known.partitions, partition.partition());
  }

  /** The committed offset in the last reading. */
  public OptionalLong committed(TopicPartition partition) {
    int at = indexOf(partition);
    return at < 0 || marks.get(partition.topic()).committed[at] == NO_COMMIT
        ? OptionalLong.empty()
        : OptionalLong.of(marks.get(partition.topic()).committed[at]);
  }

  /** For how long the readings have shown this committed offset, or none. */
  public long unmovedMs(TopicPartition partition, @Nullable Long committed, long nowNanos) {
    Marks known = marks.get(partition.topic());
    int at = indexOf(partition);
    return at >= 0 && known.committed[at] == Objects.requireNonNullElse(committed, NO_COMMIT)
        ? msBetween(known.movedNanos[at], nowNanos)
        : 0;
  }

  /** A skip is reported in several readings, and counts once. */
  public void lost(TopicPartition partition, Reader.Skip skip, long nowNanos) {
    Lost before = losses.get(partition);
    if (before == null ? losses.size() < MAX_LOSSES : before.startOffset < skip.startOffset()) {
      long from = before == null ? skip.offset() : Math.max(skip.offset(), before.startOffset);
      long offsets = skip.startOffset() - from + (before == null ? 0 : before.offsets);
      long atNanos = nowNanos - TimeUnit.MILLISECONDS.toNanos(skip.agoMs());
      losses.put(partition, new Lost(skip.startOffset(), offsets, atNanos));
    }
  }

  public List<Loss> losses(long nowNanos) {
    losses.values().removeIf(lost -> msBetween(lost.atNanos, nowNanos) > LOSS_MEMORY_MS);
    List<Loss> all = new ArrayList<>();
    losses.forEach((name, lost) ->
        all.add(
            new Loss(
                name.topic(),
                name.partition(),
                lost.offsets,
                lost.startOffset,
                msBetween(lost.atNanos, nowNanos))));
    return all;
  }

  long bytes() {
    long bytes = (long) Long.BYTES * samples.length + (long) LOSS_BYTES * losses.size();
    for (Marks topic : marks.values()) {
      bytes += TOPIC_BYTES + (4L * Long.BYTES + Integer.BYTES + 1) * topic.partitions.length;
    }
    return bytes;
  }
}
