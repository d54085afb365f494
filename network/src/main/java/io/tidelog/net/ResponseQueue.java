package io.tidelog.net;

import io.tidelog.net.InFlightRequest.Outcome;
import io.tidelog.net.PartQueue.Progress;
import io.tidelog.protocol.EventLoop;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FetchRequest;

/**
 * The in-flight requests of one connection, in order, and the response bytes that the socket has
 * not accepted yet. A response is encoded only after all earlier ones were sent.
 */
final class ResponseQueue {
  private final EventLoop loop;
  private final NetEvents events;
  private final Outbox outbox;
  private final Deque<InFlightRequest> requests = new ArrayDeque<>();

  /** The timers of the responses in the outbox. */
  private final List<PhaseTimer> sending = new ArrayList<>();

  private long requestBytes;
  private int incomplete;

  /** The kind of all incomplete requests, if there are any. */
  private Pipeline pipeline = Pipeline.NONE;

  private Progress progress = Progress.DONE;
  private boolean endsHere;
  private boolean sendsClientAway;

  ResponseQueue(EventLoop loop, NetEvents events, Outbox outbox) {
    this.loop = loop;
    this.events = events;
    this.outbox = outbox;
  }

  /** Whether a request of this API may be started now; see the package's documentation. */
  boolean admits(short apiKey) {
    return admits(Pipeline.of(apiKey));
  }

  /** Whether another request of the same kind as the last one may be started now. */
  boolean admitsAnother() {
    return admits(pipeline);
  }

  /** Whether the last request still needs its bytes, as a batch does until it is appended. */
  boolean holdsBuffer() {
    return incomplete > 0 && !requests.isEmpty() && requests.getLast().request().holdsBuffer();
  }

  private boolean admits(Pipeline next) {
    if (endsHere || !outbox.isEmpty() || requests.size() >= next.maxUnsent) {
      return false;
    }
    return incomplete == 0
        || (next == pipeline && next != Pipeline.NONE && requests.getLast().admitsNext());
  }

  void add(InFlightRequest inFlight) {
    if (events.timesPhases()) {
      inFlight.timePhases();
    }
    ApiKeys api = inFlight.request().apiKey();
    if (api == ApiKeys.OFFSET_COMMIT && incomplete > 0) {
      inFlight.request().peer().setPipelinesCommits();
    }
    requests.add(inFlight);
    requestBytes += inFlight.heapBytes();
    incomplete++;
    pipeline = Pipeline.of(api.id);
  }

  /** A handler has responded. */
  void completed(InFlightRequest inFlight) {
    incomplete--;
    sendsClientAway |= inFlight.request().closesAfterResponse();
    endsHere |= inFlight.outcome() == Outcome.CLOSE || sendsClientAway;
  }

  /** Whether responses are outstanding, and wait only for appends. */
  boolean awaitsOnlyAppends() {
    return !requests.isEmpty()
        && outbox.isEmpty()
        && (incomplete == 0 || pipeline == Pipeline.PRODUCE);
  }

  /** Whether a response that is not sent yet can hold records. */
  boolean hasFetch() {
    return requests.stream()
        .map(one -> one.request().apiKey())
        .anyMatch(api -> api == ApiKeys.FETCH || api == ApiKeys.SHARE_FETCH);
  }

  /** Whether a request that began before this time still has no response. */
  boolean hasWaitedSince(long nanos) {
    return requests.stream().anyMatch(one -> !one.isCompleted() && one.startedNanos() - nanos < 0);
  }

  /** Whether a response closes the connection, so that no later request may start. */
  boolean endsHere() {
    return endsHere;
  }

  /** Whether the connection ends for a client that has done nothing wrong, and may still write. */
  boolean sendsClientAway() {
    return sendsClientAway;
  }

  /** Whether the connection waits for the client, to send a request or to read a response. */
  boolean isPeersTurn() {
    return requests.isEmpty() || !outbox.isEmpty();
  }

