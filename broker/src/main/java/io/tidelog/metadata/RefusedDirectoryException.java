package io.tidelog.metadata;

import java.io.IOException;

/**
 * A data directory cannot be served here, and nothing in it was changed. The message is one
 * sentence that names what was found, and what to do.
 */
public final class RefusedDirectoryException extends IOException {
  private static final long serialVersionUID = 1L;

  public RefusedDirectoryException(String message) {
    super(message);
  }

  public RefusedDirectoryException(String message, Throwable cause) {
    super(message, cause);
  }
}
