package io.tidelog.broker;

import io.tidelog.config.Printable;

/**
 * A setting has an invalid value, or asks for something that is not supported. The message is one
 * line with the name, the value and what to do.
 */
public final class InvalidSettingException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private final StartupError error;

  InvalidSettingException(StartupError error, String message) {
    super(message);
    this.error = error;
  }

  /**
   * @param problem what is wrong with the value, such as "expected true or false"
   */
  static InvalidSettingException of(String name, String value, String problem) {
    return new InvalidSettingException(
        StartupError.INVALID_SETTING,
        "Invalid value \"" + Printable.of(value) + "\" for " + name + ": " + problem);
  }

  /** The kind of error. Unlike the message, it is stable between releases. */
  public StartupError error() {
    return error;
  }
}
