package io.tidelog.simulation;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.metadata.PartitionRegistration;

/** A client. It refreshes its metadata only after an error. */
abstract class Client {
  static final long TIMEOUT_MS = 1500;

  final Simulation sim;
  final Events events;

  private final Map<History, PartitionRegistration> known = new HashMap<>();

  Client(Simulation sim) {
    this.sim = sim;
    this.events = sim.events;
  }

  /** The client needs this partition to go on. */
  final void waitsFor(History partition) {
    sim.health.waits(this, partition);
  }

  final void progressed(History partition) {
    sim.health.progressed(this, partition);
  }

  /** The leader and its epoch, as far as this client knows. */
  final PartitionRegistration stateOf(History partition) {
    return known.computeIfAbsent(partition, sim.controller::state);
  }

  /**
   * Sends a request to the leader of a partition.
   *
   * @param retry runs after a backoff if there is no response, or that of a throttled fetch
   */
  final <T extends ApiMessage> void send(
      History partition,
      ApiMessage request,
      int version,
      Class<T> type,
      Consumer<T> then,
      Runnable retry) {
    int leader = stateOf(partition).leader;
    if (leader < 0) {
      backOff(retry);
      return;
    }
    Network.Call call = sim.network.send(null, leader, request, (short) version, TIMEOUT_MS);
    sent(call);
    CompletableFuture<?> unused =
        call.response.whenComplete((response, failure) -> {
          if (response instanceof FetchResponse && response.throttleTimeMs() > 0) {
            events.count("throttled fetch");
            progressed(partition); // A quota needs no finding of health.
            events.after(response.throttleTimeMs(), retry);
          } else if (failure == null) {
            events.after(0, () -> then.accept(type.cast(response.data())));
          } else {
            backOff(retry);
          }
        });
  }

  void sent(Network.Call call) {}

  final void backOff(Runnable retry) {
    events.after(
        events.random.nextInt(50, 250),
        () -> {
          if (!events.fault(20)) {
            known.clear();
          }
          retry.run();
        });
  }

  final Errors errorOf(short code, ApiKeys api) {
    Errors error = Errors.forCode(code);
    if (error != Errors.NONE) {
      events.count(api.name + ": " + error);
      events.check(error != Errors.UNKNOWN_SERVER_ERROR, "%s failed with %s", api, error);
    }
    return error;
  }
}
