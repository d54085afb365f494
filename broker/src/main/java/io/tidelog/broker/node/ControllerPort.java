package io.tidelog.broker.node;

import io.tidelog.broker.Broker;
import io.tidelog.config.ConnectionLimits;
import io.tidelog.protocol.Dispatcher;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.apache.kafka.common.network.ListenerName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a controller listener of a single node if that gives nobody new access.
 *
 * <p>A settings file may rely on a closed controller listener, so its own security settings prove
 * nothing. It is opened only as a second port of a client listener: with that listener's logins,
 * and on no other address.
 *
 * <p>Many such files have a PLAINTEXT controller listener beside SASL listeners, with {@code
 * User:ANONYMOUS} as a super user. The two ports share one {@code ListenerSecurity}, so JAAS files
 * and dynamic configs cannot make them differ, and this class need not inspect any ACL.
 */
record ControllerPort(NodeSettings settings, Listeners clients) {
  private static final Logger LOG = LoggerFactory.getLogger(Broker.class);

  /** Logs why a listener stays closed, and never fails the startup. */
  void open(Listener controller, Dispatcher dispatcher, LongSupplier nanoClock, Parts parts) {
    try {
      for (Listener client : settings.listeners()) {
        Optional<InetSocketAddress> address = addressBeside(controller, client);
        if (address.isPresent()) {
          requireNoHttpAt(address.get().getPort());
          clients.openBeside(
              client, settings.net(controller, address.get()), dispatcher, nanoClock, parts);
          return;
        }
      }
      LOG.info(
          "Controller listener {} stays closed, because it could admit clients that the other listeners do not. Only --bootstrap-controller needs it, because no other node can join this single node. Read docs/operate/controllers.md before you open it.",
          controller.name());
    } catch (IOException e) {
      LOG.warn("Controller listener {} stays closed: {}", controller.name(), e.getMessage());
    }
  }

  /** Where the controller listener may be bound with this client listener's logins. */
  Optional<InetSocketAddress> addressBeside(Listener controller, Listener client) {
    if (!hasSameSecurity(controller, client) || mayRelyOnFirewall(client) || hasPlugin()) {
      return Optional.empty();
    }
    InetSocketAddress wanted = controller.toBind();
    InetAddress allowed = client.toBind().getAddress();
    if (wanted.isUnresolved()
        || allowed.isAnyLocalAddress()
        || allowed.equals(wanted.getAddress())) {
      return Optional.of(wanted);
    }
    return wanted.getAddress().isAnyLocalAddress()
        ? Optional.of(new InetSocketAddress(allowed, wanted.getPort()))
        : Optional.empty();
  }

  private boolean hasSameSecurity(Listener first, Listener second) {
    return protocolOf(first).equals(protocolOf(second))
        && overridesOf(first).equals(overridesOf(second));
  }

  /** Whether it has no login while another listener differs. Then a firewall may guard its port. */
  private boolean mayRelyOnFirewall(Listener client) {
    return !clients.authenticates(client.name())
        && settings.listeners().stream()
            .anyMatch(
                other -> clients.authenticates(other.name()) || !hasSameSecurity(client, other));
  }

  /** A custom authorizer or principal builder may decide by the listener's name. */
  private boolean hasPlugin() {
    return Authorization.isCustom(settings)
        || settings.explicit().entrySet().stream()
            .anyMatch(setting ->
                setting.getKey().endsWith("principal.builder.class")
                    && !setting.getValue().isEmpty());
  }

  private String protocolOf(Listener listener) {
    String protocol = settings.protocols().protocolOf(listener.name());
    boolean isUnmapped =
        protocol.equals(listener.name()) && !ListenerProtocols.NAMES.contains(protocol);
    return isUnmapped ? "PLAINTEXT" : protocol;
  }

  private Map<String, String> overridesOf(Listener listener) {
    String prefix = new ListenerName(listener.name()).configPrefix();
    Map<String, String> overrides = new HashMap<>();
    settings
        .explicit()
        .forEach((name, value) -> {
          if (name.startsWith(prefix) && !ConnectionLimits.isListenerOverride(name)) {
            overrides.put(name.substring(prefix.length()), value);
          }
        });
    return overrides;
  }

  /** The HTTP servers bind their ports after the broker has started. */
  private void requireNoHttpAt(int port) throws IOException {
    for (Map.Entry<String, String> setting : settings.explicit().entrySet()) {
      if (port != 0
          && setting.getKey().matches("tidelog\\..*\\.address")
          && (":" + setting.getValue()).endsWith(":" + port)) {
        throw new IOException(setting.getKey() + " has the same port");
      }
    }
  }
}
