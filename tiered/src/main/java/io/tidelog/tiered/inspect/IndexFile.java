package io.tidelog.tiered.inspect;

import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingFile;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.read.RemoteFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;

/**
 * A downloaded index or snapshot of a remote segment. Like the segment's file, it rejects writes.
 */
final class IndexFile extends ForwardingFile {
  private static final int MAX_BYTES = 64 << 20;

  private final Path path;
  private final ByteBuffer bytes;

  private IndexFile(DiskFile log, IndexType type, byte[] bytes) {
    super(log);
    this.path = log.path().resolveSibling(log.path().getFileName() + " (" + type + " index)");
    this.bytes = ByteBuffer.wrap(bytes).asReadOnlyBuffer();
  }

  static DiskFile download(RemoteStorageManager manager, RemoteSegment segment, IndexType type)
      throws IOException {
    DiskFile log = RemoteFile.of(manager, segment.toKafka());
    try (InputStream in = manager.fetchIndex(segment.toKafka(), type)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw new IOException(
            "The %s index of %s exceeds %d bytes".formatted(type, segment, MAX_BYTES));
      }
      return new IndexFile(log, type, bytes);
    } catch (RemoteStorageException | RuntimeException e) {
      // Kafka before 4.0 did not record that a segment has no aborted transactions.
      if (type == IndexType.TRANSACTION && e instanceof RemoteResourceNotFoundException) {
        return new IndexFile(log, type, new byte[0]);
      }
      throw new IOException(e.getMessage(), e);
    }
  }

  @Override
  public Path path() {
    return path;
  }

  @Override
  public long sizeBytes() {
    return bytes.limit();
  }

  @Override
  public int read(ByteBuffer target, long position) {
    ByteBuffer part = map(position, target.remaining());
    target.put(part);
    return part.limit();
  }

  @Override
  public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
    return target.write(map(position, count));
  }

  @Override
  public ByteBuffer map(long position, long sizeBytes) {
    int from = (int) Math.min(position, bytes.limit());
    return bytes.slice(from, (int) Math.min(sizeBytes, bytes.limit() - from));
  }
}
