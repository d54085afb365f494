package io.tidelog.config;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A setting names something that is missing now, such as a host while its name server is still
 * booting. The same setting may work later, so whoever starts the node should try again.
 */
@NullMarked
public final class NotYetAvailableException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  public NotYetAvailableException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** For a host that does not resolve. A malformed IP address never will. */
  public static IllegalArgumentException ofHost(String host, String message) {
    return host.matches("[\\w.-]+") && !host.matches("[0-9.]+")
        ? new NotYetAvailableException(message, null)
        : new IllegalArgumentException(message);
  }

  /** Whether the failure is one, or was caused by one. */
  public static boolean explains(@Nullable Throwable failure) {
    return failure != null
        && (failure instanceof NotYetAvailableException || explains(failure.getCause()));
  }
}
