package io.tidelog.tiered.log;

import io.tidelog.metrics.RemoteProbe.Counters;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.pace.LogInterval;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.tier.LogTier;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.OffsetAtTime;
import io.tidelog.storage.view.OffsetOutOfRangeException;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.tiered.log.Lineage.Piece;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.metadata.RemoteSegments;
import io.tidelog.tiered.read.Batches;
import io.tidelog.tiered.read.TimedOffset;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads and searches the records below the local start offset. Thread-safe. */
final class Lookups {
  private static final Logger LOG = LoggerFactory.getLogger(Lookups.class);
  private static final int MAX_READ_BYTES = 4 << 20;
  private static final long WARNING_INTERVAL_MS = 10_000;

  private final Services services;
  private final AbandonedReads abandoned;

  /** For the reads in progress and the results that were not sent yet. */
  private final long maxHeapBytes = Runtime.getRuntime().maxMemory() / 8;

  private final AtomicLong heapBytes = new AtomicLong();
  private final LogInterval warnings = new LogInterval(WARNING_INTERVAL_MS);

  /** This broker's copy of the metadata has no segment for an offset, and may be out of date. */
  private static final class Unknown extends IOException {
    private static final long serialVersionUID = 1L;

    Unknown(PartitionLog log, long offset) {
      super(
          "No remote segment of %s is known to have offset %d"
              .formatted(log.topicPartition(), offset));
    }
  }

  /** A lookup in metadata that may be stale. */
  private interface Lookup<T> {
    T in(RemoteSegments segments, boolean isFresh) throws IOException;
  }

  Lookups(Services services) {
    this.services = services;
    this.abandoned = new AbandonedReads(services.timer);
  }

  CompletableFuture<LogSlice> read(PartitionLog log, long offset, int maxBytes, ReadUpTo bound) {
    if (Services.isExceeded(services.fetchRate)) {
      return CompletableFuture.completedFuture(LogSlice.EMPTY);
    }
    int limit = Math.max(0, Math.min(maxBytes, MAX_READ_BYTES));
    Object key = List.of(log, offset, log.epochAt(offset), limit, bound);
    return abandoned.read(key, () -> begin(log, offset, limit, bound));
  }

  private CompletableFuture<LogSlice> begin(
      PartitionLog log, long offset, int limit, ReadUpTo bound) {
    CompletableFuture<LogSlice> result = new CompletableFuture<>();
    run(
        log,
        result,
        (segments, isFresh) -> {
          LogSlice slice =
              counted(
                  log, limit, () -> new Read(log, segments, isFresh).from(offset, limit, bound));
          if (!result.complete(slice)) {
            slice.release();
          }
          return slice;
        });
    return result;
  }

  /** Runs a lookup on a reader thread unless the result is cancelled, and again after a miss. */
  private <T> void run(PartitionLog log, CompletableFuture<T> result, Lookup<T> lookup) {
    Optional<RemoteSegments> known = services.metadata.segments(Services.idOf(log));
    CompletableFuture<T> first =
        known.isEmpty()
            ? CompletableFuture.failedFuture(new Unknown(log, log.view().start()))
            : services.reader.submit(() -> result.isDone() ? null : lookup.in(known.get(), false));
    CompletableFuture<?> unused =
        first
            .exceptionallyCompose(failure ->
                failure instanceof Unknown || failure instanceof LogChangedException
                    ? services
                        .catchUp(log)
                        .thenCompose(fresh ->
                            services.reader.submit(
                                () -> result.isDone() ? null : lookup.in(fresh, true)))
                    : CompletableFuture.failedFuture(failure))
            .whenComplete((value, failure) -> {
              if (failure == null) {
                result.complete(value);
              } else {
                result.completeExceptionally(forClient(Errors.maybeUnwrapException(failure)));
              }
            });
  }

  /** Clients retry after an I/O error. */
  private static Throwable forClient(Throwable failure) {
    return failure instanceof RejectedExecutionException
            || failure instanceof KafkaException
            || failure.getClass() == IllegalStateException.class
        ? new IOException(failure.getMessage(), failure)
        : failure;
  }

  private interface SliceRead {
    LogSlice run() throws IOException;
  }

