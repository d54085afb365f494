package io.tidelog.cli.dump;

import io.tidelog.cli.remote.RemoteOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.JsonRows;
import io.tidelog.cli.terminal.Progress;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.cli.terminal.TextRows;
import io.tidelog.disk.Disk;
import io.tidelog.inspect.InternalRecords;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.journal.LeftJournal;
import io.tidelog.storage.producer.CorruptSnapshotException;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.tools.explain.FileKind;
import io.tidelog.tiered.inspect.RemoteTier;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog dump}: shows what the files of a data directory hold. */
@Command(
    name = "dump",
    description = {
      "Print the contents of files in a Tidelog or Kafka data directory.",
      "",
      "Needs no broker and changes nothing. The file name determines the format: .log, .index,"
          + " .timeindex, .txnindex, .summary, .snapshot and .checkpoint files (also with a suffix such as"
          + " .deleted or .cut), the offset and leader epoch checkpoints, partition.metadata,"
          + " meta.properties, .kafka_cleanshutdown, sync-journal.*, log-options and log-cursors.",
      "",
      "Records of __cluster_metadata, __consumer_offsets, __transaction_state, __share_group_state"
          + " and __remote_log_metadata are decoded. On a terminal their raw bytes are omitted.",
      "",
      "With --remote or --config, a partition directory lists its remote segments, and a file that"
          + " has left the directory is read from the remote store.",
      "",
      "Corruption is reported at its position, and the exit code is 1.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog dump data/orders-0/00000000000000000000.log",
      "  tidelog dump --json data/__consumer_offsets-*/*.log",
      "  tidelog dump --config server.properties data/orders-0"
    })
public final class DumpCommand implements Callable<Integer> {
  private static final List<String> INTERNAL_TOPICS =
      List.of(
          InternalRecords.METADATA,
          InternalRecords.OFFSETS,
          InternalRecords.TRANSACTIONS,
          InternalRecords.SHARE_STATE,
          InternalRecords.REMOTE_METADATA);

  private final Disk disk;
  private final Streams streams;
  private final Map<Path, LeftJournal> journals = new HashMap<>();

  @Parameters(
      arity = "1..*",
      paramLabel = "FILE",
      description = "The files to print, in this order.")
  private List<Path> files;

  @Option(names = "--json", description = "Print one JSON object per line.")
  private boolean json;

  @Option(names = "--batches", description = "Print only batch headers, not records.")
  private boolean batchesOnly;

  @Option(
      names = "--decode-as",
      paramLabel = "TOPIC",
      description =
          "Decode segments as this internal topic (default: the topic in the directory name).")
  private String decodeAs;

  @Option(
      names = "--show-secrets",
      description = "Print the passwords and SCRAM keys of metadata records (default: hide them).")
  private boolean showsSecrets;

  @Mixin private RemoteOptions remote;

  public DumpCommand(Disk disk, Streams streams) {
    this.disk = disk;
    this.streams = streams;
  }

  @Override
  public Integer call() {
    if (decodeAs != null && !INTERNAL_TOPICS.contains(decodeAs)) {
      throw CommandException.usage(
          "--decode-as is \"%s\", expected one of %s"
              .formatted(decodeAs, String.join(", ", INTERNAL_TOPICS)));
    }
    Findings rows = new Findings(json ? new JsonRows(streams.out()) : new TextRows(streams.out()));
    if (remote.isGiven()) {
      files.forEach(file -> showWithRemote(file, rows));
    } else {
      files.forEach(file -> requireShowable(disk, file));
      files.forEach(file -> show(disk, file, rows));
    }
    return rows.count() == 0 ? ExitCode.OK : ExitCode.FAILED;
  }

  private void showWithRemote(Path file, Findings rows) {
    if (disk.exists(file) && !disk.isDirectory(file)) {
      requireShowable(disk, file);
      show(disk, file, rows);
      return;
    }
    Path path = file.toAbsolutePath().normalize();
    Path partition = disk.isDirectory(file) ? path : path.getParent();
    if (PartitionFolder.parse(String.valueOf(partition.getFileName())).isEmpty()) {
      throw CommandException.usage(partition + " is not a partition directory");
    }
    try (RemoteTier tier = remote.open(disk, List.of(partition.getParent()))) {
      if (disk.isDirectory(file)) {
        RemoteDump.of(tier.segmentsOf(partition), file).to(rows);
      } else {
        Disk both = tier.withRemoteSegments(partition);
        requireShowable(both, file);
        show(both, file, rows);
      }
    } catch (IOException e) {
      throw unreadable(file, e);
    }
  }

