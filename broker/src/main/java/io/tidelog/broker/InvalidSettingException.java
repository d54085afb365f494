package io.tidelog.broker;

import io.tidelog.broker.node.InvalidSetting;

/**
 * A setting has an invalid value, or asks for something that is not supported. The message is one
 * line with the name, the value and what to do.
 */
public final class InvalidSettingException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private final StartupError error;

  /** Internal: only the broker creates this exception. */
  public InvalidSettingException(InvalidSetting invalid) {
    super(invalid.message());
    this.error = invalid.error();
  }

  /** The kind of error. Unlike the message, it is stable between releases. */
  public StartupError error() {
    return error;
  }
}
