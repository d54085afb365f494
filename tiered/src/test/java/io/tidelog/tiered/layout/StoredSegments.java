package io.tidelog.tiered.layout;

import io.tidelog.disk.DiskFile;
import io.tidelog.objectstore.Content;
import io.tidelog.objectstore.DirectoryStore;
import io.tidelog.objectstore.ObjectStore;
import io.tidelog.objectstore.StoredObject;
import io.tidelog.record.Codecs;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordBatchWriter;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.testkit.CountingDisk;
import io.tidelog.testkit.SimDisk;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/**
 * A store on a simulated disk that records its requests, and segments for it. A batch has two
 * records, whose timestamps are ten times their offsets.
 */
public final class StoredSegments implements ObjectStore {
  public static final TopicIdPartition PARTITION = new TopicIdPartition(new Uuid(1, 2), 3, "a-b.c");

  /** The keys of all GETs, each with its position. */
  public final List<String> gets = new CopyOnWriteArrayList<>();

  /** Runs before each GET, with the key. */
  public volatile Consumer<String> beforeGet = key -> {};

  public final SimDisk disk = new SimDisk(1);
  private final ObjectStore store = new DirectoryStore(disk, Path.of("/bucket"));
  final CountingDisk localDisk = new CountingDisk(disk);
  private int files;

  public TidelogRemoteStorageManager newManager() {
    return new TidelogRemoteStorageManager(this, localDisk);
  }

  /** Uploads a segment whose indexes have an entry for every fourth batch. */
  public RemoteLogSegmentMetadata upload(
      long start, int batches, int valueBytes, AbortedTransaction... aborted)
      throws IOException, RemoteStorageException {
    return uploadWithGaps(start, batches, 0, valueBytes, aborted);
  }

  /** The same with this many unused offsets after each batch. */
  public RemoteLogSegmentMetadata uploadWithGaps(
      long start, int batches, int gap, int valueBytes, AbortedTransaction... aborted)
      throws IOException, RemoteStorageException {
    int step = 2 + gap;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    ByteBuffer offsets = ByteBuffer.allocate(batches / 4 * 8);
    ByteBuffer times = ByteBuffer.allocate(batches / 4 * 12);
    try (Codecs codecs = KafkaCodecs.create()) {
      RecordBatchWriter writer = new RecordBatchWriter(codecs);
      for (int i = 0; i < batches; i++) {
        long offset = start + (long) step * i;
        if (i % 4 == 3) {
          offsets.putInt(step * i + 1).putInt(log.size());
          times.putLong(10 * offset + 10).putInt(step * i + 1);
        }
        writer.begin().baseOffset(offset).leaderEpoch(7).append(10 * offset, null, null);
        RecordBatch batch =
            writer.append(10 * offset + 10, null, ByteBuffer.allocate(valueBytes)).finish();
        byte[] bytes = new byte[batch.sizeBytes()];
        batch.buffer().get(batch.position(), bytes);
        log.write(bytes);
      }
    }
    ByteArrayOutputStream aborts = new ByteArrayOutputStream();
    DataOutputStream entries = new DataOutputStream(aborts);
    for (AbortedTransaction each : aborted) {
      entries.writeShort(0);
      entries.writeLong(each.producerId());
      entries.writeLong(each.firstOffset());
      entries.writeLong(each.lastOffset());
      entries.writeLong(each.lastStableOffset());
    }
    long end = start + (long) step * batches - 1;
    RemoteLogSegmentMetadata segment =
        new RemoteLogSegmentMetadata(
            new RemoteLogSegmentId(PARTITION, new Uuid(9, files)),
            start,
            end,
            10 * end,
            1,
            1000,
            log.size(),
            Map.of(7, start),
            aborted.length == 0);
    newManager()
        .copyLogSegmentData(
            segment,
            new LogSegmentData(
                file(log.toByteArray()),
                file(offsets.array()),
                file(times.array()),
                aborted.length == 0 ? Optional.empty() : Optional.of(file(aborts.toByteArray())),
                file(new byte[] {1, 2, 3}),
                ByteBuffer.wrap(new byte[] {4, 5})));
    return segment;
  }

  private Path file(byte[] bytes) throws IOException {
    Path path = Path.of("/file-" + files++);
    try (DiskFile file = disk.create(path)) {
      file.write(ByteBuffer.wrap(bytes), 0);
    }
    return path;
  }

  public byte[] bytesOf(String key) throws IOException {
    try (InputStream in = store.get(key, 0, Long.MAX_VALUE)) {
      return in.readAllBytes();
    }
  }

  public void change(String key, UnaryOperator<byte[]> change) throws IOException {
    store.put(key, Content.of(change.apply(bytesOf(key))));
  }

  public void flip(String key, int position, int mask) throws IOException {
    byte[] bytes = bytesOf(key);
    bytes[position] ^= (byte) mask;
    store.put(key, Content.of(bytes));
  }

  @Override
  public InputStream get(String key, long position, long maxBytes) throws IOException {
    gets.add(key + "@" + position);
    beforeGet.accept(key);
    return store.get(key, position, maxBytes);
  }

  @Override
  public String location() {
    return "s3://bucket/prefix";
  }

  @Override
  public void put(String key, Content content) throws IOException {
    store.put(key, content);
  }

  @Override
  public boolean putIfAbsent(String key, Content content) throws IOException {
    return store.putIfAbsent(key, content);
  }

  @Override
  public List<StoredObject> list(String prefix, String afterKey, int limit) throws IOException {
    return store.list(prefix, afterKey, limit);
  }

  @Override
  public void delete(String key) throws IOException {
    store.delete(key);
  }

  @Override
  public void check() throws IOException {
    store.check();
  }
}
