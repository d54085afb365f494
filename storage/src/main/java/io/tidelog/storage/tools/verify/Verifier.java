package io.tidelog.storage.tools.verify;

import io.tidelog.disk.Disk;
import io.tidelog.disk.ReadOnlyDisk;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.LeftJournal;
import io.tidelog.storage.recovery.PartitionDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;

/**
 * Checks data directories or single partition directories of Tidelog or Kafka, also while a broker
 * runs. It only reads.
 *
 * <p>The severity of a finding depends on the last shutdown: a torn tail is expected after a crash
 * and is damage after a clean shutdown. For a single partition the parent directory decides, if it
 * is a data directory.
 */
public final class Verifier {
  private final Disk disk;
  private final VerifyOptions options;
  private final FindingList findings = new FindingList();
  private final AgreementCheck agreement;
  private final List<PartitionContext> partitions = new ArrayList<>();
  private final Set<Path> folders = new HashSet<>();
  private final Map<Path, Optional<JournalCheck>> journals = new HashMap<>();
  private final Set<Finding> journalFindings = new HashSet<>();
  private Optional<TopicCatalog> topics = Optional.empty();

  private Verifier(Disk disk, VerifyOptions options) {
    this.disk = new ReadOnlyDisk(disk);
    this.options = options;
    this.agreement = new AgreementCheck(this.disk, findings);
  }

  /** As {@link #verify(Disk, List, VerifyOptions)}, of one directory. */
  public static VerifyReport verify(Disk disk, Path directory, VerifyOptions options)
      throws IOException {
    return verify(disk, List.of(directory), options);
  }

  /**
   * Checks directories. Pass all directories of one broker together.
   *
   * @param directories data directories or partition directories
   * @throws NotALogDirectoryException if one is neither
   * @throws IOException if something cannot be read
   */
  public static VerifyReport verify(Disk disk, List<Path> directories, VerifyOptions options)
      throws IOException {
    Verifier verifier = new Verifier(disk, options);
    verifier.readTopics(directories);
    for (Path directory : directories) {
      verifier.look(directory);
    }
    return verifier.run();
  }

  /** Unreadable metadata is reported, and everything else is checked without it. */
  private void readTopics(List<Path> directories) throws IOException {
    List<Path> around = new ArrayList<>();
    for (Path directory : directories) {
      Path full = directory.toAbsolutePath().normalize();
      around.add(partitionOf(directory).isPresent() ? full.getParent() : directory);
    }
    try {
      topics = options.topics().read(disk, around);
    } catch (LostMetadataException lost) {
      boolean isChanging = LeftJournal.isInUse(disk, lost.folder().getParent());
      reportMetadata(
          isChanging ? FindingKind.TOPICS_UNKNOWN : FindingKind.METADATA_LOST,
          lost.folder(),
          lost.getMessage());
    } catch (IOException unreadable) {
      reportMetadata(FindingKind.TOPICS_UNKNOWN, around.get(0), unreadable.getMessage());
    }
  }

  private void reportMetadata(FindingKind kind, Path file, String found) {
    findings.add(Finding.of(kind, file, 0, found, "readable KRaft metadata"));
  }

  private void look(Path directory) throws IOException {
    Optional<TopicPartition> partition = partitionOf(directory);
    if (partition.isPresent()) {
      DirectoryState around = DirectoryState.around(disk, directory, topics);
      if (around.stop() == Stop.RUNNING) {
        findings.add(
            Finding.of(
                FindingKind.IN_USE, directory, 0, "a lock held by another process", "no lock"));
      }
      Path parent = directory.toAbsolutePath().normalize().getParent();
      UnfinishedSnapshot.in(disk, parent).ifPresent(findings::add);
      add(partition.get(), directory, around, checkJournal(parent, around, partition));
      return;
    }
    // A data directory can have a partition's name, as node-1 has.
    if (!DirectoryState.isDataDirectory(disk, directory)
        && namedAsPartitions(directory).stream()
            .allMatch(inner -> DirectoryState.isDataDirectory(disk, inner))) {
      throw new NotALogDirectoryException(directory);
    }
    UnfinishedSnapshot.in(disk, directory).ifPresent(findings::add);
    DirectoryState state = DirectoryState.read(disk, directory, topics);
    agreement.addDirectory(directory, state);
    Map<TopicPartition, Path> folders = new DirectoryCheck(disk, directory, state, findings).run();
    Optional<JournalCheck> journal = checkJournal(directory, state, Optional.empty());
    for (Map.Entry<TopicPartition, Path> folder : folders.entrySet()) {
      add(folder.getKey(), folder.getValue(), state, journal);
    }
  }

