package io.tidelog.tiered.layout;

import io.tidelog.disk.Disk;
import io.tidelog.disk.NioDisk;
import io.tidelog.objectstore.Content;
import io.tidelog.objectstore.DamagedObjectException;
import io.tidelog.objectstore.MissingObjectException;
import io.tidelog.objectstore.ObjectStore;
import io.tidelog.objectstore.StoreSettings;
import io.tidelog.tiered.layout.Manifest.Index;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/**
 * Stores a segment as three objects: the unchanged {@code .log}, its concatenated {@code .indexes}
 * and a {@link Manifest}. The manifest is written last and deleted first, so where it exists, the
 * segment is complete. Users name this class in Kafka's settings: it must not be renamed.
 */
public final class TidelogRemoteStorageManager implements RemoteStorageManager {
  private static final int CACHED_MANIFESTS = 1024;

  private final Disk localDisk;
  private volatile ObjectStore store;

  /** By last use. A manifest never changes. */
  private final Map<SegmentKey, CompletableFuture<Manifest>> manifests =
      new LinkedHashMap<>(16, 0.75f, true);

  /** For Kafka, which then calls {@link #configure}. */
  public TidelogRemoteStorageManager() {
    this(null, new NioDisk());
  }

  /**
   * @param localDisk the disk of the files to upload
   */
  public TidelogRemoteStorageManager(ObjectStore store, Disk localDisk) {
    this.store = store;
    this.localDisk = localDisk;
  }

  @Override
  public void configure(Map<String, ?> settings) {
    store = StoreSettings.from(settings, "").open(localDisk);
  }

  public ObjectStore store() {
    return store;
  }

  /** Where a segment's objects are. */
  public SegmentKey keyOf(RemoteLogSegmentMetadata segment) {
    return SegmentKey.in(store.location(), segment);
  }

  @Override
  public Optional<CustomMetadata> copyLogSegmentData(
      RemoteLogSegmentMetadata segment, LogSegmentData files) throws RemoteStorageException {
    try {
      Map<IndexType, Content> contents = indexesOf(files);
      Map<IndexType, Index> indexes = new LinkedHashMap<>();
      long position = 0;
      for (Map.Entry<IndexType, Content> index : contents.entrySet()) {
        long sizeBytes = index.getValue().sizeBytes();
        OptionalLong crc = OptionalLong.of(SummedUpload.crcByReading(index.getValue()));
        indexes.put(index.getKey(), new Index(position, sizeBytes, crc));
        position += sizeBytes;
      }
      Content log = Content.of(localDisk, files.logSegment(), segment.segmentSizeInBytes());
      SegmentKey key = SegmentKey.of(segment);
      // A segment is in its partition's directory, which is in a data directory.
      store.restrictLike(List.of(files.logSegment().toAbsolutePath().resolve("../..").normalize()));
      long logCrc = SummedUpload.put(store, key.log(), log);
      store.put(key.indexes(), Content.of(List.copyOf(contents.values())));
      store.put(key.manifest(), Content.of(Manifest.format(segment, logCrc, indexes)));
      return Optional.empty();
    } catch (IOException e) {
      throw new RemoteStorageException(e.getMessage(), e);
    }
  }

  private Map<IndexType, Content> indexesOf(LogSegmentData files) throws IOException {
    ByteBuffer epochs = files.leaderEpochIndex().duplicate();
    byte[] epochBytes = new byte[epochs.remaining()];
    epochs.get(epochBytes);
    Map<IndexType, Content> all = new LinkedHashMap<>();
    all.put(IndexType.OFFSET, Content.of(localDisk, files.offsetIndex()));
    all.put(IndexType.TIMESTAMP, Content.of(localDisk, files.timeIndex()));
    all.put(IndexType.PRODUCER_SNAPSHOT, Content.of(localDisk, files.producerSnapshotIndex()));
    all.put(IndexType.LEADER_EPOCH, Content.of(epochBytes));
    if (files.transactionIndex().isPresent()) {
      all.put(IndexType.TRANSACTION, Content.of(localDisk, files.transactionIndex().get()));
    }
    return all;
  }

