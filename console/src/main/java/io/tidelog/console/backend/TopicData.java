package io.tidelog.console.backend;

import io.tidelog.console.http.HttpException;
import java.util.List;
import java.util.Optional;

/**
 * A topic and its partitions. Internal: not part of the released API.
 *
 * @param id null if it is unknown
 * @param partitions by index. One broker of a cluster may hold only some of them.
 * @param partitionCount including those on other brokers, as far as that is known
 */
public record TopicData(
    String name,
    String id,
    boolean isInternal,
    List<PartitionData> partitions,
    int partitionCount) {
  public TopicData(String name, String id, boolean isInternal, List<PartitionData> partitions) {
    this(name, id, isInternal, partitions, partitions.size());
  }

  /** The partition with this index, or status 404. */
  public PartitionData partition(int index) {
    return find(index)
        .orElseThrow(
            () ->
                HttpException.notFound(
                    index >= 0 && index < partitionCount && partitions.size() < partitionCount
                        ? "This broker has no replica of %s-%d.".formatted(name, index)
                        : "Topic %s has no partition %d.".formatted(name, index)));
  }

  public Optional<PartitionData> find(int index) {
    if (index >= 0 && index < partitions.size() && partitions.get(index).index() == index) {
      return Optional.of(partitions.get(index));
    }
    return partitions.stream().filter(partition -> partition.index() == index).findFirst();
  }
}