  /** Reads each journal once, however many of its partitions are given. */
  private Optional<JournalCheck> checkJournal(
      Path directory, DirectoryState state, Optional<TopicPartition> only) {
    Optional<JournalCheck> journal =
        journals.computeIfAbsent(
            directory.toAbsolutePath().normalize(),
            _ -> state.stop() == Stop.RUNNING ? Optional.empty() : readJournal(directory));
    journal.stream()
        .flatMap(check -> check.findings(only).stream())
        .filter(journalFindings::add)
        .forEach(findings::add);
    return journal;
  }

  private Optional<JournalCheck> readJournal(Path directory) {
    try {
      return JournalCheck.of(disk, directory);
    } catch (IOException unreadable) {
      findings.add(JournalCheck.unreadable(directory, unreadable));
      return Optional.empty();
    }
  }

  /** A partition that is given both directly and through its data directory is checked once. */
  private void add(
      TopicPartition partition, Path folder, DirectoryState state, Optional<JournalCheck> journal) {
    if (!folders.add(folder.toAbsolutePath().normalize())) {
      return;
    }
    try {
      Disk replayed = journal.map(check -> check.diskOf(partition)).orElse(disk);
      PartitionDirectory files = PartitionDirectory.snapshot(replayed, folder);
      partitions.add(new PartitionContext(replayed, partition, files, state, options));
    } catch (IOException unreadable) {
      findings.add(Unreadable.finding(folder, unreadable));
    }
  }

  private Optional<TopicPartition> partitionOf(Path directory) throws IOException {
    Path name = directory.toAbsolutePath().normalize().getFileName();
    Optional<PartitionFolder> folder =
        name == null ? Optional.empty() : PartitionFolder.parse(name.toString());
    if (folder.isEmpty() || DirectoryState.isDataDirectory(disk, directory)) {
      return Optional.empty();
    }
    boolean hasLogs =
        disk.list(directory).stream()
            .anyMatch(file -> SegmentFiles.baseOffset(file, SegmentFiles.LOG).isPresent());
    return hasLogs || namedAsPartitions(directory).isEmpty()
        ? folder.map(PartitionFolder::partition)
        : Optional.empty();
  }

  private List<Path> namedAsPartitions(Path directory) throws IOException {
    return disk.list(directory).stream()
        .filter(name -> PartitionFolder.parse(name).isPresent())
        .map(directory::resolve)
        .filter(disk::isDirectory)
        .toList();
  }

  private VerifyReport run() throws IOException {
    agreement.compare(partitions);
    int segments = 0;
    long batches = 0;
    long logBytes = partitions.stream().mapToLong(context -> context.files().logBytes()).sum();
    try (CheckThreads threads = new CheckThreads(options.threads())) {
      Progress progress = new Progress(logBytes, options.listener());
      List<CheckThreads.Result<PartitionResult>> results = new ArrayList<>();
      for (PartitionContext context : partitions) {
        results.add(begin(context, threads, progress));
      }
      for (CheckThreads.Result<PartitionResult> result : results) {
        PartitionResult partition = result.get();
        findings.add(partition.findings());
        segments += partition.segments().size();
        batches += partition.segments().stream().mapToLong(SegmentFacts::batches).sum();
      }
    }
    List<Finding> all = new ArrayList<>(findings.all());
    all.sort(Finding.ORDER);
    return new VerifyReport(all, partitions.size(), segments, batches, logBytes);
  }

  /** The result of checking one partition. */
  private record PartitionResult(List<SegmentFacts> segments, FindingList findings) {}

  /** Submits a partition's segment checks. The returned result then checks the whole partition. */
  private static CheckThreads.Result<PartitionResult> begin(
      PartitionContext context, CheckThreads threads, Progress progress) {
    List<CheckThreads.Result<SegmentFacts>> segments = new ArrayList<>();
    for (long base : context.files().logs()) {
      Callable<SegmentFacts> check = new SegmentCheck(context, base, threads, progress::add)::run;
      segments.add(threads.submit(check));
    }
    return () -> {
      List<SegmentFacts> facts = new ArrayList<>();
      for (CheckThreads.Result<SegmentFacts> segment : segments) {
        facts.add(segment.get());
      }
      return new PartitionResult(facts, new PartitionCheck(context, facts).run());
    };
  }
}
