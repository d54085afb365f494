package io.tidelog.storage.readonly;

import io.tidelog.disk.Disk;
import io.tidelog.disk.GuardedBy;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.LostOffsets;
import io.tidelog.storage.checkpoint.SnapshotMarker;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.producer.ProducerSnapshots;
import io.tidelog.storage.producer.ProducerState;
import io.tidelog.storage.producer.ProducerStates;
import io.tidelog.storage.recovery.HeardStart;
import io.tidelog.storage.recovery.KnownState;
import io.tidelog.storage.recovery.LogStartOffsetResolver;
import io.tidelog.storage.recovery.PartitionDirectory;
import io.tidelog.storage.recovery.SavedOffsets;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.TruncatedFileException;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.IndexView;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The segments and offsets of a partition, as they were listed. Thread-safe.
 *
 * <p>Its invariant: <b>a read returns the batches of that moment, or throws.</b> It never continues
 * in a file that has replaced a listed one.
 */
@NullMarked
public final class ReadOnlyPartition {
  private static final int MAX_LISTINGS = 100;

  private final TopicPartition name;
  private final PartitionDirectory files;
  private final NavigableMap<Long, ListedSegment> segments = new TreeMap<>();
  private final long recoveryPoint;
  private final long startOffset;
  private final long expectedStartOffset;
  private final long endOffset;
  private final ProducerSnapshots snapshots;
  private final NavigableSet<Long> txnIndexes;
  private final boolean hasLostOffsets;

  /** By base offset. A check reads the whole index, so all readers share its result. */
  private final Map<Long, Optional<ConfirmedIndex>> confirmedIndexes = new ConcurrentHashMap<>();

  /** Set by the constructor. */
  private Optional<DamagedStretch> tornTail = Optional.empty();

  /** The last stable offset is at least this. */
  private volatile long stableOffset;

  /** Present between the first step of the scan for open transactions and its end. */
  @GuardedBy("this")
  private Optional<Replay> stableScan = Optional.empty();

  /** The result of that scan. */
  @GuardedBy("this")
  private Optional<List<ProducerState>> open = Optional.empty();

  private ReadOnlyPartition(
      TopicPartition name,
      PartitionDirectory files,
      KnownState known,
      IndexView.Opener sealedIndexes)
      throws IOException {
    this.name = name;
    this.files = files;
    this.recoveryPoint = known.recoveryPoint();
    Disk disk = files.disk();
    this.snapshots = ProducerSnapshots.among(files.names(), disk, files.folder());
    this.txnIndexes = files.bases(SegmentFiles.TXN_INDEX);
    this.hasLostOffsets = files.has(LostOffsets.FILE_NAME);
    NavigableMap<Long, Path> paths = segmentsIn(files);
    long next = LogPart.OPEN;
    for (Map.Entry<Long, Path> entry : paths.descendingMap().entrySet()) {
      segments.put(
          entry.getKey(),
          ListedSegment.of(disk, entry.getValue(), entry.getKey(), next, sealedIndexes));
      next = entry.getKey();
    }
    if (files.logs().contains(paths.firstKey())) {
      HeardStart heard = LogStartOffsetResolver.resolve(files, known);
      this.startOffset = heard.start();
      this.expectedStartOffset = heard.lacksLogs() ? heard.missingFrom() : startOffset;
    } else { // Between the renames of a compaction, the first segment has no .log.
      this.startOffset = Math.max(known.start(), paths.firstKey());
      this.expectedStartOffset = startOffset;
    }
    long end = Math.max(startOffset, findEnd());
    boolean hasLostEnd = known.end() != LogPart.OPEN && !known.isOverstated(end);
    this.endOffset = hasLostEnd ? Math.max(end, known.end()) : end;
    this.stableOffset = startOffset;
  }

  /**
   * Lists a partition directory. Empty if it has no segment, or is gone.
   *
   * @param known what the checkpoints said before this call
   */
  public static Optional<ReadOnlyPartition> list(
      Disk disk, Path directory, TopicPartition name, KnownState known) throws IOException {
    return list(disk, directory, name, known, IndexView::ofFiles);
  }

