package io.tidelog.backup.write;

import io.tidelog.backup.format.BadObjectException;
import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.Run;
import io.tidelog.healing.RestoreSource;
import io.tidelog.metadata.Ids;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.SourceId;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.txn.Filler;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supplies the lost batches of one log from its newest copy, during one round.
 *
 * <p>Its invariant: <b>it supplies only batches that this log has had.</b> A leader epoch does not
 * prove that, because a copy of a node continues in the epoch of its original. So:
 *
 * <ol>
 *   <li>A copy is not used if it has another batch than the log just before or after the range.
 *   <li>A point of this node or cluster counts up to where the log has left the point's epoch.
 *   <li>Any other point counts only up to a later batch that the log has too.
 * </ol>
 */
final class BackupSource implements RestoreSource {
  private static final Logger LOG = LoggerFactory.getLogger(BackupAgent.class);

  /** So that a store that hangs holds up no healing from replicas. The next round asks again. */
  private static final long PATIENCE_MS = 10_000;

  private enum Match {
    SAME,
    OTHER,
    UNKNOWN
  }

  private final NewestPoint newest;
  private final PartitionLog log;
  private final Executor thread;
  private final Scheduler scheduler;

  /** By the end of a lost range, how the batch after it compares. */
  private final Map<Long, Match> followers = new HashMap<>();

  private Point point;
  private boolean isOwn;

  /** Whether the log had lost offsets when it was copied. They may look like gaps of compaction. */
  private boolean hadLosses;

  /** Null if the backup has none of this log's records. */
  private LogCopy copy;

  private Run loaded;
  private ByteBuffer bytes;

  BackupSource(NewestPoint newest, PartitionLog log, Executor thread, Scheduler scheduler) {
    this.scheduler = scheduler;
    this.newest = newest;
    this.log = log;
    this.thread = thread;
  }

  @Override
  public SourceId id() {
    return SourceId.Copy.BACKUP;
  }

  @Override
  public CompletableFuture<OffsetRange> offsets() {
    return ask(this::locate, false);
  }

  @Override
  public CompletableFuture<PartitionData> fetch(long offset, boolean wantsMarkers) {
    return ask(() -> read(offset), true);
  }

  /**
   * @param mayTakeLong whether only the store's own timeouts apply once the question is asked
   */
  private <T> CompletableFuture<T> ask(Callable<T> question, boolean mayTakeLong) {
    CompletableFuture<T> response = new CompletableFuture<>();

    // The timer outlasts most responses, and must not keep their records in the heap.
    AtomicReference<CompletableFuture<T>> pending = new AtomicReference<>(response);
    scheduler.after(
        PATIENCE_MS,
        () -> {
          CompletableFuture<T> late = pending.getAndSet(null);
          if (late != null && late.complete(null)) {
            newest.report(new IOException("the store has not responded in " + PATIENCE_MS + " ms"));
          }
        });
    try {
      thread.execute(() -> {
        if ((mayTakeLong ? pending.getAndSet(null) : pending.get()) != null) {
          response.complete(call(question));
          pending.set(null);
        }
      });
    } catch (RejectedExecutionException closed) {
      response.complete(null);
    }
    return response;
  }

  private <T> T call(Callable<T> question) {
    try {
      return question.call();
    } catch (Exception e) {
      if (!log.isClosed()) {
        newest.report(e);
      }
      return null;
    }
  }

  private OffsetRange locate() throws IOException {
    TopicPartition name = log.topicPartition();
    LogId id = new LogId(name.topic(), Ids.uuid(log.topicId()), name.partition());
    NewestPoint.Found found = newest.find(id).orElse(null);
    if (found != null) {
      point = found.point();
      copy = found.copy();
      isOwn = found.isOwn();
      hadLosses = point.losses().contains(id);
    }
    if (copy != null && !isOwn && LogHealing.of(log).awaitsEnd()) {
      throw unproven();
    }
    long end = !isOwn ? 0 : LogHealing.of(log).awaitsEnd() ? copy.end() : ownTo();
    return new OffsetRange(Math.min(end, isOwn ? copy.start() : 0), end);
  }

  /** Where the log has left the point's leader epoch, or the copy ends. */
  private long ownTo() {
    long epochEnd = log.endOfEpoch(copy.leaderEpoch()).endOffset();
    return epochEnd >= 0 ? Math.min(epochEnd, copy.end()) : copy.end();
  }

