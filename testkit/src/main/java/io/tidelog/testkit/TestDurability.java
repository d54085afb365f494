package io.tidelog.testkit;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The durability of the brokers that the shared fixtures start. Most tests are not about it, and
 * get the page cache, which is faster and commits an append at once.
 */
@NullMarked
public final class TestDurability {
  public static final String NAME = "tidelog.durability";

  /** As the value of {@link #NAME}: the broker gets no such setting, and uses its own default. */
  public static final String UNSET = "unset";

  private TestDurability() {}

  /** A new map with these settings, and with the page cache unless they name a durability. */
  public static Map<String, String> applyTo(Map<String, String> settings) {
    Map<String, String> all = new HashMap<>(settings);
    all.putIfAbsent(NAME, "page-cache");
    all.remove(NAME, UNSET);
    return all;
  }
}
