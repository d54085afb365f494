package io.tidelog.config;

import io.tidelog.storage.checkpoint.DirectoryNames;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;

/**
 * Kafka's rules for topic names. They keep a partition's directory inside its data directory. Names
 * that differ only in "." and "_" collide, because they would share metric names. The name of the
 * metadata log is reserved.
 */
public final class TopicNames {
  /** Up to this many dots and underscores, it is cheaper to look up each spelling than to scan. */
  private static final int MAX_SEPARATORS = 8;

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
  public static void checkCollision(String name, Set<String> before) {
    if (!Topic.hasCollisionChars(name)) {
      return;
    }
    for (String other : candidates(name, before)) {
      if (other.length() == name.length() && Topic.hasCollision(name, other)) {
        throw new InvalidTopicException(
            "Topic '" + name + "' collides with existing topic: " + other);
      }
    }
  }

  /**
   * @throws InvalidTopicException if the file system cannot hold the topic beside these others
   */
  public static void checkDirectory(
      String name, DirectoryNames names, Set<String> before, Set<String> inRequest) {
    Optional<String> problem =
        names.whyNot(name, Stream.concat(before.stream(), inRequest.stream()));
    if (problem.isPresent()) {
      throw new InvalidTopicException(
          "Topic '%s' cannot be created: %s.".formatted(name, problem.get()));
    }
  }

  private static Collection<String> candidates(String name, Set<String> names) {
    List<String> spellings = new ArrayList<>(List.of(name));
    for (int i = 0; i < name.length(); i++) {
      char separator = name.charAt(i);
      if (separator != '.' && separator != '_') {
        continue;
      }
      if (spellings.size() == 1 << MAX_SEPARATORS) {
        return names;
      }
      for (String spelling : List.copyOf(spellings)) {
        char[] other = spelling.toCharArray();
        other[i] = separator == '.' ? '_' : '.';
        spellings.add(new String(other));
      }
    }
    spellings.removeIf(spelling -> !names.contains(spelling));
    return spellings;
  }

  /** Why a topic that a feature uses cannot be created with this many partitions, or -1. */
  public static Optional<String> whyNotWith(String name, int partitions, ServerSettings settings) {
    return name.equals(TierSettings.METADATA_TOPIC)
            && TierSettings.isEnabled(settings)
            && partitions != TierSettings.metadataPartitions(settings)
        ? Optional.of(
            "%s must have the %d partitions of %s. The first upload creates it."
                .formatted(
                    name,
                    TierSettings.metadataPartitions(settings),
                    TierSettings.METADATA_PARTITIONS))
        : Optional.empty();
  }
}
