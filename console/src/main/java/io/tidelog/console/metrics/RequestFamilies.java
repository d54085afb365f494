package io.tidelog.console.metrics;

import io.tidelog.console.metrics.Exposition.Row;
import io.tidelog.metrics.ApiStats;
import io.tidelog.metrics.FetchGauges;
import io.tidelog.metrics.ProduceGauges;
import io.tidelog.metrics.snapshot.BrokerMonitor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The metrics of the APIs. */
final class RequestFamilies {
  private RequestFamilies() {}

  static void write(Exposition out, List<ApiStats> apis) throws IOException {
    List<Row<ApiStats>> rows = Exposition.rows(apis, api -> Labels.of("request", api.api().name));
    List<Row<Long>> errors = new ArrayList<>();
    for (Row<ApiStats> row : rows) {
      Labels api = row.labels();
      row.value()
          .errors()
          .forEach((error, count) -> errors.add(new Row<>(api.add("error", error.name()), count)));
    }
    out.counter(
        "kafka_network_requestmetrics_requests_total",
        "Completed requests.",
        versions(rows),
        Long::doubleValue);
    out.counter(
        "kafka_network_requestmetrics_errors_total",
        "Error codes in responses, other than NONE.",
        errors,
        Long::doubleValue);
    out.histogram(
        "tidelog_request_duration_seconds",
        "Time from the start of a request until its response is encoded.",
        rows,
        ApiStats::latency);
    out.counter(
        "tidelog_denied_requests_total",
        "Requests whose response has an authorization error.",
        rows,
        ApiStats::denied);
    out.counter(
        "tidelog_throttled_requests_total",
        "Requests that exceeded a quota.",
        rows,
        ApiStats::throttled);
    out.counter(
        "tidelog_throttle_seconds_total",
        "Time for which quotas muted connections.",
        rows,
        api -> api.throttleMs() / Exposition.MS_PER_SECOND);
  }

  private static List<Row<Long>> versions(List<Row<ApiStats>> rows) {
    List<Row<Long>> versions = new ArrayList<>();
    for (Row<ApiStats> row : rows) {
      row.value()
          .versions()
          .forEach((version, count) ->
              versions.add(new Row<>(row.labels().add("version", version.toString()), count)));
    }
    return versions;
  }

  /** Fetches, and the requests that wait. */
  static void writeWaiting(Exposition out, BrokerMonitor monitor) throws IOException {
    List<Row<ApiStats>> fetches =
        List.of(
            new Row<>(Labels.of("request", "FetchConsumer"), monitor.consumerFetches()),
            new Row<>(Labels.of("request", "FetchFollower"), monitor.followerFetches()));
    out.counter(
        "tidelog_fetch_requests_total",
        "Completed fetches of consumers and of followers.",
        versions(fetches),
        Long::doubleValue);
    out.histogram(
        "tidelog_fetch_duration_seconds",
        "Time of the fetches of consumers and of followers.",
        fetches,
        ApiStats::latency);
    FetchGauges fetch = monitor.features().find(FetchGauges.class).orElseThrow();
    ProduceGauges produce = monitor.features().find(ProduceGauges.class).orElseThrow();
    out.gauge(
        "kafka_server_delayedoperationpurgatory_purgatorysize",
        "Requests that wait for records, replicas or a sync.",
        List.of(
            new Row<>(Labels.of("operation", "Fetch"), fetch.delayedFetches()),
            new Row<>(Labels.of("operation", "Produce"), produce.delayedProduces())),
        Integer::doubleValue);
    out.gauge(
        "kafka_server_fetchsessioncache_numincrementalfetchsessions",
        "Open fetch sessions.",
        fetch.sessions());
    out.counter(
        "kafka_server_fetchsessioncache_incrementalfetchsessionevictions_total",
        "Fetch sessions that gave way to new ones.",
        (double) fetch.evictedSessions());
    out.gauge(
        "tidelog_worker_tasks_running",
        "Slow tasks that workers are running for the event loops.",
        monitor.runningWorkerTasks());
    out.gauge(
        "tidelog_worker_tasks_queued",
        "Tasks that wait for a worker.",
        monitor.queuedWorkerTasks());
  }
}
