package io.tidelog.cluster.raft;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Node;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.raft.LeaderAndEpoch;

/** What a broker reads from its copy of the metadata log. Thread-safe. */
public interface MetadataSource {
  /** The latest image. It is empty until the loader has caught up with the quorum. */
  MetadataImage image();

  /** The active controller, if this node knows one and its address. */
  Optional<Node> leader();

  /**
   * Like {@link #leader}. But while this copy waits for its disk, it cannot know of an election,
   * and any other voter may lead.
   */
  default List<Node> possibleLeaders() {
    return leader().stream().toList();
  }

  /**
   * Whether a disk or a pause may have kept this node from hearing of an election. It takes no
   * lock.
   */
  default boolean isStalled() {
    return false;
  }

  /**
   * Whether this node leads the quorum, or a leader has served it within this time. That does not
   * depend on how long the controller takes for its requests.
   */
  default boolean heardFromQuorumWithin(long ms) {
    return false;
  }

  /** How long this copy has been waiting for its disk, by directory. */
  default Map<Path, Long> pendingSyncsMs() {
    return Map.of();
  }

  LeaderAndEpoch leaderAndEpoch();

  /** What may keep this node from following a leader, as sentences; empty if nothing is known. */
  default String problems() {
    return "";
  }

  /** The ids of the voters, ascending; empty if they are unknown. */
  default List<Integer> voters() {
    return List.of();
  }

  /** The controller listeners of those voters, without this node. */
  default List<Node> otherVoters() {
    return List.of();
  }

  /** The level of kraft.version, which is not in the image. */
  short kraftVersion();

  /** Passes the current image to the publisher once it has caught up, and then every change. */
  void publishTo(MetadataPublisher publisher);
}
