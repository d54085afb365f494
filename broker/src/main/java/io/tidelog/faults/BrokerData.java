package io.tidelog.faults;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.broker.node.Parts;
import io.tidelog.config.FeatureSpec;
import io.tidelog.config.FeatureSpecs;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.disk.NioDisk;
import io.tidelog.feature.RegistrySpec;
import io.tidelog.feature.TestApiSpec;
import io.tidelog.metadata.MetadataDirectory;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.journal.JournalFiles;
import io.tidelog.storage.tools.verify.DirectoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * What a reset deletes. The caller ensures that the directories were created for tests.
 *
 * <p>Its invariant: <b>it deletes only the broker's files, and only while every directory is
 * locked.</b> It follows no link in a directory, and deletes nothing if another data directory is
 * among them.
 */
@NullMarked
public final class BrokerData {
  /** An empty file that exists from the test API's request for a reset until its last deletion. */
  public static final String RESETTING = "test-api-reset";

  /** What a new volume has after formatting: the node's identity and its first users. */
  public static final Set<String> FORMATTED =
      Set.of("lost+found", MetaProperties.FILE_NAME, MetadataDirectory.BOOTSTRAP_FILE);

  private static final String LOCK = ".lock";
  private static final Set<String> CONTROL_FILES = Set.of(LOCK, TestApiSpec.MARK, RESETTING);
  private static final Disk DISK = new NioDisk();

  private BrokerData() {}

  /** The name of an enabled feature whose data a reset would not reach. */
  public static Optional<String> featureWithOtherData(ServerSettings settings) {
    // A new feature counts until it is known to keep its data in the data directories.
    return FeatureSpecs.enabledIn(settings).stream()
        .map(FeatureSpec::name)
        .filter(name -> !List.of(TestApiSpec.NAME, RegistrySpec.NAME).contains(name))
        .findFirst();
  }

  /** Leaves the directories of stopped nodes as they were after formatting. */
  public static void delete(List<Path> directories) throws IOException {
    try (Parts locks = new Parts()) {
      List<Path> contents = new ArrayList<>();
      for (Path directory : directories) {
        locks.add(DISK.lock(directory.resolve(LOCK)));
        contents.addAll(dataIn(directory));
      }
      for (Path path : contents) {
        Files.delete(path);
      }
      for (Path directory : directories) {
        new JournalFiles(DISK, directory).remove(); // Otherwise startup would miss its files.
      }
      for (Path directory : directories) {
        Files.deleteIfExists(directory.resolve(RESETTING));
      }
    }
  }

  /** What a reset deletes, with each directory after its files. */
  private static List<Path> dataIn(Path directory) throws IOException {
    List<Path> data = new ArrayList<>();
    for (String name : DISK.list(directory)) {
      if (!FORMATTED.contains(name)
          && !CONTROL_FILES.contains(name)
          && isOfBroker(directory, name)) {
        try (Stream<Path> tree = Files.walk(directory.resolve(name))) {
          data.addAll(tree.sorted(Comparator.reverseOrder()).toList());
        }
      }
    }
    for (Path path : data) {
      if (path.endsWith(MetaProperties.FILE_NAME)) {
        throw BrokerStartException.of(
            StartupError.INVALID_SETTING,
            path.getParent()
                + " is another data directory, which a reset would delete. Move it out of "
                + directory
                + ".");
      }
    }
    return data;
  }

  /** The files of segments are deleted last, so this still holds after an interrupted reset. */
  private static boolean isOfBroker(Path directory, String name) throws IOException {
    if (PartitionFolder.parse(name).isEmpty() || !DISK.isDirectory(directory.resolve(name))) {
      return DirectoryFiles.has(name.replaceFirst("\\.tmp$", ""));
    }
    List<String> files = DISK.list(directory.resolve(name));
    if (!files.isEmpty()
        && files.stream().noneMatch(file -> file.matches("\\d{20}\\b.*|partition\\.metadata.*"))) {
      throw BrokerStartException.of(
          StartupError.INVALID_SETTING,
          directory.resolve(name)
              + " is named like a partition, but has other files. Move it out of the data directory, and start again.");
    }
    return true;
  }
}
