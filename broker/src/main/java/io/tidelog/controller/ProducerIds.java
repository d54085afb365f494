package io.tidelog.controller;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.metadata.ProducerIdsRecord;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Gives producer ids out, each once for ever. A block of ids is taken in the metadata log before
 * the first of them is given; after a restart the rest of a block is left unused.
 */
public final class ProducerIds {
  private static final int BLOCK = 1000;

  /** There is one broker, so nobody compares its epoch. */
  private static final long BROKER_EPOCH = 0;

  private final ControllerEventQueue line;
  private final int nodeId;
  private long next;
  private long end;
  private CompletableFuture<Void> refill = CompletableFuture.completedFuture(null);

  public ProducerIds(ControllerEventQueue line, int nodeId) {
    this.line = line;
    this.nodeId = nodeId;
  }

  public synchronized CompletableFuture<Long> next() {
    if (next < end) {
      return CompletableFuture.completedFuture(next++);
    }
    if (refill.isDone()) {
      refill = line.submit(this::takeBlock).thenAccept(this::use);
    }
    return refill.thenCompose(done -> next());
  }

  private Change.Decision<Long> takeBlock(MetadataImage image) {
    long first = Math.max(0, image.producerIds().nextProducerId());
    return new Change.Decision<>(List.of(record(nodeId, first + BLOCK)), first);
  }

  private static ApiMessageAndVersion record(int nodeId, long next) {
    ProducerIdsRecord record =
        new ProducerIdsRecord()
            .setBrokerId(nodeId)
            .setBrokerEpoch(BROKER_EPOCH)
            .setNextProducerId(next);
    return new ApiMessageAndVersion(record, (short) 0);
  }

  /**
   * The record that goes on where no id was ever given, whichever records are lost. Nothing may
   * tell how many these were, and an earlier leap may be among them: so it leaps far, and by
   * chance.
   */
  public static ApiMessageAndVersion pastAll(
      int nodeId, MetadataImage image, RandomGenerator random) {
    return record(
        nodeId, image.producerIds().nextProducerId() + random.nextLong(1L << 32, 1L << 48));
  }

  private synchronized void use(long first) {
    next = first;
    end = first + BLOCK;
  }
}