  /** The same for a caller that keeps the indexes of sealed segments between searches. */
  public static Optional<ReadOnlyPartition> list(
      Disk disk,
      Path directory,
      TopicPartition name,
      KnownState known,
      IndexView.Opener sealedIndexes)
      throws IOException {
    for (int i = 0; i < MAX_LISTINGS; i++) {
      try {
        PartitionDirectory files = PartitionDirectory.list(disk, directory);
        NavigableMap<Long, Path> listed = segmentsIn(files);
        if (listed.isEmpty()) {
          return Optional.empty();
        }
        ReadOnlyPartition partition = new ReadOnlyPartition(name, files, known, sealedIndexes);
        // A listing can miss a file that is renamed meanwhile.
        NavigableMap<Long, Path> now = segmentsIn(PartitionDirectory.list(disk, directory));
        if (now.headMap(listed.lastKey(), true).equals(listed)) {
          return Optional.of(partition);
        }
      } catch (NoSuchFileException | TruncatedFileException changed) {
        if (!disk.isDirectory(directory)) {
          return Optional.empty();
        }
      }
    }
    throw new IOException(
        "Cannot list " + directory + ": a segment was deleted or replaced during every attempt.");
  }

  /** The same with the checkpoints beside the partition directory, as far as they are readable. */
  public static Optional<ReadOnlyPartition> list(Disk disk, Path directory, TopicPartition name)
      throws IOException {
    Path data = directory.toAbsolutePath().getParent();
    return list(disk, directory, name, SavedOffsets.read(disk, data, (kind, why) -> {}).of(name));
  }

  /**
   * Lists a partition of a data directory, which must not be an unfinished snapshot.
   *
   * @throws NoSuchFileException if it is not there, or has no {@code .log} file
   */
  public static ReadOnlyPartition find(Disk disk, Path dataDirectory, TopicPartition name)
      throws IOException {
    new SnapshotMarker(disk, dataDirectory).requireAbsent();
    Path directory = dataDirectory.resolve(name.topic() + "-" + name.partition());
    if (!disk.isDirectory(directory)) {
      throw new NoSuchFileException(directory.toString(), null, "no such partition");
    }
    return list(disk, directory, name)
        .filter(found -> !found.files.logs().isEmpty())
        .orElseThrow(() ->
            new NoSuchFileException(
                directory.resolve("*" + SegmentFiles.LOG).toString(), null, "no segment"));
  }

  /** As in recovery, a {@code .swap} supplies the offsets of the old segments that are gone. */
  private static NavigableMap<Long, Path> segmentsIn(PartitionDirectory files) {
    NavigableMap<Long, Path> paths = new TreeMap<>();
    for (String suffix : List.of(SegmentFiles.LOG + SegmentFiles.SWAP, SegmentFiles.LOG)) {
      files.bases(suffix).forEach(base -> paths.put(base, files.path(base, suffix)));
    }
    return paths;
  }

  /** Leaves out a torn tail: invalid bytes that were never flushed, and that no batch follows. */
  private long findEnd() throws IOException {
    long end = segments.lastKey();
    for (ListedSegment listed : List.copyOf(segments.descendingMap().values())) {
      try (OpenedSegment opened = OpenedSegment.of(listed)) {
        SegmentEnd last = new SegmentEnd(opened, recoveryPoint);
        ListedSegment segment =
            last.lastBatch().isPresent()
                ? listed.withLastBatchAt(last.lastBatch().getAsInt(), opened.file())
                : listed;
        segments.put(segment.baseOffset(), segment);
        end = Math.max(end, last.nextOffset());
        if (last.tail().isPresent()) {
          LogPart tail = last.tail().get().part();
          if (segment.isLegacyAt(tail.from())) {
            long legacyEnd = files.endOffset(segment.baseOffset());
            return Math.max(end, Math.max(recoveryPoint, legacyEnd));
          } else if (tail.firstOffset() < recoveryPoint) {
            return Math.max(end, recoveryPoint);
          }
          end = tail.firstOffset();
          tornTail = last.tornBatch();
          segment = segment.endingAt(tail.from());
          segments.put(segment.baseOffset(), segment);
        }
        if (segment.sizeBytes() > 0) {
          break;
        }
      }
    }
    return end;
  }

