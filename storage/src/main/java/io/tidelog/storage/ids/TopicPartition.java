package io.tidelog.storage.ids;

import java.util.Optional;

/**
 * A topic's name and a partition's number. Only legal names are accepted, so that a directory name
 * built from one always stays inside its data directory.
 *
 * @param topic 1 to 249 of the characters a–z, A–Z, 0–9, dot, underscore and dash; neither "." nor
 *     ".."
 * @param partition from 0
 */
public record TopicPartition(String topic, int partition) implements Comparable<TopicPartition> {
  /** The log of the cluster's metadata. */
  public static final TopicPartition METADATA = new TopicPartition("__cluster_metadata", 0);

  private static final int MAX_TOPIC_CHARS = 249;

  public TopicPartition {
    problemWithTopic(topic)
        .ifPresent(problem -> {
          throw new IllegalArgumentException(problem);
        });
    if (partition < 0) {
      throw new IllegalArgumentException("partition " + partition + " is below 0");
    }
  }

  /** Whether this is a log of the transaction coordinator. */
  public boolean isTransactionState() {
    return topic.equals("__transaction_state");
  }

  /** What is wrong with a topic name, as a sentence; empty if it is legal. */
  public static Optional<String> problemWithTopic(String name) {
    if (name.isEmpty()) {
      return Optional.of("a topic name may not be empty");
    }
    if (name.length() > MAX_TOPIC_CHARS) {
      return Optional.of(
          "a topic name may have at most %d characters, but this one has %d"
              .formatted(MAX_TOPIC_CHARS, name.length()));
    }
    if (name.equals(".") || name.equals("..")) {
      return Optional.of("a topic name may not be \"" + name + "\"");
    }
    for (int i = 0; i < name.length(); i++) {
      if (!isLegal(name.charAt(i))) {
        return Optional.of(
            "topic name \"" + name + "\" has a character other than a-z, A-Z, 0-9, '.', '_', '-'");
      }
    }
    return Optional.empty();
  }

  private static boolean isLegal(int c) {
    return (c >= 'a' && c <= 'z')
        || (c >= 'A' && c <= 'Z')
        || (c >= '0' && c <= '9')
        || c == '.'
        || c == '_'
        || c == '-';
  }

  /** The name of the partition's directory. */
  public String folderName() {
    return topic + "-" + partition;
  }

  @Override
  public int compareTo(TopicPartition other) {
    int byTopic = topic.compareTo(other.topic);
    return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
  }

  // Explicit, because the generated methods take milliseconds to link on first use.

  @Override
  public boolean equals(Object other) {
    return other instanceof TopicPartition that
        && partition == that.partition
        && topic.equals(that.topic);
  }

  @Override
  public int hashCode() {
    return 31 * topic.hashCode() + partition;
  }

  @Override
  public String toString() {
    return folderName();
  }
}
