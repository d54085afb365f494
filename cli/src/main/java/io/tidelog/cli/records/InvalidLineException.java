package io.tidelog.cli.records;

/** A line of input is not in the expected format. */
final class InvalidLineException extends Exception {
  private static final long serialVersionUID = 1L;

  InvalidLineException(String problem) {
    super(problem);
  }
}