  public TopicPartition name() {
    return name;
  }

  public PartitionDirectory files() {
    return files;
  }

  public long startOffset() {
    return startOffset;
  }

  /** Below {@link #startOffset} if the first segments are missing, or only in a remote store. */
  public long expectedStartOffset() {
    return expectedStartOffset;
  }

  /**
   * Where a read from the beginning starts. The oldest records of a log that is only compacted are
   * live, so there it starts at missing segments, and reports them.
   *
   * @param compactsOnly asked only if the first segments are missing
   */
  public long beginning(BooleanSupplier compactsOnly) {
    return expectedStartOffset < startOffset && compactsOnly.getAsBoolean()
        ? expectedStartOffset
        : startOffset;
  }

  public long endOffset() {
    return endOffset;
  }

  public long sizeBytes() {
    return segments.values().stream().mapToLong(ListedSegment::sizeBytes).sum();
  }

  /** Oldest first; at least one. */
  public List<ListedSegment> segments() {
    return List.copyOf(segments.values());
  }

  /** The segment that may hold an offset; the first one for a lower offset. */
  public ListedSegment segmentOf(long offset) {
    return Objects.requireNonNullElse(segments.floorEntry(offset), segments.firstEntry())
        .getValue();
  }

  /**
   * The invalid bytes after the log end offset, which a startup truncates. They have offsets only
   * if they begin with a plausible header.
   */
  public Optional<DamagedStretch> tornTail() {
    return tornTail.filter(torn -> torn.part().firstOffset() == endOffset);
  }

  long recoveryPoint() {
    return recoveryPoint;
  }

  /**
   * Whether a broker would stop its consumers at the gap {@code [from, to)}: neither compaction nor
   * a repair explains it.
   */
  public boolean isLoss(long from, long to, boolean mayHaveGaps) throws IOException {
    return (from < startOffset
            || !mayHaveGaps
            || files.isLoss(segmentOf(from).baseOffset(), from, to))
        && !isGivenUp(from, to);
  }

  /** Whether {@code repair} recorded the offsets in {@code [from, to)} as lost. */
  boolean isGivenUp(long from, long to) throws IOException {
    return hasLostOffsets && files.isGivenUp(from, to);
  }

  /** The valid transaction indexes for a segment's offsets. One may have outlived its segment. */
  public List<AbortedTransaction> abortedIn(ListedSegment segment) throws IOException {
    List<AbortedTransaction> all = new ArrayList<>();
    for (long base : txnIndexes.subSet(segment.baseOffset(), segment.endOffset())) {
      try {
        all.addAll(files.abortedIn(base));
      } catch (NoSuchFileException deletedMeanwhile) {
        // The replay treats it as missing.
      }
    }
    return all;
  }

  /** See {@link ListedSegment#confirmIndex}. */
  Optional<ConfirmedIndex> confirmedIndex(ListedSegment segment, long end) throws IOException {
    Optional<ConfirmedIndex> index = confirmedIndexes.get(segment.baseOffset());
    if (index == null) {
      index = segment.confirmIndex(end);
      confirmedIndexes.put(segment.baseOffset(), index);
    }
    return index;
  }

  /** The producers before an offset, if a valid snapshot has them. */
  Optional<ProducerStates> snapshotAt(long offset) throws IOException {
    ProducerStates states = new ProducerStates(name);
    return snapshots
        .at(offset)
        .map(saved -> {
          states.remember(saved, Long.MIN_VALUE);
          return states;
        });
  }

  /**
   * The last stable offset, or the limit if that is lower. No file stores it, so this scans from
   * the last producer snapshot up to the limit, and on to the markers of the transactions that are
   * open there. Later calls continue that scan.
   */
  public long lastStableOffsetUpTo(long limit) throws IOException {
    long wanted = Math.min(limit, endOffset);
    return wanted <= stableOffset ? wanted : Math.min(wanted, scanForStable(wanted));
  }

