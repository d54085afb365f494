package io.tidelog.library;

import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.txn.Filler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Queue;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * A position in a log that moves forward with each record read. A {@code for} loop reads up to the
 * end that the log has when the loop begins, and a later loop continues from there. {@link #poll}
 * and {@link #take} wait for new records.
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

  private final Source source;
  private final Source.Batches batches;

  /** No record at or above this offset is returned. */
  private final long limit;

  private final Missed missed;
  private final Queue<LogRecord> buffered = new ArrayDeque<>();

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

  /** A batch that cannot be decoded, or a missing segment. */
  static final class Unreadable extends IOException {
    private static final long serialVersionUID = 1L;

    final long nextOffset;

    Unreadable(String message, long nextOffset) {
      super(message);
      this.nextOffset = nextOffset;
    }

    static Unreadable missing(Path directory, long from, long to) {
      return new Unreadable(
          "Cannot read %s: offsets %d to %d are missing. Restore their files, accept the loss with `tidelog repair`, or move past them with skipCorrupt()."
              .formatted(directory, from, to - 1),
          to);
    }

    Unreadable(String message, InvalidBatchException cause, long nextOffset) {
      super(message, cause);
      this.nextOffset = nextOffset;
    }
  }

  RecordReader(Source source, long offset, long limit, Missed missed) {
    this.source = source;
    this.batches = source.batches();
    this.limit = limit;
    this.missed = missed;
    this.readTo = offset;
  }

  /** The offset to pass to {@link Log#readFrom(long)} to continue after the last record read. */
  public long position() {
    return buffered.isEmpty() ? readTo : buffered.element().offset();
  }

  /** Iterates without waiting. A disk error or corruption throws {@link UncheckedIOException}. */
  @Override
  public Iterator<LogRecord> iterator() {
    long end = source.loopEndOffset();
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        try {
          return fillBelow(end);
        } catch (IOException e) {
          throw new UncheckedIOException(e.getMessage(), e);
        }
      }

      @Override
      public LogRecord next() {
        if (!hasNext()) {
          throw noRecord();
        }
        return buffered.remove();
      }
    };
  }

  /** The records of {@link #iterator}, which it reads as they are needed. */
  public Stream<LogRecord> stream() {
    return StreamSupport.stream(spliterator(), false);
  }

  @Override
  public Spliterator<LogRecord> spliterator() {
    return Spliterators.spliteratorUnknownSize(
        iterator(), Spliterator.ORDERED | Spliterator.NONNULL);
  }

  /**
   * Returns the next record, or empty if none is appended in time. It does not wait at the end of a
   * range or of a read-only log.
   *
   * @throws InterruptedException if the thread is interrupted, even if a record is there
   * @throws IllegalStateException if the directory is closed, also during the wait
   */
  public Optional<LogRecord> poll(Duration timeout) throws IOException, InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException("Interrupted before a poll of " + source.name());
    }
    long timeoutNs = Math.max(0, TimeUnit.NANOSECONDS.convert(timeout));
    long startNs = System.nanoTime();
    while (!fill()) {
      if (position() >= limit
          || !source.awaitBeyond(readTo, timeoutNs - (System.nanoTime() - startNs))) {
        return Optional.empty();
      }
    }
    return Optional.of(buffered.remove());
  }

  /**
   * Like {@link #poll}, without a timeout.
   *
   * @throws NoSuchElementException at the end of a range or of a read-only log
   */
  public LogRecord take() throws IOException, InterruptedException {
    return poll(Duration.ofNanos(Long.MAX_VALUE)).orElseThrow(this::noRecord);
  }

  private NoSuchElementException noRecord() {
    return new NoSuchElementException("No record at or after offset " + position());
  }

  /**
   * Moves past the corrupt or missing records at the position, after a read has thrown. It changes
   * no file.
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
      next = source.endOffsetUpTo(lost.stretch().part().endOffset());
    } catch (Unreadable unreadable) {
      next = unreadable.nextOffset;
    }
    long skipped = Math.max(0, next - readTo);
    readTo += skipped;
    return skipped;
  }

  /** Removes the record that {@link #fill} has found. */
  LogRecord remove() {
    return buffered.remove();
  }

  /** Reads until a record is buffered. Returns false at the end of the log. */
  boolean fill() throws IOException {
    return fillBelow(limit);
  }

  private boolean fillBelow(long offset) throws IOException {
    long bound = Math.min(offset, limit);
    while (buffered.isEmpty()) {
      source.requireOpen();
      long start = source.startOffset();
      if (readTo < start) {
        missed.passed(readTo, start);
        readTo = start;
      }
      if (readTo >= bound || readTo >= source.endOffsetUpTo(readTo + 1)) {
        return false;
      }
      read();
    }
    return position() < bound;
  }

  private void read() throws IOException {
    try (Encoders.Encoder encoder = source.encoders().borrow()) {
      batches.read(readTo, isFirstRead ? 1 : readBytes, new Decoding(encoder));
    } catch (IOException e) {
      // The records before an unreadable one come first. The next read meets it again.
      if (buffered.isEmpty()) {
        throw e;
      }
    }
    readBytes = isFirstRead ? readBytes : Math.min(MAX_READ_BYTES, 4 * readBytes);
    isFirstRead = false;
  }

  private String cannotRead(String reason) {
    return "Cannot read %s at offset %d: %s.".formatted(source.directory(), readTo, reason);
  }

  /** Buffers the records of one read. */
  private final class Decoding implements Source.Sink {
    private final Encoders.Encoder encoder;
    private long bufferedBytes;

    Decoding(Encoders.Encoder encoder) {
      this.encoder = encoder;
    }

    @Override
    public boolean take(RecordBatch batch, boolean isAborted) throws IOException {
      passGap(batch.baseOffset());
      if (Filler.is(batch)) {
        missed.passed(readTo, batch.nextOffset());
      }
      try {
        if (!batch.isControl() && !isAborted && !buffer(batch)) {
          return false;
        }
      } catch (InvalidBatchException e) {
        String message = cannotRead(e.getMessage()) + " Run tidelog verify.";
        throw new Unreadable(message, e, batch.nextOffset());
      } catch (LinkageError e) {
        throw new IOException(cannotRead(Encoders.missingCodec(e)), e);
      }
      readTo = Math.max(readTo, batch.nextOffset());
      return readTo < limit;
    }

    @Override
    public void passGap(long to) {
      if (readTo < to) {
        source.lostIn(readTo, to).forEach(lost -> missed.passed(lost.start(), lost.end()));
        readTo = to;
      }
    }

    /** Returns false if the buffer is full before the end of the batch. */
    private boolean buffer(RecordBatch batch) {
      RecordCursor cursor = encoder.decode(batch);
      while (cursor.next()) {
        if (cursor.offset() >= readTo) {
          if (bufferedBytes >= (isFirstRead ? 1 : MAX_BUFFERED_BYTES)) {
            return false;
          }
          LogRecord record = LogRecord.copyOf(cursor);
          encoder.hasHeld(cursor.sizeBytes());
          buffered.add(record);
          bufferedBytes += record.heapBytes();
          readTo = cursor.offset() + 1;
        }
      }
      return true;
    }
  }
}
