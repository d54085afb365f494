package io.tidelog.console.pages;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.http.Call;
import io.tidelog.http.Routes;
import io.tidelog.metrics.ApiStats;
import io.tidelog.metrics.snapshot.BrokerMonitor;
import io.tidelog.metrics.snapshot.BudgetUse;
import io.tidelog.metrics.snapshot.Health;
import io.tidelog.security.acl.Permission;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;

/** The state and the traffic of the running broker. Both need Describe on the cluster. */
final class BrokerApi {
  private final BrokerInternals broker;
  private final BrokerMonitor monitor;
  private final InstantSource clock;
  private final TrafficHistory history = new TrafficHistory();
  private final long startedMs;

  record Listener(String name, String protocol, long connections, long failedLogins) {}

  record Directory(String path, long totalBytes, long freeBytes, boolean full, String failure) {}

  /** Counts since startup, and latencies in milliseconds. */
  record Api(String name, long requests, long errors, Double p50, Double p99) {}

  record State(
      boolean ready,
      String status,
      long started,
      long now,
      List<Listener> listeners,
      List<Directory> directories,
      List<BudgetUse> budgets,
      List<Api> apis) {}

  BrokerApi(BrokerInternals broker, InstantSource clock) {
    this.broker = broker;
    this.monitor = broker.components().monitor();
    this.clock = clock;
    this.startedMs = clock.millis();
  }

  void register(Routes routes) {
    routes
        .get(
            "/api/broker",
            "Returns the broker's health, listeners, disks, budgets and request counts.",
            this::state)
        .needs(Permission.DESCRIBE_CLUSTER);
    routes
        .get(
            "/api/broker/traffic",
            "Returns throughput and latency for the last 15 minutes.",
            this::traffic)
        .needs(Permission.DESCRIBE_CLUSTER);
    broker
        .around()
        .scheduler()
        .every(
            TrafficHistory.INTERVAL_MS,
            () -> history.add(clock.millis(), monitor.totalTraffic(), monitor.apis()));
  }

  private Object traffic(Call call) {
    call.user().require(Permission.DESCRIBE_CLUSTER);
    return Map.of("samples", history.samples());
  }

  private State state(Call call) {
    call.user().require(Permission.DESCRIBE_CLUSTER);
    Health health = monitor.readiness();
    Map<String, String> protocols = BrokerInternals.protocolsOf(broker.settings());
    return new State(
        health.isOk(),
        health.message(),
        startedMs,
        clock.millis(),
        monitor.listeners().stream()
            .map(one ->
                new Listener(
                    one.name(), protocols.get(one.name()), one.connections(), one.failedLogins()))
            .toList(),
        monitor.directories().stream()
            .map(one ->
                new Directory(
                    one.path().toString(),
                    one.totalBytes(),
                    one.freeBytes(),
                    one.isFull(),
                    one.failure()))
            .toList(),
        monitor.budgets(),
        monitor.apis().stream()
            .map(BrokerApi::row)
            .sorted(Comparator.comparingLong(Api::requests).reversed())
            .toList());
  }

  private static Api row(ApiStats api) {
    long errors =
        api.errors().entrySet().stream()
            .filter(count -> count.getKey() != Errors.NONE)
            .mapToLong(Map.Entry::getValue)
            .sum();
    return new Api(
        api.api().name,
        api.latency().count(),
        errors,
        TrafficHistory.quantileMs(api.latency(), 0.5),
        TrafficHistory.quantileMs(api.latency(), 0.99));
  }
}
