package io.tidelog.tiered.read;

import io.tidelog.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/** A remote segment as a read-only file. It keeps the last two ranges in memory. */
public final class RemoteFile implements DiskFile {
  private static final int RANGE_BYTES = 4 << 20;

  private final BatchScan.Source source;
  private final RemoteLogSegmentMetadata segment;
  private final ByteBuffer[] ranges = new ByteBuffer[2];
  private final long[] starts = {-1, -1};

  RemoteFile(BatchScan.Source source, RemoteLogSegmentMetadata segment) {
    this.source = source;
    this.segment = segment;
  }

  public static DiskFile of(RemoteStorageManager manager, RemoteLogSegmentMetadata segment) {
    return new RemoteFile(new Downloads(manager)::read, segment);
  }

  @Override
  public Path path() {
    return Downloads.nameOf(segment, ".log");
  }

  @Override
  public long sizeBytes() {
    return segment.segmentSizeInBytes();
  }

  @Override
  public synchronized int read(ByteBuffer target, long position) throws IOException {
    long at = position;
    while (target.hasRemaining() && at < sizeBytes()) {
      int skipped = (int) (at % RANGE_BYTES);
      ByteBuffer range = rangeAt(at - skipped);
      int count = Math.min(target.remaining(), range.limit() - skipped);
      if (count <= 0) {
        break; // The object is shorter than the segment.
      }
      target.put(range.slice(skipped, count));
      at += count;
    }
    return (int) (at - position);
  }

  private ByteBuffer rangeAt(long start) throws IOException {
    int slot = (int) (start / RANGE_BYTES % ranges.length);
    if (starts[slot] != start) {
      ByteBuffer range = ByteBuffer.allocate((int) Math.min(RANGE_BYTES, sizeBytes() - start));
      source.read(segment, range, start);
      ranges[slot] = range.flip();
      starts[slot] = start;
    }
    return ranges[slot];
  }

  @Override
  public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
    return target.write(map(position, Math.min(count, RANGE_BYTES)));
  }

  @Override
  public ByteBuffer map(long position, long sizeBytes) throws IOException {
    ByteBuffer copy = ByteBuffer.allocate(Math.toIntExact(sizeBytes));
    read(copy, position);
    return copy.flip().asReadOnlyBuffer();
  }

  @Override
  public void write(ByteBuffer bytes, long position) {
    throw new NonWritableChannelException();
  }

  @Override
  public void write(ByteBuffer[] sources, long position) {
    throw new NonWritableChannelException();
  }

  @Override
  public void truncate(long sizeBytes) {
    throw new NonWritableChannelException();
  }

  @Override
  public void sync() {}

  @Override
  public void close() {}
}
