package io.tidelog.testclient;

import io.tidelog.disk.GuardedBy;
import org.jspecify.annotations.NullMarked;

/**
 * The heap for all that a test's sends, reads and waits hold. There is one budget for the JVM, so
 * that the calls from before a reset still count. Thread-safe.
 */
@NullMarked
public final class TestMemory {
  /** A quarter of the heap. A small heap gives more, so that the largest read fits. */
  private static final long BYTES = bytesOf(Runtime.getRuntime().maxMemory());

  /** The part that is set aside for a {@link MetadataWatch}. */
  static final long WATCH_BYTES = BYTES / 16;

  public static final TestMemory OF_JVM = new TestMemory(BYTES - WATCH_BYTES);

  /** Large reads must not keep a test from sending the record that they wait for. */
  private static final long SMALL_BYTES = 64 << 10;

  /** Held while a batch is decompressed, so that one buffer at a time is outside the budget. */
  final Object decoding = new Object();

  private final long maxBytes;

  @GuardedBy("this")
  private long usedBytes;

  /** A call does not fit the budget. */
  public static final class FullException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private FullException(String message) {
      super(message);
    }
  }

  private TestMemory(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  private static long bytesOf(long heapBytes) {
    return Math.max(heapBytes / 4, Math.min(96 << 20, heapBytes / 8 * 3));
  }

  public long maxBytes() {
    return maxBytes;
  }

  public Claim claim() {
    return new Claim();
  }

  private synchronized void add(Claim claim, long bytes) {
    if (bytes > 0 && claim.bytes + bytes > SMALL_BYTES && usedBytes + bytes > maxBytes) {
      throw new FullException(
          "The sends, reads and waits in progress would hold more than %d MiB, which is their limit. Run fewer at once, use a consumer, or raise the heap."
              .formatted(maxBytes >> 20));
    }
    claim.bytes += bytes;
    usedBytes += bytes;
  }

  /** The heap of one call. For one thread. */
  public final class Claim implements AutoCloseable {
    private long bytes;

    private Claim() {}

    /**
     * @param moreBytes negative for heap that is free again
     * @throws FullException if they do not fit
     */
    public void add(long moreBytes) {
      TestMemory.this.add(this, moreBytes);
    }

    @Override
    public void close() {
      add(-bytes);
    }
  }
}
