package io.tidelog.cli.backup;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.write.StoppedHealing;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.config.BackupSettings;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DryRunDisk;
import io.tidelog.healing.Healer;
import io.tidelog.storage.checkpoint.MetaProperties;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Option;

/** The part of {@code tidelog repair} that takes lost records from the node's backup. */
public final class RepairFromBackup {
  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "A single node's server.properties. Lost records are first taken from its backup, without copies in the quarantine directory.")
  private Path serverProperties;

  /** Runs before the plan is made, because that gives up whatever is still lost. */
  public void run(
      Disk disk, InstantSource clock, List<Path> directories, boolean applies, PrintStream notes)
      throws IOException {
    if (serverProperties == null) {
      return;
    }
    if (directories.stream().anyMatch(directory -> MetaProperties.isInCluster(disk, directory))) {
      throw CommandException.usage(
          "--config is for a single node. A node of a cluster heals itself when it starts.");
    }
    Map<String, String> settings = StoreOptions.read(serverProperties, Map.of());
    if (!settings.containsKey(BackupSettings.LOCATION)) {
      throw CommandException.usage(serverProperties + " has no " + BackupSettings.LOCATION);
    }
    List<StoppedHealing.Result> results;
    try (Archive archive = Archive.of(settings, disk)) {
      results =
          new StoppedHealing(
                  applies ? disk : new DryRunDisk(disk),
                  directories,
                  new ServerSettings(settings),
                  archive,
                  clock)
              .run(applies);
    } catch (IllegalArgumentException e) {
      throw CommandException.usage(e.getMessage());
    }
    for (StoppedHealing.Result result : results) {
      if (!result.restored().isEmpty()) {
        notes.printf(
            applies
                ? "%s: restored %s from the backup.%n"
                : "%s: --apply first asks the backup for %s. The plan does not count on that.%n",
            result.partition(),
            Healer.describe(result.restored()));
      }
    }
    List<String> undecided =
        results.stream()
            .filter(StoppedHealing.Result::isUndecided)
            .map(one -> one.partition().toString())
            .toList();
    if (!undecided.isEmpty()) {
      throw new IOException(
          "the backup could not be read, or could not prove that it has the lost records of "
              + undecided
              + ". Without --config, the repair gives them up.");
    }
  }

  /** Warns before a repair gives up records that a backup may have. */
  public void advise(Disk disk, Path directory, PrintStream notes) {
    if (serverProperties == null
        && disk.exists(directory.resolve("backup-checkpoint"))
        && !MetaProperties.isInCluster(disk, directory)) {
      notes.println(
          directory
              + " has a backup. To take lost records from it, start the node or add --config FILE, before you apply this plan.");
    }
  }
}
