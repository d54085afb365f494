package io.tidelog.quota;

import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestQuota;
import io.tidelog.protocol.Responder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.ProduceRequest;

/**
 * A request to which a quota applies, from dispatch to response. It records what the request uses.
 * If that is too much, the response is sent at once with throttle_time_ms, and the connection is
 * muted for that time (KIP-219).
 */
final class MeteredRequest implements Responder, RequestQuota {
  /** request_percentage is a rate: 1 is a hundredth of a second per second. */
  static final double NANOS_PER_PERCENT = 1e7;

  /** A muted connection is not read, so it would stay open long after its client has left. */
  private static final int MAX_MUTE_MS = 600_000;

  private final Request request;
  private final Responder responder;

  /** The bytes or mutations of this API; null without such a quota. */
  private final ClientQuota.Account usage;

  /** Null without a quota for request time. */
  private final ClientQuota.Account time;

  private volatile int throttleMs;

  /** These three belong to the event loop. */
  private long startNanos;

  private boolean isTiming;
  private boolean isOverByteRate;

  /** Guarded by this. */
  private Set<String> mutatedTopics;

  MeteredRequest(
      Request request, Responder responder, ClientQuota.Account usage, ClientQuota.Account time) {
    this.request = request;
    this.responder = responder;
    this.usage = usage;
    this.time = time;
  }

  /** Kafka does not count the time of these requests either. */
  static boolean isTimeExempt(Request request) {
    return request.apiKey() == ApiKeys.WRITE_TXN_MARKERS
        || (request.body() instanceof ProduceRequest produce && produce.acks() == 0);
  }

  /** Call this on the request's event loop. */
  void dispatchTo(Dispatcher next) {
    request.setQuota(this);
    if (request.apiKey() == ApiKeys.PRODUCE) {
      admitProduce();
    } else if (isFetch()) {
      admitFetch();
    }
    isTiming = time != null;
    startNanos = isTiming ? request.loop().nanoTime() : 0;
    try {
      next.dispatch(request, this);
    } catch (ApiException rejected) {
      fail(rejected);
    } finally {
      recordTime();
    }
  }

  /** Mutes before the append, because the next pipelined request does not wait for a response. */
  private void admitProduce() {
    throttleMs = Math.max(usage == null ? 0 : usage.record(request.sizeBytes()), timeThrottleMs());
    if (throttleMs > 0) {
      responder.mute(Math.min(throttleMs, MAX_MUTE_MS));
    }
  }

  /** A fetch over its byte quota is still read, because the debt may be another consumer's. */
  private void admitFetch() {
    throttleMs = Math.max(usage == null ? 0 : usage.throttleMs(), timeThrottleMs());
    if (usage != null && throttleMs > 0 && timeThrottleMs() == 0) {
      isOverByteRate = true;
      throttleMs = 0;
    }
    if (usage != null && request.apiKey() == ApiKeys.SHARE_FETCH) {
      ShareFetchRequestData fetch = (ShareFetchRequestData) request.body().data();
      fetch.setMaxBytes((int) Math.min(fetch.maxBytes(), usage.allowance()));
    } else if (usage != null) {
      FetchRequestData fetch = request.body(FetchRequest.class).data();
      int allowedBytes = (int) usage.allowance();
      if (allowedBytes < fetch.maxBytes()) {
        fetch.setMaxBytes(allowedBytes);
        if (fetch.sessionEpoch() == FetchMetadata.FINAL_EPOCH) {
          rotatePartitions(fetch);
        }
      }
    }
  }

  /**
   * The first partitions take the whole allowance, and only a session gives the others their turn.
   * A regular rotation could fall in step with the throttled requests.
   */
  private void rotatePartitions(FetchRequestData fetch) {
    SplittableRandom random = new SplittableRandom(request.correlationId());
    fetch.setTopics(rotated(fetch.topics(), random));
    fetch.topics().forEach(topic -> topic.setPartitions(rotated(topic.partitions(), random)));
  }

  private static <T> List<T> rotated(List<T> list, SplittableRandom random) {
    List<T> copy = new ArrayList<>(list);
    Collections.rotate(copy, random.nextInt());
    return copy;
  }

  private boolean isFetch() {
    return request.apiKey() == ApiKeys.FETCH || request.apiKey() == ApiKeys.SHARE_FETCH;
  }

  private int timeThrottleMs() {
    return time == null ? 0 : time.throttleMs();
  }

