package io.tidelog.handler.produce;

import io.tidelog.protocol.EventLoop;
import io.tidelog.protocol.Responder;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.apache.kafka.common.message.ProduceResponseData;

/**
 * Holds a produce response until the high watermark has passed each batch, its log has closed, or
 * the request has timed out. Runs on one event loop.
 */
final class DelayedProduce {
  private final List<PartitionAppend> appends;
  private final ProduceResponseData response;
  private final Responder responder;
  private final CompletableFuture<?>[] waits;
  private EventLoop.Timeout timeout;
  private boolean isDone;

  DelayedProduce(List<PartitionAppend> appends, ProduceResponseData response, Responder responder) {
    this.appends = appends;
    this.response = response;
    this.responder = responder;
    this.waits = new CompletableFuture<?>[appends.size()];
  }

  void start(EventLoop loop, long timeoutMs) {
    for (int i = 0; i < waits.length; i++) {
      waits[i] = appends.get(i).whenAcknowledged();
    }
    timeout = loop.schedule(this::complete, timeoutMs);
    responder.whenAbandoned(this::cancel);
    CompletableFuture<?> unused =
        CompletableFuture.allOf(waits).whenComplete((done, failure) -> completeOn(loop));
  }

  private void completeOn(EventLoop loop) {
    try {
      loop.execute(this::complete);
    } catch (RejectedExecutionException loopEnded) {
      // The connection closed with its loop.
    }
  }

  private void complete() {
    if (!isDone) {
      cancel();
      appends.forEach(PartitionAppend::failIfUnacknowledged);
      responder.complete(response);
    }
  }

  private void cancel() {
    isDone = true;
    timeout.cancel();
    for (CompletableFuture<?> wait : waits) {
      wait.cancel(false);
    }
  }
}
