package io.tidelog.storage.text;

import java.util.Collection;
import java.util.Locale;
import java.util.stream.Collectors;

/** Writes a noun in the singular or the plural. */
public final class Plural {
  private Plural() {}

  /** Such as "1 record" or "2000 records". */
  public static String count(long number, String noun) {
    return number + " " + form(number, noun);
  }

  /** Such as "2,000 records". */
  public static String grouped(long number, String noun) {
    return String.format(Locale.ROOT, "%,d %s", number, form(number, noun));
  }

  /** Such as "broker 2" or "brokers 2, 3". */
  public static String named(String noun, Collection<?> names) {
    return names.stream()
        .map(String::valueOf)
        .collect(Collectors.joining(", ", form(names.size(), noun) + " ", ""));
  }

  private static String form(long number, String noun) {
    return number == 1 ? noun : noun + (noun.endsWith("ch") ? "es" : "s");
  }
}
