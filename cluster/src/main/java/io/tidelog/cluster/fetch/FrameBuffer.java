package io.tidelog.cluster.fetch;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import org.jspecify.annotations.NullMarked;

/**
 * One direct buffer for all requests and responses of a connection. So records go from the socket
 * to the segment without a copy in the heap, and one system call reads a response with its length.
 * Each frame overwrites the one before. For one thread.
 */
@NullMarked
final class FrameBuffer {
  private static final int SMALLEST_BYTES = 64 << 10;
  private static final long SHRINK_AFTER_MS = 60_000;

  private final int maxResponseBytes;
  private ByteBuffer buffer = ByteBuffer.allocate(0);
  private int lastResponseBytes;
  private long lastNeededMs;

  FrameBuffer(int maxResponseBytes) {
    this.maxResponseBytes = maxResponseBytes;
  }

  /** Returns the empty buffer, with space for a request of this size. */
  ByteBuffer forRequest(int sizeBytes, long nowMs) throws IOException {
    int neededBytes = Math.max(sizeBytes, lastResponseBytes);
    int capacity = buffer.capacity();
    boolean isOversized = capacity > 2 * SMALLEST_BYTES && neededBytes < capacity / 4;
    if (sizeBytes > capacity || (isOversized && nowMs - lastNeededMs > SHRINK_AFTER_MS)) {
      buffer = allocate(neededBytes);
      lastNeededMs = nowMs;
    } else if (!isOversized) {
      lastNeededMs = nowMs;
    }
    return buffer.clear();
  }

  /** Call this when the request is sent. */
  void expectResponse() {
    buffer.clear();
  }

  boolean hasResponseBegun() {
    return buffer.position() > 0;
  }

  /** Reads once, and returns whether the response is complete. */
  boolean readFrom(ReadableByteChannel channel) throws IOException {
    if (channel.read(buffer) < 0) {
      throw new EOFException();
    }
    if (buffer.position() < Integer.BYTES) {
      return false;
    }
    int sizeBytes = buffer.getInt(0);
    if (sizeBytes < 0 || sizeBytes > Math.min(maxResponseBytes, Integer.MAX_VALUE - Long.BYTES)) {
      throw new IOException(
          "The response has %d bytes, which is negative or larger than %d"
              .formatted(sizeBytes, maxResponseBytes));
    }
    lastResponseBytes = Integer.BYTES + sizeBytes;
    if (buffer.position() > lastResponseBytes) {
      throw new IOException("Bytes follow the response, although no other request was sent");
    }
    if (lastResponseBytes > buffer.capacity()) {
      buffer = allocate(lastResponseBytes).put(buffer.flip());
    }
    return buffer.position() == lastResponseBytes;
  }

  /** The complete response, without its length. */
  ByteBuffer response() {
    return buffer.flip().position(Integer.BYTES);
  }

  /** With spare capacity, because a replaced buffer stays resident until a garbage collection. */
  private static ByteBuffer allocate(int sizeBytes) throws IOException {
    long capacity = (long) sizeBytes + Math.max(SMALLEST_BYTES, Math.min(sizeBytes, 2 << 20));
    try {
      return ByteBuffer.allocateDirect((int) Math.min(capacity, Integer.MAX_VALUE));
    } catch (OutOfMemoryError e) {
      throw new IOException(
          "No direct memory is left for a response of %d bytes. Raise -XX:MaxDirectMemorySize, or lower replica.fetch.response.max.bytes."
              .formatted(sizeBytes),
          e);
    }
  }
}
