package io.tidelog.coordinator.group;

import io.tidelog.config.Limits;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Leaders;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Filters the tombstones that Kafka's expiration of offsets creates in one shard. The invariant:
 * <b>a group keeps its offsets while the log still has the next record of an expired commit.</b>
 * Without that commit, {@code auto.offset.reset=latest} would skip the unread records. One thread
 * uses it at a time.
 *
 * <p>A commit below the log start offset expires, because its consumer resets anyway. So the
 * retention of the records also bounds how long an abandoned group stays. A partition whose leader
 * does not respond counts as unread. Near a limit, offsets expire as in Kafka, so that abandoned
 * groups cannot lock new groups out.
 */
@NullMarked
final class UnreadCommits {
  private static final Logger LOG = LoggerFactory.getLogger(UnreadCommits.class);

  /** The time for other leaders to respond, before the expiration runs again. */
  static final long RESPONSE_MS = 5_000;

  private record Commit(String group, TopicPartition partition, long offset) {}

  private record Range(long start, long end) {}

  private final CombinedNode node;
  private final GroupCoordinatorShard shard;

  /** What the last run has asked for, if it could not wait for the responses. */
  private Map<TopicPartition, CompletableFuture<Range>> awaited = Map.of();

  UnreadCommits(CombinedNode node, GroupCoordinatorShard shard) {
    this.node = node;
    this.shard = shard;
  }

  /** Whether the expiration should run again after {@link #RESPONSE_MS}. */
  boolean awaitsLeaders() {
    return !awaited.isEmpty();
  }

  /** The tombstones that may be written. The shard has not applied any yet. */
  CoordinatorResult<Void, CoordinatorRecord> filter(
      CoordinatorResult<Void, CoordinatorRecord> expired) {
    List<Commit> commits = commitsIn(expired.records());
    boolean isRepeated = awaitsLeaders();
    Map<TopicPartition, CompletableFuture<Range>> ranges = isRepeated ? awaited : ask(commits);
    awaited =
        isRepeated || ranges.values().stream().allMatch(CompletableFuture::isDone)
            ? Map.of()
            : ranges;
    Set<String> kept = new HashSet<>();
    for (Commit commit : commits) {
      CompletableFuture<Range> range = ranges.get(commit.partition);
      if (range == null
          || range.state() != CompletableFuture.State.SUCCESS
          || (range.resultNow().start <= commit.offset && commit.offset < range.resultNow().end)) {
        kept.add(commit.group);
      }
    }
    Limits limits = node.cache().limits();
    if (kept.isEmpty()) {
      return expired;
    }
    if (!awaitsLeaders() && (limits.groups().isNear() || limits.committedOffsetBytes().isNear())) {
      LOG.warn(
          "The offsets of {} idle group(s) expire although records may be unread, because {} or {} is nearly reached",
          kept.size(),
          limits.groups().setting(),
          limits.committedOffsetBytes().setting());
      return expired;
    }
    return new CoordinatorResult<>(
        expired.records().stream().filter(record -> !kept.contains(groupOf(record))).toList(),
        expired.isAtomic());
  }

  /** The commits that these tombstones remove, in the partitions that exist. */
  private List<Commit> commitsIn(List<CoordinatorRecord> tombstones) {
    Map<String, Set<TopicPartition>> byGroup = new HashMap<>();
    for (CoordinatorRecord tombstone : tombstones) {
      if (tombstone.key() instanceof OffsetCommitKey key
          && node.cache()
              .find(key.topic())
              .flatMap(t -> t.partition(key.partition()))
              .isPresent()) {
        byGroup
            .computeIfAbsent(key.group(), _ -> new HashSet<>())
            .add(new TopicPartition(key.topic(), key.partition()));
      }
    }
    return byGroup.entrySet().stream()
        .flatMap(group ->
            commitsOf(group.getKey()).filter(commit -> group.getValue().contains(commit.partition)))
        .toList();
  }

  private Stream<Commit> commitsOf(String group) {
    var all = new OffsetFetchRequestGroup().setGroupId(group).setTopics(null);
    return shard.fetchOffsets(all, Long.MAX_VALUE).topics().stream()
        .flatMap(topic ->
            topic.partitions().stream()
                .map(one ->
                    new Commit(
                        group,
                        new TopicPartition(topic.name(), one.partitionIndex()),
                        one.committedOffset())));
  }

  private Map<TopicPartition, CompletableFuture<Range>> ask(List<Commit> commits) {
    List<TopicPartition> names = commits.stream().map(Commit::partition).distinct().toList();
    var starts = node.leaders().startOffsets(names, Leaders.Lane.USER);
    var ends = node.leaders().highWatermarks(names, Leaders.Lane.USER);
    Map<TopicPartition, CompletableFuture<Range>> ranges = new HashMap<>();
    starts.forEach(
        (name, start) -> ranges.put(name, start.thenCombine(ends.get(name), Range::new)));
    return ranges;
  }

  /** Every key in {@code __consumer_offsets} begins with the group id. */
  private static String groupOf(CoordinatorRecord record) {
    ByteBufferAccessor key = MessageUtil.toByteBufferAccessor(record.key(), (short) 0);
    return key.readString(key.readShort());
  }
}
