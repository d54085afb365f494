package io.tidelog.backup.restore;

import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Run;
import io.tidelog.record.Codecs;
import io.tidelog.record.ControlType;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.segment.DamagedMarker;
import io.tidelog.storage.txn.Filler;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Takes what can be proven from the damaged runs of one log. Its invariants:
 *
 * <ol>
 *   <li>A batch is kept only if its CRC matches, and its neighbours or the run confirm its offsets.
 *   <li>All other offsets are reported, and become a {@link Filler}.
 *   <li>A transaction that may have lost its marker there is reported, unless the marker's remains
 *       show the outcome. It is aborted, so that the producer's next commit does not expose it.
 * </ol>
 */
final class Salvage {
  private static final int MARKER_BYTES = 78;

  private record Open(short epoch, long firstOffset) {}

  private final LogId log;
  private final Gaps gaps;
  private final Map<Long, Open> open = new LinkedHashMap<>();
  private int leaderEpoch;

  Salvage(LogId log, Gaps gaps, int leaderEpoch) {
    this.log = log;
    this.gaps = gaps;
    this.leaderEpoch = Math.max(0, leaderEpoch);
  }

  /** For a restore that is resumed. */
  void isOpen(long producerId, short epoch, long firstOffset) {
    open.put(producerId, new Open(epoch, firstOffset));
  }

  /** Follows the batches of a valid run from an offset on. */
  void follow(ByteBuffer bytes, long from) {
    Run.batchesOf(bytes).stream().filter(batch -> batch.nextOffset() > from).forEach(this::follow);
  }

  private void follow(RecordBatch batch) {
    leaderEpoch = Math.max(leaderEpoch, batch.leaderEpoch());
    if (batch.isControl()) {
      open.remove(batch.producerId());
    } else if (batch.isTransactional()) {
      open.putIfAbsent(batch.producerId(), new Open(batch.producerEpoch(), batch.baseOffset()));
    }
  }

  /** Batches for a damaged run from an offset to its end. It may change the bytes. */
  ByteBuffer of(Run run, ByteBuffer bytes, long from) {
    correctHeader(run, bytes);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    int lastEpoch = Math.max(leaderEpoch, (int) (run.last() >> 32));
    long next = run.base();
    int validTo = 0;
    for (int at = 0; at + RecordBatch.HEADER_BYTES <= bytes.limit(); ) {
      RecordBatch batch = RecordBatch.at(bytes, at);
      if (!isProven(run, batch, next, at == validTo)) {
        at++;
        continue;
      }
      if (at > validTo) {
        lose(Math.max(from, next), batch.baseOffset(), bytes.slice(validTo, at - validTo), out);
      }
      if (batch.nextOffset() > from) {
        if (batch.leaderEpoch() < leaderEpoch || batch.leaderEpoch() > lastEpoch) {
          batch.stampLeaderEpoch(leaderEpoch);
        }
        write(batch, out);
      }
      next = batch.nextOffset();
      at += batch.sizeBytes();
      validTo = at;
    }
    lose(Math.max(from, next), run.end(), bytes.slice(validTo, bytes.limit() - validTo), out);
    return ByteBuffer.wrap(out.toByteArray());
  }

  /**
   * If each batch is valid, the damage is in a base offset or a leader epoch. A wrong offset may
   * fit into a gap of compaction, so only the run's CRC can locate it.
   */
  private void correctHeader(Run run, ByteBuffer bytes) {
    List<RecordBatch> batches = new ArrayList<>();
    int at = 0;
    while (isWhole(bytes, at)) {
      RecordBatch batch = RecordBatch.at(bytes, at);
      if (bytes.get(at + RecordBatch.MAGIC_AT) != RecordBatch.MAGIC
          || batch.crc() != batch.computeCrc()) {
        return;
      }
      batches.add(batch);
      at += batch.sizeBytes();
    }
    if (at != run.sizeBytes() || run.matches(bytes)) {
      return;
    }
    long bit = run.flippedBit(bytes);
    if (batches.stream()
        .anyMatch(one ->
            bit >= 8L * one.position() && bit < 8L * (one.position() + RecordBatch.MAGIC_AT))) {
      Run.flip(bytes, bit);
      return;
    }
    if (batches.stream().mapToLong(one -> one.lastOffsetDelta() + 1L).sum()
        < run.end() - run.base()) {
      gaps.lacks(
          "The records of %s from offset %d to %d are valid, but one batch may have wrong offsets."
              .formatted(log, run.base(), run.end() - 1));
    }
  }

