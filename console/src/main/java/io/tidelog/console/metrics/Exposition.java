package io.tidelog.console.metrics;

import io.tidelog.metrics.Distribution;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/** Receives metric families under their Prometheus names. A family without rows is left out. */
interface Exposition {
  double NANOS_PER_SECOND = 1e9;
  double MS_PER_SECOND = 1e3;

  /** One value of a row type, with the labels that all its families share. */
  record Row<T>(Labels labels, T value) {}

  static <T> List<Row<T>> rows(List<T> values, Function<T, Labels> labels) {
    return values.stream().map(value -> new Row<>(labels.apply(value), value)).toList();
  }

  default void gauge(String name, String help, double value) throws IOException {
    gauge(name, help, List.of(new Row<>(Labels.EMPTY, value)), Double::doubleValue);
  }

  <T> void gauge(String name, String help, List<Row<T>> rows, ToDoubleFunction<T> value)
      throws IOException;

  default void counter(String name, String help, double value) throws IOException {
    counter(name, help, List.of(new Row<>(Labels.EMPTY, value)), Double::doubleValue);
  }

  <T> void counter(String name, String help, List<Row<T>> rows, ToDoubleFunction<T> value)
      throws IOException;

  /** A histogram in seconds. */
  <T> void histogram(String name, String help, List<Row<T>> rows, Function<T, Distribution> value)
      throws IOException;
}
