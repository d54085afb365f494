package io.tidelog.console.metrics;

import io.prometheus.metrics.config.EscapingScheme;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Exemplars;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.tidelog.metrics.Distribution;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Writes metric families with Prometheus's text writer, which also escapes label values. Each
 * family is written at once, so that only one is in memory. A family without rows is left out.
 */
final class Exposition {
  static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";
  static final double NANOS_PER_SECOND = 1e9;
  static final double MS_PER_SECOND = 1e3;

  private static final String COUNTER_SUFFIX = "_total";
  private static final int BUFFER_BYTES = 32 << 10;

  /** One value of a row type, with the labels that all its families share. */
  record Row<T>(Labels labels, T value) {}

  private final PrometheusTextFormatWriter writer = PrometheusTextFormatWriter.create();
  private final Buffer buffer;

  Exposition(OutputStream target) {
    this.buffer = new Buffer(target);
  }

  static <T> List<Row<T>> rows(List<T> values, Function<T, Labels> labels) {
    return values.stream().map(value -> new Row<>(labels.apply(value), value)).toList();
  }

  void gauge(String name, String help, double value) throws IOException {
    gauge(name, help, List.of(new Row<>(Labels.EMPTY, value)), Double::doubleValue);
  }

  <T> void gauge(String name, String help, List<Row<T>> rows, ToDoubleFunction<T> value)
      throws IOException {
    List<GaugeDataPointSnapshot> points = new ArrayList<>(rows.size());
    for (Row<T> row : rows) {
      points.add(new GaugeDataPointSnapshot(value.applyAsDouble(row.value), row.labels, null));
    }
    write(new GaugeSnapshot(new MetricMetadata(name, help), points));
  }

  void counter(String name, String help, double value) throws IOException {
    counter(name, help, List.of(new Row<>(Labels.EMPTY, value)), Double::doubleValue);
  }

  /**
   * @param name ends in {@code _total}
   */
  <T> void counter(String name, String help, List<Row<T>> rows, ToDoubleFunction<T> value)
      throws IOException {
    List<CounterDataPointSnapshot> points = new ArrayList<>(rows.size());
    for (Row<T> row : rows) {
      points.add(new CounterDataPointSnapshot(value.applyAsDouble(row.value), row.labels, null, 0));
    }
    String stem = name.substring(0, name.lastIndexOf(COUNTER_SUFFIX));
    write(new CounterSnapshot(new MetricMetadata(stem, help), points));
  }

  /** A histogram in seconds. */
  <T> void histogram(String name, String help, List<Row<T>> rows, Function<T, Distribution> value)
      throws IOException {
    List<HistogramDataPointSnapshot> points = new ArrayList<>(rows.size());
    for (Row<T> row : rows) {
      Distribution durations = value.apply(row.value);
      double sumSeconds = durations.sumNanos() / NANOS_PER_SECOND;
      points.add(
          new HistogramDataPointSnapshot(
              buckets(durations), sumSeconds, row.labels, Exemplars.EMPTY, 0));
    }
    write(new HistogramSnapshot(new MetricMetadata(name, help), points));
  }

  private static ClassicHistogramBuckets buckets(Distribution durations) {
    double[] boundsSeconds = new double[Distribution.BUCKETS];
    long[] counts = new long[Distribution.BUCKETS];
    for (int i = 0; i < Distribution.BUCKETS; i++) {
      boundsSeconds[i] = Distribution.upperBoundNanos(i) / NANOS_PER_SECOND;
      counts[i] = durations.countIn(i);
    }
    return ClassicHistogramBuckets.of(boundsSeconds, counts);
  }

  void write(MetricSnapshot family) throws IOException {
    // The names are valid as they are, and this scheme spares the writer a copy of each series.
    writer.write(buffer, MetricSnapshots.of(family), EscapingScheme.ALLOW_UTF8);
  }

  void finish() throws IOException {
    buffer.finish();
  }

  /** The writer flushes after each family, which would cost a chunk and a system call each. */
  private static final class Buffer extends BufferedOutputStream {
    Buffer(OutputStream target) {
      super(target, BUFFER_BYTES);
    }

    @Override
    public void flush() {}

    void finish() throws IOException {
      super.flush();
    }
  }
}
