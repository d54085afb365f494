package io.tidelog.library;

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
  private static final int READ_BYTES = 256 << 10;

  /** Bounds the heap that a highly compressed batch can take. */
  private static final int MAX_BUFFERED_BYTES = 16 << 20;

  private static final int RECORD_OVERHEAD_BYTES = 100;

  private final PartitionLog log;
  private final OffsetWaiter waiter;
  private final Queue<LogRecord> buffered = new ArrayDeque<>();
  private long bufferedBytes;

  /** The offset after the buffered records. */
  private long readTo;

  RecordReader(PartitionLog log, OffsetWaiter waiter, long offset) {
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

  /** Reads until a record is buffered. Returns false at the end of the log. */
  private boolean fill() throws IOException {
    while (buffered.isEmpty()) {
      readTo = Math.max(readTo, log.view().localStart());
      long stable = log.view().stable();
      LogSlice slice;
      try {
        slice = log.read(readTo, READ_BYTES, ReadUpTo.LAST_STABLE_OFFSET);
      } catch (OffsetOutOfRangeException e) {
        if (readTo < log.view().localStart()) {
          continue; // The records were deleted meanwhile.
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
        readTo = Math.max(readTo, stable); // Compaction may have removed the last offsets.
        return false;
      }
      decode(batches, slice.aborted());
    }
    return true;
  }

  private void decode(ByteBuffer batches, List<AbortedTransaction> aborted) throws IOException {
    bufferedBytes = 0;
    try (Codecs codecs = KafkaCodecs.create()) {
      RecordCursor cursor = new RecordCursor(codecs);
      for (int position = 0; position < batches.limit(); ) {
        RecordBatch batch = RecordBatch.at(batches, position);
        if (!batch.isControl() && !isAborted(batch, aborted) && !buffer(batch, cursor)) {
          return;
        }
        readTo = Math.max(readTo, batch.nextOffset());
        position += batch.sizeBytes();
      }
    } catch (InvalidBatchException e) {
      // The records before the invalid one come first. The next read meets it again.
      if (buffered.isEmpty()) {
        throw new IOException(
            "Cannot read %s at offset %d: %s. Run tidelog verify."
                .formatted(log.directory(), readTo, e.getMessage()),
            e);
      }
    }
  }

  /** Returns false if the buffer is full before the end of the batch. */
  private boolean buffer(RecordBatch batch, RecordCursor cursor) {
    cursor.open(batch, UnpackLimits.DEFAULT);
    while (cursor.next()) {
      if (cursor.offset() >= readTo) {
        if (bufferedBytes >= MAX_BUFFERED_BYTES) {
          return false;
        }
        buffered.add(LogRecord.copyOf(cursor));
        bufferedBytes += (long) cursor.sizeBytes() + RECORD_OVERHEAD_BYTES;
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
