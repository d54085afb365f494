package io.tidelog.broker.node;

import io.tidelog.broker.InvalidSettingException;
import io.tidelog.broker.StartupError;
import io.tidelog.config.ClusterSettings;
import io.tidelog.config.Printable;
import io.tidelog.config.ServerSettings;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/** Reads and validates the settings of a node of a cluster, by Kafka's rules. */
final class ClusterParser {
  private static final String ROLES = "process.roles";
  private static final String NAMES = "controller.listener.names";
  private static final String VOTERS = "controller.quorum.voters";
  private static final String BOOTSTRAP = "controller.quorum.bootstrap.servers";
  private static final String AUTO_JOIN = "controller.quorum.auto.join.enable";
  private static final String ADVERTISED = "advertised.listeners";
  private static final String INTER_BROKER = "inter.broker.listener.name";
  private static final String PROTOCOL_MAP = "listener.security.protocol.map";
  private static final String INTER_BROKER_MECHANISM = "sasl.mechanism.inter.broker.protocol";
  private static final String CONTROLLER_MECHANISM = "sasl.mechanism.controller.protocol";
  private static final String MECHANISMS = "sasl.enabled.mechanisms";
  private static final int MAX_PORT = 65_535;
  private static final String HOST_AND_PORT = "\\[?([\\w:.%-]+?)]?:([0-9]{1,5})";
  private static final Pattern SERVER = Pattern.compile("(?:\\w+://)?" + HOST_AND_PORT);
  private static final Pattern VOTER = Pattern.compile("([0-9]{1,9})@" + HOST_AND_PORT);

  private final ServerSettings server;
  private final String cause;
  private final int nodeId;
  private final List<String> roles;
  private final List<String> controllerNames;
  private final Map<String, String> protocolMap;

  /**
   * @param cause the setting that asks for a cluster
   */
  ClusterParser(
      ServerSettings server, String cause, OptionalInt nodeId, Map<String, String> protocolMap) {
    this.server = server;
    this.cause = cause;
    this.protocolMap = new HashMap<>(protocolMap);
    roles = items(ROLES);
    if (roles.isEmpty()
        || Set.copyOf(roles).size() < roles.size()
        || !Set.of("broker", "controller").containsAll(roles)) {
      throw invalid(ROLES, "expected broker, controller or broker,controller");
    }
    this.nodeId = nodeId.orElseThrow(() -> incomplete("node.id"));
    controllerNames = items(NAMES).stream().map(name -> name.toUpperCase(Locale.ROOT)).toList();
    if (controllerNames.isEmpty()) {
      throw incomplete(NAMES);
    }
    if (items(VOTERS).isEmpty() && items(BOOTSTRAP).isEmpty()) {
      throw incomplete(VOTERS + " or " + BOOTSTRAP);
    }
  }

  boolean isBroker() {
    return roles.contains("broker");
  }

  private boolean isController() {
    return roles.contains("controller");
  }

  /** The controller listeners to open, in the order of controller.listener.names. */
  List<Listener> controllerListeners() {
    List<Listener> found = controllersIn("listeners");
    if (!isController() && !found.isEmpty()) {
      throw invalid("listeners", "with process.roles=broker, expected no listener in " + NAMES);
    }
    if (found.isEmpty() && !server.explicit().containsKey(ROLES)) {
      throw incomplete(ROLES + "=broker, or a controller listener in listeners");
    }
    if (isController() && found.size() < controllerNames.size()) {
      throw invalid("listeners", "expected each of the controller listeners " + controllerNames);
    }
    return found;
  }

  private List<Listener> controllersIn(String setting) {
    return items(setting).isEmpty()
        ? List.of()
        : Listener.parse(setting, server.text(setting)).stream()
            .filter(listener -> controllerNames.contains(listener.name()))
            .sorted(Comparator.comparing(listener -> controllerNames.indexOf(listener.name())))
            .toList();
  }

