package io.tidelog.bench.result;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** What one run of a load measured, by figure. */
public final class Sample {
  private final Map<String, Double> values = new LinkedHashMap<>();
  private final Map<String, Figure> figures = new LinkedHashMap<>();

  /** Adds a value. */
  public Sample with(Figure figure, double value) {
    values.put(figure.key(), value);
    figures.put(figure.key(), figure);
    return this;
  }

  /** Adds the values of another sample. */
  public Sample withAll(Sample other) {
    values.putAll(other.values);
    figures.putAll(other.figures);
    return this;
  }

  /** Its figures, in the order in which they were added. */
  public List<Figure> figures() {
    return List.copyOf(figures.values());
  }

  public boolean has(Figure figure) {
    return values.containsKey(figure.key());
  }

  /**
   * The value of a figure.
   *
   * @throws IllegalStateException if the load did not measure it
   */
  public double value(Figure figure) {
    Double value = values.get(figure.key());
    if (value == null) {
      throw new IllegalStateException("the load did not measure \"" + figure.key() + '"');
    }
    return value;
  }
}
