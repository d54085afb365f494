package io.tidelog.config;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.network.ListenerName;

/**
 * The broker configs that limit connections. An invalid value counts as not set and is listed in
 * {@link #problems}. Immutable.
 */
public final class ConnectionLimits {
  public static final int UNLIMITED = Integer.MAX_VALUE;
  public static final String OVERRIDES = "max.connections.per.ip.overrides";

  private static final String MAX = "max.connections";
  private static final String RATE = "max.connection.creation.rate";
  private static final String PER_IP = "max.connections.per.ip";
  private static final String LISTENER_PREFIX = "listener.name.";

  private final Map<String, Integer> numbers = new HashMap<>();
  private final Map<String, Integer> overrides = new HashMap<>();
  private final List<String> problems = new ArrayList<>();

  /**
   * @param values broker configs by name, without defaults
   */
  public ConnectionLimits(Map<String, String> values) {
    for (Map.Entry<String, String> entry : values.entrySet()) {
      String name = entry.getKey();
      if (name.equals(OVERRIDES)) {
        parseOverrides(entry.getValue());
      } else if (name.equals(MAX) || isListenerOverride(name, MAX)) {
        parseNumber(name, entry.getValue(), 1);
      } else if (name.equals(PER_IP) || name.equals(RATE) || isListenerOverride(name, RATE)) {
        parseNumber(name, entry.getValue(), 0);
      }
    }
    if (maxPerAddress() == 0 && overrides.isEmpty()) {
      numbers.remove(PER_IP);
      problems.add(
          PER_IP + "=0 would reject every client. List the allowed hosts in " + OVERRIDES + ".");
    }
  }

  /** Whether this is one of the limits under the prefix of a listener. */
  public static boolean isListenerOverride(String name) {
    return isListenerOverride(name, MAX) || isListenerOverride(name, RATE);
  }

  private static boolean isListenerOverride(String name, String config) {
    return name.startsWith(LISTENER_PREFIX) && name.endsWith("." + config);
  }

  private void parseNumber(String name, String value, int min) {
    int number = count(value);
    if (number < min) {
      invalid(name, value, "a whole number from " + min + " to " + UNLIMITED);
    } else {
      numbers.put(name, number);
    }
  }

  private void parseOverrides(String value) {
    for (String item : value.split(",", -1)) {
      int colon = item.lastIndexOf(':');
      String host = item.substring(0, Math.max(0, colon)).trim();
      int count = count(item.substring(colon + 1));
      if (!host.isEmpty() && count >= 0) {
        overrides.put(host, count);
      } else if (!item.isBlank()) {
        invalid(OVERRIDES, item.trim(), "host:count, such as 192.0.2.7:100");
      }
    }
  }

  /** Negative if the text is not a count. */
  private static int count(String text) {
    try {
      return Integer.parseInt(text.trim());
    } catch (NumberFormatException notANumber) {
      return -1;
    }
  }

  private void invalid(String name, String value, String expected) {
    problems.add("Invalid value \"" + value + "\" for " + name + ": expected " + expected);
  }

  /**
   * Validates limits that an operator gives. It looks up host names, so it can block.
   *
   * @throws IllegalArgumentException if a value is invalid or a host has no address
   */
  public void check() {
    if (!problems.isEmpty()) {
      throw new IllegalArgumentException(problems.get(0));
    }
    for (String host : overrides.keySet()) {
      try {
        InetAddress unused = InetAddress.getByName(host);
      } catch (UnknownHostException e) {
        // A misspelled host in a deny list must not go unnoticed.
        throw NotYetAvailableException.ofHost(
            host, "Host " + host + " in " + OVERRIDES + " has no address.");
      }
    }
  }

  /** One message for each invalid value. */
  public List<String> problems() {
    return List.copyOf(problems);
  }

  /** Open connections of the broker. */
  public int max() {
    return numbers.getOrDefault(MAX, UNLIMITED);
  }

  /** Open connections of one listener. */
  public int max(String listener) {
    return numbers.getOrDefault(new ListenerName(listener).configPrefix() + MAX, max());
  }

  /** The highest limit that is set for the broker or a listener; 0 if none is set. */
  public int largestMax() {
    int largest = 0;
    for (Map.Entry<String, Integer> number : numbers.entrySet()) {
      if (number.getKey().endsWith(MAX) && number.getValue() != UNLIMITED) {
        largest = Math.max(largest, number.getValue());
      }
    }
    return largest;
  }

  /** New connections per second of the broker. */
  public int rate() {
    return numbers.getOrDefault(RATE, UNLIMITED);
  }

  /** New connections per second of one listener. */
  public int rate(String listener) {
    return numbers.getOrDefault(new ListenerName(listener).configPrefix() + RATE, rate());
  }

  /** Open connections of an address that has no override. */
  public int maxPerAddress() {
    return numbers.getOrDefault(PER_IP, UNLIMITED);
  }

  /** Open connections by host name or address. */
  public Map<String, Integer> overrides() {
    return Map.copyOf(overrides);
  }

  /** Whether both set the same limits and have the same problems. */
  public boolean isSameAs(ConnectionLimits other) {
    return numbers.equals(other.numbers)
        && overrides.equals(other.overrides)
        && problems.equals(other.problems);
  }
}
