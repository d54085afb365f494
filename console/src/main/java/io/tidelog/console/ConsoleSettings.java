package io.tidelog.console;

import io.tidelog.broker.BrokerInternals;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.config.FeatureSettings;
import io.tidelog.config.Printable;
import io.tidelog.console.access.SaslLogin;
import io.tidelog.console.records.Decoders;
import io.tidelog.console.registry.NodeRegistry;
import io.tidelog.net.ListenException;
import io.tidelog.schemas.registry.Level;
import io.tidelog.schemas.registry.RegistryException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The settings of a broker's HTTP addresses. They are checked before the broker starts, so that a
 * mistake changes no file.
 */
public final class ConsoleSettings {
  public static final String ADDRESS = "tidelog.console.address";
  public static final String WRITABLE = "tidelog.console.writable";
  public static final String METRICS_ADDRESS = "tidelog.metrics.address";
  public static final String DEFAULT_ADDRESS = "127.0.0.1:9080";

  public static final String REGISTRY_ADDRESS = FeatureSettings.REGISTRY_ADDRESS;
  public static final String DEFAULT_REGISTRY_ADDRESS = "127.0.0.1:8081";

  private static final String REGISTRY_LISTENER = "tidelog.registry.listener.name";
  private static final String INSECURE = "tidelog.console.allow.insecure";
  private static final String HOSTS = "tidelog.console.hosts";
  private static final String LISTENER = "tidelog.console.listener.name";
  private static final String SCHEMA = "tidelog.console.schema.";
  private static final String CLIENT_AUTH = "ssl.client.auth";
  private static final String INSTEAD =
      " To expose only metrics and health checks, use --metrics HOST:PORT.";
  private static final int MAX_PORT = 65_535;

  private final BrokerSettings broker;
  private final Map<String, String> values;
  private final Map<String, String> protocols;
  private final InetSocketAddress console;
  private final InetSocketAddress metrics;
  private final String listener;
  private final InetSocketAddress registry;
  private final String registryListener;
  private final Decoders decoders;

