package io.tidelog.tiered.read;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.runtime.Platform;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chunks of remote segments in local files, one request each, shared by all readers. Thread-safe.
 *
 * <p>The files never exceed the capacity, and nothing depends on them: without free space, or if
 * the local disk fails, a read requests exactly its own range. A chunk that a reader has yet to
 * finish is not evicted, or more readers than chunks would download each chunk many times.
 */
final class ChunkCache {
  static final int CHUNK_BYTES = 8 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(ChunkCache.class);
  private static final int PIECE_BYTES = 256 << 10;

  /** What a small chunk counts as, which bounds the number of files. */
  private static final int LEAST_BYTES = 256 << 10;

  private static final long ABANDONED_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Kafka deletes files with this suffix from the directory at its startup. */
  private static final String SUFFIX = ".tmp";

  private record Key(RemoteLogSegmentId segment, long position) {}

  private static final class Chunk {
    final Key key;
    final RemoteLogSegmentMetadata segment;
    final int sizeBytes;
    final Path file;
    final AtomicBoolean isStarted = new AtomicBoolean();

    /** True if the file was written, false if the local disk failed. */
    final CompletableFuture<Boolean> stored = new CompletableFuture<>();

    long usedNanos;
    volatile boolean isFinished;

    Chunk(Key key, RemoteLogSegmentMetadata segment, Path file) {
      this.key = key;
      this.segment = segment;
      this.sizeBytes = (int) Math.min(CHUNK_BYTES, segment.segmentSizeInBytes() - key.position);
      this.file = file;
    }

    int cost() {
      return Math.max(sizeBytes, LEAST_BYTES);
    }
  }

  private final Downloads downloads;
  private final Disk disk;
  private final Path directory;
  private final long maxBytes;
  private final Executor background;
  private final Platform platform;

  /** By last use. */
  private final Map<Key, Chunk> chunks = new LinkedHashMap<>(16, 0.75f, true);

  private long capacityBytes = -1;
  private long usedBytes;
  private long files;
  private boolean hasWarned;
  private boolean isClosed;

  ChunkCache(
      Downloads downloads,
      Disk disk,
      Path directory,
      long maxBytes,
      Executor background,
      Platform platform) {
    this.downloads = downloads;
    this.disk = disk;
    this.directory = directory;
    this.maxBytes = maxBytes;
    this.background = background;
    this.platform = platform;
  }

  /** Fills a heap buffer with a range that lies within the segment, unless the object is short. */
  void read(RemoteLogSegmentMetadata segment, ByteBuffer target, long position) throws IOException {
    for (long at = position; target.hasRemaining(); ) {
      int skipped = (int) (at % CHUNK_BYTES);
      int count = Math.min(target.remaining(), CHUNK_BYTES - skipped);
      Chunk chunk = admit(segment, at - skipped, false);
      if (chunk == null || !readFile(chunk, target.slice(target.position(), count), skipped)) {
        downloads.read(segment, target, at);
        return;
      }
      target.position(target.position() + count);
      at += count;
    }
  }

  private boolean readFile(Chunk chunk, ByteBuffer target, int position) throws IOException {
    download(chunk);
    if (!chunk.stored.isDone() && Retry.isPossible()) {
      throw new Retry(chunk.stored);
    }
    try {
      if (!chunk.stored.join()) {
        return false;
      }
    } catch (CompletionException e) {
      throw new IOException(e.getCause().getMessage(), e.getCause());
    }
    try (DiskFile file = disk.openReadOnly(chunk.file)) {
      chunk.isFinished = position + file.read(target, position) >= chunk.sizeBytes;
      return !target.hasRemaining();
    } catch (IOException evictedOrUnreadable) {
      remove(chunk);
      return false;
    }
  }

  /**
   * Downloads the chunk that starts at a position in the background, unless it is cached.
   *
   * @return false if the cache is too busy
   */
  boolean prefetch(RemoteLogSegmentMetadata segment, long position) {
    return admit(segment, position, true) != null;
  }

  /** Finds or adds a chunk. Returns null if it does not fit. */
  private synchronized Chunk admit(
      RemoteLogSegmentMetadata segment, long position, boolean isAhead) {
    Key key = new Key(segment.remoteLogSegmentId(), position);
    long now = platform.nanoTime();
    Chunk chunk = chunks.get(key);
    if (chunk == null) {
      chunk = new Chunk(key, segment, directory.resolve("chunk-" + files++ + SUFFIX));
      if (isClosed || !makeSpace(chunk.cost(), isAhead, now)) {
        return null;
      }
      chunks.put(key, chunk);
      usedBytes += chunk.cost();
      if (isAhead) {
        downloadLater(chunk);
      }
    }
    chunk.usedNanos = now;
    chunk.isFinished &= !isAhead;
    return chunk;
  }

