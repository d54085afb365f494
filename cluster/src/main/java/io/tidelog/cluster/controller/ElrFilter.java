package io.tidelog.cluster.controller;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.ClearElrRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.raft.RaftClient;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Keeps removed replicas out of the eligible leader replicas.
 *
 * <p>QuorumController leaves them there when a reassignment ends below {@code min.insync.replicas}.
 * It never elects them, and while they are there it does not elect the last known leader either.
 *
 * <p>QuorumController replays the objects that it has appended, so a record changed here changes
 * its state too. Only the records of the current epoch are consulted: an image may be out of date.
 */
final class ElrFilter {
  // Only the controller's thread appends.
  private final Map<Partition, Known> known = new HashMap<>();
  private int knownEpoch = -1;

  private record Partition(Uuid topicId, int index) {}

  /** A list is null until a record of this epoch has set it. */
  private record Known(List<Integer> replicas, List<Integer> elr) {
    static final Known NOTHING = new Known(null, null);
  }

  /** Corrects the records, and then passes them to the client. */
  long prepareAppend(
      RaftClient<ApiMessageAndVersion> client, int epoch, List<ApiMessageAndVersion> records) {
    if (epoch != knownEpoch) {
      known.clear();
      knownEpoch = epoch;
    }
    Map<Partition, Known> changed = new HashMap<>();
    for (ApiMessageAndVersion record : records) {
      if (record.message() instanceof PartitionChangeRecord change) {
        Partition partition = new Partition(change.topicId(), change.partitionId());
        Known before =
            changed.getOrDefault(partition, known.getOrDefault(partition, Known.NOTHING));
        changed.put(partition, filter(change, before));
      } else if (record.message() instanceof RemoveTopicRecord removal) {
        known.keySet().removeIf(partition -> partition.topicId().equals(removal.topicId()));
      } else if (record.message() instanceof ClearElrRecord) {
        // It names its topic without the id. Forgetting too much is safe.
        known.replaceAll((partition, was) -> new Known(was.replicas(), null));
        changed.replaceAll((partition, was) -> new Known(was.replicas(), null));
      }
    }
    long lastOffset = client.prepareAppend(epoch, records);
    known.putAll(changed); // Not earlier: the controller drops a batch that was rejected.
    return lastOffset;
  }

  private static Known filter(PartitionChangeRecord change, Known before) {
    List<Integer> replicas = change.replicas() == null ? before.replicas() : change.replicas();
    List<Integer> elr =
        change.eligibleLeaderReplicas() == null ? before.elr() : change.eligibleLeaderReplicas();
    if (replicas != null && elr != null && !replicas.containsAll(elr)) {
      elr = elr.stream().filter(replicas::contains).toList();
      change.setEligibleLeaderReplicas(elr);
    }
    return new Known(replicas, elr);
  }
}
