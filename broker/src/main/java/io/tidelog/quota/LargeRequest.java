package io.tidelog.quota;

import io.tidelog.limit.Limit;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.protocol.ApiMessage;

/** Counts the heap of a large request from its dispatch until its response or cancellation. */
final class LargeRequest implements Responder {
  /** Smaller requests are not counted, so that they work while large ones take all the memory. */
  static final long LEAST_BYTES = 32 << 10;

  private final Limit memory;
  private final AtomicLong countedBytes;
  private final Responder next;

  private LargeRequest(Limit memory, long heapBytes, Responder next) {
    this.memory = memory;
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
    return new LargeRequest(memory, request.heapBytes(), responder);
  }

  private void release() {
    memory.add(-countedBytes.getAndSet(0));
  }

  @Override
  public void complete(ApiMessage body) {
    release();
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
