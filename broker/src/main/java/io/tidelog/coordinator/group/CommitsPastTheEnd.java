package io.tidelog.coordinator.group;

import io.tidelog.config.Printable;
import io.tidelog.coordinator.group.ReusedOffsets.Commit;
import io.tidelog.coordinator.group.ReusedOffsets.CrashEpochs;
import io.tidelog.record.RecordBatch;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Leaders;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BinaryOperator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the commits without a leader epoch while a partition of {@code __consumer_offsets} loads
 * after a crash, and has their leaders {@linkplain ReusedOffsets check them}. With an epoch, a
 * consumer detects a lost tail itself. One thread uses it at a time.
 */
final class CommitsPastTheEnd {
  private static final Logger LOG = LoggerFactory.getLogger(CommitsPastTheEnd.class);
  private static final int MAX_COMMITS_PER_CALL = 1_000;
  private static final BinaryOperator<Commit> HIGHER =
      BinaryOperator.maxBy(Comparator.comparingLong(Commit::offset));

  private final CombinedNode node;
  private final ReusedOffsets reused;
  private final CrashEpochs crashes;
  private final Map<OffsetCommitKey, Commit> unchecked = new LinkedHashMap<>();

  /** The commits of each producer's open transaction. */
  private final Map<Long, Map<OffsetCommitKey, Written>> pending = new HashMap<>();

  /** A record and its offset in {@code __consumer_offsets}. */
  private record Written(long offset, CoordinatorRecord record) {}

  CommitsPastTheEnd(CombinedNode node, ReusedOffsets reused, CrashEpochs crashes) {
    this.node = node;
    this.reused = reused;
    this.crashes = crashes;
  }

  void note(long offset, long producerId, CoordinatorRecord record) {
    if (!(record.key() instanceof OffsetCommitKey key)) {
      return;
    }
    Written written = new Written(offset, record);
    if (producerId == RecordBatch.NO_PRODUCER_ID) {
      replace(key, written);
    } else {
      pending.computeIfAbsent(producerId, first -> new HashMap<>()).put(key, written);
    }
  }

  void endTransaction(long producerId, boolean isCommitted) {
    Map<OffsetCommitKey, Written> commits = pending.remove(producerId);
    if (commits != null && isCommitted) {
      commits.forEach(this::replace);
    }
  }

  /** An open transaction may still commit, so its offsets count, but they hide no earlier ones. */
  void endLoad() {
    pending.values().forEach(commits -> commits.forEach(this::addIfItMaySkip));
    pending.clear();
  }

  /** As in the coordinator, the later record wins, whichever transaction commits first. */
  private void replace(OffsetCommitKey key, Written written) {
    for (Map<OffsetCommitKey, Written> open : pending.values()) {
      open.computeIfPresent(key, (same, other) -> other.offset > written.offset ? other : null);
    }
    unchecked.remove(key);
    addIfItMaySkip(key, written);
  }

  private void addIfItMaySkip(OffsetCommitKey key, Written written) {
    CoordinatorRecord record = written.record;
    if (record.value() != null
        && record.value().message() instanceof OffsetCommitValue value
        && value.leaderEpoch() < 0) {
      node.cache()
          .find(key.topic())
          .map(Topic::id)
          .filter(id -> value.topicId().equals(Uuid.ZERO_UUID) || value.topicId().equals(id))
          .map(id -> new Commit(id, key.partition(), value.offset(), value.commitTimestamp()))
          .filter(this::maySkip)
          .ifPresent(commit -> unchecked.merge(key, commit, HIGHER));
    }
  }

  private boolean maySkip(Commit commit) {
    Partition partition = reused.partitionOf(commit).orElse(null);
    return partition != null
        && crashes.after(commit, partition).isPresent()
        && (!ReusedOffsets.knowsEnd(partition)
            || ReusedOffsets.safeOffset(commit, partition, crashes) < commit.offset());
  }

  /**
   * Asks each leader once. Call it after {@link #endLoad}, and repeat it until {@link #isDone}.
   *
   * @param executor takes the responses
   */
  CompletableFuture<Void> check(Executor executor) {
    Leaders leaders = node.leaders();
    Map<Integer, List<OffsetCommitKey>> elsewhere = new TreeMap<>();
    for (OffsetCommitKey key : List.copyOf(unchecked.keySet())) {
      Commit commit = unchecked.get(key);
      Partition partition = reused.partitionOf(commit).orElse(null);
      int leader = leaders.otherLeaderOf(key.topic(), key.partition());
      if (partition == null) {
        unchecked.remove(key);
      } else if (ReusedOffsets.knowsEnd(partition)) {
        checked(key, ReusedOffsets.recordSkipped(commit, partition, crashes));
      } else if (leader != Leaders.NONE) {
        elsewhere.computeIfAbsent(leader, first -> new ArrayList<>()).add(key);
      }
    }
    CompletableFuture<Void> all = CompletableFuture.completedFuture(null);
    for (var each : elsewhere.entrySet()) {
      all =
          all.thenCompose(earlier -> ask(each.getKey(), each.getValue(), executor))
              .exceptionally(unreachable -> null);
    }
    return all;
  }

  private CompletableFuture<Void> ask(int leader, List<OffsetCommitKey> all, Executor executor) {
    List<OffsetCommitKey> keys = all.subList(0, Math.min(all.size(), MAX_COMMITS_PER_CALL));
    return node.features()
        .find(ReusedOffsets.OtherLeaders.class)
        .orElseThrow()
        .ask(leader, keys.stream().map(key -> unchecked.get(key).line()).toList())
        .thenAcceptAsync(lines -> responded(keys, lines), executor);
  }

  private void responded(List<OffsetCommitKey> keys, List<String> lines) {
    if (lines.isEmpty()) {
      keys.forEach(unchecked::remove); // The leader runs Kafka or an earlier release.
    }
    for (int i = 0; i < lines.size(); i++) {
      if (!lines.get(i).equals(ReusedOffsets.RETRY)) {
        checked(keys.get(i), Long.parseLong(lines.get(i)));
      }
    }
  }

  private void checked(OffsetCommitKey key, long safeOffset) {
    long offset = unchecked.remove(key).offset();
    if (safeOffset < offset) {
      LOG.warn(
          "Group {} has committed offset {} of {} without a leader epoch, but the log ended at {} after a crash. If the group is past that offset, reset it to there, or it skips new records.",
          Printable.of(key.group()),
          offset,
          key.topic() + "-" + key.partition(),
          safeOffset);
    }
  }

  boolean isDone() {
    return unchecked.isEmpty();
  }
}