  /** The protocols of the broker listeners and of the controller listeners, opened here or not. */
  ListenerProtocols protocols(List<Listener> brokerListeners) {
    // Only then can a forgotten entry not leave the controllers unprotected by accident.
    boolean isAllPlain =
        !server.explicit().containsKey(PROTOCOL_MAP)
            && brokerListeners.stream().allMatch(listener -> listener.name().equals("PLAINTEXT"));
    List<Listener> all = new ArrayList<>(brokerListeners);
    for (String name : controllerNames) {
      if (!ListenerProtocols.NAMES.contains(protocolMap.getOrDefault(name, name))) {
        if (!isAllPlain) {
          throw invalid(
              PROTOCOL_MAP,
              "expected the security protocol of controller listener %s, such as %s:SSL"
                  .formatted(name, name));
        }
        protocolMap.put(name, "PLAINTEXT");
      }
      all.add(new Listener(name, InetSocketAddress.createUnresolved("", 0)));
    }
    return new ListenerProtocols(all, protocolMap, server.explicit(), isBroker());
  }

  /**
   * Call it after {@link #protocols}.
   *
   * @param advertised the advertised address of each broker listener that has one
   */
  ClusterSettings parse(List<Listener> brokerListeners, Map<String, InetSocketAddress> advertised) {
    Map<Integer, InetSocketAddress> voters = voters();
    if (!voters.isEmpty() && voters.containsKey(nodeId) != isController()) {
      throw invalid(
          VOTERS,
          isController()
              ? "expected this controller's node.id " + nodeId + " among the voters"
              : "node.id " + nodeId + " belongs to a voter, but process.roles is broker");
    }
    if (Boolean.parseBoolean(server.explicit().get(AUTO_JOIN)) && !isController()) {
      throw invalid(AUTO_JOIN, "only a controller can join the quorum");
    }
    Map<String, InetSocketAddress> ofControllers = new HashMap<>();
    if (voters.containsKey(nodeId)) {
      ofControllers.put(controllerNames.get(0), voters.get(nodeId));
    }
    controllersIn(ADVERTISED).forEach(each -> ofControllers.put(each.name(), each.address()));
    ClusterSettings cluster =
        new ClusterSettings(
            nodeId,
            endpoints(brokerListeners, advertised),
            endpoints(controllerListeners(), ofControllers),
            route(interBrokerListener(brokerListeners), INTER_BROKER_MECHANISM),
            route(controllerNames.get(0), CONTROLLER_MECHANISM),
            voters,
            bootstrapServers(),
            Optional.ofNullable(server.text("broker.rack")).filter(rack -> !rack.isEmpty()));
    checkMechanisms(cluster);
    return cluster;
  }

  private void checkMechanisms(ClusterSettings cluster) {
    if (isBroker()) {
      requireEnabled(cluster.interBroker(), INTER_BROKER_MECHANISM);
    }
    ClusterSettings.Route route = cluster.toControllers();
    if (isController()
        && cluster.controllers().size() > 1
        && route.usesSasl()
        && route.saslMechanism().startsWith("SCRAM")) {
      throw invalid(
          CONTROLLER_MECHANISM,
          "controllers cannot log in to each other with SCRAM, because they need an elected leader to load the users; use PLAIN or client certificates");
    }
    if (isController() && (isBroker() || cluster.controllers().size() > 1)) {
      requireEnabled(route, CONTROLLER_MECHANISM);
    }
  }

  /** Nodes log in to each other with the same settings. */
  private void requireEnabled(ClusterSettings.Route route, String setting) {
    String override = new ListenerName(route.listener()).configPrefix() + MECHANISMS;
    List<String> enabled =
        server.explicit().containsKey(override) ? items(override) : items(MECHANISMS);
    if (route.usesSasl() && !enabled.contains(route.saslMechanism())) {
      throw invalid(
          setting,
          "expected one of the mechanisms that listener %s has in %s: %s"
              .formatted(route.listener(), MECHANISMS, Printable.of(String.join(", ", enabled))));
    }
  }

  /** Other brokers return these addresses too, so none may depend on a client's connection. */
  static Map<String, InetSocketAddress> advertisedBy(ClusterSettings cluster) {
    Map<String, InetSocketAddress> byName = new HashMap<>();
    for (Endpoint endpoint : cluster.brokerEndpoints()) {
      byName.put(
          endpoint.listener(),
          InetSocketAddress.createUnresolved(endpoint.host(), endpoint.port()));
    }
    return Map.copyOf(byName);
  }

