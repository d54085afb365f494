package io.tidelog.config;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Utils;

/**
 * The role and the addresses of a node of a cluster.
 *
 * @param brokerEndpoints the advertised broker listeners; empty without the broker role
 * @param controllerEndpoints the advertised controller listeners; empty without the controller role
 * @param interBroker how this node reaches brokers
 * @param toControllers how this node reaches controllers
 * @param voters controller.quorum.voters
 * @param bootstrapServers controller.quorum.bootstrap.servers
 */
public record ClusterSettings(
    int nodeId,
    List<Endpoint> brokerEndpoints,
    List<Endpoint> controllerEndpoints,
    Route interBroker,
    Route toControllers,
    Map<Integer, InetSocketAddress> voters,
    List<InetSocketAddress> bootstrapServers,
    Optional<String> rack) {

  /** Begins the client ids of a node, and the names of its threads. */
  public static final String CLIENT_ID_PREFIX = "tidelog-node-";

  /** What to do with a single node that other nodes should join. */
  public static final String SINGLE_NODE_ADVICE =
      "Run `tidelog cluster grow` on it, or start it with an empty directory and tidelog.cluster.enable=true (KAFKA_TIDELOG_CLUSTER_ENABLE in a container).";

  /** A listener of other nodes, and what a connection to it uses. */
  public record Route(String listener, SecurityProtocol protocol, String saslMechanism) {
    public boolean usesSasl() {
      return protocol == SecurityProtocol.SASL_PLAINTEXT || protocol == SecurityProtocol.SASL_SSL;
    }

    public boolean usesTls() {
      return protocol == SecurityProtocol.SSL || protocol == SecurityProtocol.SASL_SSL;
    }
  }

  public boolean isBroker() {
    return !brokerEndpoints.isEmpty();
  }

  public boolean isController() {
    return !controllerEndpoints.isEmpty();
  }

  /** The controllers that the settings name. */
  public List<InetSocketAddress> controllers() {
    return bootstrapServers.isEmpty() ? List.copyOf(voters.values()) : bootstrapServers;
  }

  /** The address at which other nodes reach this controller. */
  public InetSocketAddress ownControllerAddress() {
    Endpoint own = controllerEndpoints.get(0);
    return voters.getOrDefault(nodeId, InetSocketAddress.createUnresolved(own.host(), own.port()));
  }

  /** Whether this node advertises a controller listener at this address. */
  public boolean advertises(InetSocketAddress address) {
    return controllerEndpoints.stream()
        .anyMatch(own ->
            own.host().equalsIgnoreCase(address.getHostString())
                && own.port() == address.getPort());
  }

  /** {@link #controllers} as HOST:PORT, for messages. */
  public String quorumAddresses() {
    return controllers().stream()
        .map(address -> Utils.formatAddress(address.getHostString(), address.getPort()))
        .collect(Collectors.joining(","));
  }

  /** Whether settings describe a node of a cluster. They need not be valid. */
  public static boolean isCluster(Map<String, String> explicit) {
    return whyCluster(explicit) != null;
  }

  /**
   * The name of the first setting that asks for a cluster; null if none does. If a single bootstrap
   * server is another node, {@code BrokerSettings} adds tidelog.cluster.enable.
   */
  public static String whyCluster(Map<String, String> explicit) {
    List<String> roles = items(explicit.getOrDefault("process.roles", "broker,controller"));
    if (roles.size() != 2 || !roles.contains("broker") || !roles.contains("controller")) {
      return "process.roles";
    }
    List<String> voters = items(explicit.getOrDefault("controller.quorum.voters", ""));
    if (voters.size() > 1 || (voters.size() == 1 && isOtherNode(voters.get(0), explicit))) {
      return "controller.quorum.voters";
    }
    if (items(explicit.getOrDefault("controller.quorum.bootstrap.servers", "")).size() > 1) {
      return "controller.quorum.bootstrap.servers";
    }
    for (String flag : List.of("controller.quorum.auto.join.enable", "tidelog.cluster.enable")) {
      if (Boolean.parseBoolean(explicit.get(flag))) {
        return flag;
      }
    }
    return null;
  }

  /** A voter is written as {@code id@host:port}. */
  private static boolean isOtherNode(String voter, Map<String, String> explicit) {
    String nodeId = explicit.getOrDefault("node.id", explicit.getOrDefault("broker.id", "-1"));
    int at = voter.indexOf('@');
    return !nodeId.startsWith("-") && at > 0 && !voter.substring(0, at).equals(nodeId);
  }

  /** The items of a comma-separated list. */
  public static List<String> items(String list) {
    List<String> items = new ArrayList<>();
    for (String item : list.split(",", -1)) {
      if (!item.isBlank()) {
        items.add(item.trim());
      }
    }
    return items;
  }
}
