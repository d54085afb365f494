package io.tidelog.console.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.metrics.Distribution;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * Streams metric families in Prometheus's text format, version 0.0.4. Names and help texts are
 * constants that need no escaping.
 */
final class TextExposition implements Exposition {
  static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  private static final int BUFFER_BYTES = 32 << 10;
  private static final List<String> BOUNDS_SECONDS =
      IntStream.range(0, Distribution.BUCKETS).mapToObj(TextExposition::boundOf).toList();

  private final OutputStream target;
  private final Predicate<String> showsTopic;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private int length;

  /**
   * @param showsTopic the series of other topics are left out
   */
  TextExposition(OutputStream target, Predicate<String> showsTopic) {
    this.target = target;
    this.showsTopic = showsTopic;
  }

  private static String boundOf(int bucket) {
    double nanos = Distribution.upperBoundNanos(bucket);
    return Double.isInfinite(nanos)
        ? "+Inf"
        : BigDecimal.valueOf((long) nanos, 9).stripTrailingZeros().toPlainString();
  }

  @Override
  public <T> void gauge(String name, String help, List<Row<T>> rows, ToDoubleFunction<T> value)
      throws IOException {
    if (!rows.isEmpty()) {
      head(name, "gauge", help);
      samples(name, rows, value);
    }
  }

  @Override
  public <T> void counter(String name, String help, List<Row<T>> rows, ToDoubleFunction<T> value)
      throws IOException {
    if (!rows.isEmpty()) {
      head(name, "counter", help);
      samples(name, rows, value);
    }
  }

  /** A summary without quantiles. */
  <T> void summary(
      String name,
      String help,
      List<Row<T>> rows,
      ToDoubleFunction<T> count,
      ToDoubleFunction<T> sum)
      throws IOException {
    if (!rows.isEmpty()) {
      head(name, "summary", help);
      for (Row<T> row : rows) {
        totals(
            name, row.labels(), count.applyAsDouble(row.value()), sum.applyAsDouble(row.value()));
      }
    }
  }

  @Override
  public <T> void histogram(
      String name, String help, List<Row<T>> rows, Function<T, Distribution> value)
      throws IOException {
    if (rows.isEmpty()) {
      return;
    }
    head(name, "histogram", help);
    byte[] bucket = (name + "_bucket").getBytes(UTF_8);
    for (Row<T> row : rows) {
      Distribution durations = value.apply(row.value());
      double count = 0;
      for (int i = 0; i < Distribution.BUCKETS; i++) {
        count += durations.countIn(i);
        sample(bucket, row.labels().add("le", BOUNDS_SECONDS.get(i)), count);
      }
      totals(name, row.labels(), count, durations.sumNanos() / NANOS_PER_SECOND);
    }
  }

  /** Writes what is buffered. */
  void flush() throws IOException {
    target.write(buffer, 0, length);
    length = 0;
  }

  private void head(String name, String type, String help) throws IOException {
    put(("# HELP " + name + " " + help + "\n# TYPE " + name + " " + type + "\n").getBytes(UTF_8));
  }

  private void totals(String name, Labels labels, double count, double sum) throws IOException {
    sample((name + "_count").getBytes(UTF_8), labels, count);
    sample((name + "_sum").getBytes(UTF_8), labels, sum);
  }

  private <T> void samples(String name, List<Row<T>> rows, ToDoubleFunction<T> value)
      throws IOException {
    byte[] encoded = name.getBytes(UTF_8);
    for (Row<T> row : rows) {
      sample(encoded, row.labels(), value.applyAsDouble(row.value()));
    }
  }

  private void sample(byte[] name, Labels labels, double value) throws IOException {
    if (labels.topic() != null && !showsTopic.test(labels.topic())) {
      return;
    }
    put(name);
    if (!labels.isEmpty()) {
      put('{');
      put(labels.text());
      put('}');
    }
    put(' ');
    long whole = (long) value;
    String text = (double) whole == value ? Long.toString(whole) : Double.toString(value);
    put((value == Double.POSITIVE_INFINITY ? "+Inf" : text).getBytes(UTF_8));
    put('\n');
  }

  private void put(char ascii) throws IOException {
    if (length == buffer.length) {
      flush();
    }
    buffer[length++] = (byte) ascii;
  }

  private void put(byte[] bytes) throws IOException {
    if (bytes.length > buffer.length - length) {
      flush();
      target.write(bytes);
    } else {
      System.arraycopy(bytes, 0, buffer, length, bytes.length);
      length += bytes.length;
    }
  }
}
