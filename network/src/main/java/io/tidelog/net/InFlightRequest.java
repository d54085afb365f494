package io.tidelog.net;

import io.tidelog.protocol.EventLoop.Timeout;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestFaults;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.ResponseEncoder;
import io.tidelog.protocol.WorkerPool;
import java.nio.ByteBuffer;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A request from dispatch until its response is written. Any thread may call the methods that
 * respond; they publish the response by queueing this object on the loop. Everything else belongs
 * to the loop.
 */
final class InFlightRequest implements Responder, Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(InFlightRequest.class);

  /** The objects of a request without fields. */
  private static final int LEAST_BYTES = 512;

  /** The objects of a response take several times its encoded size. */
  private static final int HEAP_PER_RESPONSE_BYTE = 8;

  /** Some handlers never respond to a request that a later one has replaced. */
  private static final long MAX_LEFT_BEHIND_MS = 30_000;

  /** What the connection does when this request is first in line. */
  enum Outcome {
    SEND,
    SEND_NOTHING,
    CLOSE
  }

  private final Request request;
  private final Account account;
  private final long startedNanos;
  private final AtomicBoolean hasResponded = new AtomicBoolean();
  private final long heapBytes;
  private long responseBytes = -1;
  private int pauseMs;
  private Outcome outcome;
  private ApiMessage body;
  private int throttleMs;
  private ByteBuffer encoded;
  private boolean completed;
  private boolean isOrdered;

  /** Null once it has closed, so that a handler which keeps this does not keep its buffers. */
  private Connection connection;

  /** Not null while the request counts although its connection has closed. */
  private Timeout leftBehind;

  private Runnable abandonAction;

  /** Null unless the phases of this request are timed. */
  private PhaseTimer timer;

  InFlightRequest(Request request, Connection connection, long startedNanos) {
    this.request = request;
    this.connection = connection;
    this.account = connection.account();
    this.startedNanos = startedNanos;
    this.heapBytes = LEAST_BYTES + request.heapBytes() + 2L * request.clientId().length();
  }

  /** An estimate for the request and for the part of the response that grows with it. */
  long heapBytes() {
    return heapBytes;
  }

  /** An estimate for a response that waits to be encoded; 0 until there is one. */
  long responseBytes() {
    if (responseBytes < 0 && completed && body != null) {
      responseBytes = (long) HEAP_PER_RESPONSE_BYTE * ResponseEncoder.fieldBytes(request, body);
    }
    return Math.max(0, responseBytes);
  }

  /** Call it before the request is dispatched. */
  void limitWait() {
    pauseMs = UnwaitingFetch.limitWait(request, account);
  }

  /** Call it before the request is dispatched. */
  void timePhases() {
    timer = PhaseTimer.start(request, startedNanos);
  }

  PhaseTimer timer() {
    return timer;
  }

  Request request() {
    return request;
  }

  /** Whether the next request of the same {@link Pipeline} may start. */
  boolean admitsNext() {
    return completed || isOrdered || (request.apiKey() == ApiKeys.PRODUCE && request.admitsNext());
  }

  long startedNanos() {
    return startedNanos;
  }

  /** Whether the loop has the response. */
  boolean isCompleted() {
    return completed;
  }

  Outcome outcome() {
    return outcome;
  }

  ApiMessage body() {
    return body;
  }

  /** The longest time for which this request has muted its connection. */
  long throttleMs() {
    return throttleMs;
  }

  /** The frame of {@link #body}, if a worker has encoded it; otherwise null. */
  ByteBuffer encoded() {
    return encoded;
  }

  @Override
  public void complete(ApiMessage response) {
    if (pauseMs > 0 && UnwaitingFetch.isEmpty(response)) {
      mute(pauseMs);
    }
    if (!respond(Outcome.SEND, response)) {
      ResponseEncoder.discard(response);
    }
  }

  @Override
  public void fail(Throwable cause) {
    Throwable error = Errors.maybeUnwrapException(cause);
    if (!(error instanceof ApiException)) {
      RequestFaults.failed(
          request, "failed with an internal error; returning UNKNOWN_SERVER_ERROR", error);
      error = Errors.UNKNOWN_SERVER_ERROR.exception();
    }
    ApiMessage response = errorResponse(error);
    respond(response == null ? Outcome.CLOSE : Outcome.SEND, response);
  }

  @Override
  public void none() {
    respond(Outcome.SEND_NOTHING, null);
  }

  @Override
  public void closeConnection() {
    respond(Outcome.CLOSE, null);
  }

  @Override
  public void mute(long millis) {
    if (millis <= 0) {
      return;
    }
    throttleMs = (int) Math.min(Integer.MAX_VALUE, Math.max(throttleMs, millis));
    if (request.loop().isCurrent()) {
      muteOnLoop(millis);
      return;
    }
    try {
      // Tasks of one thread keep their order, so this runs before the response arrives.
      request.loop().execute(() -> muteOnLoop(millis));
    } catch (RejectedExecutionException e) {
      LOG.debug("{} is not throttled because its listener has stopped", request);
    }
  }

  private void muteOnLoop(long millis) {
    if (connection != null) {
      connection.mute(millis);
    }
  }

  @Override
  public void admitNext() {
    if (request.loop().isCurrent()) {
      isOrdered = true;
      if (connection != null) {
        connection.advance();
      }
      return;
    }
    try {
      request.loop().execute(this::admitNext);
    } catch (RejectedExecutionException _) {
      LOG.debug("No request follows {} because its listener has stopped", request);
    }
  }

  @Override
  public void setWaitingForOthers(boolean isWaiting) {
    if (timer != null) {
      timer.setWaiting(isWaiting, request.loop().nanoTime());
    }
  }

  @Override
  public void whenAbandoned(Runnable action) {
    abandonAction = action;
    if (connection == null) {
      abandon();
    }
  }

  /** The handler threw this. */
  void handlerThrew(Throwable thrown) {
    if (hasResponded.get()) {
      LOG.error("The handler of {} failed after it had responded", request, thrown);
    } else {
      fail(thrown);
    }
  }

  /** Hands the response to the connection, on the loop. */
  @Override
  public void run() {
    completed = true;
    if (timer != null) {
      timer.countUntil(request.loop().nanoTime());
    }
    if (connection == null) {
      ResponseEncoder.discard(body);
      stopCounting();
    } else {
      connection.completed(this);
    }
  }

  /** Replaces a response that could not be encoded with the API's error response. */
  void replaceUnwritable(RuntimeException cause) {
    RequestFaults.failed(
        request, "has a response that cannot be written; returning UNKNOWN_SERVER_ERROR", cause);
    ResponseEncoder.discard(body);
    body = errorResponse(Errors.UNKNOWN_SERVER_ERROR.exception());
    outcome = body == null ? Outcome.CLOSE : Outcome.SEND;
  }

  /** The connection closed: drops the response, or notifies the handler that still works on it. */
  void abandon() {
    connection = null;
    if (completed) {
      ResponseEncoder.discard(body);
    } else if (abandonAction != null) {
      runAbandonAction();
      request.releaseBuffer();
      stopCounting();
    } else {
      leftBehind = request.loop().schedule(this::stopCounting, MAX_LEFT_BEHIND_MS);
      account.addLeftBehind(heapBytes);
    }
  }

  private void stopCounting() {
    if (leftBehind != null) {
      leftBehind.cancel();
      leftBehind = null;
      account.addLeftBehind(-heapBytes);
    }
  }

  private void runAbandonAction() {
    try {
      abandonAction.run();
    } catch (RuntimeException e) {
      LOG.error("Failed to cancel {} after its connection closed", request, e);
    }
  }

  private boolean respond(Outcome what, ApiMessage response) {
    if (!hasResponded.compareAndSet(false, true)) {
      LOG.error(
          "The handler of {} responded twice; the second response is dropped",
          request,
          new IllegalStateException());
      return false;
    }
    request.releaseBuffer();
    outcome = what;
    body = response;
    if (request.loop().isCurrent()) {
      run();
      return true;
    }
    encoded = what == Outcome.SEND && WorkerPool.isCurrent() ? tryEncode(response) : null;
    try {
      request.loop().execute(this);
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  /** A response that took a worker to build may also take long to encode. */
  private ByteBuffer tryEncode(ApiMessage response) {
    try {
      return request.apiKey() == ApiKeys.FETCH ? null : ResponseEncoder.encode(request, response);
    } catch (RuntimeException unwritable) {
      return null; // The loop meets the same error, and sends an error response.
    }
  }

  /** Null if the request has no error response (acks=0), or if building one fails. */
  private ApiMessage errorResponse(Throwable error) {
    try {
      AbstractResponse response = request.errorResponse(error);
      return response == null ? null : response.data();
    } catch (RuntimeException e) {
      RequestFaults.failed(request, "has an error response that cannot be built", e);
      return null;
    }
  }
}
