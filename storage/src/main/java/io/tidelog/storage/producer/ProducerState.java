package io.tidelog.storage.producer;

import io.tidelog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * One producer's state in a partition: its epoch, its last five batches, and the start of its open
 * transaction.
 */
public final class ProducerState {
  /** The most batches that a producer may have in flight on one connection. */
  private static final int REMEMBERED_BATCHES = 5;

  static final long NO_OFFSET = -1;

  private static final int FIELDS = 3;

  private final long producerId;
  private short epoch = RecordBatch.NO_PRODUCER_EPOCH;
  private int coordinatorEpoch = -1;
  private long lastTimestampMs = RecordBatch.NO_TIMESTAMP;
  private long transactionStart = NO_OFFSET;

  // The last batch. Most short-lived producers write only one to a partition.
  private int lastSequence;
  private int lastOffsetDelta;
  private long lastOffset;
  private long lastBatchTimestampMs;

  /**
   * The batches before it, newest first, three numbers each: the last sequence and the offset
   * delta, the last offset, and the timestamp. Null until there is a second batch.
   */
  private long[] earlier;

  private byte size;

  /** Whether its open transaction may have lost its marker. No file stores it. */
  boolean isInDoubt;

  /** The client that this state is charged to; null if it is not known. No file stores it. */
  String holder;

  ProducerState(long producerId) {
    this.producerId = producerId;
  }

  public long producerId() {
    return producerId;
  }

  /** Epoch of its last batch or transaction marker, -1 if there was none. */
  public short epoch() {
    return epoch;
  }

  /** Epoch of the transaction coordinator that wrote its last marker, -1 if there was none. */
  public int coordinatorEpoch() {
    return coordinatorEpoch;
  }

  /** Timestamp of its last batch or marker, in milliseconds. */
  public long lastTimestampMs() {
    return lastTimestampMs;
  }

  /** Offset at which its open transaction begins. */
  public OptionalLong transactionStart() {
    return transactionStart == NO_OFFSET ? OptionalLong.empty() : OptionalLong.of(transactionStart);
  }

  boolean hasOpenTransaction() {
    return transactionStart != NO_OFFSET;
  }

  /** Whether its transaction is open, in this epoch. */
  boolean isInTransaction(short inEpoch) {
    return hasOpenTransaction() && epoch == inEpoch;
  }

  /** Whether it has written batches in its epoch. */
  boolean hasBatches() {
    return size > 0;
  }

  /** Sequence number of the last record of its last batch in this epoch, -1 if there is none. */
  public int lastSequence() {
    return size == 0 ? RecordBatch.NO_SEQUENCE : lastSequence;
  }

  /** Offset of the last record of its last batch in this epoch, -1 if there is none. */
  public long lastOffset() {
    return size == 0 ? NO_OFFSET : lastOffset;
  }

  /** How many offsets its last batch in this epoch has after the first, 0 if there is none. */
  public int lastOffsetDelta() {
    return size == 0 ? 0 : lastOffsetDelta;
  }

  /** Finds the cached batch of which this one is a duplicate. */
  Optional<WrittenBatch> find(RecordBatch batch) {
    if (batch.producerEpoch() != epoch || size == 0) {
      return Optional.empty();
    }
    long wanted = pack(batch.lastSequence(), batch.lastOffsetDelta());
    for (int at = (size - 2) * FIELDS; at >= 0; at -= FIELDS) {
      if (earlier[at] == wanted) {
        return written(batch, earlier[at + 1], earlier[at + 2]);
      }
    }
    return pack(lastSequence, lastOffsetDelta) == wanted
        ? written(batch, lastOffset, lastBatchTimestampMs)
        : Optional.empty();
  }

  /** Whether a batch has sequence numbers that this producer has passed, and is not cached. */
  public boolean hasPassed(RecordBatch batch) {
    int behind = (lastSequence - batch.lastSequence()) & Integer.MAX_VALUE;
    return size > 0
        && batch.producerEpoch() == epoch
        && behind < Integer.MAX_VALUE / 2
        && find(batch).isEmpty();
  }

