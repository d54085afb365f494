package io.tidelog.cli.repair;

import io.tidelog.cli.backup.RepairFromBackup;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.JsonRows;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.cli.terminal.TextRows;
import io.tidelog.cli.verify.Cluster;
import io.tidelog.cli.verify.NamedDirectory;
import io.tidelog.cli.verify.ReplicaAdvice;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskLockedException;
import io.tidelog.metadata.repair.MetadataRebuilder;
import io.tidelog.metadata.repair.SavedConfigs;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.tools.repair.PartitionFolderException;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.repair.RepairStep;
import io.tidelog.storage.tools.verify.NotALogDirectoryException;
import io.tidelog.storage.tools.verify.VerifyOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog repair}: prints a plan, and runs it with {@code --apply}. */
@Command(
    name = "repair",
    description = {
      "Repair a damaged data directory while no broker uses it.",
      "",
      "It works on directories of Tidelog and Kafka. Without --apply it changes nothing: it prints"
          + " every step that --apply would run and every offset that would be lost. --apply copies"
          + " what it removes or replaces to a quarantine directory first.",
      "",
      "The exit code is 0 if the directory is valid at the end, and 1 if it is not.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog repair data           Print the plan.",
      "  tidelog repair --apply data   Run it."
    })
public final class RepairCommand implements Callable<Integer> {
  private final Disk disk;
  private final InstantSource clock;
  private final Streams streams;

  @Parameters(
      arity = "1..*",
      paramLabel = "DATA",
      description = "All data directories of one broker.")
  private List<Path> directories;

  @Option(names = "--apply", description = "Run the plan.")
  private boolean apply;

  @Option(
      names = "--quarantine",
      paramLabel = "DIR",
      description = "Directory for the copies (default: DATA.quarantine).")
  private Path quarantine;

  @Option(names = "--deep", description = "Also decompress every record and report malformed ones.")
  private boolean deep;

  @Option(names = "--json", description = "Print one JSON object per line.")
  private boolean json;

  @Mixin private final RepairFromBackup backup = new RepairFromBackup();

  public RepairCommand(Disk disk, InstantSource clock, Streams streams) {
    this.clock = clock;
    this.disk = disk;
    this.streams = streams;
  }

  @Override
  public Integer call() {
    directories.forEach(directory -> NamedDirectory.require(disk, directory));
    directories =
        directories.stream().map(path -> path.toAbsolutePath().normalize()).distinct().toList();
    RepairOutput output = output();
    try {
      return (apply ? apply(output) : plan(output)) ? ExitCode.OK : ExitCode.FAILED;
    } catch (DiskLockedException used) {
      throw CommandException.unreachable(
          used.getMessage() + "; stop the broker first, or use tidelog verify while it runs");
    } catch (NotALogDirectoryException | PartitionFolderException wrong) {
      throw CommandException.usage(wrong.getMessage());
    } catch (IOException e) {
      throw CommandException.unreachable(
          (apply ? "The repair stopped and can be run again: " : "Cannot plan the repair: ")
              + e.getMessage());
    }
  }

  private RepairOutput output() {
    if (json) {
      return new RepairRows(new JsonRows(streams.out()));
    }
    return streams.isOutTerminal()
        ? new RepairTables(streams.out())
        : new RepairRows(new TextRows(streams.out()));
  }

  private Repair repair(Path directory) {
    VerifyOptions options =
        Cluster.toldTo(deep ? VerifyOptions.deep() : VerifyOptions.batches())
            .withTopicsFrom((where, one) -> SavedConfigs.topics(where, directories));
    return new Repair(disk, directory, options)
        .with(new MetadataRebuilder(directories, new SplittableRandom()));
  }

  /** Returns whether all directories are valid. */
  private boolean plan(RepairOutput output) throws IOException {
    backup.run(disk, clock, directories, false, streams.err());
    List<Repair.Plan> plans = Repair.planAll(directories.stream().map(this::repair).toList());
    Set<Path> compacted = possiblyCompacted();
    for (int i = 0; i < plans.size(); i++) {
      warnOfReplica(directories.get(i), plans.get(i).steps());
      warnOfTombstones(compacted, plans.get(i).steps());
      if (!plans.get(i).isSound()) {
        backup.advise(disk, directories.get(i), streams.err());
      }
      output.planned(directories.get(i), plans.get(i), quarantine(directories.get(i)));
    }
    return plans.stream().allMatch(Repair.Plan::isSound);
  }

  /** Returns whether all directories are valid afterwards. */
  private boolean apply(RepairOutput output) throws IOException {
    for (Path directory : directories) {
      Path copies = quarantine(directory);
      if (directories.stream().anyMatch(copies::startsWith)) {
        throw CommandException.usage(
            "--quarantine %s is inside a data directory, where Kafka rejects unknown directories"
                .formatted(copies));
      }
    }
    backup.run(disk, clock, directories, true, streams.err());
    Set<Path> compacted = possiblyCompacted();
    boolean areValid = true;
    for (Path directory : directories) {
      List<RepairStep> done = new ArrayList<>();
      Repair.Plan left;
      try {
        left =
            repair(directory)
                .apply(
                    quarantine(directory),
                    step -> {
                      done.add(step);
                      output.running(step);
                    });
      } catch (IOException e) {
        output.interrupted(directory, done);
        throw e;
      } finally {
        warnOfTombstones(compacted, done); // The next run does not list the finished steps.
      }
      warnOfReplica(directory, done);
      output.applied(directory, new Repair.Plan(done, List.of()), left, quarantine(directory));
      areValid &= left.isSound();
    }
    return areValid;
  }

  private Set<Path> possiblyCompacted() throws IOException {
    Set<Path> partitions = new HashSet<>();
    for (Path directory : directories) {
      partitions.addAll(repair(directory).possiblyCompacted());
    }
    return partitions;
  }

  private void warnOfTombstones(Set<Path> compacted, List<RepairStep> steps) {
    for (Path partition : new Repair.Plan(steps, List.of()).partitionsWithLoss()) {
      if (compacted.contains(partition)) {
        streams.out().flush();
        streams
            .err()
            .println(
                partition
                    + " loses records. If its topic is compacted, a deleted key can come back, because its tombstone may be lost. Delete such keys again.");
      }
    }
  }

  private void warnOfReplica(Path directory, List<RepairStep> steps) {
    if (!steps.stream().allMatch(RepairStep::isOfJournal)
        && MetaProperties.isInCluster(disk, directory)) {
      streams.out().flush();
      streams
          .err()
          .println(
              directory
                  + " belongs to a node of a cluster. "
                  + (apply
                      ? "Start the node: it registers as after an unclean shutdown, and fetches the lost offsets from another replica. If none has them, see tidelog health and tidelog cluster give-up."
                      : "If records are lost: " + ReplicaAdvice.TEXT + "."));
    }
  }

  private Path quarantine(Path directory) {
    return quarantine == null
        ? directory.resolveSibling(directory.getFileName() + ".quarantine")
        : quarantine.toAbsolutePath().normalize();
  }
}
