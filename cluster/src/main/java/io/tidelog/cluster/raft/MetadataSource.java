package io.tidelog.cluster.raft;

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

  LeaderAndEpoch leaderAndEpoch();

  /** What a voter that started with an empty log waits for, as a sentence. */
  default Optional<String> whyNotVoting() {
    return Optional.empty();
  }

  /** The level of kraft.version, which is not in the image. */
  short kraftVersion();

  /** Passes the current image to the publisher once it has caught up, and then every change. */
  void publishTo(MetadataPublisher publisher);
}
