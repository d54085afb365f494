package io.tidelog.replication;

import io.tidelog.checkpoint.EpochEntry;
import io.tidelog.log.EpochEnd;
import io.tidelog.log.LogView;
import io.tidelog.log.PartitionLog;
import io.tidelog.producer.OffsetRange;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Finds where the log ends for an elected replica that may have lost its last records. If it led at
 * once, it would reuse their offsets, and the replicas that have them would truncate them.
 *
 * <p>The log with the highest last leader epoch, and then the longest, has every committed record
 * that any of them has. This replica takes over that log's epochs and end, and restores the records
 * afterwards like any missing range.
 */
public final class EndSearch {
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
  private EpochEnd best;
  private List<EpochEntry> history = List.of();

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
    this.best =
        new EpochEnd(view.end() > view.start() ? log.epochAt(view.end() - 1) : -1, view.end());
  }

  /** Asks the other replicas in turn. Completes with those that did not respond. */
  public CompletableFuture<List<Integer>> ask(List<Integer> others) {
    CompletableFuture<Void> asked = CompletableFuture.completedFuture(null);
    for (int id : others) {
      asked = asked.thenCompose(done -> probe(id, leaderEpoch - 1, new ArrayDeque<>()));
    }
    return asked.thenApply(done -> List.copyOf(silent));
  }

  /** Those of the silent replicas that may respond the next time, unlike one with a failed disk. */
  public List<Integer> unreachable() {
    return unreachable;
  }

  /**
   * Walks down a replica's leader epochs.
   *
   * @param ends those found so far, lowest first
   */
  private CompletableFuture<Void> probe(int id, int epoch, Deque<EpochEnd> ends) {
    if (epoch < Math.max(0, ends.isEmpty() ? best.epoch() : baseEpoch)) {
      consider(ends);
      return CompletableFuture.completedFuture(null);
    }
    return reader
        .endOfEpoch(id, epoch)
        .thenCompose(response -> probe(id, nextEpoch(id, epoch, response, ends), ends));
  }

  private int nextEpoch(int id, int asked, PartitionData response, Deque<EpochEnd> ends) {
    Errors error = response == null ? null : Errors.forCode(response.errorCode());
    if (error == Errors.OFFSET_OUT_OF_RANGE && ends.isEmpty()) {
      return asked - 1; // Its last epoch is lower.
    }
    if (error != Errors.NONE || response.divergingEpoch().epoch() < 0) {
      silent.add(id);
      if (error == null || error == Errors.UNKNOWN_TOPIC_ID) {
        unreachable.add(id);
      }
      ends.clear();
      return -1;
    }
    EpochEnd end =
        new EpochEnd(
            Math.min(asked, response.divergingEpoch().epoch()),
            response.divergingEpoch().endOffset());
    boolean isBelowItsStart = !ends.isEmpty() && ends.peek().endOffset() == end.endOffset();
    ends.push(end);
    return baseEpoch < 0 && (isBelowItsStart || end.endOffset() <= base) ? -1 : end.epoch() - 1;
  }

  private void consider(Deque<EpochEnd> ends) {
    if (baseEpoch >= 0
        && ends.stream().noneMatch(end -> end.epoch() == baseEpoch && end.endOffset() >= base)) {
      return; // It has other records than this log before the lost ones.
    }
    List<EpochEntry> entries = new ArrayList<>();
    EpochEnd last = new EpochEnd(-1, base);
    for (EpochEnd end : ends) {
      if (end.endOffset() > last.endOffset()) {
        entries.add(new EpochEntry(end.epoch(), last.endOffset()));
        last = end;
      }
    }
    if (!entries.isEmpty()
        && (last.epoch() == best.epoch()
            ? last.endOffset() > best.endOffset()
            : last.epoch() > best.epoch())) {
      best = last;
      history = entries;
    }
  }

  /** Applies what the replicas that responded have, and returns the offsets that the log gained. */
  public OffsetRange settle() throws IOException {
    long end = Math.max(view.end(), best.endOffset());
    log.replica().settleEnd(view, history, end);
    return new OffsetRange(view.end(), end);
  }
}
