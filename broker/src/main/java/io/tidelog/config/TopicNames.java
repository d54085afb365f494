package io.tidelog.config;

import java.util.Collection;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;

/**
 * Kafka's rules for topic names. They keep a partition's directory inside its data directory. Names
 * that differ only in "." and "_" collide, because they would share metric names. The name of the
 * metadata log is reserved.
 *
 * <p>Internal: not part of the released API.
 */
public final class TopicNames {
  private TopicNames() {}

  /**
   * @throws InvalidTopicException if no topic can have this name
   */
  public static void check(String name) {
    Topic.validate(name);
    if (name.equals(Topic.CLUSTER_METADATA_TOPIC_NAME)) {
      throw new InvalidTopicException(
          "Topic '" + name + "' holds the metadata log and cannot be created.");
    }
  }

  /**
   * @throws InvalidTopicException if the name collides with one that was there before, naming it
   */
  public static void checkCollision(String name, Collection<String> before) {
    if (!Topic.hasCollisionChars(name)) {
      return;
    }
    for (String other : before) {
      if (Topic.hasCollision(name, other)) {
        throw new InvalidTopicException(
            "Topic '" + name + "' collides with existing topic: " + other);
      }
    }
  }
}
