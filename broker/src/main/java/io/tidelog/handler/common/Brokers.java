package io.tidelog.handler.common;

import io.tidelog.replica.MetadataCache;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;

/** Finds the brokers of a cluster as the clients of one listener see them. */
public final class Brokers {
  private Brokers() {}

  /** Whether the broker is registered and not fenced. */
  public static boolean isAlive(MetadataImage image, int id) {
    BrokerRegistration broker = image.cluster().broker(id);
    return broker != null && !broker.fenced();
  }

  /** The endpoint of a broker that is alive and has this listener. */
  public static Optional<Node> find(MetadataImage image, int id, String listenerName) {
    return isAlive(image, id) ? image.cluster().broker(id).node(listenerName) : Optional.empty();
  }

  /** The brokers that are alive and have this listener, by id. */
  public static List<Node> alive(MetadataImage image, String listenerName) {
    return registered(image, listenerName).stream()
        .filter(node -> isAlive(image, node.id()))
        .toList();
  }

  /** Like {@link #alive}, but with the fenced brokers. */
  public static List<Node> registered(MetadataImage image, String listenerName) {
    return image.cluster().brokers().values().stream()
        .flatMap(broker -> broker.node(listenerName).stream())
        .sorted((a, b) -> Integer.compare(a.id(), b.id()))
        .toList();
  }

  /**
   * The state of a partition, for the leader hint of an error response (KIP-951).
   *
   * @return null if the partition does not exist or has no leader
   */
  public static PartitionRegistration withLeader(MetadataImage image, Uuid topicId, int index) {
    TopicImage topic = image.topics().getTopic(topicId);
    PartitionRegistration state = topic == null ? null : topic.partitions().get(index);
    return state == null || state.leader < 0 ? null : state;
  }

  /**
   * Whether NOT_LEADER_OR_FOLLOWER may name this leader. The metadata still names a broker that
   * hands over, and some clients follow a hint without a backoff until their retries are spent.
   */
  public static boolean isOtherLeader(PartitionRegistration state, MetadataCache cache) {
    return state != null && state.leader != cache.node().nodeId();
  }
}