  private String interBrokerListener(List<Listener> brokerListeners) {
    if (!isBroker()) {
      return controllerNames.get(0);
    }
    String setting =
        items(INTER_BROKER).isEmpty() ? "security.inter.broker.protocol" : INTER_BROKER;
    String name = server.text(setting).toUpperCase(Locale.ROOT);
    List<String> names = brokerListeners.stream().map(Listener::name).toList();
    if (!names.contains(name)) {
      throw InvalidSetting.of(
          StartupError.INVALID_SETTING,
          "Brokers would reach each other on listener %s, which is not a broker listener. Set %s to one of %s."
              .formatted(Printable.of(name), INTER_BROKER, names));
    }
    return name;
  }

  private ClusterSettings.Route route(String listener, String mechanismSetting) {
    return new ClusterSettings.Route(listener, protocolOf(listener), server.text(mechanismSetting));
  }

  private SecurityProtocol protocolOf(String listener) {
    return SecurityProtocol.forName(protocolMap.getOrDefault(listener, listener));
  }

  /** Other nodes learn these addresses before the listeners are bound. */
  private List<Endpoint> endpoints(
      List<Listener> listeners, Map<String, InetSocketAddress> advertised) {
    List<Endpoint> endpoints = new ArrayList<>();
    for (Listener listener : listeners) {
      if (listener.address().getPort() == 0) {
        throw invalid("listeners", "a node of a cluster needs fixed ports, not port 0");
      }
      InetSocketAddress address = advertised.getOrDefault(listener.name(), listener.address());
      String host = address.getHostString();
      if (Set.of("", "0.0.0.0", "::").contains(host)) {
        host = AdvertisedListeners.localHostName(server.explicit().getOrDefault(ADVERTISED, ""));
      }
      int port = address.getPort() == 0 ? listener.address().getPort() : address.getPort();
      endpoints.add(new Endpoint(listener.name(), protocolOf(listener.name()), host, port));
    }
    return List.copyOf(endpoints);
  }

  private Map<Integer, InetSocketAddress> voters() {
    Map<Integer, InetSocketAddress> voters = new TreeMap<>();
    for (String text : items(VOTERS)) {
      Matcher voter = VOTER.matcher(text);
      InetSocketAddress address = voter.matches() ? address(voter.group(2), voter.group(3)) : null;
      if (address == null || voters.put(Integer.parseInt(voter.group(1)), address) != null) {
        throw invalid(
            VOTERS, "expected a list of ID@HOST:PORT with each id once, such as 1@node1:9093");
      }
    }
    return Collections.unmodifiableMap(voters);
  }

  private List<InetSocketAddress> bootstrapServers() {
    List<InetSocketAddress> servers = new ArrayList<>();
    for (String text : items(BOOTSTRAP)) {
      InetSocketAddress address = serverAt(text);
      if (address == null) {
        throw invalid(BOOTSTRAP, "expected a list of HOST:PORT, such as node1:9093");
      }
      servers.add(address);
    }
    return List.copyOf(servers);
  }

  /** Reads HOST:PORT. Null if it is malformed. */
  static InetSocketAddress serverAt(String text) {
    Matcher form = SERVER.matcher(text);
    return form.matches() ? address(form.group(1), form.group(2)) : null;
  }

  /** Null if nobody could connect to it. */
  private static InetSocketAddress address(String host, String digits) {
    int port = Integer.parseInt(digits);
    return port == 0 || port > MAX_PORT || host.equals("0.0.0.0")
        ? null
        : InetSocketAddress.createUnresolved(host, port);
  }

  private List<String> items(String setting) {
    return ClusterSettings.items(Objects.requireNonNullElse(server.text(setting), ""));
  }

  private InvalidSettingException invalid(String setting, String problem) {
    return InvalidSetting.of(server, setting, problem);
  }

  private InvalidSettingException incomplete(String missing) {
    return InvalidSetting.of(
        StartupError.UNSUPPORTED_REPLICATION,
        "%s=%s makes this a node of a cluster, which also needs %s. See docs/operate/cluster.md."
            .formatted(cause, Printable.of(server.text(cause)), missing));
  }
}
