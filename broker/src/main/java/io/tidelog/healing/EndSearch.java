package io.tidelog.healing;

import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.epoch.EpochEnd;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.NoRoomException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BinaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Finds where the log ends for an elected replica that may have lost its last records. If it led at
 * once, it would reuse their offsets, and the replicas that have them would truncate them.
 *
 * <p>Of the logs that have all that some high watermark covers, it chooses the one with the highest
 * last leader epoch, and then the longest. The epoch alone would not do, because a leader can
 * commit records of an earlier epoch without writing any.
 *
 * <p>An undamaged replica copies the tail before it leads, so <b>another crash or a stopped source
 * only leaves it shorter</b>, without a lost range. For what it cannot copy, it takes over that
 * log's epochs and end, and restores the records afterwards like any missing range.
 *
 * <p>A replica that was down while its partition lost an unflushed tail still counts that tail as
 * committed. If its election is forced, only one history can stay:
 *
 * <ul>
 *   <li>If a running replica has the later records, the elected replica truncates its tail, copies
 *       them, and reports {@code offsets-lost}. If it had compacted that tail, it also lacks the
 *       earlier values of the tail's keys.
 *   <li>It keeps its tail instead if its end is damaged, if another running replica knows the tail
 *       as committed, or if its broker restarts before it leads. Unless its end is damaged, it
 *       reports {@code offsets-lost} then too.
 *   <li>If only stopped replicas have the later records, they truncate them when they return. Only
 *       those that knew the records as committed report that.
 * </ul>
 *
 * <p>A crash sets a high watermark back to its last checkpoint. So a leader that has neither
 * history can choose the one that lacks the records of the last checkpoint interval. An undamaged
 * leader reports that choice, and a damaged one does not. A clean election compares no logs.
 */
public final class EndSearch {
  private static final Comparator<EpochEnd> ORDER =
      Comparator.comparingInt(EpochEnd::epoch).thenComparingLong(EpochEnd::endOffset);

  /** Copying more would keep all clients waiting for too long. */
  private static final long MAX_COPIED_OFFSETS = 1_000_000;

  /** Another replica's log from {@link #base} on. */
  private record Continuation(int replicaId, List<EpochEntry> history, EpochEnd end) {
    boolean has(RecordBatch batch) {
      return at(batch.nextOffset()).equals(new EpochEnd(batch.leaderEpoch(), batch.nextOffset()));
    }

    /** The position with the leader epoch of the record before it. */
    EpochEnd at(long offset) {
      int epoch = -1;
      for (EpochEntry entry : history) {
        epoch = entry.startOffset() < offset ? entry.epoch() : epoch;
      }
      return new EpochEnd(epoch, Math.min(offset, end.endOffset()));
    }

    /** The offsets at which an epoch begins in either log, and the two logs differ. */
    LongStream differences(Continuation other) {
      return Stream.concat(history.stream(), other.history.stream())
          .mapToLong(EpochEntry::startOffset)
          .filter(offset -> at(offset + 1).epoch() != other.at(offset + 1).epoch());
    }
  }

  /** What one replica has said so far. */
  private static final class Probe {
    final int id;

    /** Lowest first. */
    final Deque<EpochEnd> ends = new ArrayDeque<>();

    long highWatermark;
    long logStartOffset;
    boolean guessesEpochs;

    Probe(int id) {
      this.id = id;
    }

    /** Whether it has deleted all its records, and with them their epochs. */
    boolean isEmpty() {
      return !ends.isEmpty() && ends.getLast().endOffset() <= logStartOffset;
    }

    boolean hasRecordsAfter(int epoch) {
      return !ends.isEmpty()
          && ends.stream()
              .noneMatch(
                  end -> end.epoch() <= epoch && end.endOffset() == ends.getLast().endOffset());
    }
  }

  private final PartitionLog log;
  private final ReplicaReader reader;
  private final int leaderEpoch;
  private final LogView view;

  /** This log has no batch from here on. */
  private final long base;

  /** The leader epoch of the offset before {@link #base}, or -1. */
  private final int baseEpoch;

  private final List<Integer> silent = new ArrayList<>();
  private final List<Integer> unreachable = new ArrayList<>();
  private final List<Continuation> continuations = new ArrayList<>();

  /** The latest high watermark of the continuations. */
  private EpochEnd committed;

  /**
   * The highest end of a replica that has lost or deleted its leader epochs too. Its high watermark
   * would not do: a crash sets that back, so offsets after it may have been committed.
   */
  private long lostEnd;

  /** The highest high watermark of the other logs that have all of this one. */
  private long confirmedTo;

  private final List<Probe> diverged = new ArrayList<>();

  /**
   * Empty logs that end later. Their epochs are guesses, which would contradict a replica that has
   * the lost tail.
   */
  private final List<Probe> empty = new ArrayList<>();

