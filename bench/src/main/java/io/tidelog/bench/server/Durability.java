package io.tidelog.bench.server;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** The values of {@code tidelog.durability}. */
@NullMarked
public enum Durability {
  FSYNC,
  PAGE_CACHE;

  /** Removes the modes from the words of a command line, and returns them. */
  public static List<Durability> takeFrom(List<String> words, List<Durability> ifNone) {
    List<Durability> named = new ArrayList<>();
    for (Durability mode : values()) {
      if (words.remove(mode.label())) {
        named.add(mode);
      }
    }
    return named.isEmpty() ? ifNone : named;
  }

  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** The argument of {@code serve --set}. */
  public String setting() {
    return "tidelog.durability=" + label();
  }
}