  private PartitionData read(long offset) throws IOException {
    Run run = runAfter(offset);
    long end = run == null ? 0 : provenTo(offset);
    if (end <= offset) {
      return RestoreSource.lacking(Long.MAX_VALUE);
    }
    if (offset < copy.start()) {
      return RestoreSource.lacking(copy.start());
    }
    List<OffsetRange> lossy =
        hadLosses
            ? LogHealing.of(log).ranges().stream().filter(LogHealing.of(log)::hasMissingIn).toList()
            : List.of();
    return load(run)
        ? RestoreSource.of(bytes, offset, end, log, lossy)
        : RestoreSource.lacking(run.end());
  }

  private Run runAfter(long offset) {
    return copy == null
        ? null
        : copy.runs().stream().filter(run -> run.end() > offset).findFirst().orElse(null);
  }

  /** The offset below which the copy has this log's batches, as seen from the next lost range. */
  private long provenTo(long offset) throws IOException {
    long end = isOwn ? ownTo() : copy.end();
    OffsetRange lost = LogHealing.of(log).rangeAfter(offset);
    if (lost != null && lost.start() < end && !followers.containsKey(lost.end())) {
      Match after = lost.end() < end ? compare(lost.end()) : Match.UNKNOWN;
      if (after == Match.OTHER
          || (after != Match.SAME && compare(lost.start() - 1) == Match.OTHER)) {
        LOG.warn(
            "{}: restore point {} has other records around {}, so it is not used",
            log.topicPartition(),
            point.number(),
            lost.describe());
        copy = null;
        return 0;
      }
      followers.put(lost.end(), after);
    }
    if (isOwn || (lost != null && lost.start() >= end)) {
      return isOwn ? end : 0;
    }
    if (lost == null || followers.get(lost.end()) != Match.SAME) {
      throw unproven();
    }
    return lost.end();
  }

  private IOException unproven() {
    return new IOException(
        "another node has written restore point %d, and nothing shows that it has the records of this one: %s"
            .formatted(point.number(), point.claim().describe()));
  }

  /** Compaction may have changed either batch, and then a difference proves nothing. */
  private Match compare(long offset) throws IOException {
    Run run = runAfter(offset);
    RecordBatch own = run == null || run.base() > offset ? null : localAt(offset);
    if (own == null || Filler.is(own) || !load(run)) {
      return Match.UNKNOWN;
    }
    for (RecordBatch stored : Run.batchesOf(bytes)) {
      if (stored.baseOffset() <= own.lastOffset()
          && own.baseOffset() <= stored.lastOffset()
          && !Filler.is(stored)) {
        return stored.baseOffset() == own.baseOffset() && stored.crc() == own.crc()
            ? Match.SAME
            : LogHealing.of(log).mayHaveGaps() ? Match.UNKNOWN : Match.OTHER;
      }
    }
    return Match.UNKNOWN;
  }

  /** Null if the log has no valid batch with this offset. */
  private RecordBatch localAt(long offset) throws IOException {
    if (offset < log.view().localStart() || offset >= log.view().highWatermark()) {
      return null;
    }
    try {
      LogSlice slice = log.read(offset, 1, ReadUpTo.HIGH_WATERMARK);
      try {
        ByteBuffer read = ByteBuffer.allocate(slice.sizeBytes());
        slice.read(read, 0);
        return Run.batchesOf(read.flip()).stream()
            .filter(batch -> batch.baseOffset() <= offset && batch.crc() == batch.computeCrc())
            .findFirst()
            .orElse(null);
      } finally {
        slice.release();
      }
    } catch (LostOffsetsException lostToo) {
      return null;
    }
  }

  /**
   * Returns false if the run is damaged. If a later point exists, that may only have replaced it.
   */
  private boolean load(Run run) throws IOException {
    try {
      if (!run.equals(loaded)) {
        loaded = null;
        bytes =
            newest.archive.read(run.pack(), run.position(), ByteBuffer.allocate(run.sizeBytes()));
        if (!run.matches(bytes) && !correct(run)) {
          bytes = newest.archive.read(run);
        }
        loaded = run;
        newest.readBytes.add(run.sizeBytes());
      }
      return true;
    } catch (BadObjectException e) {
      if (newest.find(copy.id()).filter(now -> now.copy().runs().contains(run)).isEmpty()) {
        throw e;
      }
      newest.report(e);
      return false;
    }
  }

  private boolean correct(Run run) {
    long bit = run.flippedBit(bytes);
    if (bit >= 0) {
      Run.flip(bytes, bit);
    }
    return bit >= 0
        && Run.batchesOf(bytes).stream()
                .filter(batch -> batch.crc() == batch.computeCrc())
                .mapToLong(RecordBatch::sizeBytes)
                .sum()
            == run.sizeBytes();
  }

  @Override
  public String toString() {
    return "restore point " + point.number();
  }
}
