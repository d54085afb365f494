package io.tidelog.broker.node;

import io.tidelog.broker.InvalidSettingException;
import io.tidelog.broker.StartupError;
import io.tidelog.config.Printable;
import io.tidelog.config.ServerSettings;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What an {@link InvalidSettingException} reports. The factories word its message. */
@NullMarked
public record InvalidSetting(StartupError error, @Nullable String message) {
  public static InvalidSettingException of(StartupError error, @Nullable String message) {
    return new InvalidSettingException(new InvalidSetting(error, message));
  }

  static InvalidSettingException of(IllegalArgumentException cause) {
    return withCause(of(StartupError.INVALID_SETTING, cause.getMessage()), cause);
  }

  /**
   * @param problem what is wrong with the value, such as "expected true or false"
   */
  static InvalidSettingException of(String name, String value, @Nullable String problem) {
    return of(
        StartupError.INVALID_SETTING,
        "Invalid value \"" + Printable.of(value) + "\" for " + name + ": " + problem);
  }

  /** Says so if the value is the default, which the user would not find in the settings. */
  static InvalidSettingException of(ServerSettings settings, String name, String problem) {
    return settings.explicit().containsKey(name)
        ? of(name, settings.text(name), problem)
        : of(StartupError.INVALID_SETTING, name + " is not set: " + problem);
  }

  public static InvalidSettingException withCause(
      InvalidSettingException failure, Exception cause) {
    failure.initCause(cause);
    return failure;
  }
}
