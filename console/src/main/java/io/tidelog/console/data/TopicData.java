package io.tidelog.console.data;

import io.tidelog.console.http.HttpException;
import java.util.List;
import java.util.Optional;

/**
 * A topic and its partitions. Internal: not part of the released API.
 *
 * @param id null if it is unknown
 * @param partitions by index. The directory of one broker of a cluster may hold only some of them.
 */
public record TopicData(
    String name, String id, boolean isInternal, List<PartitionData> partitions) {
  /** The partition with this index, or status 404. */
  public PartitionData partition(int index) {
    return find(index)
        .orElseThrow(
            () -> HttpException.notFound("Topic %s has no partition %d.".formatted(name, index)));
  }

  public Optional<PartitionData> find(int index) {
    if (index >= 0 && index < partitions.size() && partitions.get(index).index() == index) {
      return Optional.of(partitions.get(index));
    }
    return partitions.stream().filter(partition -> partition.index() == index).findFirst();
  }
}
