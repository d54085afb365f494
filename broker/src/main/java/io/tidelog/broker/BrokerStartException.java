package io.tidelog.broker;

import java.io.IOException;

/**
 * A broker could not start. The message is one line that names the file, directory or address and
 * says what to do. Nothing is left running or locked.
 */
public final class BrokerStartException extends IOException {
  private static final long serialVersionUID = 1L;

  private final StartupError error;

  private BrokerStartException(StartupError error, String message) {
    super(message);
    this.error = error;
  }

  public static BrokerStartException of(StartupError error, String message) {
    return new BrokerStartException(error, message);
  }

  /** The kind of error. Unlike the message, it is stable between releases. */
  public StartupError error() {
    return error;
  }
}
