package io.tidelog.library;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.OffsetAtTime;
import io.tidelog.storage.view.OffsetOutOfRangeException;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The committed records of an open log. */
@NullMarked
record EngineSource(PartitionLog log, OffsetWaiter waiter, Encoders encoders) implements Source {
  @Override
  public TopicPartition name() {
    return log.topicPartition();
  }

  @Override
  public Path directory() {
    return log.directory();
  }

  @Override
  public long startOffset() {
    return log.view().localStart();
  }

  @Override
  public long endOffset() {
    return log.view().stable();
  }

  @Override
  public long logEndOffset() {
    return log.view().end();
  }

  @Override
  public long sizeBytes() {
    return log.sizeBytes();
  }

  @Override
  public Batches batches() {
    return this::read;
  }

  private void read(long offset, int maxBytes, Sink sink) throws IOException {
    long end = endOffset();
    LogSlice slice;
    try {
      slice = log.read(offset, maxBytes, ReadUpTo.LAST_STABLE_OFFSET);
    } catch (OffsetOutOfRangeException e) {
      if (offset < startOffset()) {
        return; // The records were deleted meanwhile.
      }
      throw e;
    } catch (LostOffsetsException lost) {
      LogPart part = lost.stretch().part();
      throw LogHealing.of(log).isMissing(part.firstOffset())
          ? RecordReader.Unreadable.missing(directory(), part.firstOffset(), part.endOffset())
          : lost;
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
      sink.passGap(end); // Compaction may have removed the last offsets.
    }
    for (int position = 0; position < batches.limit(); ) {
      RecordBatch batch = RecordBatch.at(batches, position);
      if (!batch.isComplete() || batch.crc() != batch.computeCrc()) {
        LogHealing.of(log)
            .distrust(); // It has changed since its last check. The next read reports it.
        if (position == 0) {
          read(offset, maxBytes, sink);
        }
        return;
      }
      if (!sink.take(batch, isAborted(batch, slice.aborted()))) {
        return;
      }
      position += batch.sizeBytes();
    }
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

  @Override
  public long offsetAt(long timestampMs) throws IOException {
    long end = endOffset();
    try {
      OffsetAtTime found = log.offsetAtTime(timestampMs, ReadUpTo.LAST_STABLE_OFFSET);
      return found.offset() < 0 ? end : found.offset();
    } catch (LogClosedException e) {
      throw Log.failure(e);
    }
  }

  @Override
  public List<OffsetRange> lostIn(long from, long to) {
    return LogLosses.of(log).inGap(from, to);
  }

  @Override
  public boolean awaitBeyond(long offset, long timeoutNs) throws IOException, InterruptedException {
    try {
      return waiter.awaitBeyond(offset, timeoutNs);
    } catch (LogClosedException e) {
      throw Log.failure(e);
    }
  }

  @Override
  public void requireOpen() throws IOException {
    Log.requireOpen(log);
  }
}
