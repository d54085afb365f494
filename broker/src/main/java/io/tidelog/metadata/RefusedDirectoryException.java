package io.tidelog.metadata;

import java.io.IOException;

/** The former name of {@link RejectedDirectoryException}, until all callers have switched. */
public abstract class RefusedDirectoryException extends IOException {
  private static final long serialVersionUID = 1L;

  RefusedDirectoryException(String message, Throwable cause) {
    super(message, cause);
  }
}
