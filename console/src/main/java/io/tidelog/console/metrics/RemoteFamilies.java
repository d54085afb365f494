package io.tidelog.console.metrics;

import io.tidelog.console.metrics.Exposition.Row;
import io.tidelog.metrics.RemoteProbe;
import io.tidelog.metrics.RemoteProbe.Counters;
import io.tidelog.metrics.RemoteProbe.Uploads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/** Kafka's metrics of tiered storage, under the names of Strimzi, by topic and in total. */
final class RemoteFamilies {
  private static final String PREFIX = "kafka_server_brokertopicmetrics_";

  private final Exposition out;
  private final List<Row<List<Counters>>> counters;
  private final List<Row<List<Uploads>>> uploads;

  private RemoteFamilies(Exposition out, RemoteProbe remote) {
    this.out = out;
    this.counters =
        withTotal(
            remote.counters().entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, one -> List.of(one.getValue()))));
    this.uploads =
        withTotal(remote.uploads().stream().collect(Collectors.groupingBy(Uploads::topic)));
  }

  static void write(Exposition out, RemoteProbe remote) throws IOException {
    out.gauge(
        "tidelog_remote_store_failing",
        "1 while the remote store cannot be used.",
        remote.storeError() == null ? 0 : 1);
    new RemoteFamilies(out, remote).write();
  }

  private void write() throws IOException {
    counter(
        "remotecopybytes_total",
        "Bytes of the segments that were uploaded.",
        one -> one.copyBytes.doubleValue());
    counter(
        "remotecopyrequests_total", "Uploads of a segment.", one -> one.copyRequests.doubleValue());
    counter("remotecopyerrors_total", "Uploads that failed.", one -> one.copyErrors.doubleValue());
    counter(
        "remotefetchbytes_total",
        "Bytes that fetches read from remote segments.",
        one -> one.fetchBytes.doubleValue());
    counter(
        "remotefetchrequests_total",
        "Reads of remote segments.",
        one -> one.fetchRequests.doubleValue());
    counter(
        "remotefetcherrors_total",
        "Remote reads that failed.",
        one -> one.fetchErrors.doubleValue());
    counter(
        "remotedeleterequests_total",
        "Deletions of a remote segment.",
        one -> one.deleteRequests.doubleValue());
    counter(
        "remotedeleteerrors_total",
        "Deletions that failed.",
        one -> one.deleteErrors.doubleValue());
    counter(
        "buildremotelogauxstaterequests_total",
        "Times that a replica took its producer state and epochs from the store.",
        one -> one.buildAuxStateRequests.doubleValue());
    counter(
        "buildremotelogauxstateerrors_total",
        "Times that a replica failed to take its state from the store.",
        one -> one.buildAuxStateErrors.doubleValue());
    gauge(
        "remotecopylagbytes",
        "Bytes of the segments that are due for upload.",
        Uploads::copyLagBytes);
    gauge("remotecopylagsegments", "Segments that are due for upload.", Uploads::copyLagSegments);
    gauge(
        "remotedeletelagbytes",
        "Bytes of the remote segments that are due for deletion.",
        Uploads::deleteLagBytes);
    gauge(
        "remotedeletelagsegments",
        "Remote segments that are due for deletion.",
        Uploads::deleteLagSegments);
    gauge("remotelogsizebytes", "Bytes of the remote segments.", Uploads::sizeBytes);
    gauge("remotelogmetadatacount", "Remote segments.", Uploads::segments);
    gauge(
        "remotelogsizecomputationtime",
        "Milliseconds that the last computation of the remote size took.",
        Uploads::sizeComputationMs);
    out.gauge(
        "tidelog_remote_upload_wait_seconds",
        "The longest time for which a partition has had a segment due and finished no upload.",
        uploads,
        all ->
            (double) all.stream().mapToLong(Uploads::waitingMs).max().orElse(0)
                / Exposition.MS_PER_SECOND);
  }

  private static <T> List<Row<List<T>>> withTotal(Map<String, List<T>> byTopic) {
    List<Row<List<T>>> rows = new ArrayList<>();
    rows.add(new Row<>(Labels.EMPTY, byTopic.values().stream().flatMap(List::stream).toList()));
    new TreeMap<>(byTopic)
        .forEach((topic, all) -> rows.add(new Row<>(Labels.of("topic", topic), all)));
    return rows;
  }

  private void counter(String name, String help, ToDoubleFunction<Counters> value)
      throws IOException {
    out.counter(PREFIX + name, help, counters, all -> all.stream().mapToDouble(value).sum());
  }

  private void gauge(String name, String help, ToDoubleFunction<Uploads> value) throws IOException {
    out.gauge(PREFIX + name, help, uploads, all -> all.stream().mapToDouble(value).sum());
  }
}
