package io.tidelog.storage.heal;

import io.tidelog.disk.NonBlocking;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.Healing;
import io.tidelog.storage.log.LogHandle;
import io.tidelog.storage.log.LogReader;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.SegmentDisposal;
import io.tidelog.storage.loss.LossState.End;
import io.tidelog.storage.loss.LostRanges;
import io.tidelog.storage.producer.ProducerState;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.txn.Filler;
import io.tidelog.storage.txn.LogProducers;
import io.tidelog.storage.txn.TransactionReplay;
import io.tidelog.storage.view.BrokenInvariant;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The lost ranges of a log: offsets that it should have, and that are corrupt or missing.
 * Thread-safe.
 *
 * <p>Its invariant: <b>no read passes a lost range until somebody has accepted the loss</b>,
 * however many replicas the partition has. The exception is {@link LogLosses#skipLostStart}.
 */
public final class LogHealing implements Healing {
  /**
   * The result of asking the other replicas.
   *
   * @param ranges what none of those that responded has
   * @param silent the sources that did not respond, or that could not prove that they have them
   * @param leaderEpoch the epoch whose leader was asked or did the asking; -1 if there was none
   */
  public record Search(List<OffsetRange> ranges, List<SourceId> silent, int leaderEpoch) {
    public static final Search NONE = new Search(List.of(), List.of(), -1);

    public boolean covers(OffsetRange range) {
      return ranges.stream().anyMatch(r -> r.start() <= range.start() && range.end() <= r.end());
    }
  }

  /** The offset after the last record that compaction has removed from a view, or 0. */
  private record Compacted(LogView view, long to) {}

  /** Restoring more would keep producers waiting for too long. */
  private static final long MAX_AWAITED_OFFSETS = 1_000_000;

  private final PartitionLog log;
  private final LogHandle handle;
  private final LostRanges lost;
  private final LogLosses losses;
  private final DeletedSegments deletedSegments;

  /** By the start of a lost range, the first offset of the transactions that are open there. */
  private final Map<Long, Long> undecided = new ConcurrentHashMap<>();

  private final AtomicLong restores = new AtomicLong();

  private volatile Search search = Search.NONE;
  private volatile Compacted compacted;
  private volatile boolean holdsProducers;
  private volatile boolean awaitsEnd;

  private LogHealing(PartitionLog log) {
    this.log = log;
    this.handle = log.handle();
    this.lost = handle.lost();
    this.losses = new LogLosses(log, lost);
    this.deletedSegments = new DeletedSegments(log);
  }

  /** For the constructor of a log. */
  public static Healing begin(PartitionLog log) {
    LogHealing healing = new LogHealing(log);
    healing.awaitEnd();
    return healing;
  }

  public static LogHealing of(PartitionLog log) {
    return (LogHealing) log.healing();
  }

  LogLosses losses() {
    return losses;
  }

  public DeletedSegments deletedSegments() {
    return deletedSegments;
  }

  @Override
  public void fileIsMissing() {
    deletedSegments.replaceSoon();
  }

  @Override
  public void deletedBelow(long start) {
    losses.deletedBelow(start);
  }

  /** The missing and the known corrupt ranges, by ascending offset. Does not read the disk. */
  public OffsetRanges ranges() {
    return lost.all(log.view());
  }

  /** The first lost range that ends after an offset, or null. */
  public OffsetRange rangeAfter(long offset) {
    return ranges().firstAfter(offset);
  }

  /** The lost ranges that a source may still supply. */
  public List<OffsetRange> awaited() {
    List<OffsetRange> ranges = ranges();
    return ranges.isEmpty() ? ranges : ranges.stream().filter(this::isAwaited).toList();
  }

  /** Whether a source may still supply the next lost range, or one that a read has yet to find. */
  public boolean awaitsAfter(long offset) {
    return !isSole() || (hasCopy() && isAwaited(rangeAfter(offset)));
  }

  private boolean isAwaited(OffsetRange range) {
    return !isSole() || (hasCopy() && (range == null || hasMissingIn(range) || !isInNoCopy(range)));
  }

  private boolean isInNoCopy(OffsetRange range) {
    Search last = search;
    return !hasCopy() || (last.silent().isEmpty() && last.covers(range));
  }

  /** The missing offsets of the only replica that no stored copy can supply. */
  OffsetRanges missingEverywhere() {
    List<OffsetRange> unavailable = ranges().stream().filter(this::isInNoCopy).toList();
    return lost.missingHereOnly(log.view().start()).intersect(unavailable);
  }

  /** Whether a transaction that may have lost its marker here has yet to ask its coordinator. */
  public boolean mayAskCoordinator() {
    return hasCopy()
        && isSole()
        && !log.isClosed()
        && (awaitsRestore()
            || log.transactions().activeProducers().stream()
                .anyMatch(
                    one -> one.mayHaveEnded() && !new DoubtedTransaction(log, one).wasUndecided()));
  }

  /** Whether the only replica has failed to read an offset for good. */
  public boolean isFinalAt(long offset) {
    long local = Math.max(offset, log.view().localStart());
    OffsetRange range = rangeAfter(local);
    return isSole()
        && (!hasCopy() || (range != null && range.start() <= local && isInNoCopy(range)));
  }

  /** Whether a backup or a remote store may have the log's records. */
  public boolean hasCopy() {
    return lost.state().hasCopy();
  }

  @Override
  public boolean awaitsEnd() {
    return awaitsEnd;
  }

  /**
   * Begins the wait for the log's end if it applies. The wait ends with the first record, so a
   * restart repeats it.
   */
  void awaitEnd() {
    awaitsEnd =
        hasCopy() && lost.state().restartedAt().equals(OptionalLong.of(0)) && log.sizeBytes() == 0;
    log.markChanged();
  }

  /**
   * @throws LostOffsetsException while the log {@link #awaitsEnd}
   */
  public void requireEnd() throws LostOffsetsException {
    if (awaitsEnd()) {
      LogView view = log.view();
      throw lostAt(view, view.end(), LogPart.OPEN);
    }
  }

  /**
   * Adopts the offsets of a copy. The log had deleted those before them, and one that {@link
   * #awaitsEnd} has lost the others.
   */
  public void follow(OffsetRange copy, int leaderEpoch) throws IOException {
    if (awaitsEnd()) {
      handle.exclusively(() -> reach(copy, leaderEpoch));
    }
    followStart(copy.start());
  }

  /** A source has deleted the offsets below this one, so retention would have deleted lost ones. */
  public void followStart(long start) throws IOException {
    LogView view = log.view();
    OffsetRange first = rangeAfter(view.localStart());
    if (first != null && first.start() == view.localStart()) {
      log.advanceStart(Math.min(Math.min(start, first.end()), view.highWatermark()));
    }
  }

  private void reach(OffsetRange copy, int leaderEpoch) throws IOException {
    BrokenInvariant.check(log.sizeBytes() == 0, "a log that awaits its end has no records");
    if (copy.end() > log.view().end()) {
      if (copy.start() > log.view().end()) {
        log.truncation().restart(copy.start());
      }
      long from = log.view().end();
      EpochEntry lowest = new EpochEntry(Math.max(0, log.epochAt(from - 1)), from);
      extend(List.of(lowest, new EpochEntry(leaderEpoch, copy.end())), copy.end());
      handle.advanceHighWatermark(copy.end());
    }
    long end = log.view().end();
    if (copy.end() == end) {
      lost.crashedAt(end, /* hadSyncedDecisions= */ false);
      lost.change(SideFile.REUSED, known -> known.from(end));
      lost.recordRestartAt(end);
    }
  }

  /**
   * Call it before a copy restores a range that no replica has. If that ended the log at a crash,
   * nothing shows how many later records all replicas have lost.
   */
  public void onlyCopyHas(OffsetRange range) throws IOException {
    if (!isSole()) {
      lost.doubtTailAt(range);
    }
  }

  /** Ends the wait for the end, because the copies have responded or an operator says so. */
  public void serve() {
    if (awaitsEnd) {
      beginLeading();
      awaitsEnd = false;
      log.notifyListeners();
    }
  }

  /** Whether some of the lost ranges are missing, as opposed to corrupt. */
  public boolean hasMissingOffsets() {
    LogView now = log.view();
    return hasMissingIn(new OffsetRange(now.localStart(), now.end()));
  }

  /** Compaction waits for that: a lost marker may make a committed transaction look aborted. */
  @Override
  public boolean awaitsRestore() {
    return hasMissingOffsets() || !awaited().isEmpty();
  }

  @Override
  public boolean awaitsRestoreOf(long offset) {
    return awaitsAfter(offset) && isInRange(offset);
  }

  /** Whether an offset is missing or known to be corrupt, also if reads skip it. */
  public boolean isLost(long offset) {
    return isMissing(offset) || isInRange(offset) || losses.skipped().overlaps(offset, offset + 1);
  }

  /** Whether an offset is in a missing range. */
  public boolean isMissing(long offset) {
    return offset >= log.view().localStart() && hasMissingIn(new OffsetRange(offset, offset + 1));
  }

  private boolean isInRange(long offset) {
    OffsetRange range = rangeAfter(offset);
    return range != null && range.start() <= offset;
  }

  /** Whether some offsets of a range are missing, as opposed to corrupt. */
  public boolean hasMissingIn(OffsetRange range) {
    return lost.state().unreadable().overlaps(range.start(), range.end());
  }

  /** Whether the log may have been longer than it is, and nothing says by how much. */
  public boolean isEndUnknown() {
    return end() == End.UNKNOWN;
  }

  public End end() {
    return lost.state().end();
  }

  /**
   * Whether other replicas may have committed records after the end. If the run that crashed was in
   * fsync mode, a lost tail had none.
   */
  public boolean mayLackLastRecords() {
    return isEndUnknown() || (end() == End.TAIL_LOST && !ranInFsyncMode());
  }

  private boolean ranInFsyncMode() {
    return log.handle().host().replicaHost().filter(host -> host.ranInFsyncMode(log)).isPresent();
  }

  /** Records that the log may lack committed records after its end. */
  public void doubtEnd() throws IOException {
    lost.doubtEnd(log.view().end());
  }

  /** Whether the end is unknown, and the log has not begun to copy a leader since. */
  public boolean hasOpenEnd() {
    long end = log.view().end();
    return isEndUnknown() && hasMissingIn(new OffsetRange(end, end + 1));
  }

  /** Lets a follower append. Its end stays unknown until it has caught up. */
  public void closeEnd() throws IOException {
    lost.remove(OffsetRange.from(log.view().end()));
  }

  public void endIsKnown() throws IOException {
    lost.endsAt(log.view().end());
  }

  /** The lost offsets that an operator has already accepted as lost. */
  public OffsetRanges accepted() {
    return lost.state().accepted();
  }

  public boolean isSole() {
    return lost.isSole();
  }

  /** Sets whether the partition has no other replica. */
  public void setSole(boolean isSole) throws IOException {
    awaitsEnd = awaitsEnd && isSole;
    if (lost.setSole(isSole, log.view().end()) && !losses.skipped().plus(ranges()).isEmpty()) {
      skipUnavailable();
    }
  }

  /**
   * A lost range may hold a batch that its producer sends again, which the log could not recognize.
   * So a new leader rejects idempotent producers until it has tried to restore its ranges.
   */
  public void beginLeading() {
    lost.setTailLost(false);
    long offsets = awaited().stream().mapToLong(range -> range.end() - range.start()).sum();
    long mostToCopy =
        log.settings().compacts() ? log.view().end() - log.view().localStart() : offsets;
    holdsProducers =
        offsets > 0 && ((!isSole() && mostToCopy <= MAX_AWAITED_OFFSETS) || lacksLastBatches());
    log.markChanged();
  }

  /**
   * Begins to lead on a single node. The leader epoch is the highest that a restored batch may
   * have.
   */
  public void beginLeading(int leaderEpoch) throws IOException {
    if (!awaited().isEmpty()) {
      handle.exclusively(() -> handle.epochs().note(leaderEpoch, log.view().end()));
      beginLeading();
    }
  }

  /**
   * Whether the last lost range ends a leader epoch, and no producer has written since. The batches
   * that were in flight when that epoch ended may then be in it.
   */
  private boolean lacksLastBatches() {
    List<OffsetRange> ranges = awaited();
    if (ranges.isEmpty()) {
      return false;
    }
    OffsetRange last = ranges.get(ranges.size() - 1);
    return (last.end() >= log.view().end() || log.epochAt(last.end()) > log.epochAt(last.end() - 1))
        && log.transactions().lastBatches().values().stream()
            .allMatch(batch -> batch.lastOffset() < last.start());
  }

  @Override
  public boolean holdsProducers() {
    return holdsProducers && handle.replication().ledEpoch() >= 0;
  }

  /** Ends that wait after an attempt, unless a replica may still supply the last batches. */
  public void admitProducers() {
    Search last = search;
    boolean hasNoSource = last.silent().isEmpty() && ranges().stream().allMatch(last::covers);
    holdsProducers = holdsProducers && !hasNoSource && lacksLastBatches();
  }

  /** The latest search; it may name ranges that have been restored since. */
  public Search search() {
    return search;
  }

  public void searched(Search result) {
    search = result;
  }

  /**
   * Settles the offsets that the only replica lacks, and that no copy has. Reads continue if an
   * operator has put their files back, or if they were the start of the log. Otherwise they stop.
   */
  public void skipUnavailable() {
    losses.recheck();
    losses.skipLostStart(missingEverywhere());
    log.notifyListeners();
  }

  /**
   * Makes reads check the CRCs of the present batches again. A disk can corrupt what this process
   * has written or checked, and other replicas can restore only what is found.
   */
  public void distrust() {
    LogView view = log.view();
    for (int i = 0; i < view.segmentCount(); i++) {
      view.segment(i).batches().distrust(view.publishedBytes(i));
    }
  }

  /** Reads the whole log, so that {@link #ranges} has all that is corrupt. */
  public void findDamage() throws IOException {
    distrust();
    compacted = null;
    compactedTo();
  }

  /** Where the leader epoch of an offset ends, or the limit if that is lower. */
  public long endOfEpochAt(long offset, long limit) {
    List<EpochEntry> epochs = handle.epochs().between(offset, limit);
    return epochs.stream()
        .mapToLong(EpochEntry::startOffset)
        .filter(start -> start > offset)
        .findFirst()
        .orElse(limit);
  }

  // ---- Reads

  @Override
  public LogSlice read(LogReader reader, LogView view, LogReader.Request request)
      throws IOException {
    long offset = request.offset();
    // A corrupt range ends a read anyway, but it may hold the marker of an earlier record.
    boolean isCommitted = request.upTo() == ReadUpTo.LAST_STABLE_OFFSET;
    boolean needsOutcomes = isCommitted && awaitsAfter(offset);
    long restoresBefore = restores();
    OffsetRange next = needsOutcomes ? rangeAfter(offset) : lost.missingAfter(offset);
    LogSlice slice = readBefore(next, isCommitted, reader, view, request);
    if (slice != null
        && needsOutcomes
        && (!Objects.equals(next, rangeAfter(offset)) || restoresBefore != restores())) {
      slice.release(); // Its own search for aborted transactions may have found a corrupt marker.
      return null;
    }
    return slice;
  }

  private LogSlice readBefore(
      OffsetRange next,
      boolean needsOutcomes,
      LogReader reader,
      LogView view,
      LogReader.Request request)
      throws IOException {
    long offset = request.offset();
    if (!view.hasSegmentsOf(log.view())) {
      return null; // It may lack a segment that was restored.
    }
    long bound = view.bound(request.upTo());
    if (next == null || offset < view.localStart() || offset >= bound) {
      return reader.read(view, request);
    }
    long limit = needsOutcomes && offset < next.start() ? undecidedFrom(next) : next.start();
    if (offset < limit) {
      LogSlice slice = reader.read(view, request.below(limit));
      if (slice == null || slice.sizeBytes() > 0 || bound <= limit) {
        return slice;
      }
      slice.release(); // Compaction has removed the rest of the records before the limit.
    }
    throw lostAt(view, next.start(), Math.min(next.end(), view.end()));
  }

  private LostOffsetsException lostAt(LogView view, long from, long to) {
    Segment segment = view.segment(view.floor(from));
    int size = segment.sizeBytes();
    TopicPartition name = log.topicPartition();
    String advice =
        "%s cannot be read. %s, or accept the loss with `tidelog cluster give-up %s --partition %d`"
            .formatted(
                new OffsetRange(from, to).describe(),
                lost.restores() ? "Wait until they are restored" : "Restore the files",
                name.topic(),
                name.partition());
    return new LostOffsetsException(
        new DamagedStretch(
            segment.path(SegmentFiles.LOG),
            new LogPart(size, size, from, to),
            "records are lost and have not been restored "
                + (isSole() ? "yet" : "from another replica yet")),
        advice);
  }

  @Override
  public OffsetRange lastLostBelow(long offset) {
    OffsetRanges below = ranges().below(offset);
    return below.isEmpty() ? null : below.getLast();
  }

  /** The markers of the transactions that are open at a lost range may be in it. */
  private long undecidedFrom(OffsetRange range) throws IOException {
    Long known = undecided.get(range.start());
    if (known == null) {
      NonBlocking.check();
      known =
          producersAt(range.start()).stream()
              .flatMapToLong(producer -> producer.transactionStart().stream())
              .min()
              .orElse(range.start());
      undecided.put(range.start(), known);
    }
    return known;
  }

  /** The state of the producers before an offset. Reads its segment. */
  Collection<ProducerState> producersAt(long offset) throws IOException {
    LogView view = log.view();
    int index = view.floor(offset);
    LogProducers producers = log.transactions().producersBefore(view, index);
    walk(
        view,
        index,
        view.segment(index).baseOffset(),
        walk -> {
          if (walk.batch().baseOffset() < offset) {
            producers.apply(walk.batch().isControl() ? walk.soundBatch() : walk.batch());
          }
        });
    return producers.states().all();
  }

  // ---- For restores

  /**
   * For each given producer with a marker from an offset on, whether its first marker is a commit.
   */
  Map<Long, Boolean> nextOutcomes(Set<Long> producerIds, long offset) throws IOException {
    LogView view = log.view();
    Set<Long> left = new HashSet<>(producerIds);
    Map<Long, Boolean> commits = new HashMap<>();
    for (int i = view.floor(offset); i < view.segmentCount() && !left.isEmpty(); i++) {
      walk(
          view,
          i,
          offset,
          walk -> {
            long producerId = walk.batch().producerId();
            if (walk.batch().isControl() && left.remove(producerId)) {
              commits.put(producerId, TransactionReplay.isCommit(walk.soundBatch()));
            }
          });
    }
    return commits;
  }

  /**
   * Sets the leader epochs from the first entry on, and records the offsets up to one as missing.
   */
  public void extend(List<EpochEntry> history, long to) throws IOException {
    if (to > log.view().end()) {
      lost.willMiss(log.view().end(), to);
    }
    if (!history.isEmpty()) {
      handle.epochs().truncateTo(history.get(0).startOffset());
      history.forEach(entry -> handle.epochs().note(entry.epoch(), entry.startOffset()));
    }
    if (!history.isEmpty() || isMissing(to - 1)) {
      handle.epochs().save(); // No batch shows the epochs of missing offsets.
    }
    if (to > log.view().end()) {
      Segment last = log.view().active();
      boolean splitsRange = last.sizeBytes() == 0 && isMissing(last.baseOffset() - 1);
      log.appender().continueAt(to);
      if (splitsRange) { // A batch of another replica may span its base offset.
        int index = log.view().segmentCount() - 2;
        handle.publish(log.view().replacing(index, index + 1));
        handle.producers().dropSnapshotsAt(List.of(last.baseOffset()));
        handle.disposal().setAside(List.of(last), SegmentDisposal.Order.OLDEST_FIRST, 0);
      }
    }
  }

  /** See {@link LogProducers#hasMissed}. */
  boolean hasMissed(ProducerState producer, OffsetRange range) throws IOException {
    boolean[] hasMissed = {false};
    handle.betweenAppends(() -> {
      long end = log.view().endOf(log.view().floor(range.end() - 1));
      hasMissed[0] = handle.producers().hasMissed(producer, end, hasMissingIn(range));
    });
    return hasMissed[0];
  }

  /** Whether compaction may have run on this log, or on one that it has copied. */
  public boolean mayHaveGaps() {
    return handle.mayHaveGaps();
  }

  /** A view in which the offsets below the given one are in sealed segments. */
  LogView sealedTo(long offset) throws IOException {
    if (log.view().active().baseOffset() < offset) {
      log.rollIfNotEmpty();
    }
    return handle.openView();
  }

  /**
   * The offset from which the log has every record that is not in a lost range. The cleaner's
   * checkpoint does not show that: it can be lost, and a follower copies compacted batches.
   */
  long compactedTo() throws IOException {
    LogView view = handle.openView();
    Compacted known = compacted;
    if (known != null && known.view.hasRetiredSegment()) {
      known = null;
    }
    long from = known == null ? view.localStart() : Math.max(view.localStart(), known.view.end());
    long[] next = {from};
    long[] to = {known == null ? 0 : known.to};
    for (int i = view.floor(from); i < view.segmentCount(); i++) {
      walk(
          view,
          i,
          from,
          walk -> {
            RecordBatch batch = walk.batch();
            if (!Filler.isComplete(batch)) {
              to[0] = batch.nextOffset();
            } else if (batch.baseOffset() > next[0]) {
              to[0] = Math.max(to[0], endOfGap(next[0], batch.baseOffset()));
            }
            next[0] = batch.nextOffset();
          });
    }
    compacted = new Compacted(view, Math.max(to[0], endOfGap(next[0], view.end())));
    return compacted.to;
  }

  /** The end of the last part of a gap that is not lost; 0 if there is none. */
  private long endOfGap(long from, long to) {
    OffsetRanges gaps = OffsetRanges.of(from, to).minus(ranges());
    return gaps.isEmpty() ? 0 : gaps.get(gaps.size() - 1).end();
  }

  private interface Visitor {
    void visit(SoundWalk walk) throws IOException;
  }

  private void walk(LogView view, int index, long from, Visitor visitor) throws IOException {
    Segment segment = view.segment(index);
    if (!segment.pin()) {
      throw LogChangedException.byRestore(log.topicPartition());
    }
    try {
      SoundWalk walk = segment.batches().walkFrom(from, view.extent(index));
      while (walk.next()) {
        visitor.visit(walk);
      }
    } finally {
      segment.unpin();
    }
  }

  @Override
  public long restores() {
    return restores.get();
  }

  void restored() {
    restores.incrementAndGet();
    changed();
  }

  @Override
  public void changed() {
    undecided.clear();
    compacted = null;
  }
}
