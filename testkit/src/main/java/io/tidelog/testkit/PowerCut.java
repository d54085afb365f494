package io.tidelog.testkit;

/**
 * Thrown by every call to a {@link SimDisk} after a power cut. It is an error rather than an
 * exception, so that code which handles disk failures does not catch it.
 */
public final class PowerCut extends Error {
  private static final long serialVersionUID = 1L;

  PowerCut(String message) {
    super(message);
  }
}
