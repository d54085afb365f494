package io.tidelog.backup.restore;

import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.Run;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.ActiveProducer;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.runtime.ParallelWork;
import io.tidelog.storage.txn.Filler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;

/** Appends the runs that one log of a restore still lacks. For one thread. */
final class LogFill {
  private static final int APPEND_BYTES = 512 << 10;
  private static final int FLUSH_BYTES = 32 << 20;

  /** A smaller remainder is left to the shutdown, where many logs share their syncs. */
  private static final int MIN_LAST_FLUSH_BYTES = 512 << 10;

  final LogCopy copy;
  final PartitionLog log;
  private final PointReader reader;
  private final Salvage salvage;
  private final List<Run> runs;
  private int appendedRuns;
  private long unflushedBytes;

  /** One of the runs that a log lacks. */
  record Step(LogFill fill, int index) {
    Run run() {
      return fill.runs.get(index);
    }
  }

  LogFill(PointReader reader, LogCopy copy, PartitionLog log) {
    this.reader = reader;
    this.copy = copy;
    this.log = log;
    this.runs = copy.runs().stream().filter(run -> run.end() > log.view().end()).toList();
    this.salvage = new Salvage(copy.id(), reader.gaps, log.epochAt(log.view().end() - 1));
    for (ActiveProducer producer : log.transactions().activeProducers()) {
      producer
          .transactionStart()
          .ifPresent(start -> salvage.isOpen(producer.producerId(), producer.epoch(), start));
    }
  }

  /** Follows the packs as far as each log's own order allows, so that few requests read a pack. */
  static List<Step> order(List<LogFill> fills) {
    Queue<Step> heads = new PriorityQueue<>(Comparator.comparing(Step::run, Download.PACK_ORDER));
    fills.stream().filter(LogFill::lacksRuns).forEach(fill -> heads.add(new Step(fill, 0)));
    List<Step> steps = new ArrayList<>();
    while (!heads.isEmpty()) {
      Step step = heads.remove();
      steps.add(step);
      if (step.index + 1 < step.fill.runs.size()) {
        heads.add(new Step(step.fill, step.index + 1));
      }
    }
    return steps;
  }

  boolean lacksRuns() {
    return appendedRuns < runs.size();
  }

  /** The part of its copy that the log has. */
  LogCopy appended() {
    return copy.with(copy.runs().subList(0, copy.runs().size() - runs.size() + appendedRuns));
  }

  void appendNextRun(Download download, Restore.Listener listener) throws IOException {
    Run run = runs.get(appendedRuns++);
    ByteBuffer bytes = reader.next(download, copy.id(), run, salvage, log.view().end());
    boolean isSalvaged = reader.gaps != null && !run.matches(bytes);
    int from = 0;
    for (RecordBatch batch : Run.batchesOf(bytes)) {
      int to = batch.position() + batch.sizeBytes();
      if (batch.nextOffset() <= log.view().end()) {
        from = to;
        continue;
      }
      if (Filler.is(batch) && !isSalvaged) {
        listener.lacks(copy.id(), batch.baseOffset(), batch.nextOffset());
      }
      if (to - from >= APPEND_BYTES || to == bytes.limit() || Filler.is(batch)) {
        LogReplica.of(log).appendAsFollower(copy.leaderEpoch(), bytes.slice(from, to - from));
        requireEnd(batch.nextOffset());
        from = to;
      }
    }
    requireEnd(run.end());
    log.transactions()
        .expireProducers(); // The source has forgotten them, and all of them may not fit the heap.
    unflushedBytes += run.sizeBytes();
  }

  /** Lets the disk work during the download. The kernel would wait for gigabytes of dirty pages. */
  void flushIfDue(ParallelWork background) throws IOException {
    if (unflushedBytes >= (lacksRuns() ? FLUSH_BYTES : MIN_LAST_FLUSH_BYTES)) {
      unflushedBytes = 0;
      background.add(log::flush);
    }
  }

  void requireEnd(long end) throws IOException {
    if (log.view().end() != end) {
      throw new IOException(
          "The restored %s ends at offset %d, expected %d"
              .formatted(log.topicPartition(), log.view().end(), end));
    }
  }
}
