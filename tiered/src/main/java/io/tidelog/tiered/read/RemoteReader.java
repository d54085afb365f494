package io.tidelog.tiered.read;

import io.tidelog.disk.Disk;
import io.tidelog.objectstore.StoreWatch;
import io.tidelog.record.Codecs;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.segment.AbortedTransaction;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;

/**
 * Reads remote segments for all partitions of a node. Its methods block on the store, so a broker
 * calls them inside {@link #submit}. Thread-safe.
 *
 * <p>A read that starts where another ended is sequential. It needs no index, and each such read
 * doubles the number of chunks that are downloaded ahead, also from the following segments.
 */
public final class RemoteReader implements Closeable {
  private static final int MAX_WAITING = 1000;
  private static final int MAX_CURSORS = 10_000;
  private static final int MAX_CHUNKS_AHEAD = 8;
  private static final int SEARCH_BYTES = 256 << 10;

  private record Place(TopicIdPartition partition, long offset) {}

  /** Where a read ended. */
  private record Cursor(RemoteLogSegmentId segment, long position, int chunksAhead) {}

  private final Downloads downloads;
  private final ChunkCache chunks;
  private final IndexCache indexes;
  private final Platform.Pool readers;
  private final Platform.Pool downloaders;

  /** Oldest first. */
  private final Map<Place, Cursor> cursors = new LinkedHashMap<>();

  private volatile boolean isClosed;

  /**
   * Starts no thread and does no I/O.
   *
   * @param cacheBytes the cache also stays below a tenth of its file system
   * @param threads how many reads, and how many downloads ahead of them, run at once
   */
  public RemoteReader(
      RemoteStorageManager manager,
      Disk disk,
      Path cacheDirectory,
      long cacheBytes,
      int threads,
      Platform platform,
      StoreWatch watch) {
    this.downloads = new Downloads(manager, watch, new RemoteDamage());
    this.readers = platform.newPool("tidelog-remote-read-", threads);
    this.downloaders = platform.newPool("tidelog-remote-ahead-", threads);
    this.chunks =
        new ChunkCache(downloads, disk, cacheDirectory, cacheBytes, downloaders, platform);
    this.indexes = new IndexCache(downloads);
  }

  /** Changes how many reads, and how many downloads ahead of them, run at once. */
  public void resize(int threads) {
    readers.resize(threads);
    downloaders.resize(threads);
  }

  /**
   * Runs work on a reader thread, unless its future is cancelled first. Work that would wait for
   * another download starts again after it. The future fails with a {@link
   * RejectedExecutionException} if too much is waiting, or after {@link #close}.
   */
  public <T> CompletableFuture<T> submit(Callable<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    enqueue(work, result);
    return result;
  }

  private <T> void enqueue(Callable<T> work, CompletableFuture<T> result) {
    try {
      if (readers.getQueue().size() >= MAX_WAITING) {
        throw new RejectedExecutionException(MAX_WAITING + " remote reads are waiting");
      }
      readers.execute(() -> run(work, result));
    } catch (RejectedExecutionException e) {
      result.completeExceptionally(e);
    }
  }

  private <T> void run(Callable<T> work, CompletableFuture<T> result) {
    try {
      if (isClosed) {
        throw new RejectedExecutionException("The remote reader is closed");
      }
      if (!result.isDone()) {
        result.complete(Retry.allowedIn(work));
      }
    } catch (Retry retry) {
      CompletableFuture<?> unused =
          retry.after.whenComplete((done, failure) -> {
            if (failure == null) {
              enqueue(work, result);
            } else {
              result.completeExceptionally(new IOException(failure.getMessage(), failure));
            }
          });
    } catch (Exception | Error e) {
      result.completeExceptionally(e);
    }
  }

  /**
   * Reads whole, CRC-checked batches of one segment, from the one that holds the offset or the
   * first after it. It stops before a corrupt batch. If there is no such batch, the result's next
   * offset is past the segment; if the first does not fit, it is the given offset.
   *
   * @param endOffset only batches that start below it are returned
   * @param maxBytes a result has at most this size and at most 4 MiB, or else one batch
   * @param next gives the segment that follows another, or null; for reading ahead
   * @throws CorruptLogException if the first batch is corrupt
   */
  public Batches read(
      RemoteLogSegmentMetadata segment,
      long offset,
      long endOffset,
      int maxBytes,
      boolean atLeastOne,
      UnaryOperator<RemoteLogSegmentMetadata> next)
      throws IOException {
    RemoteLogSegmentId id = segment.remoteLogSegmentId();
    Cursor cursor;
    synchronized (cursors) {
      cursor = cursors.get(new Place(id.topicIdPartition(), offset));
    }
    boolean continues = cursor != null && cursor.segment.equals(id);
    long position = continues ? cursor.position : indexes.positionBefore(segment, offset);
    long firstOffset = continues ? offset : segment.startOffset();
    int ahead = cursor == null ? 0 : cursor.chunksAhead;
    readAhead(segment, position, ahead, next);

    int limit = Math.min(maxBytes, BatchScan.MAX_BYTES);
    BatchScan scan =
        new BatchScan(segment, chunks::read, indexes::lastOffset, position, firstOffset);
    Batches batches;
    try {
      batches = scan.read(offset, endOffset, limit, atLeastOne);
    } catch (CorruptLogException maybeOnlyInTheCache) {
      Supplier<BatchScan> direct =
          () -> new BatchScan(segment, downloads::read, indexes::lastOffset, position, firstOffset);
      scan = direct.get();
      try {
        batches = scan.read(offset, endOffset, limit, atLeastOne);
      } catch (CorruptLogException e) {
        damage()
            .add(
                new RemoteDamage.Entry(
                    segment,
                    e.getMessage(),
                    true,
                    () -> direct.get().read(offset, endOffset, 1, true)));
        throw e;
      }
      chunks.forget(id);
    }
    if (batches.bytes().hasRemaining()) {
      remember(
          new Place(id.topicIdPartition(), batches.nextOffset()),
          new Cursor(id, scan.position(), Math.min(MAX_CHUNKS_AHEAD, Math.max(1, 2 * ahead))));
    }
    return batches;
  }

