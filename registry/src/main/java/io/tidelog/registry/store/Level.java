package io.tidelog.registry.store;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Stream;

/** A compatibility level: which earlier versions a new schema must read, or be read by. */
public enum Level {
  NONE,
  BACKWARD,
  BACKWARD_TRANSITIVE,
  FORWARD,
  FORWARD_TRANSITIVE,
  FULL,
  FULL_TRANSITIVE;

  public static Level of(String name) {
    return Stream.of(values())
        .filter(level -> level.name().equalsIgnoreCase(name))
        .findFirst()
        .orElseThrow(() ->
            new RegistryException(
                RegistryException.INVALID_LEVEL,
                "Invalid compatibility level. Valid values are "
                    + Arrays.toString(values()).toLowerCase(Locale.ROOT)));
  }

  boolean readsOld() {
    return name().startsWith("BACKWARD") || name().startsWith("FULL");
  }

  boolean isReadByOld() {
    return name().startsWith("FORWARD") || name().startsWith("FULL");
  }

  boolean isTransitive() {
    return name().endsWith("TRANSITIVE");
  }
}
