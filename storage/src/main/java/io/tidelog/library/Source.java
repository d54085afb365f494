package io.tidelog.library;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What the readers of a log read from: the engine, or the files of a read-only directory. */
@NullMarked
sealed interface Source permits EngineSource, FileSource {
  /** The batches for one reader. */
  @FunctionalInterface
  interface Batches {
    /**
     * Passes on whole batches from the one with an offset: about this many bytes, and at least one.
     */
    void read(long offset, int maxBytes, Sink sink) throws IOException;
  }

  /** Receives batches and gaps in offset order. */
  interface Sink {
    /** Returns whether it wants more. The batch is valid only during the call. */
    boolean take(RecordBatch batch, boolean isAborted) throws IOException;

    void passGap(long to);
  }

  TopicPartition name();

  Path directory();

  long startOffset();

  /** The offset after the last record that can be read. */
  long endOffset() throws IOException;

  /** The lower of {@link #endOffset} and a limit, which may be cheaper to find. */
  default long endOffsetUpTo(long limit) throws IOException {
    return Math.min(limit, endOffset());
  }

  /** Where a loop that begins now ends at the latest. */
  default long loopEndOffset() {
    return Log.endOffset(this);
  }

  /** Also counts the records that cannot be read yet. */
  long logEndOffset();

  long sizeBytes();

  Batches batches();

  /** The first record whose timestamp is at or after a time; else the end offset. */
  long offsetAt(long timestampMs) throws IOException;

  /** The offsets within a gap that are known to be lost. */
  List<OffsetRange> lostIn(long from, long to);

  /** Waits until the end offset is above an offset. Returns false if it will not be in time. */
  boolean awaitBeyond(long offset, long timeoutNs) throws IOException, InterruptedException;

  void requireOpen() throws IOException;

  Encoders encoders();
}
