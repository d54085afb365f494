package io.tidelog.cluster.net;

import java.io.Closeable;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Sends requests to the active controller on one connection. As Kafka does, it repeats them when
 * another controller takes over, when the connection is lost, and when a response takes longer than
 * controller.socket.timeout.ms. Thread-safe.
 */
public final class ControllerChannel implements Closeable {
  private static final long RETRY_MS = 50;
  private static final long LEADER_CHECK_MS = 100;

  private final NodeContext context;
  private final Supplier<List<Node>> candidates;
  private final Sender sender;
  private final Set<CompletableFuture<AbstractResponse>> pending = ConcurrentHashMap.newKeySet();
  private volatile boolean isClosed;

  /** Chooses among several candidates, and moves on after each failure. */
  private final AtomicInteger failures = new AtomicInteger();

  /**
   * @param purpose names the thread and the client
   * @param leader the active controller, if one is known
   */
  public ControllerChannel(NodeContext context, String purpose, Supplier<Optional<Node>> leader) {
    this(() -> leader.get().stream().toList(), context, purpose);
  }

  /** A channel that tries several nodes in turn, and stays with one that responds as the leader. */
  public static ControllerChannel searching(
      NodeContext context, String purpose, Supplier<List<Node>> candidates) {
    return new ControllerChannel(candidates, context, purpose);
  }

  private ControllerChannel(Supplier<List<Node>> candidates, NodeContext context, String purpose) {
    this.context = context;
    this.candidates = candidates;
    String name = context.threadPrefix() + purpose;
    this.sender = context.connector().toControllers(context, name);
  }

  /**
   * Sends a request until the active controller responds. The future fails with Kafka's
   * TimeoutException, whose message gives the last problem, or with UnsupportedVersionException.
   */
  public CompletableFuture<AbstractResponse> send(
      AbstractRequest.Builder<?> request, long timeoutMs) {
    CompletableFuture<AbstractResponse> result = new CompletableFuture<>();
    pending.add(result);
    result.whenComplete((response, failure) -> pending.remove(result));
    attempt(request, context.time().hiResClockMs() + timeoutMs, result, "The time is up.");
    return result;
  }

  private void attempt(
      AbstractRequest.Builder<?> request,
      long deadlineMs,
      CompletableFuture<AbstractResponse> result,
      String lastProblem) {
    long remainingMs = deadlineMs - context.time().hiResClockMs();
    if (isClosed || remainingMs <= 0) {
      result.completeExceptionally(isClosed ? closed() : new TimeoutException(lastProblem));
      return;
    }
    List<Node> nodes = candidates.get();
    if (nodes.isEmpty()) {
      context.after(
          RETRY_MS, () -> attempt(request, deadlineMs, result, "The quorum has no known leader."));
      return;
    }
    Node node = nodes.get(Math.floorMod(failures.get(), nodes.size()));
    CompletableFuture<AbstractResponse> sent = sender.send(node, request, remainingMs);
    watch(node, sent);
    sent.whenComplete((response, failure) -> {
      if (failure instanceof UnsupportedVersionException
          || failure instanceof InvalidRequestException) {
        result.completeExceptionally(failure);
      } else if (failure == null && !response.errorCounts().containsKey(Errors.NOT_CONTROLLER)) {
        result.complete(response);
      } else {
        failures.incrementAndGet();
        String problem =
            failure == null
                ? RequestSender.addressOf(node) + " is not the active controller."
                : failure.getMessage();
        context.after(RETRY_MS, () -> attempt(request, deadlineMs, result, problem));
      }
    });
  }

  /** A controller that is cut off never responds, so a new leader ends the wait for it. */
  private void watch(Node node, CompletableFuture<?> sent) {
    Future<?> check =
        context.after(
            LEADER_CHECK_MS,
            () -> {
              List<Node> nodes = candidates.get();
              if (!nodes.isEmpty() && nodes.stream().noneMatch(now -> now.id() == node.id())) {
                sender.disconnect(node);
              }
              if (!sent.isDone()) {
                watch(node, sent);
              }
            });
    sent.whenComplete((response, failure) -> check.cancel(false));
  }

  private static TimeoutException closed() {
    return new TimeoutException("This node is shutting down.");
  }

  @Override
  public void close() {
    isClosed = true;
    sender.close();
    List.copyOf(pending).forEach(result -> result.completeExceptionally(closed()));
  }
}