  private synchronized long scanForStable(long wanted) throws IOException {
    if (open.isEmpty() && stableScan.isEmpty()) {
      ProducerStates states = new ProducerStates(name);
      long from = snapshots.load(states, endOffset).orElse(segments.firstKey());
      stableScan = Optional.of(new Replay(this, states, from, segments.firstKey()));
    }
    while (open.isEmpty()) {
      Replay scan = stableScan.orElseThrow();
      long reached = Math.min(scan.offset(), endOffset);
      long firstOpen = scan.producers().firstOpenTransaction().orElse(reached);
      stableOffset = Math.max(stableOffset, Math.min(firstOpen, reached));
      if (scan.isAtEnd()) {
        open = Optional.of(scan.producers().inTransaction());
        stableScan = Optional.empty();
      } else if (stableOffset >= wanted) {
        break;
      } else {
        scan.step();
      }
    }
    return stableOffset;
  }

  /** The producers whose transactions are open at the end, by first offset. Scans to the end. */
  public synchronized List<ProducerState> openTransactions() throws IOException {
    scanForStable(Long.MAX_VALUE);
    return open.orElseThrow().stream()
        .sorted(Comparator.comparingLong(producer -> producer.transactionStart().getAsLong()))
        .toList();
  }

  /**
   * Where the first batch from an offset on begins that has a timestamp at or after a time; else
   * the end offset.
   *
   * @throws io.tidelog.storage.scan.LostOffsetsException at a corrupt range that may have that
   *     batch
   */
  public long batchAtOrAfter(long timestampMs, long from) throws IOException {
    return Math.max(from, search(timestampMs, from).offset());
  }

  /**
   * Like {@link #batchAtOrAfter}, but where the gap begins if that batch, or the end of the log,
   * follows one between segments. A missing segment may have had an earlier match, and a read from
   * there reports it. The result can be as low as {@link #expectedStartOffset}.
   */
  public long gapOrBatchAtOrAfter(long timestampMs, long from) throws IOException {
    Match match = search(timestampMs, from);
    if (!match.followsSegment()) {
      return Math.max(from, match.offset());
    }
    long next = match.offset() < endOffset ? segmentOf(match.offset()).baseOffset() : endOffset;
    for (ListedSegment before : segments.headMap(next, false).descendingMap().values()) {
      if (before.sizeBytes() > 0) {
        return Math.max(from, endOfBatches(before));
      }
    }
    return from <= startOffset ? expectedStartOffset : from;
  }

  /** The gap after the last batch of a segment, if it {@link #isLoss is a loss}. */
  public Optional<OffsetRange> lossAfter(ListedSegment segment, boolean mayHaveGaps)
      throws IOException {
    long from = Math.max(startOffset, endOfBatches(segment));
    long to = Math.min(endOffset, segment.endOffset());
    return from < to && isLoss(from, to, mayHaveGaps)
        ? Optional.of(new OffsetRange(from, to))
        : Optional.empty();
  }

  /** A corrupt tail counts as batches up to the next segment. */
  private long endOfBatches(ListedSegment segment) throws IOException {
    long limit = Math.min(endOffset, segment.endOffset());
    try (OpenedSegment opened = OpenedSegment.of(segment)) {
      SegmentEnd end = new SegmentEnd(opened, recoveryPoint);
      return end.tail().isPresent() ? limit : Math.min(limit, end.nextOffset());
    }
  }

  private record Match(long offset, boolean followsSegment) {}

  private Match search(long timestampMs, long from) throws IOException {
    List<Match> found = new ArrayList<>(1);
    BatchCursor cursor = new BatchCursor(this, from);
    while (found.isEmpty() && cursor.offset() < endOffset) {
      ListedSegment segment = segmentOf(cursor.offset());
      try (OpenedSegment opened = OpenedSegment.of(segment)) {
        LogPart rest = TimeHint.of(segment, opened, timestampMs).rest();
        if (rest.firstOffset() < Math.min(endOffset, segment.endOffset())) {
          cursor.skipTo(rest);
        }
      }
      cursor.walk(
          LargeBatches.ALL,
          walk -> {
            RecordBatch batch = walk.batch();
            if (batch.maxTimestamp() >= timestampMs) {
              found.add(new Match(batch.baseOffset(), walk.position() == 0));
            }
            return found.isEmpty();
          });
    }
    return found.isEmpty() ? new Match(endOffset, true) : found.getFirst();
  }
}
