package io.tidelog.store;

import io.tidelog.disk.Internal;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/** Finds a write or sync of a store that takes long, without reading a clock for each of them. */
@Internal
@NullMarked
public final class PendingWrites {
  private volatile AtomicInteger newer = new AtomicInteger();
  private AtomicInteger older = new AtomicInteger();

  /** Any thread may call this. It must decrement the result when its call to the disk has ended. */
  public AtomicInteger begin() {
    AtomicInteger calls = newer;
    calls.incrementAndGet();
    return calls;
  }

  /** Whether a call has been pending since before the previous sample. For one thread. */
  public boolean sample() {
    if (older.get() > 0) {
      return true;
    }
    AtomicInteger drained = older;
    older = newer;
    newer = drained;
    return false;
  }
}
