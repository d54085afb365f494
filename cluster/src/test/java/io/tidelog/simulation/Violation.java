package io.tidelog.simulation;

/** A broken guarantee, or an exception that nothing in the broker handled. */
final class Violation extends AssertionError {
  private static final long serialVersionUID = 1L;

  Violation(String message, Throwable cause) {
    super(message, cause);
  }
}
