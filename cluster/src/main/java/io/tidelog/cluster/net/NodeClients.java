package io.tidelog.cluster.net;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.broker.node.ClusterHost;
import io.tidelog.config.ClusterSettings;
import io.tidelog.config.ConfigProviders;
import io.tidelog.config.ServerSettings;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.BootstrapConfiguration;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.MetadataRecoveryStrategy;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.ChannelBuilders;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.network.NetworkReceive;
import org.apache.kafka.common.network.PlaintextChannelBuilder;
import org.apache.kafka.common.network.Selectable;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.image.MetadataImage;

/**
 * Creates clients for other nodes. As in Kafka, a node connects with the key store, trust store and
 * JAAS configuration of the listener that it connects to.
 */
public final class NodeClients {
  private static final int RECONNECT_BACKOFF_MS = 50;
  private static final int MAX_RECONNECT_BACKOFF_MS = 500;
  private static final int MAX_SETUP_TIMEOUT_MS = 30_000;

  private final ClusterHost host;
  private final ServerSettings settings;
  private final ClusterSettings cluster;
  private final Time time;

  /**
   * @throws BrokerStartException if a JAAS configuration cannot be used
   */
  public NodeClients(ClusterHost host, Time time) throws BrokerStartException {
    this.host = host;
    this.settings = host.settings();
    this.cluster = host.cluster();
    this.time = time;
    check(cluster.toControllers(), "sasl.mechanism.controller.protocol");
    if (cluster.isBroker()) {
      check(cluster.interBroker(), "sasl.mechanism.inter.broker.protocol");
    }
  }

  private void check(ClusterSettings.Route route, String mechanismSetting)
      throws BrokerStartException {
    try {
      channels(route, new LogContext()).close();
    } catch (RuntimeException e) {
      // Kafka's JAAS parser quotes the word that it stopped at, which may be part of a password.
      String problem = String.valueOf(e.getMessage()).replaceAll("(?s) '.*'", "");
      if (problem.startsWith("Could not find a")) {
        String prefix =
            new ListenerName(route.listener()).saslMechanismConfigPrefix(route.saslMechanism());
        problem = "it has no JAAS configuration. Set " + prefix + "sasl.jaas.config.";
      }
      boolean isSet = settings.explicit().containsKey(mechanismSetting);
      String mechanism =
          (isSet ? "" : "the default ") + mechanismSetting + "=" + route.saslMechanism();
      throw BrokerStartException.of(
          StartupError.INVALID_SETTING,
          "This node cannot connect to listener %s of other nodes with %s%s: %s"
              .formatted(
                  route.listener(),
                  route.protocol(),
                  route.usesSasl() ? " and " + mechanism : "",
                  problem));
    }
  }

  /**
   * A client for inter-broker listeners.
   *
   * @param name its client id
   * @param receiveBufferBytes -1 leaves it to the operating system
   */
  public RequestSender.Client toBrokers(String name, int requestTimeoutMs, int receiveBufferBytes) {
    return client(
        cluster.interBroker(), name, requestTimeoutMs, receiveBufferBytes, new Metrics(time));
  }

  /** Builds connections to inter-broker listeners, for a caller with its own selector. */
  public ChannelBuilder channelsToBrokers(String name) {
    return channels(cluster.interBroker(), new LogContext("[" + name + "] "));
  }

  /** A client for controller listeners. */
  public RequestSender.Client toControllers(String name, int requestTimeoutMs) {
    return toControllers(name, requestTimeoutMs, new Metrics(time));
  }

  /** A client for controller listeners that counts its traffic in the group node-metrics. */
  public RequestSender.Client toControllers(String name, int requestTimeoutMs, Metrics metrics) {
    return client(
        cluster.toControllers(),
        name,
        requestTimeoutMs,
        Selectable.USE_DEFAULT_BUFFER_SIZE,
        metrics);
  }

  /** The inter-broker endpoint of a registered broker. */
  public Optional<Node> broker(MetadataImage image, int brokerId) {
    return Optional.ofNullable(image.cluster().broker(brokerId))
        .flatMap(broker -> broker.node(cluster.interBroker().listener()));
  }

  private RequestSender.Client client(
      ClusterSettings.Route route,
      String name,
      int requestTimeoutMs,
      int receiveBufferBytes,
      Metrics metrics) {
    LogContext log = new LogContext("[" + name + "] ");
    SharedSelector selector =
        new SharedSelector(
            NetworkReceive.UNLIMITED, metrics, time, "node", channels(route, log), log);
    NetworkClient network =
        new NetworkClient(
            new ManualMetadataUpdater(),
            null,
            selector,
            name,
            1,
            RECONNECT_BACKOFF_MS,
            MAX_RECONNECT_BACKOFF_MS,
            Selectable.USE_DEFAULT_BUFFER_SIZE,
            receiveBufferBytes,
            requestTimeoutMs,
            Link.CONNECT_TIMEOUT_MS,
            MAX_SETUP_TIMEOUT_MS,
            time,
            true,
            new ApiVersions(),
            null,
            log,
            HostNames.SYSTEM,
            null,
            Long.MAX_VALUE,
            MetadataRecoveryStrategy.NONE,
            BootstrapConfiguration.DISABLED,
            false);
    return new RequestSender.Client(network, selector, requestTimeoutMs);
  }

  private ChannelBuilder channels(ClusterSettings.Route route, LogContext log) {
    ListenerName listener = new ListenerName(route.listener());
    if (route.protocol() == SecurityProtocol.PLAINTEXT) {
      ChannelBuilder plain = new PlaintextChannelBuilder(listener);
      plain.configure(Map.of());
      return plain;
    }
    Map<String, Object> values = new HashMap<>(settings.explicit());
    values.remove(listener.configPrefix() + SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG);
    values.put(SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG, ListenerStores.class);
    ListenerStores.Engines engines = (peer, port) -> host.newClientEngine(route, peer, port);
    values.put(ListenerStores.CONFIG, engines);
    return ChannelBuilders.clientChannelBuilder(
        route.protocol(),
        JaasContext.Type.SERVER,
        securityConfig(values),
        listener,
        route.saslMechanism(),
        time,
        log);
  }

  /** Serializes the principals of a listener's clients for the controller. Not thread-safe. */
  public KafkaPrincipalBuilder principalBuilder(String listener) {
    return ChannelBuilders.createPrincipalBuilder(
        securityConfig(settings.explicit())
            .valuesWithPrefixOverride(new ListenerName(listener).configPrefix()),
        null,
        null);
  }

  private static AbstractConfig securityConfig(Map<String, ?> resolved) {
    Map<String, Object> values = new HashMap<>(resolved);
    values.remove(ConfigProviders.SETTING);
    return new AbstractConfig(BrokerSecurityConfigs.CONFIG_DEF, values, false);
  }
}
