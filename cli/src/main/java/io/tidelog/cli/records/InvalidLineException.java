package io.tidelog.cli.records;

/** A line of input is not in the expected format. */
final class InvalidLineException extends Exception {
  private static final long serialVersionUID = 1L;

  private final boolean concernsAll;

  InvalidLineException(String problem) {
    this(problem, false);
  }

  private InvalidLineException(String problem, boolean concernsAll) {
    super(problem);
    this.concernsAll = concernsAll;
  }

  /** A problem of the input as a whole, such as its encoding: earlier lines are in doubt too. */
  static InvalidLineException ofWholeInput(String problem) {
    return new InvalidLineException(problem, true);
  }

  boolean concernsAll() {
    return concernsAll;
  }

  /** The same problem, with its place in front. */
  InvalidLineException at(String place) {
    return new InvalidLineException(place + " " + getMessage(), concernsAll);
  }
}