  /**
   * @param leaderEpoch the one in which the replica was elected
   */
  public EndSearch(PartitionLog log, ReplicaReader reader, int leaderEpoch) {
    this.log = log;
    this.reader = reader;
    this.leaderEpoch = leaderEpoch;
    this.view = log.view();
    OffsetRange tail = LogHealing.of(log).rangeAfter(view.end() - 1);
    this.base = tail == null ? view.end() : tail.start();
    this.baseEpoch = base > view.start() ? log.epochAt(base - 1) : -1;
    this.committed = new EpochEnd(-1, base);
  }

  /** Asks the other replicas in turn. Completes with those that did not respond. */
  public CompletableFuture<List<Integer>> ask(List<Integer> others) {
    CompletableFuture<Void> asked = CompletableFuture.completedFuture(null);
    for (int id : others) {
      asked = asked.thenCompose(done -> walk(new Probe(id), leaderEpoch - 1));
    }
    return asked.thenApply(done -> {
      if (continuations.isEmpty()) {
        empty.forEach(this::consider);
      }
      return List.copyOf(silent);
    });
  }

  /** Those of the silent replicas that may respond the next time, unlike one with a failed disk. */
  public List<Integer> unreachable() {
    return unreachable;
  }

  /** Walks down a replica's leader epochs. */
  private CompletableFuture<Void> walk(Probe probe, int epoch) {
    if (epoch >= Math.max(0, baseEpoch)) {
      return reader
          .endOfEpoch(probe.id, epoch)
          .thenCompose(response -> walk(probe, nextEpoch(probe, epoch, response)));
    }
    if (probe.isEmpty()) {
      lostEnd = Math.max(lostEnd, probe.logStartOffset); // Consumers may have read up to there.
    }
    if (isUndamaged() && probe.isEmpty() && probe.logStartOffset > base) {
      empty.add(probe);
    } else {
      consider(probe);
    }
    return CompletableFuture.completedFuture(null);
  }

  private int nextEpoch(Probe probe, int asked, PartitionData response) {
    Deque<EpochEnd> ends = probe.ends;
    Errors error = response == null ? null : Errors.forCode(response.errorCode());
    if (error == Errors.OFFSET_OUT_OF_RANGE && ends.isEmpty()) {
      return asked - 1; // Its last epoch is lower.
    }
    if (error != Errors.NONE || response.divergingEpoch().epoch() < 0) {
      silent.add(probe.id);
      if (error == null || error == Errors.UNKNOWN_TOPIC_ID) {
        unreachable.add(probe.id);
      }
      ends.clear();
      return -1;
    }
    probe.logStartOffset = response.logStartOffset();
    if (LostRangeTag.of(response) == null) {
      probe.highWatermark = response.highWatermark();
    } else {
      probe.guessesEpochs = true;
      lostEnd = Math.max(lostEnd, response.divergingEpoch().endOffset());
    }
    EpochEnd end =
        new EpochEnd(
            Math.min(asked, response.divergingEpoch().epoch()),
            response.divergingEpoch().endOffset());
    boolean isBelowItsStart = !ends.isEmpty() && ends.peek().endOffset() == end.endOffset();
    ends.push(end);
    return baseEpoch < 0 && (isBelowItsStart || end.endOffset() <= base) ? -1 : end.epoch() - 1;
  }

  private void consider(Probe probe) {
    if (baseEpoch >= 0
        && probe.ends.stream()
            .noneMatch(end -> end.epoch() == baseEpoch && end.endOffset() >= base)) {
      diverged.add(probe); // It has other records than this log before the lost ones.
      return;
    }
    confirmedTo = Math.max(confirmedTo, probe.highWatermark);
    List<EpochEntry> entries = new ArrayList<>();
    EpochEnd last = new EpochEnd(-1, base);
    for (EpochEnd end : probe.ends) {
      if (end.endOffset() > last.endOffset()) {
        entries.add(new EpochEntry(end.epoch(), last.endOffset()));
        last = end;
      }
    }
    if (!entries.isEmpty()) {
      Continuation other = new Continuation(probe.id, entries, last);
      continuations.add(other);
      if (probe.highWatermark > base) {
        committed = BinaryOperator.maxBy(ORDER).apply(committed, other.at(probe.highWatermark));
      }
    }
  }

  /** Where this log must end for another to continue it; its end if the other is no better. */
  private long validTo(Probe probe, boolean isForced) {
    EpochEnd shared = probe.ends.peek();
    if (shared == null || probe.guessesEpochs || probe.ends.getLast().epoch() <= baseEpoch) {
      return base;
    }
    boolean isBetter =
        shared.endOffset() < (isForced ? probe.ends.getLast().endOffset() : probe.highWatermark);
    long offset = sharedTo(shared);
    long keptTo = isForced ? confirmedTo : Math.max(confirmedTo, view.highWatermark());
    return isBetter && offset >= Math.max(view.localStart(), keptTo)
        ? Math.min(offset, base)
        : base;
  }

  private long sharedTo(EpochEnd shared) {
    return Math.min(shared.endOffset(), log.endOfEpoch(shared.epoch()).endOffset());
  }