  /** Caches an earlier batch that was found in the log. In a full cache it replaces the oldest. */
  public void recall(RecordBatch header) {
    if (earlier == null) {
      earlier = new long[(REMEMBERED_BATCHES - 1) * FIELDS];
    }
    size = (byte) Math.min(size + 1, REMEMBERED_BATCHES);
    int at = (size - 2) * FIELDS;
    earlier[at] = pack(header.lastSequence(), header.lastOffsetDelta());
    earlier[at + 1] = header.lastOffset();
    earlier[at + 2] = header.maxTimestamp();
  }

  private static Optional<WrittenBatch> written(RecordBatch copy, long last, long timestampMs) {
    return Optional.of(new WrittenBatch(last - copy.lastOffsetDelta(), last, timestampMs));
  }

  private static long pack(int sequence, int offsetDelta) {
    return ((long) sequence << Integer.SIZE) | Integer.toUnsignedLong(offsetDelta);
  }

  /** Applies a written data batch. */
  void add(RecordBatch batch) {
    enter(batch.producerEpoch());
    lastTimestampMs = batch.maxTimestamp();
    remember(batch.lastSequence(), batch.lastOffset(), batch.lastOffsetDelta());
    if (batch.isTransactional() && !hasOpenTransaction()) {
      transactionStart = batch.baseOffset();
    }
  }

  /** Applies the marker that ends its transaction. */
  void endTransaction(RecordBatch marker, int epochOfCoordinator) {
    enter(marker.producerEpoch());
    lastTimestampMs = marker.maxTimestamp();
    coordinatorEpoch = epochOfCoordinator;
    forgetTransaction();
  }

  void forgetTransaction() {
    transactionStart = NO_OFFSET;
    isInDoubt = false;
  }

  /** A new epoch begins without batches. */
  private void enter(short newEpoch) {
    if (epoch != newEpoch) {
      epoch = newEpoch;
      size = 0;
    }
  }

  /** Caches one batch, with the producer's last timestamp. */
  private void remember(int sequence, long offset, int offsetDelta) {
    if (size > 0) {
      if (earlier == null) {
        earlier = new long[(REMEMBERED_BATCHES - 1) * FIELDS];
      }
      System.arraycopy(earlier, 0, earlier, FIELDS, earlier.length - FIELDS);
      earlier[0] = pack(lastSequence, lastOffsetDelta);
      earlier[1] = lastOffset;
      earlier[2] = lastBatchTimestampMs;
    }
    size = (byte) Math.min(size + 1, REMEMBERED_BATCHES);
    lastSequence = sequence;
    lastOffset = offset;
    lastOffsetDelta = offsetDelta;
    lastBatchTimestampMs = lastTimestampMs;
  }

  /** Reads an entry of a {@link ProducerSnapshot}, which holds only the producer's last batch. */
  static ProducerState readFrom(ByteBuffer entry) {
    ProducerState state = new ProducerState(entry.getLong());
    state.epoch = entry.getShort();
    int lastSequence = entry.getInt();
    long lastOffset = entry.getLong();
    int offsetDelta = entry.getInt();
    state.lastTimestampMs = entry.getLong();
    state.coordinatorEpoch = entry.getInt();
    state.transactionStart = Math.max(NO_OFFSET, entry.getLong());
    if (lastOffset >= 0) {
      state.remember(lastSequence, lastOffset, offsetDelta);
    }
    return state;
  }

  /** Writes an entry of a snapshot. */
  void writeTo(ByteBuffer entry) {
    entry.putLong(producerId).putShort(epoch).putInt(lastSequence()).putLong(lastOffset());
    entry.putInt(lastOffsetDelta()).putLong(lastTimestampMs).putInt(coordinatorEpoch);
    entry.putLong(transactionStart);
  }
}
