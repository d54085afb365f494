package io.tidelog.log;

import java.io.IOException;

/** A log was truncated or lost segments during a rewrite, so the prepared output is invalid. */
public final class LogChangedException extends IOException {
  private static final long serialVersionUID = 1L;

  public LogChangedException(String message) {
    super(message);
  }
}
