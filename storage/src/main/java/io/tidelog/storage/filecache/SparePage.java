package io.tidelog.storage.filecache;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A reused buffer for an index page that the full cache does not take. It keeps the page for the
 * further steps of the lookup, which so reads it once and allocates nothing. Only the thread that
 * has locked it may use it.
 */
@NullMarked
final class SparePage {
  private final AtomicBoolean isLocked = new AtomicBoolean();
  private ByteBuffer bytes = ByteBuffer.allocate(0);
  private @Nullable IndexPages owner;
  private int number;

  boolean tryLock() {
    return isLocked.compareAndSet(false, true);
  }

  void unlock() {
    isLocked.setRelease(false);
  }

  boolean holds(IndexPages index, int page, int leastBytes) {
    return owner == index && number == page && bytes.limit() >= leastBytes;
  }

  ByteBuffer bytes() {
    return bytes;
  }

  /** Forgets its page, and returns the buffer to fill. */
  ByteBuffer clear(int sizeBytes, int fullPageBytes) {
    owner = null;
    if (bytes.capacity() < sizeBytes) {
      bytes = ByteBuffer.allocateDirect(fullPageBytes);
    }
    return bytes.clear().limit(sizeBytes);
  }

  void filled(IndexPages index, int page) {
    owner = index;
    number = page;
  }
}
