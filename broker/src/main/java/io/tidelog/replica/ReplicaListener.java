package io.tidelog.replica;

import org.apache.kafka.image.MetadataImage;

/**
 * Receives the role changes of this broker's replicas in a cluster, one at a time and in order. The
 * cache already shows the change, and the previous role has ended. The methods must be quick and
 * must not throw.
 */
public interface ReplicaListener {
  /** Called once for each leader epoch that this broker leads. */
  default void becameLeader(Topic topic, Partition partition) {}

  /**
   * Called once for each leader epoch that this broker does not lead. {@link Partition#follower} is
   * null if there is no leader to follow.
   */
  default void becameFollower(Topic topic, Partition partition) {}

  /** The replica was reassigned, or its topic was deleted. Its log is deleted after this call. */
  default void removed(Topic topic, Partition old) {}

  /** Follows the other calls for an image. It is also called if no role has changed. */
  default void published(MetadataImage image) {}
}
