package io.tidelog.log;

import java.time.InstantSource;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * Group commit for a program's own {@link LogHost}: all appends that arrive during one fsync of a
 * log share the next, which runs on the given executor.
 *
 * @deprecated a {@code LogStore} syncs its logs by itself
 */
@Deprecated
public final class GroupSync implements Commitment {
  private final Executor executor;
  private final Set<PartitionLog> waiting = ConcurrentHashMap.newKeySet();

  /**
   * @param clock is not used
   */
  public GroupSync(Executor executor, InstantSource clock) {
    this.executor = executor;
  }

  @Override
  public long highWatermarkAfter(long highWatermark, long end) {
    return highWatermark;
  }

  @Override
  public void written(PartitionLog log, int batches) {
    if (waiting.add(log)) {
      executor.execute(() -> sync(log));
    }
  }

  private void sync(PartitionLog log) {
    waiting.remove(log);
    log.syncs().flushHere();
  }
}
