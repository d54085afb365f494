package io.tidelog.embedded.isolated;

import java.util.Collection;
import java.util.Objects;

/** Finds Kafka's enum constants by the names that users write, in any case and style. */
final class Names {
  private Names() {}

  /**
   * @param what what the constants are, for the message
   * @throws IllegalArgumentException with the accepted names, if none matches
   */
  static <E extends Enum<E>> E find(String what, String name, Collection<E> accepted) {
    String wanted = Objects.requireNonNull(name, what).replace("_", "");
    for (E constant : accepted) {
      if (constant.name().replace("_", "").equalsIgnoreCase(wanted)) {
        return constant;
      }
    }
    throw new IllegalArgumentException(
        "Unknown " + what + " \"" + name + "\": expected one of " + accepted + ".");
  }
}
