package io.tidelog.broker.node;

import io.tidelog.config.ClusterSettings;
import io.tidelog.net.ListenerSecurity;
import io.tidelog.net.NetEvents;
import io.tidelog.net.NetSettings;
import io.tidelog.net.Server;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.quota.ConnectionQuotas;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.auth.Authentication;
import io.tidelog.security.auth.NodeUse;
import java.io.Closeable;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listeners of a node's broker, or those of its controller. Each gets its TLS, its SASL and its
 * connection limits here. No security class is loaded unless a listener needs one.
 */
final class Listeners implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(Listeners.class);

  private final NodeSettings settings;
  private final List<Listener> listeners;
  private final ConnectionQuotas connections;
  private final ConnectionQuotas.Kind kind;
  private final Map<String, SecurityProtocol> protocols;
  private final List<Server> started = new CopyOnWriteArrayList<>();

  /** Null if all listeners are plain. */
  private final Authentication authentication;

  /**
   * Checks the ports, and loads the stores and JAAS configurations. Call it before any data
   * directory changes.
   */
  Listeners(
      NodeSettings settings,
      List<Listener> listeners,
      ConnectionQuotas connections,
      ConnectionQuotas.Kind kind,
      InstantSource clock)
      throws IOException {
    this.connections = connections;
    this.kind = kind;
    this.settings = settings;
    this.listeners = listeners;
    protocols = new LinkedHashMap<>();
    Map<String, SecurityProtocol> secured = settings.protocols().secured();
    for (Listener listener : listeners) {
      Server.requireFree(settings.net(listener));
      if (secured.containsKey(listener.name())) {
        protocols.put(listener.name(), secured.get(listener.name()));
      }
    }
    Map<String, SecurityProtocol> all = new LinkedHashMap<>(protocols);
    ClusterSettings cluster = settings.cluster();
    if (cluster != null
        && kind == ConnectionQuotas.Kind.BROKER
        && !cluster.isController()
        && cluster.toControllers().usesTls()) {
      // Only its stores are loaded, for connections to the controllers.
      all.put(cluster.toControllers().listener(), SecurityProtocol.SSL);
    }
    authentication =
        all.isEmpty()
            ? null
            : Authentication.open(all, betweenNodes(cluster), settings.explicit(), clock);
  }

  private static Map<String, NodeUse> betweenNodes(ClusterSettings cluster) {
    Map<String, NodeUse> uses = new HashMap<>();
    if (cluster == null) {
      return uses;
    }
    for (Endpoint own : cluster.brokerEndpoints()) {
      if (own.listener().equals(cluster.interBroker().listener())) {
        uses.put(own.listener(), new NodeUse(true, own.host()));
      }
    }
    String listener = cluster.toControllers().listener();
    if (!cluster.isController()) {
      uses.put(listener, new NodeUse(false, null));
    } else if (cluster.isBroker()) {
      // A dedicated controller may trust only the other nodes' certificates, as in Kafka.
      uses.put(listener, new NodeUse(true, cluster.ownControllerAddress().getHostString()));
    }
    return uses;
  }

  Map<String, List<X509Certificate>> certificatesWith(Listeners others) {
    Map<String, List<X509Certificate>> all = new TreeMap<>(certificates());
    all.putAll(others.certificates());
    return all;
  }

  private Map<String, List<X509Certificate>> certificates() {
    return authentication == null ? Map.of() : authentication.certificates();
  }

  /** An engine for a connection to this listener of another node. */
  SSLEngine newClientEngine(String listener, String host, int port) {
    return authentication.newClientEngine(listener, host, port);
  }

  /** Takes credentials and dynamic configs from the node's metadata. */
  void follow(MetadataCache cache) throws IOException {
    connections.follow(cache);
    if (authentication != null) {
      authentication.follow(cache);
      cache.addListener((delta, _) -> {
        if (delta.scramDelta() != null || delta.delegationTokenDelta() != null) {
          started.forEach(Server::endRevokedLogins);
        }
      });
    }
    checkCertificates();
  }

  /** Checks that the nodes would accept each other's current certificates. */
  void checkCertificates() throws IOException {
    if (authentication != null) {
      authentication.checkBetweenNodes();
    }
  }

  /** Throws an API exception if a listener could not use these dynamic configs of its node. */
  void validate(Map<String, String> dynamic) {
    if (authentication != null) {
      authentication.validate(dynamic);
    }
  }

  /**
   * Opens the listeners.
   *
   * @param events counts for the listener of this name
   * @param parts closes them
   */
  Map<String, Server> open(
      Dispatcher dispatcher,
      Function<String, NetEvents> events,
      LongSupplier nanoClock,
      Parts parts)
      throws IOException {
    Map<String, Server> servers = new LinkedHashMap<>();
    for (Listener listener : listeners) {
      String name = listener.name();
      servers.put(
          name,
          start(
              secure(settings.net(listener)),
              kind,
              dispatcher,
              events.apply(name),
              nanoClock,
              parts));
    }
    return servers;
  }

  /** Opens a controller listener with the very logins of one of these listeners. */
  void openBeside(
      Listener client,
      NetSettings plain,
      Dispatcher dispatcher,
      LongSupplier nanoClock,
      Parts parts)
      throws IOException {
    start(
        withSecurityOf(client.name(), plain),
        ConnectionQuotas.Kind.CONTROLLER,
        dispatcher,
        NetEvents.NONE,
        nanoClock,
        parts);
  }

  private Server start(
      NetSettings net,
      ConnectionQuotas.Kind role,
      Dispatcher dispatcher,
      NetEvents events,
      LongSupplier nanoClock,
      Parts parts)
      throws IOException {
    Server server =
        Server.start(
            net, dispatcher, events, nanoClock, connections.gate(net.listenerName(), role));
    parts.add(server::close);
    started.add(server);
    if (role == ConnectionQuotas.Kind.CONTROLLER) {
      LOG.info(
          "Controller listener {} is bound to {}",
          net.listenerName(),
          Listener.hostAndPort(server.address()));
    }
    return server;
  }

  /** Whether every client of this listener must prove who it is. */
  boolean authenticates(String name) {
    return protocols.containsKey(name) && authentication.authenticatesClients(name);
  }

  ConnectionQuotas connections() {
    return connections;
  }

  /** The security of each listener that has any. Call it after {@link #follow}. */
  Map<String, ListenerSecurity> byName() {
    Map<String, ListenerSecurity> byName = new HashMap<>();
    for (String name : protocols.keySet()) {
      byName.put(name, authentication.of(name));
    }
    return byName;
  }

  /** Adds the listener's security, and warns if other hosts can use it without authentication. */
  NetSettings secure(NetSettings plain) {
    String name = plain.listenerName();
    if (!plain.listen().getAddress().isLoopbackAddress() && !authenticates(name)) {
      LOG.warn(
          "Listener {} accepts clients from other hosts without authentication. Use SASL or client certificates, or listen on 127.0.0.1. See docs/secure/authentication.md.",
          name);
    }
    return withSecurityOf(name, plain);
  }

  private NetSettings withSecurityOf(String name, NetSettings plain) {
    return protocols.containsKey(name) ? plain.withSecurity(authentication.of(name)) : plain;
  }

  @Override
  public void close() {
    if (authentication != null) {
      authentication.close();
    }
  }
}
