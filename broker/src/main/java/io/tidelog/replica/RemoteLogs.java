package io.tidelog.replica;

import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.tier.LogTier;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Connects the partitions to the {@link RemoteTier}, which starts after them. Thread-safe. */
public final class RemoteLogs {
  /** For a broker without a remote store. */
  static final RemoteLogs NONE = new RemoteLogs(false);

  private final boolean isConfigured;
  private volatile RemoteTier tier;

  RemoteLogs(boolean isConfigured) {
    this.isConfigured = isConfigured;
  }

  public void start(RemoteTier started) {
    tier = started;
  }

  /** Whether a log may have records in this broker's remote store. */
  boolean covers(PartitionLog log) {
    return isConfigured && log.settings().isTiered();
  }

  /**
   * The only replica of a partition must not reuse offsets that only the remote store still has.
   */
  void holdIfLost(PartitionLog log) {
    if (covers(log) && !log.isClosed() && LogTier.of(log).mayHaveLostAll()) {
      LogTier.of(log).hold();
    }
  }

  /** The result fails if there is no remote store. */
  public <T> CompletableFuture<T> call(Function<RemoteTier, CompletableFuture<T>> call) {
    RemoteTier now = tier;
    return now != null
        ? call.apply(now)
        : CompletableFuture.failedFuture(
            new IOException(
                isConfigured
                    ? "Tiered storage has not started yet"
                    : "This broker has no remote store; set tidelog.remote.location"));
  }
}
