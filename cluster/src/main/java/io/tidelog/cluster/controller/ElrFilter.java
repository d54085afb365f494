package io.tidelog.cluster.controller;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * After each change of a partition, its eligible leader replicas are replicas that it had both
 * before and after the change.
 *
 * <p>QuorumController leaves a removed replica eligible when a reassignment ends below {@code
 * min.insync.replicas}. While it is there, the last known leader is not elected. If it is added
 * again, it can be elected with an empty log.
 *
 * <p>QuorumController replays the objects that it has appended, so a record changed here changes
 * its state too.
 */
final class ElrFilter {
  private record Partition(Uuid topicId, int index) {}

  private ElrFilter() {}

  /**
   * Corrects one batch of records. The controller never clears the ELR of a topic and changes a
   * partition in the same batch.
   *
   * @param states a partition before the batch, or null if it does not exist
   */
  static void correct(
      List<ApiMessageAndVersion> batch, BiFunction<Uuid, Integer, PartitionRegistration> states) {
    Map<Partition, PartitionRegistration> changed = new HashMap<>();
    for (ApiMessageAndVersion record : batch) {
      if (record.message() instanceof PartitionChangeRecord change) {
        Partition partition = new Partition(change.topicId(), change.partitionId());
        PartitionRegistration before =
            changed.computeIfAbsent(partition, key -> states.apply(key.topicId(), key.index()));
        if (before != null) {
          correct(change, before);
          changed.put(partition, before.merge(change));
        }
      }
    }
  }

  private static void correct(PartitionChangeRecord change, PartitionRegistration before) {
    PartitionRegistration after = before.merge(change);
    List<Integer> eligible =
        Replicas.toList(after.elr).stream()
            .filter(id ->
                Replicas.contains(before.replicas, id) && Replicas.contains(after.replicas, id))
            .toList();
    if (eligible.size() < after.elr.length) {
      change.setEligibleLeaderReplicas(eligible);
    }
  }
}