  private LogSlice counted(PartitionLog log, int limit, SliceRead read) throws IOException {
    Counters counters = services.countersOf(log.topicPartition().topic());
    try {
      if (heapBytes.getAndAdd(limit) >= maxHeapBytes) {
        return LogSlice.EMPTY;
      }
      counters.fetchRequests.increment();
      LogSlice slice = read.run();
      counters.fetchBytes.add(slice.sizeBytes());
      services.fetchRate.record(slice.sizeBytes());
      return slice;
    } catch (Unknown | LogChangedException repeated) {
      throw repeated;
    } catch (IOException e) {
      counters.fetchErrors.increment();
      services.isStoreSuspect = true;
      throw e instanceof CorruptLogException
          ? e
          : new IOException("The remote read failed: " + e.getMessage(), e);
    } finally {
      heapBytes.addAndGet(-limit);
    }
  }

  /** One read or search. */
  private final class Read {
    private final PartitionLog log;
    private final RemoteSegments segments;
    private final boolean isFresh;
    private final LogView view;

    Read(PartitionLog log, RemoteSegments segments, boolean isFresh) {
      this.log = log;
      this.segments = segments;
      this.isFresh = isFresh;
      this.view = log.view();
    }

    LogSlice from(long offset, int maxBytes, ReadUpTo bound) throws IOException {
      long end = view.bound(bound);
      for (long next = offset; next < end; ) {
        Piece piece = pieceFrom(next);
        if (piece == null) {
          return local(Math.max(next, view.localStart()), maxBytes, bound);
        }
        Batches batches =
            services.reader.read(
                piece.segment().toKafka(),
                piece.from(),
                Math.min(end, piece.to()),
                maxBytes,
                true,
                this::after);
        if (batches.bytes().hasRemaining()) {
          long first = batches.bytes().getLong(batches.bytes().position());
          LogLosses.of(log).found(first, batches.nextOffset());
          return onHeap(
              batches.bytes(),
              bound == ReadUpTo.LAST_STABLE_OFFSET
                  ? aborted(piece.from(), batches.nextOffset())
                  : List.of());
        }
        next = piece.to();
      }
      return LogSlice.EMPTY;
    }

    /**
     * The piece with this offset or, after a loss, the next one; null at the local start offset.
     */
    private Piece pieceFrom(long offset) throws IOException {
      long start = log.view().start();
      if (offset < start) {
        throw new OffsetOutOfRangeException(
            log.topicPartition().toString(), offset, start, view.end());
      }
      if (offset >= view.localStart()) {
        return null;
      }
      RemoteSegment found =
          segments.find(log.epochAt(offset), offset).or(() -> byLineage(offset)).orElse(null);
      long to = found == null ? offset : Lineage.sharedTo(log, found);
      if (to > offset) {
        return new Piece(found, offset, to);
      }
      boolean knowsEpoch = offset >= LogTier.of(log).epochsBegin() || segments.count() == 0;
      if (!isFresh || !services.relisting.isAbsent(segments, offset) || !knowsEpoch) {
        throw new Unknown(log, offset);
      }
      // As with local segments, a partition's only replica continues after a lost start.
      boolean isLostStart =
          Services.isSole(log)
              && segments.finished().stream()
                  .noneMatch(each -> each.startOffset() < offset && each.endOffset() >= start);
      Piece next =
          segments
              .firstFrom(
                  offset,
                  each ->
                      each.startOffset() > offset
                          && each.startOffset() < view.localStart()
                          && Lineage.sharedTo(log, each) > each.startOffset())
              .map(each -> new Piece(each, each.startOffset(), Lineage.sharedTo(log, each)))
              .orElse(null);
      if (next == null && (!isLostStart || services.hasOtherSource(log))) {
        throw new Unknown(log, offset); // Continuation.closeGap hands these offsets to healing.
      }
      long gapEnd = next == null ? view.localStart() : next.from();
      if (!isLostStart && !LogLosses.of(log).maySkip(new OffsetRange(offset, gapEnd))) {
        throw new Unknown(log, offset);
      }
      LogLosses.of(log).missing(offset, gapEnd);
      if (warnings.tryLog(services.elapsedMs())) {
        LOG.warn(
            "{}: offsets {} to {} are neither local nor remote; consumers skip them",
            log.topicPartition(),
            offset,
            gapEnd - 1);
      }
      return next;
    }

    /**
     * A segment lists no epochs below its uploader's log start offset, and a replica that has lost
     * its directory may start lower. A later offset in the same epoch shows that both are one log.
     */
    private Optional<RemoteSegment> byLineage(long offset) {
      return segments.firstFrom(
          offset, each -> each.startOffset() <= offset && Lineage.sharedTo(log, each) > offset);
    }

