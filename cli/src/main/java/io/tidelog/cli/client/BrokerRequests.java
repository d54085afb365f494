package io.tidelog.cli.client;

import io.tidelog.cluster.net.RequestSender;
import io.tidelog.cluster.net.SharedSelector;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.BootstrapConfiguration;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.MetadataRecoveryStrategy;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.Selectable;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;

/** Sends requests to the brokers that the caller chooses, several at a time. For one thread. */
public final class BrokerRequests implements AutoCloseable {
  private static final int MAX_IN_FLIGHT = 64;

  /** A larger response closes its connection, before it fills the heap. */
  private static final int MAX_RESPONSE_BYTES =
      (int) Math.min(512 << 20, Runtime.getRuntime().maxMemory() / 4);

  private final BrokerOptions options;
  private final RequestSender sender;

  /** By address, which a broker may change. */
  private final Map<String, Node> connections = new HashMap<>();

  public BrokerRequests(BrokerOptions options, String clientId) {
    RequestSender.Client client =
        options.connect(
            Map.of(),
            settings ->
                client(
                    new AdminClientConfig(settings),
                    clientId,
                    (int) options.timeoutMs(),
                    MAX_IN_FLIGHT,
                    MAX_RESPONSE_BYTES));
    this.options = options;
    this.sender =
        new RequestSender(clientId, () -> client, Time.SYSTEM, IllegalStateException::new);
  }

  static RequestSender.Client client(
      AdminClientConfig config,
      String defaultId,
      int timeoutMs,
      int maxInFlight,
      int maxResponseBytes) {
    LogContext log = new LogContext();
    SharedSelector selector =
        new SharedSelector(
            maxResponseBytes,
            new Metrics(Time.SYSTEM),
            Time.SYSTEM,
            "tool",
            ClientUtils.createChannelBuilder(config, Time.SYSTEM, log),
            log);
    String id = config.getString(AdminClientConfig.CLIENT_ID_CONFIG);
    NetworkClient network =
        new NetworkClient(
            selector,
            new ManualMetadataUpdater(),
            id.isEmpty() ? defaultId : id,
            maxInFlight,
            config.getLong(AdminClientConfig.RECONNECT_BACKOFF_MS_CONFIG),
            config.getLong(AdminClientConfig.RECONNECT_BACKOFF_MAX_MS_CONFIG),
            Selectable.USE_DEFAULT_BUFFER_SIZE,
            Selectable.USE_DEFAULT_BUFFER_SIZE,
            timeoutMs,
            timeoutMs,
            timeoutMs,
            Time.SYSTEM,
            true,
            new ApiVersions(),
            log,
            MetadataRecoveryStrategy.NONE,
            BootstrapConfiguration.DISABLED,
            false);
    return new RequestSender.Client(network, selector, Integer.MAX_VALUE);
  }

  /** The given addresses, with negative ids. */
  public List<Node> bootstrap() {
    List<Node> nodes = new ArrayList<>();
    options
        .addresses()
        .forEach(address ->
            nodes.add(new Node(-1 - nodes.size(), address.getHostString(), address.getPort())));
    return nodes;
  }

  public CompletableFuture<AbstractResponse> send(Node broker, AbstractRequest.Builder<?> request) {
    Node connection =
        connections.computeIfAbsent(
            RequestSender.addressOf(broker),
            address -> new Node(connections.size(), broker.host(), broker.port()));
    return sender.send(connection, request, options.timeoutMs());
  }

  @Override
  public void close() {
    sender.close();
  }
}
