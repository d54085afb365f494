package io.tidelog.bench.engine;

import io.tidelog.bench.run.Scratch;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.nio.ByteBuffer;

/** A partition in the hands of Tidelog's engine, on the real disk. */
final class OurLog implements AutoCloseable {
  private static final int LEADER_EPOCH = 0;

  private final Scratch scratch = new Scratch();
  private final LogStore store = LogStore.open(scratch.folder("ours"), StoreSettings.DEFAULTS);
  private final PartitionLog log =
      store.create(new TopicPartition("bench", 0), new TopicId(1, 1), LogSettings.DEFAULTS);

  @SuppressWarnings("deprecation") // The benchmark measures the segment's own index.
  private final Segment first = log.view().segment(0);

  OurLog() throws IOException {}

  /** Appends a batch, which stays as it is but for its offset and epoch. */
  long append(ByteBuffer batch) throws IOException {
    return log.append(batch, LEADER_EPOCH, AppendSource.CLIENT).baseOffset();
  }

  /** Bytes that a read found. */
  int read(long offset, int maxBytes) throws IOException {
    LogSlice slice = log.read(offset, maxBytes, ReadUpTo.HIGH_WATERMARK);
    int bytes = slice.sizeBytes();
    slice.release();
    return bytes;
  }

  /** Reads bytes of the first segment, past the indexes. */
  int readAt(ByteBuffer target, long position) throws IOException {
    return first.read(target, position);
  }

  long offsetAtTime(long timestampMs) throws IOException {
    return log.offsetAtTime(timestampMs, ReadUpTo.HIGH_WATERMARK).offset();
  }

  @Override
  public void close() throws IOException {
    log.abandon(); // else all of it is synced before it is deleted
    store.close();
    scratch.close();
  }
}
