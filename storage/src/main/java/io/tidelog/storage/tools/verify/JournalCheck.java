package io.tidelog.storage.tools.verify;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DryRunDisk;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.JournalFiles;
import io.tidelog.storage.journal.JournalReplay;
import io.tidelog.storage.journal.LeftJournal;
import io.tidelog.storage.recovery.PartitionDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Replays the journal of a stopped directory in memory, so that the logs are checked as startup
 * will find them.
 */
@NullMarked
public final class JournalCheck {
  private static final String EXPECTED = "a journal that restores every acknowledged record";

  private final Disk disk;
  private final Path directory;
  private final Disk replayed;
  private final JournalReplay replay;
  private final SortedMap<TopicPartition, String> doubts = new TreeMap<>();

  private JournalCheck(Disk disk, Path directory) throws IOException {
    this.disk = disk;
    this.directory = directory;
    this.replayed = new DryRunDisk(disk);
    this.replay = JournalReplay.run(new JournalFiles(replayed, directory));
    for (Map.Entry<TopicPartition, Path> log : PartitionFolder.live(disk, directory).entrySet()) {
      if (!log.getKey().equals(TopicPartition.METADATA)) {
        doubtOf(log.getKey(), log.getValue()).ifPresent(why -> doubts.put(log.getKey(), why));
      }
    }
  }

  /**
   * Empty if nothing is left of a journal. No broker may be using the directory.
   *
   * @throws IOException also without {@code meta.properties}, which says whose journal it is
   */
  public static Optional<JournalCheck> of(Disk disk, Path directory) throws IOException {
    if (!new JournalFiles(disk, directory).exist()) {
      return Optional.empty();
    }
    if (MetaProperties.read(disk, directory).isEmpty()) {
      throw new IOException(directory + " has a journal, but no " + MetaProperties.FILE_NAME);
    }
    return Optional.of(new JournalCheck(disk, directory));
  }

  /** The finding if {@link #of} has thrown. */
  public static Finding unreadable(Path directory, IOException why) {
    return Unreadable.finding(JournalFiles.firstIn(directory), why);
  }

  private Optional<String> doubtOf(TopicPartition partition, Path folder) throws IOException {
    Optional<String> why =
        replay.damage().or(() -> Optional.ofNullable(replay.conflicts().get(partition)));
    if (why.isPresent() || !replay.lacksSegment(partition)) {
      return why;
    }
    PartitionDirectory files = PartitionDirectory.list(replayed, folder);
    long end = files.logs().isEmpty() ? 0 : files.scan(files.logs().last()).nextOffset();
    return end < replay.journaledEnd(partition)
        ? Optional.of(
            "records below offset %d for a segment that is missing"
                .formatted(replay.journaledEnd(partition)))
        : Optional.empty();
  }

  /** The logs whose segments lack records that a replay restores. */
  public SortedSet<TopicPartition> restored() {
    return replay.restored();
  }

  /** Whether a log may lack acknowledged records even after a replay. */
  public boolean isDoubtful(TopicPartition partition) {
    return doubts.containsKey(partition);
  }

  /** Whether there is anything to replay. */
  public boolean canBeRead() {
    return replay.hasJournal() && replay.damage().isEmpty();
  }

  /** Whether the journal has anything that a replay cannot use. */
  public boolean isDamaged() {
    return replay.damage().isPresent() || !replay.conflicts().isEmpty() || !doubts.isEmpty();
  }

  /** Whether its files may have the only copy of some records. */
  public boolean mustBeKept() {
    return isDamaged() || replay.lacksLog();
  }

  /** The disk on which a log has its journaled records. */
  Disk diskOf(TopicPartition partition) {
    return restored().contains(partition) ? replayed : disk;
  }

  /** For the whole directory, or for one of its logs. */
  List<Finding> findings(Optional<TopicPartition> only) {
    List<Finding> findings = new ArrayList<>();
    if (replay.damage().isPresent()) {
      findings.add(finding(FindingKind.JOURNAL_DAMAGED, "that " + replay.damage().get(), EXPECTED));
      return findings;
    }
    doubts.forEach((log, why) -> {
      if (only.orElse(log).equals(log)) {
        findings.add(
            finding(FindingKind.JOURNAL_DAMAGED, "for %s: %s".formatted(log, why), EXPECTED));
      }
    });
    SortedSet<TopicPartition> lacking = new TreeSet<>(restored());
    only.ifPresent(log -> lacking.retainAll(List.of(log)));
    if (!lacking.isEmpty()) {
      findings.add(
          finding(
              FindingKind.JOURNAL_NOT_REPLAYED,
              "the last records of " + LeftJournal.describe(lacking),
              "them in the segments"));
    } else if (findings.isEmpty() && only.isEmpty()) {
      findings.add(finding(FindingKind.JOURNAL_LEFT, "a journal", "none after a clean shutdown"));
    }
    return findings;
  }

  private Finding finding(FindingKind kind, String found, String expected) {
    return Finding.of(kind, JournalFiles.firstIn(directory), 0, found, expected);
  }
}
