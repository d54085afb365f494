package io.tidelog.quota;

import io.tidelog.limit.Limit;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;

/**
 * Counts the heap of a large request from its dispatch until its response or cancellation.
 *
 * <p>Fetches may wait only within half of the limit, so that idle consumers cannot lock out other
 * requests. A further fetch responds at once. If it has no records, its connection pauses instead,
 * which takes no memory.
 */
final class LargeRequest implements Responder {
  /** Smaller requests are not counted, so that they work while large ones take all the memory. */
  static final long LEAST_BYTES = 32 << 10;

  /** The default of fetch.max.wait.ms. */
  private static final int MAX_PAUSE_MS = 500;

  private final Limit memory;
  private final int pauseMs;
  private final AtomicLong countedBytes;
  private final Responder next;

  private LargeRequest(Limit memory, long heapBytes, int pauseMs, Responder next) {
    this.memory = memory;
    this.pauseMs = pauseMs;
    this.countedBytes = new AtomicLong(heapBytes);
    this.next = next;
  }

  /**
   * Returns the responder to dispatch the request with, or null if it was rejected. A rejection
   * closes the connection, which is the only error that clients retry for every API.
   */
  static Responder admit(Request request, Responder responder, Limit memory) {
    if (!memory.hasRoomFor(request.heapBytes())) {
      memory.reject(request + " and closed its connection");
      responder.closeConnection();
      return null;
    }
    memory.add(request.heapBytes());
    return new LargeRequest(memory, request.heapBytes(), limitWait(request, memory), responder);
  }

  /** Returns the pause that replaces the wait of a fetch, or 0 if the request is unchanged. */
  private static int limitWait(Request request, Limit memory) {
    if (memory.used() <= memory.max() / 2
        || !(request.body() instanceof FetchRequest fetch)
        || fetch.maxWait() <= 0
        || fetch.minBytes() <= 0) {
      return 0;
    }
    int pauseMs = Math.min(fetch.maxWait(), MAX_PAUSE_MS);
    fetch.data().setMaxWaitMs(0);
    memory.report(
        "%s does not wait for records: waiting requests would exceed half of %s (%d). Raise the setting and the heap."
            .formatted(request, memory.setting(), memory.max()));
    return pauseMs;
  }

  private static boolean hasRecords(FetchResponseData response) {
    return response.responses().stream()
        .flatMap(topic -> topic.partitions().stream())
        .anyMatch(partition -> FetchResponse.recordsSize(partition) > 0);
  }

  private void release() {
    memory.add(-countedBytes.getAndSet(0));
  }

  @Override
  public void complete(ApiMessage body) {
    release();
    if (pauseMs > 0 && body instanceof FetchResponseData fetched && !hasRecords(fetched)) {
      next.mute(pauseMs);
    }
    next.complete(body);
  }

  @Override
  public void fail(Throwable cause) {
    release();
    next.fail(cause);
  }

  @Override
  public void none() {
    release();
    next.none();
  }

  @Override
  public void closeConnection() {
    release();
    next.closeConnection();
  }

  @Override
  public void mute(long millis) {
    next.mute(millis);
  }

  @Override
  public void whenAbandoned(Runnable action) {
    next.whenAbandoned(
        () -> {
          release();
          action.run();
        });
  }
}