  private void requireShowable(Disk disk, Path file) {
    if (disk.isDirectory(file)) {
      throw CommandException.usage(
          file + " is a directory; pass the files in it, for example " + file.resolve("*.log"));
    }
    if (!disk.exists(file)) {
      throw CommandException.unreachable(file + " does not exist");
    }
    if (dumpOf(disk, file, Progress.of(streams, "bytes")) == null) {
      throw CommandException.usage(
          file + ": unknown file type; `tidelog dump --help` lists the supported file names");
    }
    if (file.toString().endsWith(SegmentFiles.LOG)) {
      requireJournaledRecords(file.toAbsolutePath().normalize().getParent());
    }
  }

  private void requireJournaledRecords(Path folder) {
    Optional<PartitionFolder> name = PartitionFolder.parse(String.valueOf(folder.getFileName()));
    if (name.isEmpty() || name.get().state() != PartitionFolder.State.LIVE) {
      return;
    }
    Path data = folder.getParent();
    try {
      if (!journals.containsKey(data)) {
        journals.put(data, LeftJournal.in(disk, data));
      }
      journals.get(data).requireNothingMissing(name.get().partition());
    } catch (IOException e) {
      throw CommandException.unreachable(e.getMessage());
    }
  }

  private void show(Disk disk, Path file, Findings rows) {
    rows.row(Row.of("file").with("file", file.toString()).with("bytes", sizeBytes(disk, file)));
    try (Progress progress = Progress.ofOutput(streams, "bytes of " + file.getFileName())) {
      dumpOf(disk, file, progress).to(rows);
    } catch (CorruptLogException | CorruptSnapshotException | MalformedFileException damage) {
      rows.damage(file, damage.getMessage());
    } catch (IOException e) {
      throw unreadable(file, e);
    }
    streams.out().flush();
  }

  /** Null if the name matches no known format. */
  private FileDump dumpOf(Disk disk, Path file, Progress progress) {
    long baseOffset = FileKind.baseOffset(file);
    return switch (FileKind.of(file)) {
      case LOG -> new LogDump(disk, file, detail(), internalTopic(file), showsSecrets, progress);
      case METADATA_SNAPSHOT ->
          new LogDump(disk, file, detail(), InternalRecords.METADATA, showsSecrets, progress);
      case OFFSET_INDEX -> new IndexDump(disk, file, baseOffset, IndexDump.Kind.OFFSETS);
      case TIME_INDEX -> new IndexDump(disk, file, baseOffset, IndexDump.Kind.TIMES);
      case PRODUCER_SNAPSHOT -> ProducerDump.ofSnapshot(disk, file);
      case TXN_INDEX -> ProducerDump.ofTxnIndex(disk, file);
      case JOURNAL -> new JournalDump(disk, withParent(file));
      default -> SideFileDump.of(disk, withParent(file)).orElse(null);
    };
  }

  private LogDump.Detail detail() {
    if (batchesOnly) {
      return LogDump.Detail.BATCHES;
    }
    return streams.isOutTerminal() && !json
        ? LogDump.Detail.READABLE_RECORDS
        : LogDump.Detail.RECORDS;
  }

  /** The internal topic that a segment belongs to, by its directory; null for any other topic. */
  private String internalTopic(Path segment) {
    if (decodeAs != null) {
      return decodeAs;
    }
    return Optional.ofNullable(segment.toAbsolutePath().normalize().getParent().getFileName())
        .flatMap(directory -> PartitionFolder.parse(directory.toString()))
        .map(directory -> directory.partition().topic())
        .filter(INTERNAL_TOPICS::contains)
        .orElse(null);
  }

  private static long sizeBytes(Disk disk, Path file) {
    try {
      return disk.sizeBytes(file);
    } catch (IOException e) {
      throw unreadable(file, e);
    }
  }

  /** A side file is found by its directory, so its path needs one. */
  private static Path withParent(Path file) {
    return file.getParent() == null ? Path.of("").resolve(file).toAbsolutePath() : file;
  }

  private static CommandException unreadable(Path file, IOException e) {
    if (e instanceof NoSuchFileException) {
      return CommandException.unreachable(file + " no longer exists");
    }
    if (e instanceof AccessDeniedException) {
      return CommandException.unreachable(
          file + ": permission denied; run the command as the user who owns the file");
    }
    return CommandException.unreachable(file + " cannot be read: " + e.getMessage());
  }
}
