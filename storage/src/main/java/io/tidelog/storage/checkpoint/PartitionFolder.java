package io.tidelog.storage.checkpoint;

import io.tidelog.disk.Disk;
import io.tidelog.storage.ids.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The parsed name of a partition directory: {@code <topic>-<partition>} for a live partition, and
 * {@code <topic>-<partition>.<unique id>-<state>} for any other.
 *
 * @param partition the topic name may be shortened unless the directory is live; see {@link
 *     #nameAside}
 * @param state the directory's state
 */
public record PartitionFolder(TopicPartition partition, State state) {

  /** The state of a partition directory. */
  public enum State {
    /** It is in service. */
    LIVE(""),
    /** It was deleted, and its files will be removed soon. */
    DELETED("-delete"),
    /** A copy that is being filled to replace the one in another data directory. */
    FUTURE("-future"),
    /** Its topic is no longer known. */
    STRAY("-stray");

    private final String suffix;

    State(String suffix) {
      this.suffix = suffix;
    }
  }

  private static final int MAX_PARTITION_DIGITS = 10;
  private static final int MAX_NAME_CHARS = 255;

  /** Parses a directory name; empty if it is not that of a partition. */
  public static Optional<PartitionFolder> parse(String name) {
    State state = state(name);
    int end = name.length() - state.suffix.length();
    if (state != State.LIVE) {
      int dot = name.lastIndexOf('.');
      if (dot < 0 || dot + 1 == end || name.chars().anyMatch(Character::isWhitespace)) {
        return Optional.empty();
      }
      end = dot;
    }
    int dash = name.lastIndexOf('-', end - 1);
    int partition = dash < 0 ? -1 : number(name.substring(dash + 1, end));
    if (partition < 0 || TopicPartition.problemWithTopic(name.substring(0, dash)).isPresent()) {
      return Optional.empty();
    }
    return Optional.of(
        new PartitionFolder(new TopicPartition(name.substring(0, dash), partition), state));
  }

  /** Returns -1 unless the text is an int without a sign or leading zeros. */
  private static int number(String text) {
    int digits = text.length();
    if (digits == 0 || digits > MAX_PARTITION_DIGITS || (digits > 1 && text.charAt(0) == '0')) {
      return -1;
    }
    long value = 0;
    for (int i = 0; i < digits; i++) {
      char digit = text.charAt(i);
      if (digit < '0' || digit > '9') {
        return -1;
      }
      value = 10 * value + (digit - '0');
    }
    return value > Integer.MAX_VALUE ? -1 : (int) value;
  }

  /** The live partitions in a data directory, with their directories. */
  public static Map<TopicPartition, Path> live(Disk disk, Path directory) throws IOException {
    Map<TopicPartition, Path> folders = new TreeMap<>();
    for (String name : disk.list(directory)) {
      Path path = directory.resolve(name);
      parse(name)
          .filter(folder -> folder.state == State.LIVE && disk.isDirectory(path))
          .filter(folder -> !PartitionFiles.isForeign(disk, path))
          .ifPresent(folder -> folders.put(folder.partition, path));
    }
    return folders;
  }

  private static State state(String name) {
    for (State state : State.values()) {
      if (state != State.LIVE && name.endsWith(state.suffix)) {
        return state;
      }
    }
    return State.LIVE;
  }

  /**
   * The name for a directory that is not live. The topic name is shortened to keep the whole name
   * within the 255 characters that file systems allow.
   *
   * @param uniqueId an id without dots or spaces that no other directory here has
   */
  public static String nameAside(TopicPartition partition, State state, String uniqueId) {
    String tail = "-" + partition.partition() + "." + uniqueId + state.suffix;
    String topic = partition.topic();
    return topic.substring(0, Math.min(topic.length(), MAX_NAME_CHARS - tail.length())) + tail;
  }

  /** The name that the old directory gets when the future directory with this name replaces it. */
  public static String deletedForm(String futureName) {
    return futureName.substring(0, futureName.length() - State.FUTURE.suffix.length())
        + State.DELETED.suffix;
  }

  /**
   * Creates a partition's directory if it is missing. That of the metadata log is private, because
   * it holds passwords and SCRAM keys. A directory that exists keeps its mode.
   */
  public static void create(Disk disk, Path directory) throws IOException {
    boolean isNewMetadata =
        directory.endsWith(TopicPartition.METADATA.folderName()) && !disk.exists(directory);
    disk.createDirectories(directory);
    if (isNewMetadata) {
      disk.makePrivate(directory);
    }
  }
}
