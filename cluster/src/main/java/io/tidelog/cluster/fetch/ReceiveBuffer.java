package io.tidelog.cluster.fetch;

import java.nio.ByteBuffer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.memory.MemoryPool;
import org.apache.kafka.common.utils.Time;

/**
 * One direct buffer for all responses of a connection, so that records go from the socket to the
 * segment without a copy in the heap. Each response overwrites the one before. For one thread.
 */
final class ReceiveBuffer implements MemoryPool {
  private static final int SMALLEST_BYTES = 64 << 10;
  private static final long SHRINK_AFTER_MS = 60_000;

  private final Time time;
  private ByteBuffer buffer = ByteBuffer.allocate(0);
  private long lastNeededMs;

  ReceiveBuffer(Time time) {
    this.time = time;
  }

  @Override
  public ByteBuffer tryAllocate(int sizeBytes) {
    long nowMs = time.hiResClockMs();
    int capacity = buffer.capacity();
    boolean isOversized = capacity > 2 * SMALLEST_BYTES && sizeBytes < capacity / 4;
    if (sizeBytes > capacity || (isOversized && nowMs - lastNeededMs > SHRINK_AFTER_MS)) {
      buffer = allocate(sizeBytes);
      lastNeededMs = nowMs;
    } else if (!isOversized) {
      lastNeededMs = nowMs;
    }
    return buffer.clear().limit(sizeBytes);
  }

  /** With spare capacity, because a replaced buffer stays resident until a garbage collection. */
  private static ByteBuffer allocate(int sizeBytes) {
    long capacity = (long) sizeBytes + Math.max(SMALLEST_BYTES, Math.min(sizeBytes, 2 << 20));
    try {
      return ByteBuffer.allocateDirect((int) Math.min(capacity, Integer.MAX_VALUE));
    } catch (OutOfMemoryError e) {
      throw new KafkaException(
          "No direct memory is left for a response of %d bytes. Raise -XX:MaxDirectMemorySize, or lower replica.fetch.response.max.bytes."
              .formatted(sizeBytes),
          e);
    }
  }

  @Override
  public void release(ByteBuffer previouslyAllocated) {}

  @Override
  public long size() {
    return Long.MAX_VALUE;
  }

  @Override
  public long availableMemory() {
    return Long.MAX_VALUE;
  }

  @Override
  public boolean isOutOfMemory() {
    return false;
  }
}
