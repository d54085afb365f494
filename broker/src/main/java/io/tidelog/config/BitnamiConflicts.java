package io.tidelog.config;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Checks settings that {@code bitnami/kafka} would use, and that lose to other sources here. */
public final class BitnamiConflicts {
  private static final String OPEN = "PLAINTEXT";

  private record Endpoint(String name, String address, String protocol) {
    boolean replaces(Endpoint other) {
      return name.equals(other.name) || other.address.endsWith(address.replaceFirst(".*:", ":"));
    }
  }

  private BitnamiConflicts() {}

  /**
   * Compares the two outcomes.
   *
   * @throws IllegalArgumentException if the winning settings drop a login, TLS or authorization
   */
  public static void check(Map<String, String> losing, String origin, GivenSettings winning) {
    Map<String, String> ours = new HashMap<>(losing);
    ours.putAll(winning.values());
    Map<String, String> theirs = new HashMap<>(ours);
    theirs.putAll(losing);
    for (String name : losing.keySet()) {
      if (!theirs.get(name).strip().equalsIgnoreCase(ours.get(name).strip())
          && isWeaker(name, ours, theirs)) {
        throw new IllegalArgumentException(
            "%s and %s disagree on %s, and bitnami/kafka would use the first. Remove one of them, so that no protection is lost by accident."
                .formatted(origin, winning.origins().get(name), name));
      }
    }
  }

  private static boolean isWeaker(
      String name, Map<String, String> ours, Map<String, String> theirs) {
    return switch (name) {
      case "listeners", "listener.security.protocol.map" ->
          hasWeakerListener(listenersOf(ours), listenersOf(theirs));
      case "authorizer.class.name" -> ours.get(name).isBlank();
      case "allow.everyone.if.no.acl.found" -> Boolean.parseBoolean(ours.get(name).strip());
      default ->
          name.endsWith("ssl.client.auth") && theirs.get(name).strip().equalsIgnoreCase("required");
    };
  }

  /** A listener with a new name and port must be as strict as all their listeners. */
  private static boolean hasWeakerListener(List<Endpoint> ours, List<Endpoint> theirs) {
    for (Endpoint listener : ours) {
      // An open listener must keep its address, which may be a private one.
      boolean isOpenElsewhere =
          listener.protocol.equals(OPEN)
              && theirs.stream().noneMatch(other -> other.address.equals(listener.address));
      List<Endpoint> replaced = theirs.stream().filter(listener::replaces).toList();
      List<Endpoint> expected = replaced.isEmpty() || isOpenElsewhere ? theirs : replaced;
      if (!expected.stream().allMatch(other -> isAsStrict(listener.protocol, other.protocol))) {
        return true;
      }
    }
    return false;
  }

  /** SASL_SSL does not replace SSL, because it asks for no client certificate. */
  private static boolean isAsStrict(String ours, String theirs) {
    return ours.equals(theirs)
        || theirs.equals(OPEN)
        || (theirs.equals("SASL_PLAINTEXT") && ours.equals("SASL_SSL"));
  }

  private static List<Endpoint> listenersOf(Map<String, String> settings) {
    Map<String, String> mapped = pairs(settings.getOrDefault("listener.security.protocol.map", ""));
    List<Endpoint> listeners = new ArrayList<>();
    pairs(settings.getOrDefault("listeners", "PLAINTEXT://:9092"))
        .forEach((name, address) ->
            listeners.add(
                new Endpoint(
                    name,
                    address.replace("//0.0.0.0", "//"),
                    mapped.getOrDefault(name, name.matches("SSL|SASL_.*") ? name : OPEN))));
    return listeners;
  }

  /** The items of a list, divided at their first colon. */
  private static Map<String, String> pairs(String list) {
    Map<String, String> pairs = new HashMap<>();
    for (String item : ClusterSettings.items(list.replaceAll("\\s", "").toUpperCase(Locale.ROOT))) {
      pairs.put(item.replaceFirst(":.*", ""), item.substring(item.indexOf(':') + 1));
    }
    return pairs;
  }
}
