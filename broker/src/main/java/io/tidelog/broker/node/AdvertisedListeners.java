package io.tidelog.broker.node;

import io.tidelog.config.NotYetAvailableException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Applies Kafka's rules for {@code advertised.listeners}. */
final class AdvertisedListeners {
  private static final String SETTING = "advertised.listeners";

  private AdvertisedListeners() {}

  /**
   * The address to advertise, by listener name. Port 0 stands for the bound port. A listener
   * without an entry advertises the address that each client connects to.
   *
   * @param value the setting's text, for errors
   */
  static Map<String, InetSocketAddress> resolve(
      String value, List<Listener> advertised, List<Listener> listeners) {
    Map<String, InetSocketAddress> byName = new HashMap<>();
    Set<String> names = new HashSet<>();
    for (Listener listener : listeners) {
      names.add(listener.name());
      // A TLS client compares the advertised host with the certificate, so a name must stay a name.
      if (isHostName(listener.address().getHostString())) {
        byName.put(listener.name(), listener.address());
      }
    }
    for (Listener listener : advertised) {
      String host = listener.address().getHostString();
      if (!names.contains(listener.name())) {
        throw InvalidSetting.of(
            SETTING, value, "listener " + listener.name() + " is not in listeners; add it there");
      }
      if (host.equals("0.0.0.0")) {
        throw InvalidSetting.of(
            SETTING, value, "expected a host that clients can connect to, not 0.0.0.0");
      }
      byName.put(
          listener.name(),
          InetSocketAddress.createUnresolved(
              host.isEmpty() ? localHostName(value) : host, listener.address().getPort()));
    }
    return Map.copyOf(byName);
  }

  static boolean isHostName(String host) {
    for (int i = 0; i < host.length(); i++) {
      if (Character.isLetter(host.charAt(i))) {
        return host.indexOf(':') < 0;
      }
    }
    return false;
  }

  static String localHostName(String value) {
    try {
      return InetAddress.getLocalHost().getCanonicalHostName();
    } catch (UnknownHostException e) {
      throw InvalidSetting.withCause(
          InvalidSetting.of(
              SETTING,
              value,
              "an empty host means this machine's name, which does not resolve (%s); write a host"
                  .formatted(e.getMessage())),
          new NotYetAvailableException(e.toString(), e));
    }
  }
}
