package io.tidelog.replication;

import io.tidelog.checkpoint.EpochEntry;
import io.tidelog.log.EpochEnd;
import io.tidelog.log.LogView;
import io.tidelog.log.PartitionLog;
import io.tidelog.producer.OffsetRange;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Finds where the log ends for an elected replica that may have lost its last records. If it led at
 * once, it would reuse their offsets, and the replicas that have them would truncate them.
 *
 * <p>Of the logs that have all that some high watermark covers, it chooses the one with the highest
 * last leader epoch, and then the longest. The epoch alone would not do, because a leader can
 * commit records of an earlier epoch without writing any. This replica takes over that log's epochs
 * and end, and restores the records afterwards like any missing range.
 */
public final class EndSearch {
  private static final Comparator<EpochEnd> ORDER =
      Comparator.comparingInt(EpochEnd::epoch).thenComparingLong(EpochEnd::endOffset);

  /** Another replica's log from {@link #base} on. */
  private record Continuation(List<EpochEntry> history, EpochEnd end) {
    /** The position with the leader epoch of the record before it. */
    EpochEnd at(long offset) {
      int epoch = -1;
      for (EpochEntry entry : history) {
        epoch = entry.startOffset() < offset ? entry.epoch() : epoch;
      }
      return new EpochEnd(epoch, Math.min(offset, end.endOffset()));
    }
  }

  /** What one replica has said so far. */
  private static final class Probe {
    final int id;

    /** Lowest first. */
    final Deque<EpochEnd> ends = new ArrayDeque<>();

    long highWatermark;

    Probe(int id) {
      this.id = id;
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

  /** The highest high watermark of a replica that may have lost its leader epochs too. */
  private long lostEnd;

  /**
   * @param leaderEpoch the one in which the replica was elected
   */
  public EndSearch(PartitionLog log, ReplicaReader reader, int leaderEpoch) {
    this.log = log;
    this.reader = reader;
    this.leaderEpoch = leaderEpoch;
    this.view = log.view();
    OffsetRange tail = log.healing().rangeAfter(view.end() - 1);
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
    return asked.thenApply(done -> List.copyOf(silent));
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
    consider(probe);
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
    if (LostRangeTag.of(response) == null) {
      probe.highWatermark = response.highWatermark();
    } else {
      lostEnd = Math.max(lostEnd, response.highWatermark());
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
      return; // It has other records than this log before the lost ones.
    }
    List<EpochEntry> entries = new ArrayList<>();
    EpochEnd last = new EpochEnd(-1, base);
    for (EpochEnd end : probe.ends) {
      if (end.endOffset() > last.endOffset()) {
        entries.add(new EpochEntry(end.epoch(), last.endOffset()));
        last = end;
      }
    }
    if (!entries.isEmpty()) {
      Continuation other = new Continuation(entries, last);
      continuations.add(other);
      if (probe.highWatermark > base) {
        committed = BinaryOperator.maxBy(ORDER).apply(committed, other.at(probe.highWatermark));
      }
    }
  }

  /** Applies what the replicas that responded have, and returns the offsets that the log gained. */
  public OffsetRange settle() throws IOException {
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
    Continuation best = new Continuation(List.of(), new EpochEnd(lastEpoch, view.end()));
    for (Continuation other : continuations) {
      if (other.at(to).equals(committed) && ORDER.compare(other.end, best.end) > 0) {
        best = other;
      }
    }
    long end = Math.max(Math.max(view.end(), lostEnd), best.end.endOffset());
    log.replica().settleEnd(view, best.history, end);
    return new OffsetRange(view.end(), end);
  }
}