  private void remember(Place place, Cursor cursor) {
    synchronized (cursors) {
      cursors.remove(place);
      cursors.put(place, cursor);
      if (cursors.size() > MAX_CURSORS) {
        cursors.remove(cursors.keySet().iterator().next());
      }
    }
  }

  private void readAhead(
      RemoteLogSegmentMetadata first,
      long position,
      int count,
      UnaryOperator<RemoteLogSegmentMetadata> next) {
    RemoteLogSegmentMetadata segment = first;
    long start = position - position % ChunkCache.CHUNK_BYTES;
    for (int i = 0; i < count; i++) {
      start += ChunkCache.CHUNK_BYTES;
      if (start >= segment.segmentSizeInBytes()) {
        segment = next.apply(segment);
        start = 0;
      }
      if (segment == null
          || segment.segmentSizeInBytes() <= 0
          || !chunks.prefetch(segment, start)) {
        return;
      }
    }
  }

  /**
   * Adds the aborted transactions that end in this segment and overlap {@code [fromOffset,
   * toOffset)}.
   *
   * @return whether later segments cannot have any more
   */
  public boolean collectAborted(
      RemoteLogSegmentMetadata segment,
      long fromOffset,
      long toOffset,
      List<AbortedTransaction> into)
      throws IOException {
    return !segment.isTxnIdxEmpty() && indexes.collectAborted(segment, fromOffset, toOffset, into);
  }

  /** Finds the segment's first record at or after both a timestamp and an offset. */
  public Optional<TimedOffset> offsetForTime(
      RemoteLogSegmentMetadata segment, long timestampMs, long fromOffset) throws IOException {
    long offset = Math.max(fromOffset, indexes.offsetBefore(segment, timestampMs));
    try (Codecs codecs = KafkaCodecs.create()) {
      RecordCursor records = new RecordCursor(codecs);
      while (offset <= segment.endOffset()) {
        Batches batches = read(segment, offset, Long.MAX_VALUE, SEARCH_BYTES, true, last -> null);
        for (int at = 0; at < batches.bytes().limit(); ) {
          RecordBatch batch = RecordBatch.at(batches.bytes(), at);
          Optional<TimedOffset> found = first(records, batch, timestampMs, fromOffset);
          if (found.isPresent()) {
            return found;
          }
          at += batch.sizeBytes();
        }
        offset = batches.nextOffset();
      }
    }
    return Optional.empty();
  }

  private static Optional<TimedOffset> first(
      RecordCursor records, RecordBatch batch, long timestampMs, long fromOffset) {
    if (batch.maxTimestamp() < timestampMs) {
      return Optional.empty();
    }
    try {
      records.open(batch, UnpackLimits.DEFAULT);
      while (records.next()) {
        if (records.timestamp() >= timestampMs && records.offset() >= fromOffset) {
          return Optional.of(
              new TimedOffset(records.offset(), records.timestamp(), batch.leaderEpoch()));
        }
      }
      return Optional.empty();
    } catch (InvalidBatchException onlyItsHeaderWasValidated) {
      long offset = Math.max(fromOffset, batch.baseOffset());
      return Optional.of(new TimedOffset(offset, batch.maxTimestamp(), batch.leaderEpoch()));
    }
  }

  /** A whole index, read-only. That of aborted transactions is empty if the segment has none. */
  public ByteBuffer index(RemoteLogSegmentMetadata segment, IndexType type) throws IOException {
    return indexes.get(segment, type);
  }

  public RemoteDamage damage() {
    return downloads.damage();
  }

  /** Frees the disk space that a deleted segment takes in the cache. */
  public void forget(RemoteLogSegmentId segment) {
    chunks.forget(segment);
  }

  /** Empties the cache. It does not wait for the store, and does not close the manager. */
  @Override
  public void close() {
    isClosed = true;
    readers.shutdown();
    downloaders.shutdownNow();
    chunks.close();
  }
}