  private boolean makeSpace(int sizeBytes, boolean isAhead, long now) {
    long capacity = capacityBytes();
    List<Chunk> evicted = new ArrayList<>();
    long keptBytes = usedBytes;
    long wantedBytes = sizeBytes;
    for (Chunk chunk : chunks.values()) {
      if (!chunk.stored.isDone()
          || (!chunk.isFinished && now - chunk.usedNanos < ABANDONED_NANOS)) {
        wantedBytes += chunk.cost();
      } else if (keptBytes + sizeBytes > capacity) {
        evicted.add(chunk);
        keptBytes -= chunk.cost();
      }
    }
    // Reading ahead leaves a part of the cache to the chunks that are needed now.
    if (wantedBytes > (isAhead ? capacity - capacity / 4 : capacity)) {
      return false;
    }
    evicted.forEach(this::remove);
    return true;
  }

  private long capacityBytes() {
    if (capacityBytes < 0) {
      try {
        disk.createDirectories(directory);
        for (String name : disk.list(directory)) {
          if (name.endsWith(SUFFIX)) {
            disk.delete(directory.resolve(name));
          }
        }
        capacityBytes = Math.min(maxBytes, disk.totalBytes(directory) / 10);
      } catch (IOException e) {
        warnOnce(e);
        return 0;
      }
    }
    return capacityBytes;
  }

  private void downloadLater(Chunk chunk) {
    try {
      background.execute(() -> download(chunk));
    } catch (RejectedExecutionException closing) {
      // A reader that needs the chunk downloads it.
    }
  }

  /** Does nothing if another thread has begun. */
  private void download(Chunk chunk) {
    if (chunk.isStarted.getAndSet(true)) {
      return;
    }
    try {
      // The cache must not take the space that the logs need.
      boolean[] isStored = {hasFreeSpace()};
      if (isStored[0]) {
        downloads.range(
            chunk.segment,
            chunk.key.position,
            chunk.sizeBytes,
            in -> isStored[0] = write(in, chunk));
      }
      finish(chunk, isStored[0]);
      chunk.stored.complete(isStored[0]);
    } catch (IOException | RuntimeException | Error e) {
      finish(chunk, false);
      chunk.stored.completeExceptionally(e);
    }
  }

  private boolean hasFreeSpace() {
    try {
      if (disk.usableBytes(directory) > disk.totalBytes(directory) / 50 + CHUNK_BYTES) {
        return true;
      }
      removeIf(chunk -> true);
    } catch (IOException e) {
      warnOnce(e);
    }
    return false;
  }

  /** Throws if the store fails, and returns false if the local disk does. */
  private boolean write(InputStream in, Chunk chunk) throws IOException {
    byte[] piece = new byte[Math.min(PIECE_BYTES, chunk.sizeBytes)];
    boolean isReading = false;
    try (DiskFile file = disk.create(chunk.file)) {
      for (int at = 0; at < chunk.sizeBytes; at += piece.length) {
        isReading = true;
        int count = in.readNBytes(piece, 0, Math.min(piece.length, chunk.sizeBytes - at));
        isReading = false;
        if (count > 0) {
          file.write(ByteBuffer.wrap(piece, 0, count), at);
        }
      }
      return true;
    } catch (IOException e) {
      if (isReading) {
        throw e;
      }
      warnOnce(e);
      return false;
    }
  }

  private synchronized void finish(Chunk chunk, boolean isStored) {
    if (!isStored || isClosed) {
      remove(chunk);
    }
  }

  /** Drops the downloaded chunks of a segment. */
  void forget(RemoteLogSegmentId segment) {
    removeIf(chunk -> chunk.key.segment.equals(segment));
  }

  synchronized void close() {
    isClosed = true;
    removeIf(chunk -> true);
  }

  private synchronized void removeIf(Predicate<Chunk> condition) {
    chunks.values().stream()
        .filter(chunk -> chunk.stored.isDone() && condition.test(chunk))
        .toList()
        .forEach(this::remove);
  }

  private synchronized void remove(Chunk chunk) {
    if (chunks.remove(chunk.key, chunk)) {
      usedBytes -= chunk.cost();
      try {
        disk.delete(chunk.file);
      } catch (NoSuchFileException neverWritten) {
        // Nothing to free.
      } catch (IOException e) {
        warnOnce(e);
      }
    }
  }

  private synchronized void warnOnce(IOException e) {
    if (!hasWarned) {
      hasWarned = true;
      LOG.warn("Cannot use the cache {}, so remote reads are slower: {}", directory, e.toString());
    }
  }
}
