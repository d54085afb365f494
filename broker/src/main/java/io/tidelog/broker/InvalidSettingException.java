package io.tidelog.broker;

import io.tidelog.config.Printable;
import io.tidelog.config.ServerSettings;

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

  InvalidSettingException causedBy(IllegalArgumentException cause) {
    initCause(cause);
    return this;
  }

  static InvalidSettingException of(IllegalArgumentException cause) {
    return new InvalidSettingException(StartupError.INVALID_SETTING, cause.getMessage())
        .causedBy(cause);
  }

  /**
   * @param problem what is wrong with the value, such as "expected true or false"
   */
  static InvalidSettingException of(String name, String value, String problem) {
    return new InvalidSettingException(
        StartupError.INVALID_SETTING,
        "Invalid value \"" + Printable.of(value) + "\" for " + name + ": " + problem);
  }

  /** Says so if the value is the default, which the user would not find in the settings. */
  static InvalidSettingException of(ServerSettings settings, String name, String problem) {
    return settings.explicit().containsKey(name)
        ? of(name, settings.text(name), problem)
        : new InvalidSettingException(
            StartupError.INVALID_SETTING, name + " is not set: " + problem);
  }

  /** The kind of error. Unlike the message, it is stable between releases. */
  public StartupError error() {
    return error;
  }
}
