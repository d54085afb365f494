package io.tidelog.console;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.console.records.Decoders;
import io.tidelog.feature.TestApiSpec;
import io.tidelog.http.access.Gate;
import io.tidelog.http.access.HttpSettings;
import io.tidelog.http.access.SaslLogin;
import io.tidelog.http.access.Sessions;
import io.tidelog.http.access.SiteCheck;
import io.tidelog.net.ListenerSecurity;
import io.tidelog.protocol.Peer;
import io.tidelog.registry.RegistrySettings;
import io.tidelog.storage.runtime.SteadyClock;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.network.ListenerName;

/**
 * The settings of a broker's HTTP addresses. They are checked before the broker starts, so that a
 * mistake changes no file.
 */
public final class ConsoleSettings {
  public static final String ADDRESS = "tidelog.console.address";
  public static final String WRITABLE = "tidelog.console.writable";
  public static final String METRICS_ADDRESS = "tidelog.metrics.address";
  public static final String DEFAULT_ADDRESS = "127.0.0.1:9080";

  private static final String INSECURE = "tidelog.console.allow.insecure";
  private static final String LISTENER = "tidelog.console.listener.name";
  private static final String SCHEMA = "tidelog.console.schema.";
  private static final String INSTEAD =
      " To expose only metrics and health checks, use --metrics HOST:PORT.";

  /** What is served behind the console's guards, with the names of its two settings. */
  private record Service(
      String name, String address, String insecure, String risk, String advice) {}

  private final Service service;
  private final HttpSettings http;
  private final Map<String, String> protocols;
  private final InetSocketAddress console;
  private final InetSocketAddress metrics;
  private final String listener;
  private final Optional<RegistrySettings> registry;
  private final Decoders decoders;

  /**
   * Reads and checks the settings.
   *
   * @throws IllegalArgumentException with a sentence for the user
   */
  public ConsoleSettings(BrokerSettings broker) {
    this(broker, new Service("console", ADDRESS, INSECURE, "show records to other hosts", INSTEAD));
  }

  /** Applies the console's checks to the address of the test API. */
  public static ConsoleSettings ofTestApi(BrokerSettings broker) {
    String risk = "let other hosts delete all data";
    return new ConsoleSettings(
        broker, new Service("test API", TestApiSpec.ADDRESS, TestApiSpec.INSECURE, risk, ""));
  }

  private ConsoleSettings(BrokerSettings broker, Service service) {
    this.service = service;
    http = new HttpSettings(broker);
    protocols = http.protocols();
    console =
        http.text(service.address).isEmpty()
            ? null
            : HttpSettings.parseAddress(service.address, http.text(service.address));
    metrics =
        http.text(METRICS_ADDRESS).isEmpty()
            ? null
            : HttpSettings.parseAddress(METRICS_ADDRESS, http.text(METRICS_ADDRESS));
    if (console != null && protocols.isEmpty()) {
      throw new IllegalArgumentException(
          "A node without the broker role has no " + service.name + "." + service.advice);
    }
    listener = console == null ? null : http.chooseListener(LISTENER);
    registry = RegistrySettings.of(broker);
    if (console != null) {
      checkAccess();
    }
    if (http.text(SCHEMA + "registry.url").contains("@")) {
      throw new IllegalArgumentException(
          ("%1$sregistry.url must not hold a login, because clients can describe it. Put"
                  + " basic.auth.user.info into the file that %1$sregistry.config names.")
              .formatted(SCHEMA));
    }
    decoders =
        console == null
            ? new Decoders()
            : new Decoders(
                http.text(SCHEMA + "registry.url"),
                http.text(SCHEMA + "registry.config"),
                HttpSettings.items(http.text(SCHEMA + "files")));
    if (console != null && console.getPort() != 0 && console.equals(metrics)) {
      throw new IllegalArgumentException(
          "%s and %s must differ. The console serves metrics and health checks too."
              .formatted(service.address, METRICS_ADDRESS));
    }
  }

  /** Fails if one of the addresses cannot be bound now. */
  public void requireFreePorts() throws IOException {
    HttpSettings.requireFree(console, service.name);
    HttpSettings.requireFree(metrics, "metrics address");
    HttpSettings.requireFree(
        registry.map(RegistrySettings::address).orElse(null), "schema registry");
  }

  private void checkAccess() {
    if (!needsLogin() && http.authenticatesOtherwise(listener)) {
      throw new IllegalArgumentException(
          ("The %s cannot log users in: listener %s authenticates them only with Kerberos,"
                      + " certificates or a plugin. Enable SCRAM, PLAIN or OAUTHBEARER on a listener.")
                  .formatted(service.name, listener)
              + service.advice);
    }
    if (!HttpSettings.isLoopback(console)
        && !Boolean.parseBoolean(http.text(service.insecure))
        && !(needsLogin() && protocols.get(listener).equals("SASL_SSL"))) {
      throw new IllegalArgumentException(
          ("The %s at %s would %s without a login and TLS. Add a"
                      + " SASL_SSL listener (see tidelog init), or use a loopback address. In a container, %s=true allows it.")
                  .formatted(
                      service.name, http.text(service.address), service.risk, service.insecure)
              + service.advice);
    }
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

  /** Empty if this node serves no registry. */
  public Optional<RegistrySettings> registry() {
    return registry;
  }

  List<String> hostsOf(InetSocketAddress address) {
    return http.hostsOf(address);
  }

  SiteCheck siteCheck() {
    return new SiteCheck(
        HttpSettings.isLoopback(console) ? SiteCheck.Scope.LOOPBACK : SiteCheck.Scope.ANY_ADDRESS,
        hostsOf(console));
  }

  /** The sessions of this broker's users; null without a login. */
  Sessions sessions(BrokerInternals broker) throws IOException {
    ListenerSecurity security = broker.secured().get(listener);
    Peer nobody = new Peer(service.name, console, console, listener);
    // The settings do not show what a stored dynamic config asks of clients.
    if (listenerHasTls() && !usesTls() && security.newEngine(nobody).getNeedClientAuth()) {
      throw new IOException(
          ("The %s cannot be served: a dynamic config makes listener %s require client"
                  + " certificates. Set its ssl.client.auth in the settings file too.")
              .formatted(service.name, listener));
    }
    return needsLogin()
        ? new Sessions(
            new SaslLogin(security, mechanisms()),
            new SteadyClock(broker.around().clock(), System::nanoTime),
            () -> broker.node().cache().image().scram())
        : null;
  }

  Gate gate(BrokerInternals broker, Sessions sessions) {
    return new Gate(
        listener,
        broker.secured().get(listener),
        broker.node().access(),
        broker.quotas(),
        sessions);
  }

  Decoders decoders() {
    return decoders;
  }

  boolean isWritable() {
    return Boolean.parseBoolean(http.text(WRITABLE));
  }

  /** The listener whose login and TLS the console uses. */
  String listener() {
    return listener;
  }

  List<String> mechanisms() {
    return http.mechanismsOf(listener);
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
        && (!HttpSettings.isLoopback(console)
            || http.text(new ListenerName(listener).configPrefix() + HttpSettings.CLIENT_AUTH)
                .equalsIgnoreCase("required"));
  }
}
