package io.tidelog.broker.node;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where to listen, or what to advertise.
 *
 * @param name the listener's name, upper case
 * @param address host and port, unresolved; an empty host stands for all addresses of the machine
 */
public record Listener(String name, InetSocketAddress address) {
  private static final Pattern FORM =
      Pattern.compile("([A-Za-z0-9_.-]+)://(\\[[\\w:.%-]*]|[\\w:.%-]*):([0-9]{1,5})");

  private static final String EXPECTED =
      "expected a list of NAME://host:port, such as PLAINTEXT://127.0.0.1:9092";

  private static final int MAX_PORT = 65_535;

  // The generated methods would delay startup while the JVM generates their code.
  @Override
  public boolean equals(Object other) {
    return other instanceof Listener listener
        && name.equals(listener.name)
        && address.equals(listener.address);
  }

  @Override
  public int hashCode() {
    return 31 * name.hashCode() + address.hashCode();
  }

  /** Reads {@code NAME://HOST:PORT, …}; each name may come once. */
  public static List<Listener> parse(String setting, String value) {
    List<Listener> listeners = new ArrayList<>();
    Set<String> names = new HashSet<>();
    for (String text : value.split(",", -1)) {
      Matcher form = FORM.matcher(text.trim());
      if (!form.matches() || Integer.parseInt(form.group(3)) > MAX_PORT) {
        throw InvalidSetting.of(setting, value, EXPECTED);
      }
      String name = form.group(1).toUpperCase(Locale.ROOT);
      if (!names.add(name)) {
        throw InvalidSetting.of(setting, value, "expected each listener name once");
      }
      listeners.add(
          new Listener(
              name,
              InetSocketAddress.createUnresolved(
                  withoutBrackets(form.group(2)), Integer.parseInt(form.group(3)))));
    }
    return listeners;
  }

  /** The names in {@code NAME://HOST:PORT, …}, whether or not the addresses are valid. */
  public static List<String> names(String value) {
    List<String> names = new ArrayList<>();
    for (String text : value.split(",", -1)) {
      names.add(text.split(":", -1)[0].trim().toUpperCase(Locale.ROOT));
    }
    return names;
  }

  /** Reads {@code NAME:PROTOCOL, …}, the security protocol of each listener. */
  static Map<String, String> parseProtocols(String setting, String value) {
    Map<String, String> protocols = new HashMap<>();
    for (String text : value.split(",", -1)) {
      String[] pair = text.trim().split(":", -1);
      if (pair.length == 2) {
        protocols.put(
            pair[0].trim().toUpperCase(Locale.ROOT), pair[1].trim().toUpperCase(Locale.ROOT));
      } else if (!text.isBlank()) {
        throw InvalidSetting.of(
            setting, value, "expected a list of NAME:PROTOCOL, such as INTERNAL:PLAINTEXT");
      }
    }
    return protocols;
  }

  /** The address to listen on. */
  InetSocketAddress toBind() {
    String host = address.getHostString();
    return host.isEmpty()
        ? new InetSocketAddress(address.getPort())
        : new InetSocketAddress(host, address.getPort());
  }

  /** Whether a connection to this address would reach this listener. It resolves names. */
  boolean accepts(InetSocketAddress other) {
    if (other.getPort() != address.getPort()) {
      return false;
    }
    InetAddress bound = toBind().getAddress();
    return bound != null
        && (bound.isAnyLocalAddress()
            ? isThisMachine(other.getHostString())
            : bound.equals(new InetSocketAddress(other.getHostString(), 0).getAddress()));
  }

  /** Whether the host resolves, and only to addresses of this machine. */
  static boolean isThisMachine(String host) {
    try {
      for (InetAddress each : InetAddress.getAllByName(host)) {
        if (!each.isLoopbackAddress() && NetworkInterface.getByInetAddress(each) == null) {
          return false;
        }
      }
      return true;
    } catch (IOException unresolved) {
      return false;
    }
  }

  private static String withoutBrackets(String host) {
    return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
  }

  static String hostAndPort(InetSocketAddress address) {
    String host = address.getHostString();
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + address.getPort();
  }
}