  /** Counts the time until the handler responds or returns, whichever is first. */
  private void recordTime() {
    if (request.loop().isCurrent() && isTiming) {
      isTiming = false;
      time.record((request.loop().nanoTime() - startNanos) / NANOS_PER_PERCENT);
    }
  }

  @Override
  public void recordWorkerTime(long nanos) {
    if (time != null) {
      time.record(nanos / NANOS_PER_PERCENT);
    }
  }

  @Override
  public boolean rejectsFetch() {
    return throttleMs > 0;
  }

  @Override
  public boolean isOverByteRate() {
    return isOverByteRate;
  }

  @Override
  public boolean admitsFetched(long sizeBytes, boolean hasMore) {
    if (isOverByteRate) {
      int debtMs = usage.throttleMs();
      throttleMs = debtMs > 0 && (hasMore || !usage.tryOverdraw((double) sizeBytes)) ? debtMs : 0;
    }
    return !rejectsFetch();
  }

  @Override
  public synchronized void recordMutations(String topic, int partitions) {
    if (mutatedTopics == null) {
      mutatedTopics = new HashSet<>();
    }
    if (usage == null || mutatedTopics.contains(topic)) {
      return;
    }
    if (!isStrict()) {
      throttleMs = usage.record(partitions);
    } else {
      int waitMs = usage.recordUnlessThrottled(partitions);
      if (waitMs > 0) {
        // A Metadata request has other work too, and its client retries the missing topic anyway.
        throttleMs = request.apiKey() == ApiKeys.METADATA ? 0 : waitMs;
        throw new ThrottlingQuotaExceededException(
            waitMs, Errors.THROTTLING_QUOTA_EXCEEDED.message());
      }
    }
    mutatedTopics.add(topic);
  }

  /** Versions before KIP-599 do not know THROTTLING_QUOTA_EXCEEDED, so they are only delayed. */
  private boolean isStrict() {
    return switch (request.apiKey()) {
      case CREATE_TOPICS -> request.version() >= 6;
      case DELETE_TOPICS -> request.version() >= 5;
      case CREATE_PARTITIONS -> request.version() >= 3;
      default -> true;
    };
  }

  @Override
  public void complete(ApiMessage body) {
    if (usage != null && isFetch() && !rejectsFetch()) {
      usage.record(sizeBytes(body));
    }
    int delayMs = throttle();
    responder.complete(delayMs == 0 ? body : ThrottleTimeField.with(body, delayMs));
  }

  private int sizeBytes(ApiMessage body) {
    try {
      return body.size(new ObjectSerializationCache(), request.version());
    } catch (RuntimeException unwritable) {
      return 0; // The connection meets the same error, logs it and releases the file slices.
    }
  }

  @Override
  public void fail(Throwable cause) {
    int delayMs = throttle();
    Throwable error = Errors.maybeUnwrapException(cause);
    ApiMessage body = delayMs > 0 && error instanceof ApiException ? errorBody(error) : null;
    if (body == null) {
      responder.fail(cause);
    } else {
      responder.complete(ThrottleTimeField.with(body, delayMs));
    }
  }

  /** Null if the request has no error response, or if building one fails. */
  private ApiMessage errorBody(Throwable error) {
    try {
      AbstractResponse response = request.errorResponse(error);
      return response == null ? null : response.data();
    } catch (RuntimeException unbuildable) {
      return null; // The connection meets the same error and logs it.
    }
  }

  /** Mutes the connection if necessary, and returns the throttle time of the response. */
  private int throttle() {
    recordTime();
    // Clients expect a throttled fetch to be empty, so the next fetch pays for this one.
    int delayMs = isFetch() ? throttleMs : Math.max(throttleMs, timeThrottleMs());
    int mutedMs = request.apiKey() == ApiKeys.PRODUCE ? throttleMs : 0;
    if (delayMs > mutedMs) {
      responder.mute(Math.min(delayMs, MAX_MUTE_MS));
    }
    return delayMs;
  }

  @Override
  public void none() {
    responder.none();
  }

  @Override
  public void closeConnection() {
    responder.closeConnection();
  }

  @Override
  public void mute(long millis) {
    responder.mute(millis);
  }

  @Override
  public void admitNext() {
    responder.admitNext();
  }

  @Override
  public void setWaitingForOthers(boolean isWaiting) {
    responder.setWaitingForOthers(isWaiting);
  }

  @Override
  public void whenAbandoned(Runnable action) {
    responder.whenAbandoned(action);
  }
}
