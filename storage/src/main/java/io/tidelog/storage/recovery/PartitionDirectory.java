package io.tidelog.storage.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.NotAFileException;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.LostOffsets;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.producer.ProducerSnapshots;
import io.tidelog.storage.producer.ProducerStates;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.TxnIndex;
import io.tidelog.storage.txn.TransactionReplay;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * A read-only model of a partition directory, shared by startup, {@code verify}, {@code repair} and
 * {@code explain}. It lists the files once and reads their contents on demand. List the directory
 * again after changing it.
 */
public final class PartitionDirectory {
  private static final int EMPTY_EPOCH_CHECKPOINT_BYTES = "0\n0\n".length();

  private final Listing listing;
  private Map<String, Long> sizes;
  private volatile List<EpochEntry> lastReadEpochs;

  PartitionDirectory(Listing listing) {
    this.listing = listing;
  }

  /** Lists the names of the files. Their sizes are read on first use. */
  public static PartitionDirectory list(Disk disk, Path folder) throws IOException {
    return new PartitionDirectory(Listing.of(disk, folder));
  }

  /**
   * Lists the files and fixes their sizes now, so that a reader can ignore what a running broker
   * appends later. Files that disappear meanwhile are left out.
   */
  public static PartitionDirectory snapshot(Disk disk, Path folder) throws IOException {
    Map<String, Long> sizes = readSizes(disk, folder, disk.list(folder));
    List<String> names = List.copyOf(sizes.keySet());
    PartitionDirectory directory =
        new PartitionDirectory(
            new Listing(disk, folder, names, SegmentFiles.baseOffsets(names, SegmentFiles.LOG)));
    directory.sizes = sizes;
    return directory;
  }

  /** Segments come last, so that no index is ahead of its segment. */
  private static Map<String, Long> readSizes(Disk disk, Path folder, List<String> names)
      throws IOException {
    List<String> ordered = new ArrayList<>(names);
    ordered.sort(Comparator.comparing(name -> name.endsWith(SegmentFiles.LOG)));
    Map<String, Long> sizes = new TreeMap<>();
    for (String name : ordered) {
      try {
        sizes.put(name, disk.sizeBytes(folder.resolve(name)));
      } catch (NotAFileException reportedWhenOpened) {
        sizes.put(name, 0L);
      } catch (NoSuchFileException deletedMeanwhile) {
        // Treated as if it had not been listed.
      }
    }
    return sizes;
  }

  public Disk disk() {
    return listing.disk();
  }

  /** The path of the directory. */
  public Path folder() {
    return listing.folder();
  }

  /** The names of all files. */
  public List<String> names() {
    return listing.names();
  }

  public boolean has(String name) {
    return names().contains(name);
  }

  /** The base offsets of the segments. */
  public NavigableSet<Long> logs() {
    return listing.logs();
  }

  /** The base offsets in the names of the files with this suffix. */
  public NavigableSet<Long> bases(String suffix) {
    return SegmentFiles.baseOffsets(names(), suffix);
  }

  /** The base offset of the following segment. */
  public OptionalLong nextBase(long baseOffset) {
    Long next = logs().higher(baseOffset);
    return next == null ? OptionalLong.empty() : OptionalLong.of(next);
  }

  public Path path(long baseOffset, String suffix) {
    return SegmentFiles.path(folder(), baseOffset, suffix);
  }