  /** The number of requests whose responses are not written yet. */
  int size() {
    return requests.size();
  }

  /** Whether no request is in flight and nothing is left to send. */
  boolean isEmpty() {
    return requests.isEmpty() && outbox.isEmpty();
  }

  /** The heap of the requests in flight and of the responses that are not sent. */
  long heapBytes() {
    if (outbox.isEmpty()) {
      return requestBytes;
    }
    long bytes = requestBytes + outbox.heapBytes();
    for (InFlightRequest inFlight : requests) {
      bytes += inFlight.responseBytes();
    }
    return bytes;
  }

  /** How the last attempt to send ended. */
  Progress progress() {
    return progress;
  }

  /**
   * Sends completed responses until none is left or the socket is full.
   *
   * @return the number of bytes sent
   */
  long send() throws IOException {
    push();
    while (outbox.isEmpty() && isNextCompleted()) {
      outbox.begin();
      while (isNextCompleted() && !outbox.isBatchFull()) {
        write(requests.remove());
      }
      outbox.end();
      push();
    }
    long sent = outbox.takeSentBytes();
    if (sent > 0) {
      events.sent(sent, outbox.takeTransferredBytes());
    }
    return sent;
  }

  /** The connection is gone: drops everything. */
  void discard() {
    outbox.discard();
    finishTimers();
    abandonAll();
  }

  private void push() throws IOException {
    progress = outbox.send();
    if (progress != Progress.DONE) {
      outbox.keep();
    } else if (outbox.isEmpty()) {
      finishTimers();
    }
  }

  private void finishTimers() {
    if (!sending.isEmpty()) {
      long nowNanos = loop.nanoTime();
      sending.forEach(timer -> events.timed(timer.finish(nowNanos)));
      sending.clear();
    }
  }

  private boolean isNextCompleted() {
    return !requests.isEmpty() && requests.peek().isCompleted();
  }

  private void write(InFlightRequest inFlight) {
    requestBytes -= inFlight.heapBytes();
    if (inFlight.outcome() == Outcome.SEND) {
      writeBody(inFlight);
    }
    if (inFlight.outcome() == Outcome.CLOSE) {
      endsHere = true;
      abandonAll();
    }
    count(inFlight);
  }

  private void count(InFlightRequest inFlight) {
    ApiKeys api = inFlight.request().apiKey();
    long nowNanos = loop.nanoTime();
    long elapsedNanos = nowNanos - inFlight.startedNanos();
    events.completed(api, inFlight.request().version(), elapsedNanos);
    if (inFlight.request().body() instanceof FetchRequest fetch) {
      events.fetched(fetch.isFromFollower(), fetch.version(), elapsedNanos);
    }
    if (inFlight.outcome() == Outcome.SEND) {
      events.responded(api, inFlight.body());
    }
    if (inFlight.throttleMs() > 0) {
      events.throttled(api, inFlight.throttleMs());
    }
    events.served(inFlight.request(), inFlight.body(), nowNanos);
    PhaseTimer timer = inFlight.timer();
    if (timer != null) {
      timer.encoded(nowNanos);
      if (inFlight.outcome() == Outcome.SEND) {
        sending.add(timer);
      } else {
        events.timed(timer.finish(nowNanos));
      }
    }
  }

  private void writeBody(InFlightRequest inFlight) {
    if (inFlight.encoded() != null) {
      outbox.append(inFlight.encoded());
      return;
    }
    try {
      outbox.add(inFlight.request(), inFlight.body());
    } catch (RuntimeException e) {
      inFlight.replaceUnwritable(e);
      if (inFlight.outcome() == Outcome.SEND) {
        outbox.add(inFlight.request(), inFlight.body());
      }
    }
  }

  private void abandonAll() {
    requests.forEach(InFlightRequest::abandon);
    requests.clear();
    requestBytes = 0;
  }
}
