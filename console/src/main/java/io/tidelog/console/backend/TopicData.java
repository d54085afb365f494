package io.tidelog.console.backend;

import io.tidelog.http.HttpException;
import io.tidelog.metrics.snapshot.ReplicaSet;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/**
 * A topic and its partitions.
 *
 * @param id null if it is unknown
 * @param partitions by index. One broker of a cluster may hold only some of them.
 * @param partitionCount including those on other brokers, as far as that is known
 * @param replicaSets of all partitions, by index; empty outside a cluster
 */
public record TopicData(
    String name,
    String id,
    boolean isInternal,
    List<PartitionData> partitions,
    int partitionCount,
    List<ReplicaSet> replicaSets) {
  public TopicData(String name, String id, boolean isInternal, List<PartitionData> partitions) {
    this(name, id, isInternal, partitions, partitions.size(), List.of());
  }

  /** The local replica of a partition, or status 404. */
  public PartitionData partition(int index) {
    return find(requireIndex(index))
        .orElseThrow(() ->
            HttpException.notFound(
                "This broker has no replica of %s-%d. Its replicas are on the brokers %s."
                    .formatted(name, index, replicaSets.get(index).replicas())));
  }

  /** Returns the index if the partition exists, here or on another broker; or status 404. */
  public int requireIndex(int index) {
    if (!has(index)) {
      throw HttpException.notFound("Topic %s has no partition %d.".formatted(name, index));
    }
    return index;
  }

  /** Fails with status 409 if the caller has named the id of an earlier topic of this name. */
  public TopicData requireId(String expected) {
    if (expected != null && !expected.isEmpty() && !expected.equals(id)) {
      throw HttpException.conflict("Topic %s was deleted and created again.".formatted(name));
    }
    return this;
  }

  boolean has(int index) {
    return replicaSet(index).isPresent() || find(index).isPresent();
  }

  /** The indexes of all partitions, here or on other brokers. */
  public List<Integer> indexes() {
    return replicaSets.isEmpty()
        ? partitions.stream().map(PartitionData::index).toList()
        : replicaSets.stream().map(ReplicaSet::partition).toList();
  }

  public TopicPartition nameOf(int index) {
    return new TopicPartition(name, index);
  }

  /** All partitions, here or on other brokers. */
  public List<TopicPartition> names() {
    return indexes().stream().map(this::nameOf).toList();
  }

  /** Empty outside a cluster. */
  public Optional<ReplicaSet> replicaSet(int index) {
    return index >= 0 && index < replicaSets.size()
        ? Optional.of(replicaSets.get(index))
        : Optional.empty();
  }

  public Optional<PartitionData> find(int index) {
    int low = 0;
    for (int high = partitions.size(); low < high; ) {
      int middle = (low + high) >>> 1;
      if (partitions.get(middle).index() < index) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low < partitions.size() && partitions.get(low).index() == index
        ? Optional.of(partitions.get(low))
        : Optional.empty();
  }
}
