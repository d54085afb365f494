package io.tidelog.storage.checkpoint;

import io.tidelog.disk.Disk;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the topic names that the file system of an open data directory cannot use as directory
 * names.
 */
public record DirectoryNames(Disk disk, Collection<Path> dataDirectories) {

  /** Why a new topic cannot have this name beside the others. */
  public Optional<String> whyNot(String topic, Stream<String> others) {
    if (disk.isReserved(topic + "-0")) {
      return Optional.of(
          "Windows reserves names that start with '%s' for a device"
              .formatted(topic.substring(0, topic.indexOf('.') + 1)));
    }
    return !ignoresCase()
        ? Optional.empty()
        : others
            .filter(other -> other.equalsIgnoreCase(topic) && !other.equals(topic))
            .findFirst()
            .map(
                "it collides with '%s', because the file system ignores the case of names"
                    ::formatted);
  }

  private boolean ignoresCase() {
    return dataDirectories.stream()
        .anyMatch(directory ->
            disk.exists(directory.resolve(".LOCK"))
                || disk.exists(directory.resolve("META.PROPERTIES")));
  }
}
