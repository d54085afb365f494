package io.tidelog.log;

import io.tidelog.producer.EndTransactionMarker;
import io.tidelog.producer.ProducerStateException;
import io.tidelog.producer.TransactionGuard;
import io.tidelog.producer.WrittenBatch;
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.AbortedTransaction;
import io.tidelog.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * An append goes: validate the batch; then, under the log's lock, check its sequence number, roll
 * if due, stamp base offset and leader epoch into the given buffer, one write, note it in the
 * indexes, publish the next {@link LogView}. Until it is published nobody sees any of it, and what
 * a failed append leaves past the end is cut.
 *
 * <p>Of several batches, those share a write that are sure to pass once the ones before them are
 * appended. Any doubt ends such a {@link BatchRun}, so the files are those of single appends.
 */
final class LogAppender {
  private final PartitionLog log;
  private final LogWriter writer;
  private final LogSurroundings around;

  LogAppender(PartitionLog log, LogWriter writer, LogSurroundings around) {
    this.log = log;
    this.writer = writer;
    this.around = around;
  }

  /** Appends a batch, unless it is there already. */
  Appended append(ByteBuffer produced, int leaderEpoch, AppendSource source, TransactionGuard guard)
      throws IOException {
    Appended appended;
    try (Validation validation = around.validations().borrow()) {
      RecordBatch batch = validation.validate(produced, source, writer.settings(), nowMs());
      writer.lock().lock();
      try {
        Optional<Appended> there = check(batch, source, guard);
        if (there.isPresent()) {
          return there.get();
        }
        appended = appendNew(batch, leaderEpoch);
      } finally {
        writer.lock().unlock();
      }
    }
    wereWritten(1);
    return appended;
  }

  /** Appends the marker that ends a transaction. */
  Appended appendMarker(EndTransactionMarker marker, int leaderEpoch) throws IOException {
    Appended appended;
    try (Validation validation = around.validations().borrow()) {
      RecordBatch batch = validation.batchOf(marker, writer.settings(), nowMs());
      writer.lock().lock();
      try {
        writer.requireOpen();
        writer.producers().check(marker);
        appended = appendNew(batch, leaderEpoch);
      } finally {
        writer.lock().unlock();
      }
    }
    wereWritten(1);
    return appended;
  }

  /** Appends clients' batches; each offer is accepted or refused. */
  void appendAll(List<Offer> offers) {
    validateAndAppend(offers);
    try {
      int written = (int) offers.stream().filter(Offer::isWritten).count();
      if (written > 0) {
        wereWritten(written);
      }
    } catch (IOException | RuntimeException e) {
      offers.stream().filter(Offer::isAccepted).forEach(offer -> offer.refuse(e));
    }
  }

  /** What follows appends, outside of the lock. */
  private void wereWritten(int batches) throws IOException {
    writer.commitment().written(log, batches);
    log.flushIfDue();
    log.tellListeners();
  }

  private void validateAndAppend(List<Offer> offers) {
    try (Validation validation = around.validations().borrow()) {
      List<Offer> valid = new ArrayList<>(offers.size());
      long nowMs = nowMs();
      for (Offer offer : offers) {
        try {
          offer.valid(
              validation.validate(offer.produced(), AppendSource.CLIENT, writer.settings(), nowMs));
        } catch (RuntimeException | LinkageError | OutOfMemoryError invalid) {
          offer.refuse(invalid); // a codec that cannot load, or unpack, fails this batch alone
          continue;
        }
        valid.add(offer);
        if (offer.isPackedAnew()) {
          appendValid(valid); // it lies in the validator's buffer, as the next one may
          valid.clear();
        }
      }
      appendValid(valid);
    }
  }

  private void appendValid(List<Offer> offers) {
    writer.lock().lock();
    try {
      for (int next = 0; next < offers.size(); ) {
        next += appendFirst(offers.subList(next, offers.size()));
      }
    } finally {
      writer.lock().unlock();
    }
  }

  /** Settles the first offer and those that share its write; returns how many these are. */
  private int appendFirst(List<Offer> offers) {
    Offer first = offers.get(0);
    int count = 1;
    try {
      Optional<Appended> there = check(first.batch(), AppendSource.CLIENT, TransactionGuard.NONE);
      if (there.isPresent()) {
        first.accept(there.get());
      } else if (offers.size() == 1) {
        first.accept(appendNew(first.batch(), first.leaderEpoch()));
      } else {
        rollIfDue(first.batch());
        BatchRun run = runOf(offers);
        count = run.batches().size();
        appendRun(run, offers);
      }
    } catch (IOException | RuntimeException refused) {
      for (Offer offer : offers.subList(0, count)) {
        if (!offer.isAccepted()) {
          offer.refuse(refused);
        }
      }
    }
    return count;
  }

