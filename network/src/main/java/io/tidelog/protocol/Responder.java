package io.tidelog.protocol;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Takes the response to one request. A handler calls one of {@link #complete}, {@link #fail},
 * {@link #none} and {@link #closeConnection} once, from any thread. A second call is logged as a
 * bug and ignored. A connection sends responses in request order, whatever the order of the calls.
 *
 * <p>Responding releases the request's buffer (see {@link Request#releaseBuffer}) and transfers
 * ownership of the file slices in the response. Each slice is released once it is sent or dropped.
 */
public interface Responder {
  /** Sends this body at the request's version. The caller must not change it afterwards. */
  void complete(ApiMessage body);

  /** Sends this response. */
  default void complete(AbstractResponse response) {
    complete(response.data());
  }

  /** Sends the result of the future when it completes, or fails with its exception. */
  default void completeWhenDone(CompletableFuture<? extends ApiMessage> result) {
    completeWhenDone(result, body -> body);
  }

  /** Like {@link #completeWhenDone(CompletableFuture)}, but converts the result to a body first. */
  default <T> void completeWhenDone(
      CompletableFuture<T> result, Function<T, ? extends ApiMessage> toBody) {
    CompletableFuture<?> unused =
        result
            .thenApply(toBody)
            .whenComplete((body, failure) -> {
              if (failure == null) {
                complete(body);
              } else {
                fail(Errors.maybeUnwrapException(failure));
              }
            });
  }

  /**
   * Sends the API's error response. Anything but one of Kafka's API exceptions is a bug: it is
   * logged with its stack trace and becomes UNKNOWN_SERVER_ERROR.
   */
  void fail(Throwable cause);

  /** Sends nothing. A successful produce with acks=0 has no response. */
  void none();

  /** Closes the connection after the earlier responses. A failed produce with acks=0 does this. */
  void closeConnection();

  /**
   * Starts no further request of this connection for this long, which is how Kafka throttles a
   * client. Responses are not delayed, and a later call never shortens the time. Call it from any
   * thread before responding.
   */
  void mute(long millis);

  /**
   * Promises that no later request can overtake this offset commit, so that the connection may
   * start the next commit or heartbeat before this one has its response. From any thread.
   */
  default void admitNext() {}

  /**
   * Marks the start or end of a wait for replicas, new records, a coordinator or remote storage,
   * which Kafka's metrics call remote time. A wait for this node's disk is not one. Responding ends
   * the wait. Call this on the event loop, before responding.
   */
  default void setWaitingForOthers(boolean isWaiting) {}

  /**
   * Runs the action on the event loop if the connection closes before the handler responds, so that
   * a delayed operation can cancel itself. A later response is dropped. Call this on the event
   * loop, at most once.
   */
  void whenAbandoned(Runnable action);
}
