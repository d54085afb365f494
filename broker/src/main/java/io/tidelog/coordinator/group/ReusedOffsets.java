package io.tidelog.coordinator.group;

import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.storage.ids.OffsetRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.TopicsImage;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * Decides at a partition's leader whether a group will skip new records: <b>a commit from before a
 * crash must not exceed the end of the last leader epoch before that crash.</b> The leader records
 * the offsets in between for health. Thread-safe.
 */
public final class ReusedOffsets {
  /** Calls {@link #serve} on another broker. One that lacks the call returns no line. */
  public interface OtherLeaders {
    CompletableFuture<List<String>> ask(int brokerId, List<String> commits);
  }

  /** A committed offset without a leader epoch. */
  record Commit(Uuid topicId, int partition, long offset, long timeMs) {
    String line() {
      return topicId + " " + partition + " " + offset + " " + timeMs;
    }

    static Commit parse(String line) {
      String[] words = line.split(" ", -1);
      return new Commit(
          Uuid.fromString(words[0]),
          Integer.parseInt(words[1]),
          Long.parseLong(words[2]),
          Long.parseLong(words[3]));
    }
  }

  /** Finds the leader epoch that a partition had at a crash after a commit, if one is known. */
  interface CrashEpochs {
    OptionalInt after(Commit commit, Partition partition);
  }

  /** The line for a commit whose partition this broker does not serve now. */
  static final String RETRY = "retry";

  private final MetadataCache topics;
  private final long startupMs;

  /** Empty unless this is a node of a cluster that had crashed. */
  private final TopicsImage atStartup;

  /** Create it before the broker can be elected. */
  ReusedOffsets(CombinedNode node, long nowMs) {
    topics = node.cache();
    startupMs = nowMs;
    atStartup =
        node.cluster().isPresent() && !node.store().wasStoppedCleanly()
            ? topics.image().topics()
            : TopicsImage.EMPTY;
  }

  /** The crashes that followed the commits in a partition of {@code __consumer_offsets}. */
  Optional<CrashEpochs> crashesSince(Partition loaded) {
    if (topics.settings().isCluster()) {
      return atStartup.isEmpty() ? Optional.empty() : Optional.of(this::epochAtStartup);
    }
    // A single node may load only several startups later. Each crash raised every epoch by one.
    int crashes = loaded.leaderEpoch() - loaded.latestEpoch();
    return crashes <= 0
        ? Optional.empty()
        : Optional.of((commit, partition) ->
            partition.leaderEpoch() < crashes
                ? OptionalInt.empty()
                : OptionalInt.of(partition.leaderEpoch() - crashes));
  }

  private OptionalInt epochAtStartup(Commit commit, Partition partition) {
    PartitionRegistration then = atStartup.getPartition(commit.topicId, commit.partition);
    return then == null || commit.timeMs >= startupMs
        ? OptionalInt.empty()
        : OptionalInt.of(then.leaderEpoch);
  }

  Optional<Partition> partitionOf(Commit commit) {
    return topics.find(commit.topicId).flatMap(topic -> topic.partition(commit.partition));
  }

  /** An elected replica may still restore its last records. */
  static boolean knowsEnd(Partition partition) {
    return partition.isLeader() && !partition.isClosed() && partition.isHighWatermarkCurrent();
  }

  /** The offset from which the group must read in order to skip nothing. */
  static long safeOffset(Commit commit, Partition partition, CrashEpochs crashes) {
    OptionalInt epoch = crashes.after(commit, partition);
    return epoch.isEmpty()
        ? commit.offset
        : Math.min(commit.offset, partition.endOfEarlierEpoch(epoch.getAsInt()));
  }

  /** Like {@link #safeOffset}, and syncs a file if the group skips offsets. */
  static long recordSkipped(Commit commit, Partition partition, CrashEpochs crashes) {
    long safe = safeOffset(commit, partition, crashes);
    if (safe < commit.offset) {
      partition.reuses(new OffsetRange(safe, commit.offset));
    }
    return safe;
  }

  /** Returns a line for each commit of another coordinator: its safe offset, or {@link #RETRY}. */
  public List<String> serve(List<String> commits) {
    List<String> results = new ArrayList<>();
    for (String line : commits) {
      Commit commit = Commit.parse(line);
      results.add(
          partitionOf(commit)
              .filter(ReusedOffsets::knowsEnd)
              .map(led -> Long.toString(recordSkipped(commit, led, this::epochAtStartup)))
              .orElse(RETRY));
    }
    return results;
  }
}
