package io.tidelog.cli.verify;

import io.tidelog.cli.remote.RemoteOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.JsonRows;
import io.tidelog.cli.terminal.Progress;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.NotALogDirectoryException;
import io.tidelog.storage.tools.verify.ReplicaComparison;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.storage.tools.verify.VerifyReport;
import io.tidelog.tiered.inspect.BucketCheck;
import io.tidelog.tiered.inspect.RemoteTier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog verify}: checks data directories, or single partitions. */
@Command(
    name = "verify",
    description = {
      "Check data directories or single partitions for corruption.",
      "",
      "It reads directories of Tidelog and Kafka, changes nothing, and works while a broker runs. It"
          + " checks each batch's CRC and offsets, the indexes and the checkpoints.",
      "",
      "With --remote or --config it also checks the remote store of tiered topics against their"
          + " metadata, and finds orphaned objects. With --deep it downloads each remote segment.",
      "",
      "Each finding has a code (see docs/reference/errors.md) and a severity:",
      "  NOTE     an expected state that needs no action",
      "  WARNING  a file is wrong, but no record is lost",
      "  DAMAGE   records are corrupt or missing, or consumers can get wrong results",
      "The exit code is 1 for a warning or damage, and 3 if a file cannot be read.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog verify data",
      "  tidelog verify --deep data/orders-0",
      "  tidelog verify --replicas node-1 node-2 node-3",
      "  tidelog verify --remote s3://my-bucket/tidelog data"
    })
public final class VerifyCommand implements Callable<Integer> {
  private final Disk disk;
  private final Streams streams;

  @Parameters(
      arity = "1..*",
      paramLabel = "DIR",
      description = "Data directories of one broker, or partition directories.")
  private List<Path> directories;

  @Option(names = "--deep", description = "Also decompress and check every record.")
  private boolean deep;

  @Option(
      names = "--replicas",
      description =
          "The directories belong to different brokers of a cluster: check each one, and compare"
              + " the replicas of each partition below their high watermarks.")
  private boolean replicas;

  @Option(names = "--json", description = "Print one JSON object per line.")
  private boolean json;

  @Option(
      names = "--threads",
      paramLabel = "N",
      description = "Number of threads (default: one per processor).")
  private Integer threads;

  /** Null if the command line was read without the parser. */
  @Mixin private RemoteOptions remote;

  public VerifyCommand(Disk disk, Streams streams) {
    this.disk = disk;
    this.streams = streams;
  }

  /**
   * Reads a command line that needs no parser, whose loading takes as long as checking a gigabyte:
   * {@code verify}, then {@code --deep}, {@code --json} and directories. The parser gets everything
   * that is not as plain as this, above all what is wrong.
   *
   * @return the command that the parser would run, or nothing
   */
  public static Optional<VerifyCommand> ofPlain(Disk disk, Streams streams, String... args) {
    VerifyCommand command = new VerifyCommand(disk, streams);
    command.directories = new ArrayList<>();
    if (args.length == 0 || !args[0].equals("verify")) {
      return Optional.empty();
    }
    for (String word : List.of(args).subList(1, args.length)) {
      if (word.equals("--deep") && !command.deep) {
        command.deep = true;
      } else if (word.equals("--json") && !command.json) {
        command.json = true;
      } else if (!word.isEmpty() && "-@\"".indexOf(word.charAt(0)) < 0) {
        command.directories.add(Path.of(word));
      } else {
        return Optional.empty();
      }
    }
    return command.directories.isEmpty() ? Optional.empty() : Optional.of(command);
  }

  @Override
  public Integer call() {
    for (Path directory : directories) {
      NamedDirectory.require(disk, directory);
    }
    requireDifferent();
    if (replicas && directories.size() < 2) {
      throw CommandException.usage("--replicas needs at least two directories");
    }
    Optional<BucketCheck.Report> bucket =
        remote != null && remote.isGiven() ? Optional.of(checkBucket()) : Optional.empty();
    VerifyReport report = replicas ? verifyEach() : verify(directories);
    Optional<ReplicaComparison> comparison = replicas ? Optional.of(compare()) : Optional.empty();
    if (comparison.isPresent()) {
      report = sum(report, new VerifyReport(comparison.get().findings(), 0, 0, 0, 0));
    }
    if (bucket.isPresent()) {
      report = sum(report, new VerifyReport(bucket.get().findings(), 0, 0, 0, 0));
    }
    ReportText text = new ReportText(disk, report, comparison, bucket);
    if (json) {
      text.to(new JsonRows(streams.out()));
    } else {
      text.to(streams.out());
    }
    if (report.findings().stream().anyMatch(found -> found.kind() == FindingKind.UNREADABLE)) {
      return ExitCode.UNREACHABLE;
    }
    return report.isSound() ? ExitCode.OK : ExitCode.FAILED;
  }

  private void requireDifferent() {
    Set<Path> named = new HashSet<>();
    for (Path directory : directories) {
      if (!named.add(directory.toAbsolutePath().normalize())) {
        throw CommandException.usage(directory + " is given twice");
      }
    }
  }

  private VerifyOptions options() {
    VerifyOptions options = Cluster.toldTo(deep ? VerifyOptions.deep() : VerifyOptions.batches());
    if (threads == null) {
      return options;
    }
    if (threads < 1) {
      throw CommandException.usage("--threads must be at least 1, but is " + threads);
    }
    return options.withThreads(threads);
  }

  private VerifyReport verifyEach() {
    VerifyReport all = new VerifyReport(List.of(), 0, 0, 0, 0);
    for (Path directory : directories) {
      all = sum(all, verify(List.of(directory)));
    }
    return all;
  }

  private static VerifyReport sum(VerifyReport one, VerifyReport other) {
    List<Finding> findings = new ArrayList<>(one.findings());
    findings.addAll(other.findings());
    return new VerifyReport(
        findings,
        one.partitions() + other.partitions(),
        one.segments() + other.segments(),
        one.batches() + other.batches(),
        one.logBytes() + other.logBytes());
  }

  /** Only the given partitions are checked, unless a data directory is given too. */
  private BucketCheck.Report checkBucket() {
    Set<Path> partitions = new TreeSet<>();
    List<Path> around = new ArrayList<>();
    for (Path directory : directories) {
      Path full = directory.toAbsolutePath().normalize();
      if (disk.exists(full.resolve(PartitionMetadata.FILE_NAME))) {
        partitions.add(full);
      }
      around.add(partitions.contains(full) ? full.getParent() : full);
    }
    Set<Path> only = partitions.size() == directories.size() ? partitions : Set.of();
    try (RemoteTier tier = remote.open(disk, around);
        Progress progress = Progress.of(streams, "remote bytes")) {
      return BucketCheck.run(tier, only, deep, progress::at);
    } catch (IOException e) {
      throw CommandException.unreachable("Cannot check the remote store: " + e.getMessage());
    }
  }

  private ReplicaComparison compare() {
    try {
      return ReplicaComparison.of(disk, directories);
    } catch (IOException e) {
      throw CommandException.unreachable("Cannot compare the replicas: " + e.getMessage());
    }
  }

  private VerifyReport verify(List<Path> ofOneBroker) {
    VerifyOptions options = options();
    try (Progress progress = Progress.of(streams, "bytes")) {
      return Verifier.verify(disk, ofOneBroker, options.withListener(progress::at));
    } catch (NotALogDirectoryException e) {
      throw CommandException.usage(e.getMessage());
    } catch (IOException e) {
      throw CommandException.unreachable("Cannot read the directory: " + e.getMessage());
    }
  }
}
