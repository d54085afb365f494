package io.tidelog.disk;

/**
 * An attempt gave up because it could take long. It changed nothing, and its caller repeats it on a
 * thread that may wait. This is control flow, so it has no stack trace.
 */
public final class WouldBlockException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public WouldBlockException() {
    super("The operation could take long and must be repeated on a worker", null, false, false);
  }
}
