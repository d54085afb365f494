package io.tidelog.handler.produce;

import io.tidelog.protocol.EventLoop;
import java.util.concurrent.TimeUnit;

/**
 * Decides how large a request one event loop appends itself. A write to the page cache is usually
 * quick, but can wait for the disk while the kernel writes the same file back. Nothing announces
 * that, so the first such stall sends all but the smallest requests to the workers, until none has
 * occurred for a while. Only the loop's thread may use this.
 */
final class WriteStalls {
  static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  static final long REMEMBERED_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The first appends are slow because their classes are loaded and not compiled yet. */
  static final long WARM_UP_BYTES = 16 << 20;

  private long appendedBytes;
  private boolean isStalling;
  private long lastStallNanos;

  boolean isStalling() {
    return isStalling;
  }

  /** The size of the largest request that should stay on the loop. */
  int maxRequestBytes() {
    return isStalling ? EventLoop.MAX_TINY_REQUEST_BYTES : EventLoop.MAX_SMALL_REQUEST_BYTES;
  }

  /** The loop has appended, or deferred, this many bytes. */
  void appendedOnLoop(long sizeBytes, long tookNanos, long nowNanos) {
    if (tookNanos >= STALL_NANOS && appendedBytes >= WARM_UP_BYTES) {
      isStalling = true;
      lastStallNanos = nowNanos;
    } else if (isStalling && nowNanos - lastStallNanos >= REMEMBERED_NANOS) {
      isStalling = false;
    }
    appendedBytes += sizeBytes;
  }

  /** A worker's append can only prolong the stalling, because it may include a roll or an fsync. */
  void appendedOnWorker(long tookNanos, long nowNanos) {
    if (tookNanos >= STALL_NANOS) {
      lastStallNanos = nowNanos;
    }
  }
}
