package io.tidelog.http.access;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.config.NotYetAvailableException;
import io.tidelog.config.Printable;
import io.tidelog.net.ListenException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.common.network.ListenerName;

/**
 * What all HTTP addresses of a broker read from its settings: hosts, and the listeners' security.
 */
public final class HttpSettings {
  private static final String HOSTS = "tidelog.console.hosts";
  public static final String CLIENT_AUTH = "ssl.client.auth";
  private static final int MAX_PORT = 65_535;

  private final BrokerSettings broker;
  private final Map<String, String> values;
  private final Map<String, String> protocols;

  public HttpSettings(BrokerSettings broker) {
    this.broker = broker;
    values = broker.explicit();
    protocols = BrokerInternals.protocolsOf(broker);
  }

  /** By listener name; empty for a node without the broker role. */
  public Map<String, String> protocols() {
    return protocols;
  }

  /**
   * Parses and resolves HOST:PORT. An empty host means all interfaces, as in {@code listeners}.
   *
   * @param name of the setting or option
   */
  public static InetSocketAddress parseAddress(String name, String text) {
    int colon = text.lastIndexOf(':');
    String host = text.substring(0, Math.max(0, colon));
    String port = text.substring(colon + 1);
    if (colon < 0
        || !host.matches("\\[[\\w:.%-]+]|[\\w.-]*")
        || !port.matches("[0-9]{1,5}")
        || Integer.parseInt(port) > MAX_PORT) {
      throw invalid(name, text, "expected HOST:PORT, such as 127.0.0.1:9080");
    }
    InetSocketAddress address =
        host.isEmpty()
            ? new InetSocketAddress(Integer.parseInt(port))
            : new InetSocketAddress(host, Integer.parseInt(port));
    if (address.isUnresolved()) {
      throw NotYetAvailableException.ofHost(
          host, describe(name, text, "the host name cannot be resolved"));
    }
    return address;
  }

  public static void requireFree(InetSocketAddress address, String what) throws IOException {
    if (address != null) {
      try (SocketChannel probe = SocketChannel.open()) {
        probe.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(address);
      } catch (IOException e) {
        throw cannotStart(what, ListenException.of(address, e));
      }
    }
  }

  public static IOException cannotStart(String what, ListenException cause) {
    return new IOException("The " + what + " cannot be served. " + cause.getMessage(), cause);
  }

  /** Without a choice, an address asks as much of its users as the strictest listener does. */
  public String chooseListener(String setting) {
    String named = text(setting).toUpperCase(Locale.ROOT);
    if (!named.isEmpty()) {
      if (!protocols.containsKey(named)) {
        throw invalid(
            setting, text(setting), "expected one of " + String.join(", ", protocols.keySet()));
      }
      return named;
    }
    String strictest = null;
    for (String name : protocols.keySet()) {
      if (strictest == null || rank(name) > rank(strictest)) {
        strictest = name;
      }
    }
    return strictest;
  }

  private int rank(String name) {
    if (!mechanismsOf(name).isEmpty()) {
      return protocols.get(name).equals("SASL_SSL") ? 3 : 2;
    }
    return authenticatesOtherwise(name) ? 1 : 0;
  }

  public boolean authenticatesOtherwise(String name) {
    String protocol = protocols.get(name);
    return protocol.startsWith("SASL")
        || (protocol.equals("SSL")
            && (ofListener(name, CLIENT_AUTH).equalsIgnoreCase("required")
                || !ofListener(name, "principal.builder.class").isEmpty()));
  }

  public List<String> mechanismsOf(String name) {
    List<String> mechanisms = new ArrayList<>();
    if (protocols.get(name).startsWith("SASL")) {
      for (String mechanism : items(ofListener(name, "sasl.enabled.mechanisms"))) {
        if (SaslLogin.supports(mechanism)) {
          mechanisms.add(mechanism);
        }
      }
    }
    return mechanisms;
  }

  /** The names under which this address may be reached, besides loopback. */
  public List<String> hostsOf(InetSocketAddress address) {
    List<String> hosts = new ArrayList<>(items(text(HOSTS)));
    hosts.add(address.getHostString());
    if (!isLoopback(address)) {
      hosts.addAll(BrokerInternals.advertisedHostsOf(broker));
    }
    return hosts;
  }

  public static boolean isLoopback(InetSocketAddress address) {
    return address.getAddress().isLoopbackAddress();
  }

  public String text(String name) {
    return values.getOrDefault(name, "");
  }

  private String ofListener(String name, String setting) {
    return values.getOrDefault(new ListenerName(name).configPrefix() + setting, text(setting));
  }

  public static List<String> items(String list) {
    return list.isEmpty() ? List.of() : List.of(list.split("\\s*,\\s*"));
  }

  public static IllegalArgumentException invalid(String name, String value, String problem) {
    return new IllegalArgumentException(describe(name, value, problem));
  }

  private static String describe(String name, String value, String problem) {
    return "Invalid value \"" + Printable.of(value) + "\" for " + name + ": " + problem;
  }
}
