package io.tidelog.broker.node;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.coordinator.group.Groups;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.net.ListenerSecurity;
import io.tidelog.net.Server;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.quota.ConnectionQuotas;
import io.tidelog.quota.Quotas;
import io.tidelog.replica.CombinedNode;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.Surroundings;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What the console needs of a running broker.
 *
 * @param dispatcher checks ACLs, but applies no quotas and none of the host's hooks
 * @param secured the TLS and SASL of each listener that has any, by name
 * @param connections the gate that all listeners of the node share
 */
public record BrokerInternals(
    BrokerSettings settings,
    Surroundings around,
    BrokerHooks.Components components,
    Dispatcher dispatcher,
    Quotas quotas,
    Map<String, ListenerSecurity> secured,
    ConnectionQuotas connections) {

  public LogStore store() {
    return components.store();
  }

  public CombinedNode node() {
    return components.node();
  }

  public Transactions transactions() {
    return components.transactions();
  }

  public Groups groups() {
    return components.groups();
  }

  /** HOST:PORT of the first listener as it is advertised, or else as it is bound. */
  public String firstAddress() {
    Listener first = settings.parsed().listeners().get(0);
    InetSocketAddress named =
        settings.parsed().advertised().getOrDefault(first.name(), first.address());
    Server server = components.metrics().servers().get(first.name());
    int port =
        named.getPort() == 0 && server != null ? server.address().getPort() : named.getPort();
    return Listener.hostAndPort(InetSocketAddress.createUnresolved(named.getHostString(), port));
  }

  /** The security protocol of each listener, by name, in the order of the settings. */
  public static Map<String, String> protocolsOf(BrokerSettings settings) {
    Map<String, String> protocols = new LinkedHashMap<>();
    for (Listener listener : settings.parsed().listeners()) {
      protocols.put(listener.name(), settings.parsed().protocols().protocolOf(listener.name()));
    }
    return protocols;
  }

  /** Whether the node has an authorizer, or any listener with TLS or SASL. */
  public static boolean isSecured(BrokerSettings settings) {
    return !settings.explicit().getOrDefault("authorizer.class.name", "").isEmpty()
        || Stream.concat(
                settings.parsed().listeners().stream(),
                settings.parsed().controllerListeners().stream())
            .anyMatch(listener ->
                !settings.parsed().protocols().protocolOf(listener.name()).equals("PLAINTEXT"));
  }

  /** Where a program on this host reaches a listener. */
  public static Optional<InetSocketAddress> addressOf(BrokerSettings settings, String name) {
    return settings.parsed().listeners().stream()
        .filter(listener -> listener.name().equals(name))
        .findFirst()
        .map(BrokerInternals::fromHere);
  }

  /** The address of the first controller listener, as it is advertised. */
  public static Optional<InetSocketAddress> controllerAddressOf(BrokerSettings settings) {
    if (settings.parsed().cluster() != null) {
      return settings.parsed().cluster().controllerEndpoints().stream()
          .findFirst()
          .map(first -> InetSocketAddress.createUnresolved(first.host(), first.port()));
    }
    return Stream.concat(
            settings.parsed().controllerListeners().stream(),
            settings.parsed().optionalControllerListeners().stream())
        .findFirst()
        .map(first ->
            settings.parsed().advertisedControllers().getOrDefault(first.name(), fromHere(first)));
  }

  private static InetSocketAddress fromHere(Listener listener) {
    return listener.address().getHostString().matches("[0.:]*")
        ? InetSocketAddress.createUnresolved("localhost", listener.address().getPort())
        : listener.address();
  }

  /** The host names that the settings advertise to clients. */
  public static List<String> advertisedHostsOf(BrokerSettings settings) {
    List<String> hosts = new ArrayList<>();
    for (InetSocketAddress address : settings.parsed().advertised().values()) {
      hosts.add(address.getHostString());
    }
    return hosts;
  }
}
