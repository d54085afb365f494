package io.tidelog.library;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.StoredOptions;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.readonly.BatchCursor;
import io.tidelog.storage.readonly.Outcome;
import io.tidelog.storage.readonly.Outcomes;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.LostOffsetsException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The records of a partition in a read-only directory. */
@NullMarked
record FileSource(ReadOnlyPartition partition, Isolation isolation, ReadOnlyDirectory owner)
    implements Source {
  @Override
  public TopicPartition name() {
    return partition.name();
  }

  @Override
  public Path directory() {
    return partition.files().folder();
  }

  @Override
  public long startOffset() {
    return partition.beginning(() -> owner.compactsOnly(this));
  }

  @Override
  public long endOffset() throws IOException {
    return endOffsetUpTo(Long.MAX_VALUE);
  }

  @Override
  public long endOffsetUpTo(long limit) throws IOException {
    return isolation == Isolation.READ_COMMITTED
        ? partition.lastStableOffsetUpTo(limit)
        : Math.min(limit, partition.endOffset());
  }

  /** The log does not grow, and each read stops at the last stable offset. */
  @Override
  public long loopEndOffset() {
    return partition.endOffset();
  }

  @Override
  public long logEndOffset() {
    return partition.endOffset();
  }

  @Override
  public long sizeBytes() {
    return partition.sizeBytes();
  }

  StoredOptions options() throws IOException {
    return StoredOptions.read(partition.files().disk(), directory()).orElse(StoredOptions.NONE);
  }

  @Override
  public Batches batches() {
    return new Reading();
  }

  private final class Reading implements Batches {
    private final BatchCursor cursor = new BatchCursor(partition, 0);
    private final Outcomes outcomes = new Outcomes(partition);
    private int leftBytes;
    private boolean goesOn;
    private long readTo;

    @Override
    public void read(long offset, int maxBytes, Sink sink) throws IOException {
      if (offset < partition.startOffset()) {
        throw RecordReader.Unreadable.missing(directory(), offset, partition.startOffset());
      }
      leftBytes = maxBytes;
      goesOn = true;
      readTo = offset;
      cursor.seek(offset);
      cursor.advance(batch -> {
        if (batch.baseOffset() >= endOffsetUpTo(batch.baseOffset() + 1)) {
          return false;
        }
        goesOn = sink.take(batch, isAborted(batch));
        readTo = batch.nextOffset();
        leftBytes -= batch.sizeBytes();
        return goesOn && leftBytes > 0;
      });
      long next = endOffsetUpTo(cursor.offset());
      if (goesOn && readTo < next) {
        requireIntended(readTo, next);
        sink.passGap(next);
      }
    }

    /** No broker or cursor is there to report a lost segment, so the read does. */
    private void requireIntended(long from, long to) throws IOException {
      if (partition.isLoss(from, to, owner.mayBeCompacted(FileSource.this))) {
        throw RecordReader.Unreadable.missing(directory(), from, to);
      }
    }

    private boolean isAborted(RecordBatch batch) throws IOException {
      if (isolation == Isolation.READ_UNCOMMITTED) {
        return false;
      }
      Outcome outcome = outcomes.of(batch);
      if (outcome instanceof Outcome.Unknown unknown && !unknown.isServed()) {
        LogPart lost = unknown.lost().part();
        throw new LostOffsetsException(
            new DamagedStretch(
                unknown.lost().file(),
                new LogPart(lost.from(), lost.to(), batch.baseOffset(), batch.nextOffset()),
                "a transaction may have lost its marker"));
      }
      return !outcome.isServed();
    }
  }

  @Override
  public long offsetAt(long timestampMs) throws IOException {
    requireOpen();
    long from = partition.gapOrBatchAtOrAfter(timestampMs, partition.startOffset());
    RecordReader reader =
        new RecordReader(
            new FileSource(partition, Isolation.READ_UNCOMMITTED, owner),
            Math.max(startOffset(), from),
            Long.MAX_VALUE,
            RecordReader.Missed.IGNORED);
    try {
      while (reader.fill()) {
        LogRecord record = reader.remove();
        if (record.timestamp().toEpochMilli() >= timestampMs) {
          return endOffsetUpTo(record.offset());
        }
      }
    } catch (RecordReader.Unreadable thrownAgainByTheCallersReader) {
      return endOffsetUpTo(reader.position());
    }
    return endOffset();
  }

  /** Only cursors ask, and a read-only log opens none. */
  @Override
  public List<OffsetRange> lostIn(long from, long to) {
    return List.of();
  }

  @Override
  public boolean awaitBeyond(long offset, long timeoutNs) {
    return false;
  }

  @Override
  public void requireOpen() {
    owner.requireOpen();
  }

  @Override
  public Encoders encoders() {
    return owner.encoders();
  }
}