    private RemoteLogSegmentMetadata after(RemoteLogSegmentMetadata segment) {
      long next = segment.endOffset() + 1;
      return next >= view.localStart()
          ? null
          : segments.find(log.epochAt(next), next).map(RemoteSegment::toKafka).orElse(null);
    }

    /** A marker may be in any later segment, remote or local. */
    private List<AbortedTransaction> aborted(long from, long to) throws IOException {
      List<AbortedTransaction> all = new ArrayList<>();
      for (Piece piece = pieceFrom(from); piece != null; piece = pieceFrom(piece.to())) {
        if (piece.segment().isTxnIndexEmpty()) {
          continue;
        }
        List<AbortedTransaction> found = new ArrayList<>();
        boolean isComplete =
            services.reader.collectAborted(piece.segment().toKafka(), piece.from(), to, found);
        long end = Math.min(piece.to(), view.localStart());
        isComplete &= piece.to() > piece.segment().endOffset();
        for (AbortedTransaction aborted : found) {
          if (aborted.lastOffset() < (isComplete ? piece.to() : end)) {
            all.add(aborted);
          }
        }
        if (isComplete) {
          return all;
        }
      }
      if (!LogHealing.of(log).awaited().isEmpty()) {
        throw new IOException(
            log.topicPartition() + " must restore offsets that may hold transaction markers");
      }
      all.addAll(LogTier.of(log).abortedBetween(view, from, to));
      return all;
    }

    private LogSlice local(long offset, int maxBytes, ReadUpTo bound) throws IOException {
      LogSlice slice;
      try {
        slice = log.read(offset, maxBytes, bound);
      } catch (OffsetOutOfRangeException deletedMeanwhile) {
        return LogSlice.EMPTY;
      }
      try {
        ByteBuffer bytes = ByteBuffer.allocate(slice.sizeBytes());
        slice.read(bytes, 0);
        return onHeap(bytes.flip(), slice.aborted());
      } finally {
        slice.release();
      }
    }

    private LogSlice onHeap(ByteBuffer bytes, List<AbortedTransaction> aborted) {
      if (!bytes.hasRemaining()) {
        return LogSlice.EMPTY;
      }
      int held = bytes.capacity();
      heapBytes.addAndGet(held);
      return LogSlice.onHeap(bytes, aborted, () -> heapBytes.addAndGet(-held));
    }

    OffsetAtTime search(long timestampMs) throws IOException {
      for (Piece piece = pieceFrom(log.view().start());
          piece != null;
          piece = pieceFrom(Math.max(piece.to(), log.view().start()))) {
        if (piece.segment().maxTimestampMs() >= timestampMs) {
          TimedOffset found =
              services
                  .reader
                  .offsetForTime(piece.segment().toKafka(), timestampMs, piece.from())
                  .orElse(null);
          if (found != null && found.offset() < piece.to()) {
            return new OffsetAtTime(found.offset(), found.timestampMs(), found.leaderEpoch());
          }
        }
      }
      return OffsetAtTime.NONE;
    }
  }

  CompletableFuture<OffsetAtTime> search(PartitionLog log, long timestampMs) {
    CompletableFuture<OffsetAtTime> result = withTimeout(new CompletableFuture<>());
    run(log, result, (segments, isFresh) -> new Read(log, segments, isFresh).search(timestampMs));
    return result;
  }

  CompletableFuture<Long> lastUploaded(PartitionLog log) {
    return withTimeout(
        services
            .catchUp(log)
            .thenApplyAsync(
                segments -> {
                  Piece last = new Lineage(log, segments.finished()).last();
                  long deleted = Math.min(segments.deletedBelow(), log.view().start());
                  return (last == null ? deleted : last.to()) - 1;
                },
                services.local)
            .exceptionallyCompose(failure ->
                CompletableFuture.failedFuture(forClient(Errors.maybeUnwrapException(failure)))));
  }

  private <T> CompletableFuture<T> withTimeout(CompletableFuture<T> result) {
    Future<?> timeout =
        services.timer.schedule(
            () -> {
              result.completeExceptionally(
                  new TimeoutException("The remote store did not respond in time"));
            },
            services.setting("remote.list.offsets.request.timeout.ms"),
            TimeUnit.MILLISECONDS);
    CompletableFuture<?> unused = result.whenComplete((value, failure) -> timeout.cancel(false));
    return result;
  }
}
