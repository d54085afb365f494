package io.tidelog.library;

import io.tidelog.log.Filler;
import io.tidelog.log.LogClosedException;
import io.tidelog.log.LogSlice;
import io.tidelog.log.OffsetOutOfRangeException;
import io.tidelog.log.PartitionLog;
import io.tidelog.log.ReadUpTo;
import io.tidelog.record.Codecs;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.segment.AbortedTransaction;
import io.tidelog.segment.LostOffsetsException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * A position in a log that moves forward with each record read. A {@code for} loop reads up to the
 * current end of the log, and a later loop continues from there. {@link #poll} and {@link #take}
 * wait for new records.
 *
 * <p>It returns what a {@code read_committed} consumer gets, so offsets can have gaps. It holds no
 * file and needs no closing. For one thread at a time.
 */
public final class RecordReader implements Iterable<LogRecord> {
  /** A reader may want only one record or a few, so its reads grow to this size. */
  private static final int MAX_READ_BYTES = 256 << 10;

  private static final int SECOND_READ_BYTES = 8 << 10;

  /** Bounds the heap that a highly compressed batch can take. */
  private static final int MAX_BUFFERED_BYTES = 16 << 20;

  private final PartitionLog log;
  private final OffsetWaiter waiter;
  private final Missed missed;
  private final Queue<LogRecord> buffered = new ArrayDeque<>();
  private long bufferedBytes;

  /** The offset after the buffered records. */
  private long readTo;

  /** The first read takes one batch, and decodes one record of it. */
  private boolean isFirstRead = true;

  private int readBytes = SECOND_READ_BYTES;

  /** Hears of the deleted and lost offsets that a reader passes, but not of compacted ones. */
  @FunctionalInterface
  interface Missed {
    Missed IGNORED = (from, to) -> {};

    void passed(long from, long to);
  }

  /** A batch that cannot be decoded. */
  private static final class InvalidBatch extends IOException {
    private static final long serialVersionUID = 1L;

    final long nextOffset;

    InvalidBatch(String message, InvalidBatchException cause, long nextOffset) {
      super(message, cause);
      this.nextOffset = nextOffset;
    }
  }

  RecordReader(PartitionLog log, OffsetWaiter waiter, long offset, Missed missed) {
    this.missed = missed;
    this.log = log;
    this.waiter = waiter;
    this.readTo = offset;
  }

  /** The offset to pass to {@link Log#readFrom(long)} to continue after the last record read. */
  public long position() {
    return buffered.isEmpty() ? readTo : buffered.element().offset();
  }

  /** Iterates without waiting. A disk error or corruption throws {@link UncheckedIOException}. */
  @Override
  public Iterator<LogRecord> iterator() {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        try {
          return fill();
        } catch (IOException e) {
          throw new UncheckedIOException(e.getMessage(), e);
        }
      }

      @Override
      public LogRecord next() {
        if (!hasNext()) {
          throw new NoSuchElementException("No record at or after offset " + readTo);
        }
        return buffered.remove();
      }
    };
  }

  /**
   * Returns the next record, or empty if none is appended in time.
   *
   * @throws IllegalStateException if the directory is closed, also during the wait
   */
  public Optional<LogRecord> poll(Duration timeout) throws IOException, InterruptedException {
    long timeoutNs = Math.max(0, TimeUnit.NANOSECONDS.convert(timeout));
    long startNs = System.nanoTime();
    try {
      while (!fill()) {
        if (!waiter.awaitBeyond(readTo, timeoutNs - (System.nanoTime() - startNs))) {
          return Optional.empty();
        }
      }
    } catch (LogClosedException e) {
      throw Log.failure(e);
    }
    return Optional.of(buffered.remove());
  }

  /** Like {@link #poll}, without a timeout. */
  public LogRecord take() throws IOException, InterruptedException {
    return poll(Duration.ofNanos(Long.MAX_VALUE)).orElseThrow();
  }

  /**
   * Moves past the corrupt records at the position, after a read has thrown. They stay in the file.
   *
   * @return the number of offsets that were skipped; 0 if the next record is not corrupt
   * @throws IOException if reading fails for another reason
   */
  public long skipCorrupt() throws IOException {
    long next;
    try {
      fill();
      return 0;
    } catch (LostOffsetsException lost) {
      next = Math.min(lost.stretch().part().endOffset(), log.view().stable());
    } catch (InvalidBatch invalid) {
      next = invalid.nextOffset;
    }
    long skipped = Math.max(0, next - readTo);
    readTo += skipped;
    return skipped;
  }

  /** Removes the record that {@link #fill} has found. */
  LogRecord remove() {
    return buffered.remove();
  }

  /** For a new reader: its first record, if the first batch has one. */
  Optional<LogRecord> readFirstBatch() throws IOException {
    read();
    return Optional.ofNullable(buffered.poll());
  }

  /** Reads until a record is buffered. Returns false at the end of the log. */
  boolean fill() throws IOException {
    while (buffered.isEmpty()) {
      if (!read()) {
        return false;
      }
    }
    return true;
  }

  /** Returns false at the end of the log. */
  private boolean read() throws IOException {
    long start = log.view().localStart();
    if (readTo < start) {
      missed.passed(readTo, start);
      readTo = start;
    }
    long stable = log.view().stable();
    LogSlice slice;
    try {
      slice = log.read(readTo, isFirstRead ? 1 : readBytes, ReadUpTo.LAST_STABLE_OFFSET);
    } catch (OffsetOutOfRangeException e) {
      if (readTo < log.view().localStart()) {
        return true; // The records were deleted meanwhile.
      }
      throw e;
    } catch (LogClosedException e) {
      throw Log.failure(e);
    }
    ByteBuffer batches;
    try {
      batches = ByteBuffer.allocate(slice.sizeBytes());
      slice.read(batches, 0);
    } finally {
      slice.release();
    }
    if (!batches.flip().hasRemaining()) {
      passGap(stable); // Compaction may have removed the last offsets.
      return false;
    }
    decode(batches, slice.aborted());
    readBytes = isFirstRead ? readBytes : Math.min(MAX_READ_BYTES, 4 * readBytes);
    isFirstRead = false;
    return true;
  }

  private void decode(ByteBuffer batches, List<AbortedTransaction> aborted) throws IOException {
    bufferedBytes = 0;
    try (Codecs codecs = KafkaCodecs.create()) {
      RecordCursor cursor = new RecordCursor(codecs);
      for (int position = 0; position < batches.limit(); ) {
        RecordBatch batch = RecordBatch.at(batches, position);
        passGap(batch.baseOffset());
        if (Filler.is(batch)) {
          missed.passed(readTo, batch.nextOffset());
        }
        if (!batch.isControl() && !isAborted(batch, aborted) && !tryBuffer(batch, cursor)) {
          return;
        }
        readTo = Math.max(readTo, batch.nextOffset());
        position += batch.sizeBytes();
      }
    }
  }

  private void passGap(long to) {
    if (readTo < to) {
      log.losses().inGap(readTo, to).forEach(lost -> missed.passed(lost.start(), lost.end()));
      readTo = to;
    }
  }

  /** The records before an unreadable one come first. The next read meets it again. */
  private boolean tryBuffer(RecordBatch batch, RecordCursor cursor) throws IOException {
    try {
      return buffer(batch, cursor);
    } catch (InvalidBatchException e) {
      if (buffered.isEmpty()) {
        String message = cannotRead(e.getMessage()) + " Run tidelog verify.";
        throw new InvalidBatch(message, e, batch.nextOffset());
      }
    } catch (LinkageError e) {
      if (buffered.isEmpty()) {
        throw new IOException(cannotRead(Encoders.missingCodec(e)), e);
      }
    }
    return false;
  }

  private String cannotRead(String reason) {
    return "Cannot read %s at offset %d: %s.".formatted(log.directory(), readTo, reason);
  }

  /** Returns false if the buffer is full before the end of the batch. */
  private boolean buffer(RecordBatch batch, RecordCursor cursor) {
    cursor.open(batch, UnpackLimits.DEFAULT);
    while (cursor.next()) {
      if (cursor.offset() >= readTo) {
        if (bufferedBytes >= (isFirstRead ? 1 : MAX_BUFFERED_BYTES)) {
          return false;
        }
        LogRecord record = LogRecord.copyOf(cursor);
        buffered.add(record);
        bufferedBytes += record.heapBytes();
        readTo = cursor.offset() + 1;
      }
    }
    return true;
  }

  private static boolean isAborted(RecordBatch batch, List<AbortedTransaction> aborted) {
    if (batch.isTransactional()) {
      for (AbortedTransaction transaction : aborted) {
        if (transaction.producerId() == batch.producerId()
            && transaction.firstOffset() <= batch.lastOffset()
            && batch.baseOffset() <= transaction.lastOffset()) {
          return true;
        }
      }
    }
    return false;
  }
}
