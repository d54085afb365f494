package io.tidelog.bench.result;

/**
 * Something that a load measures, and what Tidelog's value divided by the other's is to be.
 *
 * @param name what it is called in a table
 * @param unit of a sample's value
 * @param against whose value it is divided by
 * @param goal which ratios are good enough
 */
public record Figure(String name, String unit, Against against, Goal goal) {
  /** Whose value Tidelog's is divided by. */
  public enum Against {
    KAFKA,
    /** Another program, which the row names. */
    TOOL,
    /** A bare loop around the same system calls. */
    FLOOR,
    /** Another checkout of Tidelog. */
    BASELINE,
    /** A bare loop that copies the bytes through a buffer. */
    COPY,
    /** The same cluster with fewer partitions. */
    FEWER
  }

  /**
   * Which ratios are good enough.
   *
   * @param least the smallest
   * @param most the largest
   * @param mostOwn the largest value of Tidelog, whatever that of the other
   */
  public record Goal(double least, double most, double mostOwn) {
    static final Goal NONE = new Goal(0, Double.POSITIVE_INFINITY);

    private Goal(double least, double most) {
      this(least, most, Double.POSITIVE_INFINITY);
    }

    /** How a table shows it. */
    String text(String unit) {
      if (Double.isFinite(mostOwn)) {
        return String.format("at most %.0f %s", mostOwn, unit);
      }
      if (least > 0) {
        return String.format("at least %.3g", least);
      }
      return Double.isInfinite(most) ? "" : String.format("at most %.3g", most);
    }

    boolean isMetBy(double ratio, double own) {
      return ratio >= least && ratio <= most && own <= mostOwn;
    }
  }

  /** What a sample calls it: name and unit. */
  public String key() {
    return name + ", " + unit;
  }

  /** The goal as a table shows it. */
  String target() {
    return goal.text(unit);
  }

  /** Whether a target was set. */
  public boolean hasTarget() {
    return !goal.equals(Goal.NONE);
  }

  /** A figure without a target, beside Kafka's. */
  public static Figure of(String name, String unit) {
    return new Figure(name, unit, Against.KAFKA, Goal.NONE);
  }

  /** The same, without a target. */
  public Figure withoutTarget() {
    return new Figure(name, unit, against, Goal.NONE);
  }

  /** The same, with a largest ratio. */
  public Figure atMost(double ratio) {
    return new Figure(name, unit, against, new Goal(0, ratio));
  }

  /** The same, with a largest value instead of a ratio. */
  public Figure valueAtMost(double value) {
    return new Figure(name, unit, against, new Goal(0, Double.POSITIVE_INFINITY, value));
  }

  /** The same, with a smallest ratio. */
  public Figure atLeast(double ratio) {
    return new Figure(name, unit, against, new Goal(ratio, Double.POSITIVE_INFINITY));
  }

  /** The same, beside the floor's. */
  public Figure besideFloor() {
    return new Figure(name, unit, Against.FLOOR, goal);
  }

  /** The same, beside a loop that copies. */
  public Figure besideCopy() {
    return new Figure(name, unit, Against.COPY, goal);
  }

  /** The same, beside the value with fewer partitions. */
  public Figure besideFewer() {
    return new Figure(name, unit, Against.FEWER, goal);
  }

  /** The same, compared with another checkout of Tidelog. */
  public Figure besideBaseline() {
    return new Figure(name, unit, Against.BASELINE, goal);
  }
}