  /** The first offer, which may be written, and as many as can share its write. */
  private BatchRun runOf(List<Offer> offers) throws IOException {
    BatchRun run = new BatchRun(writer.view().end());
    for (Offer offer : offers) {
      if (!run.batches().isEmpty() && !mayJoin(run, offer.batch())) {
        break;
      }
      run.add(offer.batch(), offer.leaderEpoch());
    }
    return run;
  }

  private boolean mayJoin(BatchRun run, RecordBatch batch) throws IOException {
    LogView view = writer.view();
    return writer.rollRule().allowsAfter(run, view.active(), batch, writer.settings())
        && isNextOfProducer(run, batch)
        && around.host().takeKnownRoom(view.directory(), batch.sizeBytes());
  }

  private boolean isNextOfProducer(BatchRun run, RecordBatch batch) {
    RecordBatch earlier = run.lastOfProducerOf(batch);
    if (earlier != null) {
      return writer.producers().states().continues(earlier, batch);
    }
    try {
      return writer.producers().check(batch, AppendSource.CLIENT, TransactionGuard.NONE).isEmpty();
    } catch (ProducerStateException toldWhenItIsFirst) {
      return false;
    }
  }

  private void appendRun(BatchRun run, List<Offer> offers) throws IOException {
    Segment active = writer.view().active();
    try {
      active.writeAhead(run.batches());
      for (Offer offer : offers.subList(0, run.batches().size())) {
        active.note(offer.batch());
        offer.accept(publish(offer.batch()));
      }
    } catch (IOException | RuntimeException e) {
      takeBack(active, e);
      throw e;
    }
  }

  /** Where a batch is already; empty if it may be written, and has room. */
  private Optional<Appended> check(RecordBatch batch, AppendSource source, TransactionGuard guard)
      throws IOException {
    writer.requireOpen();
    Optional<WrittenBatch> there = writer.producers().check(batch, source, guard);
    if (there.isPresent()) {
      return Optional.of(Appended.again(there.get(), writer.view().start()));
    }
    if (source == AppendSource.CLIENT) {
      around.host().takeRoom(writer.view().directory(), batch.sizeBytes());
    }
    return Optional.empty();
  }

  private Appended appendNew(RecordBatch batch, int leaderEpoch) throws IOException {
    rollIfDue(batch);
    Segment active = writer.view().active();
    batch.stampBaseOffset(writer.view().end());
    batch.stampLeaderEpoch(leaderEpoch);
    try {
      active.append(batch);
    } catch (IOException e) {
      takeBack(active, e);
      throw e;
    }
    return publish(batch);
  }

  private void rollIfDue(RecordBatch batch) throws IOException {
    if (writer.rollRule().isDue(writer.view(), batch, writer.settings())) {
      writer.roll();
    }
  }

  /** If a batch can neither be appended nor be taken back, nothing may come after it. */
  private void takeBack(Segment active, Exception cause) {
    try {
      active.cutExcess();
    } catch (IOException alsoFailed) {
      cause.addSuppressed(alsoFailed);
      writer.fail(cause instanceof IOException failed ? failed : alsoFailed);
    }
  }

  /** Takes in the batch with which the active segment ends now, and shows it. */
  private Appended publish(RecordBatch batch) throws IOException {
    LogView before = writer.view();
    writer.epochs().note(batch.leaderEpoch(), batch.baseOffset());
    Optional<AbortedTransaction> aborted = writer.producers().apply(batch);
    if (aborted.isPresent()) {
      note(before.active(), aborted.get());
    }
    long end = batch.nextOffset();
    long highWatermark = writer.commitment().highWatermarkAfter(before.highWatermark(), end);
    long stable = writer.stableBelow(before.start(), highWatermark);
    writer.publish(before.withEnd(end, before.active().sizeBytes(), highWatermark, stable));
    return Appended.now(batch, before.start());
  }

  /** Readers that do not know of it would take the records for good ones. */
  private void note(Segment active, AbortedTransaction aborted) throws IOException {
    try {
      active.aborted().append(aborted);
    } catch (IOException e) {
      writer.fail(e);
      throw e;
    }
  }

  private long nowMs() {
    return around.clock().millis();
  }
}
