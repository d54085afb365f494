package io.tidelog.simulation;

import io.tidelog.protocol.Peer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * A client's connection with several requests in flight. They arrive in order, the broker starts
 * them by the rule of its real connections, and the responses return in order. One failure ends
 * all.
 */
final class Connection {
  final Peer peer = Network.newPeer();

  /** When the last request arrives. None arrives after one that is lost. */
  long lastArrivalMs;

  private final Simulation sim;
  private final int brokerId;
  private final Queue<Pending> inFlight = new ArrayDeque<>();
  private final Queue<Network.Call> arrived = new ArrayDeque<>();
  private Network.Call lastStarted;
  private BrokerProcess server;
  private boolean isRejected;
  private boolean isClosed;

  private record Pending(Network.Call call, Consumer<ApiMessage> then) {}

  Connection(Simulation sim, int brokerId) {
    this.sim = sim;
    this.brokerId = brokerId;
  }

  boolean isClosed() {
    return isClosed;
  }

  int inFlight() {
    return inFlight.size();
  }

  /**
   * Sends a produce request.
   *
   * @param then gets the response, or null if the connection has failed
   */
  void send(ApiMessage request, int version, Consumer<ApiMessage> then) {
    Network.Call call =
        sim.network.send(null, this, brokerId, request, (short) version, Client.TIMEOUT_MS);
    inFlight.add(new Pending(call, then));
    CompletableFuture<?> unused =
        call.response.whenComplete((response, failure) -> sim.events.after(0, this::deliver));
  }

  private void deliver() {
    if (!isClosed
        && inFlight.stream().anyMatch(one -> one.call.response.isCompletedExceptionally())) {
      isClosed = true;
      inFlight.forEach(one -> one.call.abandon(sim.network.disconnected));
    }
    while (!inFlight.isEmpty() && inFlight.peek().call.response.isDone()) {
      Pending first = inFlight.remove();
      first.then.accept(isClosed ? null : first.call.response.join().data());
    }
  }

  /** Whether this process, which is null while the broker is down, has accepted the connection. */
  boolean isServedBy(BrokerProcess process) {
    if (lastStarted == null && arrived.isEmpty() && !isRejected) {
      server = process;
      isRejected = process == null;
    }
    return process != null && process == server;
  }

  void arrived(Network.Call call) {
    arrived.add(call);
    resume();
  }

  /** Starts the requests that can no longer overtake an earlier one. */
  void resume() {
    if (!arrived.isEmpty()) {
      server.loop.execute(() -> {
        while (!arrived.isEmpty() && (lastStarted == null || lastStarted.admitsNext())) {
          lastStarted = arrived.remove();
          lastStarted.dispatch();
        }
      });
    }
  }
}
