package io.tidelog.controller;

import io.tidelog.metadata.MetadataRecords;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.image.MetadataImage;

/**
 * Allocates producer ids and never repeats one. A block of ids is reserved in the metadata log
 * before its first id is used, and a restart skips the rest of the block.
 */
public final class ProducerIds {
  private static final int BLOCK = 1000;

  private final Supplier<CompletableFuture<Block>> reserve;
  private long next;
  private long end;
  private CompletableFuture<Void> refill = CompletableFuture.completedFuture(null);

  /** Consecutive ids. */
  public record Block(long first, int count) {}

  public ProducerIds(Supplier<CompletableFuture<Block>> reserve) {
    this.reserve = reserve;
  }

  static ProducerIds reservedIn(ControllerEventQueue queue, int nodeId) {
    return new ProducerIds(() -> queue.submit(image -> takeBlock(image, nodeId)));
  }

  public synchronized CompletableFuture<Long> next() {
    if (next < end) {
      return CompletableFuture.completedFuture(next++);
    }
    if (refill.isDone()) {
      refill = reserve.get().thenAccept(this::use);
    }
    return refill.thenCompose(done -> next());
  }

  private static ControllerResult<Block> takeBlock(MetadataImage image, int nodeId) {
    long first = Math.max(0, image.producerIds().nextProducerId());
    return new ControllerResult<>(
        List.of(MetadataRecords.producerIds(nodeId, first + BLOCK)), new Block(first, BLOCK));
  }

  private synchronized void use(Block block) {
    next = block.first();
    end = block.first() + block.count();
  }
}