  /**
   * The first offset at which a high watermark overrules a log that ends in a later epoch. Its
   * records may have been committed after the partition lost the tail that now stays, because a
   * crash sets their high watermark back. If the log that stays has an even later epoch, the leader
   * of that epoch has made the choice.
   */
  private OptionalLong overruledFrom(Optional<Continuation> best) {
    int lastEpoch = best.map(kept -> kept.end.epoch()).orElse(baseEpoch);
    LongStream beforeBase =
        diverged.stream()
            .filter(probe -> !probe.guessesEpochs && probe.hasRecordsAfter(lastEpoch))
            .mapToLong(probe -> sharedTo(probe.ends.getFirst()))
            .filter(offset -> offset < Math.max(confirmedTo, view.highWatermark()));
    LongStream afterBase =
        continuations.stream()
            .filter(other -> other.end.epoch() > lastEpoch)
            .flatMapToLong(other -> best.stream().flatMapToLong(other::differences));
    return LongStream.concat(beforeBase, afterBase).min();
  }

  private boolean isUndamaged() {
    return base == view.end() && !LogHealing.of(log).isEndUnknown();
  }

  /**
   * Truncates a diverged end, as a follower would, and returns whether a new search is needed. The
   * invariant: <b>another replica has a later leader epoch in its place, and no other replica knows
   * the end as committed.</b>
   *
   * @param isForced whether the election was forced. High watermarks are old after a crash, so the
   *     later epoch need not be known as committed then. And this log's high watermark may cover a
   *     tail that the partition lost while the replica was down.
   */
  public boolean truncateDiverged(boolean isForced) throws IOException {
    long validTo =
        diverged.stream().mapToLong(probe -> validTo(probe, isForced)).min().orElse(base);
    if (validTo == view.end() || !isUndamaged()) {
      return false;
    }
    LogReplica.of(log).truncateAsElected(leaderEpoch, view.end(), validTo);
    return true;
  }

  /**
   * Applies what the replicas that responded have, and completes with the offsets that the log
   * gained. A choice that may lose committed records is on record before any batch is copied.
   */
  public CompletableFuture<OffsetRange> settle() throws IOException {
    // Epoch 0 may be a guess, as may one that no other replica has at that offset.
    long highWatermark = view.highWatermark();
    EpochEnd own = new EpochEnd(log.epochAt(highWatermark - 1), highWatermark);
    if (own.epoch() > 0 && continuations.stream().anyMatch(c -> c.at(highWatermark).equals(own))) {
      committed = BinaryOperator.maxBy(ORDER).apply(committed, own);
    }
    long to = committed.endOffset();
    boolean hasCommitted =
        to == base || (to <= view.end() && log.epochAt(to - 1) == committed.epoch());
    int lastEpoch = hasCommitted && view.end() > view.start() ? log.epochAt(view.end() - 1) : -1;
    EpochEnd ownEnd = new EpochEnd(lastEpoch, view.end());
    Optional<Continuation> best =
        continuations.stream()
            .filter(other -> other.at(to).equals(committed) && ORDER.compare(other.end, ownEnd) > 0)
            .max(Comparator.comparing(Continuation::end, ORDER));
    long end =
        Math.max(
            Math.max(view.end(), lostEnd), best.map(Continuation::end).orElse(ownEnd).endOffset());
    OptionalLong overruled = overruledFrom(best);
    if (overruled.isPresent() && isUndamaged()) {
      LogLosses.of(log).mayLoseFrom(overruled.getAsLong());
    }

    CompletableFuture<LogView> copied = new CompletableFuture<>();
    if (best.isPresent() && isUndamaged() && end - base <= MAX_COPIED_OFFSETS) {
      copy(best.get(), view, copied);
    } else {
      copied.complete(view);
    }
    return copied.thenApply(seen -> {
      try {
        LogReplica.of(log).settleEnd(seen, best.map(Continuation::history).orElse(List.of()), end);
        return new OffsetRange(view.end(), end);
      } catch (IOException e) {
        throw new CompletionException(e);
      }
    });
  }

  /** Completes a future with the log's view when no more batches can be copied. */
  @SuppressWarnings("FutureReturnValueIgnored") // the callback completes that future in any case
  private void copy(Continuation source, LogView seen, CompletableFuture<LogView> copied) {
    reader
        .fetch(source.replicaId, seen.end(), false)
        .whenComplete((response, failure) -> {
          try {
            if (response == null) {
              throw new IOException("broker " + source.replicaId + " stopped responding", failure);
            }
            ByteBuffer records =
                response.records() instanceof MemoryRecords memory
                    ? memory.buffer()
                    : ByteBuffer.allocate(0);
            LogReplica.of(log).appendAsElected(leaderEpoch, seen.end(), records, source::has);
            LogView now = log.view();
            if (seen.end() < now.end() && now.end() < source.end.endOffset()) {
              copy(source, now, copied);
            } else {
              copied.complete(now);
            }
          } catch (InvalidBatchException | NoRoomException leftToHealing) {
            copied.complete(seen);
          } catch (IOException | RuntimeException e) {
            copied.completeExceptionally(e);
          }
        });
  }
}
