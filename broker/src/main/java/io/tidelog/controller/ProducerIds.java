package io.tidelog.controller;

import io.tidelog.metadata.MetadataRecords;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.image.MetadataImage;

/**
 * Allocates producer ids and never repeats one. A block of ids is reserved in the metadata log
 * before its first id is used, and a restart skips the rest of the block.
 */
final class ProducerIds {
  private static final int BLOCK = 1000;

  private final ControllerEventQueue queue;
  private final int nodeId;
  private long next;
  private long end;
  private CompletableFuture<Void> refill = CompletableFuture.completedFuture(null);

  ProducerIds(ControllerEventQueue queue, int nodeId) {
    this.queue = queue;
    this.nodeId = nodeId;
  }

  synchronized CompletableFuture<Long> next() {
    if (next < end) {
      return CompletableFuture.completedFuture(next++);
    }
    if (refill.isDone()) {
      refill = queue.submit(this::takeBlock).thenAccept(this::use);
    }
    return refill.thenCompose(done -> next());
  }

  private ControllerResult<Long> takeBlock(MetadataImage image) {
    long first = Math.max(0, image.producerIds().nextProducerId());
    return new ControllerResult<>(
        List.of(MetadataRecords.producerIds(nodeId, first + BLOCK)), first);
  }

  private synchronized void use(long first) {
    next = first;
    end = first + BLOCK;
  }
}
