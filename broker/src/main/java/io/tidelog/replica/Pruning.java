package io.tidelog.replica;

import java.util.concurrent.CompletableFuture;

/** Deletes the records of a log that its later records have replaced. */
public final class Pruning {
  private Pruning() {}

  /**
   * Has no effect unless this broker still leads. A new log start offset is durable at once, so the
   * replacing records are synced first: a power failure would otherwise lose both.
   */
  public static CompletableFuture<Void> prune(Partition partition, long beforeOffset) {
    return partition.submit(() -> {
      if (partition.isStillLeader() && beforeOffset > partition.offsets().start()) {
        partition.log().flush();
        partition.advanceStart(beforeOffset);
      }
      return null;
    });
  }
}