  /**
   * The CRC does not cover the base offset, and a batch may lie inside the value of a corrupt one.
   *
   * @param follows whether it begins where the last valid batch ends
   */
  private static boolean isProven(Run run, RecordBatch batch, long next, boolean follows) {
    ByteBuffer bytes = batch.buffer();
    if (bytes.get(batch.position() + RecordBatch.MAGIC_AT) != RecordBatch.MAGIC
        || batch.baseOffset() < next
        || batch.baseOffset() >= run.end()
        || !isWhole(bytes, batch.position())
        || batch.crc() != batch.computeCrc()
        || batch.lastOffsetDelta() < 0
        || batch.nextOffset() > run.end()) {
      return false;
    }
    int end = batch.position() + batch.sizeBytes();
    if (end == run.sizeBytes()) {
      return batch.nextOffset() == run.end();
    }
    return (follows && batch.baseOffset() == next)
        || (isWhole(bytes, end) && confirms(RecordBatch.at(bytes, end), batch, follows));
  }

  /** Compaction leaves gaps, so a successor confirms only the order. */
  private static boolean confirms(RecordBatch successor, RecordBatch batch, boolean follows) {
    return successor.baseOffset() == batch.nextOffset()
        || (successor.baseOffset() > batch.nextOffset()
            && (follows || successor.crc() == successor.computeCrc()));
  }

  private static boolean isWhole(ByteBuffer bytes, int at) {
    long sizeBytes =
        at + RecordBatch.HEADER_BYTES > bytes.limit()
            ? 0
            : (long) bytes.getInt(at + RecordBatch.BATCH_LENGTH_AT)
                + RecordBatch.LOG_OVERHEAD_BYTES;
    return sizeBytes >= RecordBatch.HEADER_BYTES && at + sizeBytes <= bytes.limit();
  }

  private void lose(long from, long to, ByteBuffer remains, ByteArrayOutputStream out) {
    if (from >= to) {
      return;
    }
    gaps.lost(log, from, to);
    long next = from;
    List<Long> suspects = mayHaveMarker(remains) ? List.copyOf(open.keySet()) : List.of();
    for (Outcome outcome : Outcome.values()) {
      ControlType type = outcome == Outcome.COMMIT ? ControlType.COMMIT : ControlType.ABORT;
      Long proven = DamagedMarker.ended(remains, suspects, type).orElse(null);
      if (proven != null) {
        write(marker(proven, outcome, next++), out);
        suspects = List.of();
      }
    }
    for (long producerId : suspects) {
      Open transaction = open.get(producerId);
      gaps.undecided(log, producerId, transaction.firstOffset, next < to);
      if (next < to) {
        write(marker(producerId, Outcome.ABORT, next++), out);
      }
    }
    while (next < to) {
      long end = Math.min(to, next + Integer.MAX_VALUE);
      write(Filler.of(next, end, leaderEpoch), out);
      next = end;
    }
  }

  private static boolean mayHaveMarker(ByteBuffer remains) {
    RecordBatch only = isWhole(remains, 0) ? RecordBatch.at(remains, 0) : null;
    return only == null
        || only.sizeBytes() != remains.limit()
        || only.isControl()
        || only.sizeBytes() == MARKER_BYTES;
  }

  private RecordBatch marker(long producerId, Outcome outcome, long offset) {
    try (Codecs codecs = KafkaCodecs.create()) {
      RecordBatch marker =
          new EndTransactionMarker(
                  producerId, open.get(producerId).epoch, 0, outcome, TransactionProtocol.V1)
              .batch(0, codecs);
      marker.stampBaseOffset(offset);
      marker.stampLeaderEpoch(leaderEpoch);
      return marker;
    }
  }

  private void write(RecordBatch batch, ByteArrayOutputStream out) {
    byte[] bytes = new byte[batch.sizeBytes()];
    batch.buffer().get(batch.position(), bytes);
    out.writeBytes(bytes);
    follow(batch);
  }
}
