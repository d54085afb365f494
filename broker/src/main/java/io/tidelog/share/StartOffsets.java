package io.tidelog.share;

import io.tidelog.replica.Partition;
import io.tidelog.storage.runtime.Scheduler.Lane;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.view.OffsetAtTime;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.internals.AutoOffsetResetStrategy;

/** Applies share.auto.offset.reset. */
final class StartOffsets {
  private StartOffsets() {}

  static CompletableFuture<Long> of(
      Partition source, AutoOffsetResetStrategy reset, Surroundings around) {
    long latest = source.offsets().highWatermark();
    if (reset.duration().isEmpty()) {
      boolean isEarliest = reset.type() == AutoOffsetResetStrategy.StrategyType.EARLIEST;
      return CompletableFuture.completedFuture(isEarliest ? source.offsets().start() : latest);
    }
    long nowMs = around.clock().millis();
    long seconds = reset.duration().get().toSeconds();
    long sinceMs = seconds >= nowMs / 1000 ? 0 : nowMs - reset.duration().get().toMillis();
    return source
        .searchRemote(sinceMs)
        .thenComposeAsync(
            remote -> {
              try {
                OffsetAtTime found =
                    remote.offset() >= 0
                        ? remote
                        : source.offsetAtTime(sinceMs, ReadUpTo.HIGH_WATERMARK);
                return CompletableFuture.completedFuture(
                    found.offset() >= 0 ? found.offset() : latest);
              } catch (IOException e) {
                return CompletableFuture.failedFuture(e);
              }
            },
            around.scheduler().lane(Lane.REQUESTS)::execute);
  }
}
