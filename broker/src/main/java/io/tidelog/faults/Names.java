package io.tidelog.faults;

import io.tidelog.storage.text.Suggestion;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/** Finds Kafka's enum constants by the names that users write, in any case and style. */
public final class Names {
  private static final int NEAREST = 3;

  private Names() {}

  /**
   * @param what what the constants are, for the message
   * @throws IllegalArgumentException with the accepted names, if none matches
   */
  public static <E extends Enum<E>> E find(String what, String name, Collection<E> accepted) {
    String wanted = Objects.requireNonNull(name, what).replace("_", "");
    for (E constant : accepted) {
      if (constant.name().replace("_", "").equalsIgnoreCase(wanted)) {
        return constant;
      }
    }
    List<E> nearest =
        accepted.stream()
            .sorted(Comparator.comparingInt(constant -> distance(wanted, constant)))
            .limit(NEAREST)
            .toList();
    throw new IllegalArgumentException(
        "Unknown %s \"%s\": the nearest names are %s. Expected one of %s."
            .formatted(what, name, nearest, accepted));
  }

  private static int distance(String wanted, Enum<?> constant) {
    String name = constant.name().replace("_", "");
    String part = wanted.toUpperCase(Locale.ROOT);
    return name.contains(part) ? 0 : Suggestion.edits(part, name);
  }
}
