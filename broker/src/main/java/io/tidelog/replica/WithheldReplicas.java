package io.tidelog.replica;

import io.tidelog.metadata.NodeIdentity;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.store.LogStore;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.LeaderConstants;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * The replicas that startup did not find, and that may be in a data directory it could not read. An
 * empty log in their place must never be elected, because the other replicas would truncate to
 * match it. Used by one thread.
 */
final class WithheldReplicas {
  private final int nodeId;
  private final Map<Key, Place> places = new HashMap<>();

  private record Key(Uuid topicId, int index) {}

  private enum Place {
    /** The metadata has it offline. It waits for a restart, and does not fill another disk. */
    OFFLINE,
    /** It is new, or the broker stopped before it had reported the directory. */
    UNKNOWN
  }

  /**
   * @param image the metadata at startup
   */
  WithheldReplicas(NodeIdentity node, LogStore store, MetadataImage image) {
    this.nodeId = node.nodeId();
    if (!store.health().hasUnreadDirectory()) {
      return;
    }
    for (TopicImage topic : image.topics().topicsById().values()) {
      topic
          .partitions()
          .forEach((index, state) -> {
            if (Replicas.contains(state.replicas, nodeId)
                && store.find(new TopicPartition(topic.name(), index)).isEmpty()) {
              places.put(new Key(topic.id(), index), placeOf(state.directory(nodeId), node));
            }
          });
    }
  }

  private static Place placeOf(Uuid directory, NodeIdentity node) {
    return directory.equals(DirectoryId.UNASSIGNED)
            || directory.equals(DirectoryId.MIGRATING)
            || node.directoryIds().containsValue(directory)
        ? Place.UNKNOWN
        : Place.OFFLINE;
  }

  /** Whether this broker should have a log for a partition. Call it for each change of one. */
  boolean needsLog(TopicImage topic, int index) {
    PartitionRegistration state = topic.partitions().get(index);
    boolean isAssigned = Replicas.contains(state.replicas, nodeId);
    Key key = new Key(topic.id(), index);
    boolean mustCatchUp =
        state.leader != LeaderConstants.NO_LEADER && !Replicas.contains(state.isr, nodeId);
    if (!isAssigned || (mustCatchUp && places.get(key) == Place.UNKNOWN)) {
      places.remove(key);
    }
    return isAssigned && !places.containsKey(key);
  }
}
