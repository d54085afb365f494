package io.tidelog.console.metrics;

import io.tidelog.console.metrics.Exposition.Row;
import io.tidelog.metrics.ApiStats;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The metrics of each API that clients have used. */
final class RequestFamilies {
  private RequestFamilies() {}

  static void write(Exposition out, List<ApiStats> apis) throws IOException {
    List<Row<ApiStats>> rows = Exposition.rows(apis, api -> Labels.of("request", api.api().name));
    List<Row<Long>> versions = new ArrayList<>();
    List<Row<Long>> errors = new ArrayList<>();
    for (Row<ApiStats> row : rows) {
      Labels api = row.labels();
      row.value()
          .versions()
          .forEach(
              (version, count) ->
                  versions.add(new Row<>(api.add("version", version.toString()), count)));
      row.value()
          .errors()
          .forEach((error, count) -> errors.add(new Row<>(api.add("error", error.name()), count)));
    }
    out.counter(
        "kafka_network_requestmetrics_requests_total",
        "Completed requests.",
        versions,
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
}
