package io.tidelog.replica;

import io.tidelog.healing.HealingHost;
import io.tidelog.metrics.TopicTraffic;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/**
 * An immutable view of a topic. Its name and id never change, and it can only gain partitions.
 *
 * @param name 1 to 249 characters
 * @param id never reused
 * @param partitions ordered by index, from 0 without gaps, also those on other brokers
 * @param traffic its counters, which all views of the topic share
 */
public record Topic(String name, Uuid id, List<Partition> partitions, TopicTraffic traffic)
    implements HealingHost.HostedTopic {
  public Topic {
    partitions = List.copyOf(partitions);
  }

  /** A topic whose traffic is not part of a broker's total. */
  public Topic(String name, Uuid id, List<Partition> partitions) {
    this(name, id, partitions, new TopicTraffic());
  }

  public int partitionCount() {
    return partitions.size();
  }

  /** The partitions of which this broker has a replica. */
  public List<Partition> localPartitions() {
    return partitions.stream().filter(Partition::isLocal).toList();
  }

  /** The partitions that this broker leads. */
  public List<Partition> ledPartitions() {
    return partitions.stream().filter(Partition::isLeader).toList();
  }

  /** The partition with this index, if it exists. */
  @Override
  public Optional<Partition> partition(int index) {
    return index >= 0 && index < partitions.size()
        ? Optional.of(partitions.get(index))
        : Optional.empty();
  }

  /**
   * Whether this is an internal topic such as {@code __consumer_offsets}, which clients may not
   * write to.
   */
  public boolean isInternal() {
    return org.apache.kafka.common.internals.Topic.isInternal(name);
  }

  /**
   * Whether this broker knows that it would wrongly name itself as a leader. A client keeps asking
   * the broker that it is connected to, so only a closed connection sends it to another one.
   */
  public boolean hasDeposedLeader() {
    return partitions().stream().anyMatch(Partition::isDeposed);
  }
}
