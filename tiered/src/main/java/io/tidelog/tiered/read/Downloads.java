package io.tidelog.tiered.read;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Locale;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;

/** The calls to a storage manager. Every range is bounded, and every failure an IOException. */
record Downloads(RemoteStorageManager manager) {
  private static final int MAX_INDEX_BYTES = 64 << 20;

  /** Consumes the response to a request. */
  @FunctionalInterface
  interface Body {
    void read(InputStream in) throws IOException;
  }

  /** The name of a remote file in messages. */
  static Path nameOf(RemoteLogSegmentMetadata segment, String suffix) {
    return Path.of(
        "remote",
        segment.topicIdPartition().topicPartition().toString(),
        String.format(
            Locale.ROOT,
            "%020d-%s%s",
            segment.startOffset(),
            segment.remoteLogSegmentId().id(),
            suffix));
  }

  /** Requests a range that lies within the segment. */
  void range(RemoteLogSegmentMetadata segment, long position, int sizeBytes, Body body)
      throws IOException {
    int start = Math.toIntExact(position);
    try (InputStream in = manager.fetchLogSegment(segment, start, start + sizeBytes - 1)) {
      body.read(in);
    } catch (RemoteStorageException | RuntimeException e) {
      throw failure(e);
    }
  }

  /** Fills a heap buffer, unless the object ends first. */
  void read(RemoteLogSegmentMetadata segment, ByteBuffer target, long position) throws IOException {
    int start = target.position();
    int count = target.remaining();
    range(
        segment,
        position,
        count,
        in ->
            target.position(
                start + in.readNBytes(target.array(), target.arrayOffset() + start, count)));
  }

  /** A whole index. That of aborted transactions is empty if the segment has none. */
  ByteBuffer index(RemoteLogSegmentMetadata segment, IndexType type) throws IOException {
    try (InputStream in = manager.fetchIndex(segment, type)) {
      byte[] bytes = in.readNBytes(MAX_INDEX_BYTES + 1);
      if (bytes.length > MAX_INDEX_BYTES) {
        throw new IOException(
            "The %s index of %s exceeds the limit of %d bytes"
                .formatted(type, nameOf(segment, ".log"), MAX_INDEX_BYTES));
      }
      return ByteBuffer.wrap(bytes);
    } catch (RemoteStorageException | RuntimeException e) {
      if (type == IndexType.TRANSACTION && e instanceof RemoteResourceNotFoundException) {
        return ByteBuffer.allocate(0);
      }
      throw failure(e);
    }
  }

  private static IOException failure(Exception e) {
    return new IOException(e instanceof RemoteStorageException ? e.getMessage() : e.toString(), e);
  }
}