  /**
   * Reads and checks the settings.
   *
   * @throws IllegalArgumentException with a sentence for the user
   */
  public ConsoleSettings(BrokerSettings broker) {
    this.broker = broker;
    values = broker.explicit();
    protocols = BrokerInternals.protocolsOf(broker);
    console = text(ADDRESS).isEmpty() ? null : parseAddress(ADDRESS, text(ADDRESS));
    metrics =
        text(METRICS_ADDRESS).isEmpty()
            ? null
            : parseAddress(METRICS_ADDRESS, text(METRICS_ADDRESS));
    if (console != null && protocols.isEmpty()) {
      throw new IllegalArgumentException(
          "A node without the broker role has no console." + INSTEAD);
    }
    listener = console == null ? null : chooseListener(LISTENER);
    // Controllers often share the brokers' settings.
    registry =
        text(REGISTRY_ADDRESS).isEmpty() || protocols.isEmpty()
            ? null
            : parseAddress(REGISTRY_ADDRESS, text(REGISTRY_ADDRESS));
    registryListener = registry == null ? null : chooseListener(REGISTRY_LISTENER);
    if (registry != null) {
      checkRegistry();
    }
    if (console != null) {
      checkAccess();
    }
    if (text(SCHEMA + "registry.url").contains("@")) {
      throw new IllegalArgumentException(
          ("%1$sregistry.url must not hold a login, because clients can describe it. Put"
                  + " basic.auth.user.info into the file that %1$sregistry.config names.")
              .formatted(SCHEMA));
    }
    decoders =
        console == null
            ? new Decoders()
            : new Decoders(
                text(SCHEMA + "registry.url"),
                text(SCHEMA + "registry.config"),
                items(text(SCHEMA + "files")));
    if (console != null && console.getPort() != 0 && console.equals(metrics)) {
      throw new IllegalArgumentException(
          "%s and %s must differ. The console serves metrics and health checks too."
              .formatted(ADDRESS, METRICS_ADDRESS));
    }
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
      throw invalid(name, text, "expected HOST:PORT, such as " + DEFAULT_ADDRESS);
    }
    InetSocketAddress address =
        host.isEmpty()
            ? new InetSocketAddress(Integer.parseInt(port))
            : new InetSocketAddress(host, Integer.parseInt(port));
    if (address.isUnresolved()) {
      throw invalid(name, text, "the host name cannot be resolved");
    }
    return address;
  }

  /** Fails if one of the addresses cannot be bound now. */
  public void requireFreePorts() throws IOException {
    requireFree(console, "console");
    requireFree(metrics, "metrics address");
    requireFree(registry, "schema registry");
  }

  private static void requireFree(InetSocketAddress address, String what) throws IOException {
    if (address != null) {
      try (SocketChannel probe = SocketChannel.open()) {
        probe.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(address);
      } catch (IOException e) {
        throw cannotStart(what, ListenException.of(address, e));
      }
    }
  }

  static IOException cannotStart(String what, ListenException cause) {
    return new IOException("The " + what + " cannot be served. " + cause.getMessage(), cause);
  }

  /** Without a choice, the console asks as much of its users as the strictest listener does. */
  private String chooseListener(String setting) {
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

  private void checkAccess() {
    if (!needsLogin() && authenticatesOtherwise(listener)) {
      throw new IllegalArgumentException(
          ("The console cannot log users in: listener %s authenticates them only with Kerberos,"
                      + " certificates or a plugin. Enable SCRAM, PLAIN or OAUTHBEARER on a listener.")
                  .formatted(listener)
              + INSTEAD);
    }
    if (!isLoopback(console)
        && !Boolean.parseBoolean(text(INSECURE))
        && !(needsLogin() && protocols.get(listener).equals("SASL_SSL"))) {
      throw new IllegalArgumentException(
          ("The console at %s would show records to other hosts without a login and TLS. Add a"
                      + " SASL_SSL listener (see tidelog init), or use a loopback address. In a container, %s=true allows it.")
                  .formatted(text(ADDRESS), INSECURE)
              + INSTEAD);
    }
  }

  private void checkRegistry() {
    if (protocols.get(registryListener).startsWith("SASL")
        && mechanismsOf(registryListener).isEmpty()) {
      throw new IllegalArgumentException(
          "The schema registry cannot log users in: listener %s has none of SCRAM, PLAIN and OAUTHBEARER. Enable one, or name another listener in %s."
              .formatted(registryListener, REGISTRY_LISTENER));
    }
    try {
      Level unused = Level.of(values.getOrDefault(NodeRegistry.LEVEL, "backward"));
    } catch (RegistryException e) {
      throw invalid(NodeRegistry.LEVEL, text(NodeRegistry.LEVEL), e.getMessage());
    }
  }

  private boolean authenticatesOtherwise(String name) {
    String protocol = protocols.get(name);
    return protocol.startsWith("SASL")
        || (protocol.equals("SSL")
            && (ofListener(name, CLIENT_AUTH).equalsIgnoreCase("required")
                || !ofListener(name, "principal.builder.class").isEmpty()));
  }

  List<String> mechanismsOf(String name) {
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

  /** Null if there is no console. */
  InetSocketAddress console() {
    return console;
  }

  /** Null if metrics have no address of their own. */
  InetSocketAddress metrics() {
    return metrics;
  }

  /** Whether {@link Console#start} has anything to serve. */
  public boolean hasConsoleOrMetrics() {
    return console != null || metrics != null;
  }

  /** Null if this node serves no registry. */
  public InetSocketAddress registry() {
    return registry;
  }

  /** The listener whose login and TLS the registry uses. */
  String registryListener() {
    return registryListener;
  }

  Decoders decoders() {
    return decoders;
  }

  boolean isWritable() {
    return Boolean.parseBoolean(text(WRITABLE));
  }

  /** The listener whose login and TLS the console uses. */
  String listener() {
    return listener;
  }

  List<String> mechanisms() {
    return mechanismsOf(listener);
  }

  boolean needsLogin() {
    return !mechanisms().isEmpty();
  }

  boolean listenerHasTls() {
    return protocols.get(listener).endsWith("SSL");
  }

  /** Loopback needs no encryption, but plain HTTP would skip a required client certificate. */
  boolean usesTls() {
    return protocols.get(listener).equals("SASL_SSL")
        && (!isLoopback(console)
            || text(prefixOf(listener) + CLIENT_AUTH).equalsIgnoreCase("required"));
  }

  /** The names under which this address may be reached, besides loopback. */
  List<String> hostsOf(InetSocketAddress address) {
    List<String> hosts = new ArrayList<>(items(text(HOSTS)));
    hosts.add(address.getHostString());
    if (!isLoopback(address)) {
      hosts.addAll(BrokerInternals.advertisedHostsOf(broker));
    }
    return hosts;
  }

  static boolean isLoopback(InetSocketAddress address) {
    return address.getAddress().isLoopbackAddress();
  }

  private String text(String name) {
    return values.getOrDefault(name, "");
  }

  private String ofListener(String name, String setting) {
    return values.getOrDefault(prefixOf(name) + setting, text(setting));
  }

  private static String prefixOf(String name) {
    return "listener.name." + name.toLowerCase(Locale.ROOT) + ".";
  }

  private static List<String> items(String list) {
    return list.isEmpty() ? List.of() : List.of(list.split("\\s*,\\s*"));
  }

  private static IllegalArgumentException invalid(String name, String value, String problem) {
    return new IllegalArgumentException(
        "Invalid value \"" + Printable.of(value) + "\" for " + name + ": " + problem);
  }
}
