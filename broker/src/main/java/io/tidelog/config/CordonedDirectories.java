package io.tidelog.config;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.MetadataVersion;

/** The data directories of this node that get no new partitions (KIP-1066). */
public record CordonedDirectories(ConfigLookup configs) {
  public static final String SETTING = "cordoned.log.dirs";
  private static final List<String> ALL = List.of("*");

  public static boolean areSupported(MetadataImage image) {
    return image
        .features()
        .metadataVersion()
        .orElse(MetadataVersion.MINIMUM_VERSION)
        .isCordonedLogDirsSupported();
  }

  /** Those of the directories that are cordoned, sorted. */
  public List<Path> among(Collection<Path> directories, MetadataImage image) {
    List<ConfigValue> values = configs.ofServer(image.configs(), List.of(SETTING));
    if (values.isEmpty() || !areSupported(image)) {
      return List.of();
    }
    List<String> names = ClusterSettings.items(values.get(0).value());
    return directories.stream()
        .filter(directory ->
            names.equals(ALL)
                || names.stream().anyMatch(name -> isSame(name, directory.toString())))
        .sorted()
        .toList();
  }

  /** Throws an API exception if this node cannot have the value. */
  public void check(MetadataImage image, String value) {
    if (!areSupported(image)) {
      throw new InvalidConfigurationException(
          SETTING + " needs metadata.version 4.3-IV0 or later.");
    }
    List<ConfigValue> given = configs.ofServer(image.configs(), List.of("log.dirs", "log.dir"));
    List<String> directories =
        ClusterSettings.items(
            given.isEmpty() ? configs.defaultOf("log.dir") : given.get(0).value());
    List<String> names = ClusterSettings.items(value);
    for (String name : names) {
      if (!names.equals(ALL)
          && directories.stream().noneMatch(directory -> isSame(name, directory))) {
        throw new InvalidRequestException(
            "Invalid entry %s in %s: expected only *, or directories of %s."
                .formatted(name, SETTING, directories));
      }
    }
  }

  private static boolean isSame(String first, String second) {
    try {
      return Path.of(first)
          .toAbsolutePath()
          .normalize()
          .equals(Path.of(second).toAbsolutePath().normalize());
    } catch (InvalidPathException notAPath) {
      return false;
    }
  }
}