  /**
   * The sizes of all files, by name.
   *
   * @throws UncheckedIOException if this is no snapshot and the sizes cannot be read
   */
  public synchronized Map<String, Long> sizes() {
    if (sizes == null) {
      try {
        sizes = readSizes(disk(), folder(), names());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return sizes;
  }

  /** The size of a segment's file; 0 if it does not exist. */
  public long sizeBytes(long baseOffset, String suffix) {
    return sizes().getOrDefault(path(baseOffset, suffix).getFileName().toString(), 0L);
  }

  /** The total size of the segments. */
  public long logBytes() {
    return logs().stream().mapToLong(base -> sizeBytes(base, SegmentFiles.LOG)).sum();
  }

  /** Whether the files are those of a partition that never had a record or a leader. */
  public boolean areNew() {
    return logBytes() == 0
        && (logs().isEmpty() || logs().last() == 0)
        && bases(SegmentFiles.SNAPSHOT).isEmpty()
        && sizes().getOrDefault(LeaderEpochCheckpoint.FILE_NAME, 0L)
            <= EMPTY_EPOCH_CHECKPOINT_BYTES;
  }

  /** Scans a segment, whose offsets must end where the next segment starts. */
  public SegmentScan scan(long baseOffset) throws IOException {
    return scan(baseOffset, nextBase(baseOffset).orElse(LogPart.OPEN));
  }

  /** Scans a segment, whose offsets must lie below {@code endOffset}. */
  public SegmentScan scan(long baseOffset, long endOffset) throws IOException {
    return SegmentScan.read(disk(), folder(), baseOffset, endOffset);
  }

  /** Receives the batch headers of a segment. */
  @FunctionalInterface
  public interface HeaderVisitor {
    /** The header is valid only during the call. */
    void visit(int position, RecordBatch header) throws IOException;
  }

  /** Visits the batches of a segment. Checks a CRC only where the headers do not fit together. */
  public void forEachHeader(long baseOffset, HeaderVisitor visitor) throws IOException {
    try (DiskFile log = open(baseOffset)) {
      SoundWalk walk = walk(log, baseOffset, SoundWalk.Trust.ALL);
      while (walk.next()) {
        visitor.visit(walk.position(), walk.batch());
      }
    }
  }

  /** The offset after the last batch of a segment, according to the batch headers. */
  public long endOffset(long baseOffset) throws IOException {
    try (DiskFile log = open(baseOffset)) {
      return SegmentScan.read(log, baseOffset, LogPart.OPEN, SoundWalk.Trust.ALL).nextOffset();
    }
  }

  /** The log end offset according to the batch headers; 0 if there is no segment. */
  public long endOffset() throws IOException {
    return logs().isEmpty() ? 0 : endOffset(logs().last());
  }

  /** The leader epoch of the last batch that starts below an offset. */
  OptionalInt epochBefore(long offset) throws IOException {
    for (long base : logs().headSet(offset, false).descendingSet()) {
      OptionalInt epoch = OptionalInt.empty();
      try (DiskFile log = open(base)) {
        SoundWalk walk = walk(log, base, SoundWalk.Trust.ALL);
        while (walk.next() && walk.batch().baseOffset() < offset) {
          epoch = OptionalInt.of(walk.batch().leaderEpoch());
        }
      }
      if (epoch.isPresent()) {
        return epoch;
      }
    }
    return OptionalInt.empty();
  }

  /** The entries of the leader epoch checkpoint; none if it is missing or malformed. */
  List<EpochEntry> leaderEpochs() throws IOException {
    try {
      lastReadEpochs = readLeaderEpochs();
      return lastReadEpochs;
    } catch (MalformedFileException reportedElsewhere) {
      return List.of();
    }
  }

  /** What {@link #leaderEpochs} has found, to spare startup a second read. Throws if malformed. */
  List<EpochEntry> knownLeaderEpochs() throws IOException {
    List<EpochEntry> known = lastReadEpochs;
    return known != null ? known : readLeaderEpochs();
  }

  private List<EpochEntry> readLeaderEpochs() throws IOException {
    return has(LeaderEpochCheckpoint.FILE_NAME)
        ? new LeaderEpochCheckpoint(disk(), folder()).read()
        : List.of();
  }

  /** Whether {@code repair} recorded the offsets in {@code [from, to)} as lost. */
  public boolean isGivenUp(long from, long to) throws IOException {
    try {
      return new LostOffsets(disk(), folder())
          .read().stream().anyMatch(lost -> lost.start() <= from && lost.end() >= to);
    } catch (MalformedFileException reportedByVerify) {
      return false;
    }
  }

  /**
   * Whether the gap {@code [from, to)} after a segment is a loss, even in a compacted log: another
   * segment began before its end, or a startup has found it missing.
   */
  public boolean isLoss(long baseOffset, long from, long to) throws IOException {
    return overlaps(SideFile.SEGMENTS, baseOffset + 1, to) || overlaps(SideFile.MISSING, from, to);
  }

  private boolean overlaps(SideFile file, long from, long to) throws IOException {
    try {
      return from < to
          && has(file.fileName())
          && file.in(disk(), folder()).read().stream()
              .anyMatch(range -> range.start() < to && from < range.end());
    } catch (MalformedFileException replacedAtStartup) {
      return false;
    }
  }

  /** Whether a transaction is open at an offset. */
  public boolean hasOpenTransactionAt(TopicPartition partition, long offset) throws IOException {
    return !producersAt(partition, offset).inTransaction().isEmpty();
  }

  /** The producer state before an offset, from a snapshot and the batches after it. */
  public ProducerStates producersAt(TopicPartition partition, long offset) throws IOException {
    ProducerStates states = new ProducerStates(partition);
    long from = ProducerSnapshots.open(disk(), folder()).load(states, offset).orElse(0);
    TransactionReplay replay =
        new TransactionReplay(states, from, logs().isEmpty() ? offset : logs().first());
    for (long base : logs().headSet(offset, false)) {
      long end = Math.min(offset, nextBase(base).orElse(offset));
      if (end > from) {
        replay.enter(abortedIn(base), aborted -> {});
        try (DiskFile log = open(base)) {
          SoundWalk walk = walk(log, base, SoundWalk.Trust.NONE);
          while (walk.next() && walk.batch().baseOffset() < end) {
            if (walk.batch().baseOffset() >= from) {
              replay.take(walk.batch().isControl() ? walk.soundBatch() : walk.batch());
            }
          }
        }
        replay.passTo(end);
      }
    }
    return states;
  }

  /** The entries of a segment's transaction index; none if it is missing or corrupt. */
  public List<AbortedTransaction> abortedIn(long baseOffset) throws IOException {
    try {
      return TxnIndex.at(disk(), path(baseOffset, SegmentFiles.TXN_INDEX)).sound(baseOffset);
    } catch (CorruptLogException reportedElsewhere) {
      return List.of();
    }
  }

  private DiskFile open(long baseOffset) throws IOException {
    return disk().openReadOnly(path(baseOffset, SegmentFiles.LOG));
  }

  static SoundWalk walk(DiskFile log, long baseOffset, SoundWalk.Trust trust) throws IOException {
    LogPart all = SegmentScan.whole(log, baseOffset, LogPart.OPEN);
    return SoundWalk.over(log, new SoundWalk.Reading(all, trust, corrupt -> {}));
  }
}