  @Override
  public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start)
      throws RemoteStorageException {
    // Kafka reads the batch headers of this stream in small pieces.
    return new BufferedInputStream(fetchLogSegment(segment, start, Integer.MAX_VALUE));
  }

  @Override
  public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start, int last)
      throws RemoteStorageException {
    if (start < 0 || last < start) {
      throw new IllegalArgumentException("Invalid range: " + start + " to " + last);
    }
    SegmentKey key = keyOf(segment);
    try {
      Manifest manifest = cachedManifest(key, segment);
      long sizeBytes = Math.min(last + 1L, manifest.logBytes()) - start;
      if (sizeBytes <= 0) {
        return InputStream.nullInputStream();
      }
      return manifest.isCompressed()
          ? manifest.chunks().orElseThrow().open(store, key.log(), start, sizeBytes)
          : store.get(key.log(), start, sizeBytes);
    } catch (MissingObjectException e) {
      throw new RemoteResourceNotFoundException(e.getMessage(), e);
    } catch (IOException e) {
      throw new RemoteStorageException(e.getMessage(), e);
    }
  }

  @Override
  public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type)
      throws RemoteStorageException {
    SegmentKey key = keyOf(segment);
    String name = "The " + type + " index in " + store.location() + "/" + key.indexes();
    try {
      Index index =
          cachedManifest(key, segment)
              .index(type)
              .orElseThrow(() -> new RemoteResourceNotFoundException(name + " does not exist"));
      InputStream bytes =
          index.sizeBytes() == 0
              ? InputStream.nullInputStream()
              : store.get(key.indexes(), index.position(), index.sizeBytes());
      return new CheckedRange(
          name, bytes, index.sizeBytes(), index.crc().orElse(CheckedRange.NO_CRC));
    } catch (IOException e) {
      // Also for a missing object: Kafka takes "not found" to mean that nothing was aborted.
      throw new RemoteStorageException(e.getMessage(), e);
    }
  }

  /** Downloads a manifest. */
  public Manifest manifest(SegmentKey key) throws IOException {
    try (InputStream in = store.get(key.manifest(), 0, Manifest.MAX_BYTES)) {
      return Manifest.parse(store.location() + "/" + key.manifest(), in.readAllBytes());
    }
  }

  /** The same, and checks that it is this segment's. */
  Manifest manifest(SegmentKey key, RemoteLogSegmentMetadata segment) throws IOException {
    Manifest manifest = manifest(key);
    if (!manifest.segment().remoteLogSegmentId().equals(segment.remoteLogSegmentId())
        || manifest.logBytes() != segment.segmentSizeInBytes()) {
      throw new DamagedObjectException(
          store.location() + "/" + key.manifest() + " describes another segment", null);
    }
    return manifest;
  }

  /** Concurrent callers share one download. */
  private Manifest cachedManifest(SegmentKey key, RemoteLogSegmentMetadata segment)
      throws IOException {
    CompletableFuture<Manifest> own = new CompletableFuture<>();
    CompletableFuture<Manifest> shared;
    synchronized (manifests) {
      shared = manifests.computeIfAbsent(key, absent -> own);
      if (manifests.size() > CACHED_MANIFESTS) {
        manifests.remove(manifests.keySet().iterator().next());
      }
    }
    if (shared.equals(own)) {
      try {
        Manifest manifest = manifest(key, segment);
        own.complete(manifest);
      } catch (IOException | RuntimeException | Error e) {
        forget(key);
        own.completeExceptionally(e);
        throw e;
      }
    }
    try {
      return shared.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    }
  }

  private void forget(SegmentKey key) {
    synchronized (manifests) {
      manifests.remove(key);
    }
  }

  @Override
  public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) throws RemoteStorageException {
    SegmentKey key = keyOf(segment);
    try {
      store.delete(key.manifest());
      forget(key);
      store.delete(key.indexes());
      store.delete(key.log());
    } catch (IOException e) {
      throw new RemoteStorageException(e.getMessage(), e);
    }
  }

  @Override
  public void close() throws IOException {
    if (store != null) {
      store.close();
    }
  }
}
