package io.tidelog.storage.checkpoint;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toUnmodifiableSet;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFullException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The file {@code fsync-topics} in a data directory of a single node, with one topic name on each
 * line. These topics had fsync durability when the high watermarks were last checkpointed, so their
 * records below the high watermark were on disk. The next startup may have other settings.
 *
 * <p>A clean shutdown removes the file, because Kafka or an earlier release may run next. The
 * caller serializes the calls.
 */
@NullMarked
public final class FsyncTopics {
  public static final String FILE_NAME = "fsync-topics";

  private final StateFile file;
  private final Set<String> ofLastRun;
  private Set<String> stored;

  public FsyncTopics(Disk disk, Path dataDirectory) throws IOException {
    this.file = new StateFile(disk, dataDirectory.resolve(FILE_NAME), CheckpointLines.maxBytes());
    this.ofLastRun = read(file);
    this.stored = ofLastRun;
  }

  private static Set<String> read(StateFile file) throws IOException {
    try {
      return file.exists()
          ? UTF_8.decode(file.read()).toString().lines().collect(toUnmodifiableSet())
          : Set.of();
    } catch (MalformedFileException provesNothing) {
      return Set.of();
    }
  }

  /** Whether the file listed a topic at startup. */
  public boolean listed(String topic) {
    return ofLastRun.contains(topic);
  }

  /** Durably replaces the list if it has changed. An empty list has no file. */
  public void set(Set<String> topics) throws IOException {
    if (topics.equals(stored)) {
      return;
    }
    try {
      if (topics.isEmpty()) {
        file.remove();
      } else {
        file.replace(UTF_8.encode(topics.stream().sorted().collect(joining("\n", "", "\n"))));
      }
      stored = topics;
    } catch (DiskFullException full) {
      // The next checkpoint tries again.
    }
  }
}
