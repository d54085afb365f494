package io.tidelog.share;

import org.apache.kafka.common.Uuid;

/** A partition as share requests name it. Comparable, because a client can choose equal hashes. */
public record PartitionId(Uuid topicId, int index) implements Comparable<PartitionId> {
  @Override
  public int compareTo(PartitionId other) {
    int order = topicId.compareTo(other.topicId);
    return order != 0 ? order : Integer.compare(index, other.index);
  }
}
