package io.tidelog.registry;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.feature.RegistrySpec;
import io.tidelog.http.access.HttpSettings;
import io.tidelog.registry.node.NodeRegistry;
import io.tidelog.registry.store.Level;
import io.tidelog.registry.store.RegistryException;
import java.net.InetSocketAddress;
import java.util.Optional;

/**
 * The settings of a broker's schema registry.
 *
 * @param listener the one whose login and TLS the registry uses
 */
public record RegistrySettings(HttpSettings http, InetSocketAddress address, String listener) {
  public static final String ADDRESS = RegistrySpec.ADDRESS;
  public static final String DEFAULT_ADDRESS = "127.0.0.1:8081";
  private static final String LISTENER = "tidelog.registry.listener.name";

  /**
   * Reads and checks the settings. Empty if this node serves no registry.
   *
   * @throws IllegalArgumentException with a sentence for the user
   */
  public static Optional<RegistrySettings> of(BrokerSettings broker) {
    HttpSettings http = new HttpSettings(broker);
    // Controllers often share the brokers' settings.
    if (http.text(ADDRESS).isEmpty() || http.protocols().isEmpty()) {
      return Optional.empty();
    }
    InetSocketAddress address = HttpSettings.parseAddress(ADDRESS, http.text(ADDRESS));
    String listener = http.chooseListener(LISTENER);
    if (http.protocols().get(listener).startsWith("SASL")
        && http.mechanismsOf(listener).isEmpty()) {
      throw new IllegalArgumentException(
          "The schema registry cannot log users in: listener %s has none of SCRAM, PLAIN and OAUTHBEARER. Enable one, or name another listener in %s."
              .formatted(listener, LISTENER));
    }
    try {
      Level unused = Level.of(broker.explicit().getOrDefault(NodeRegistry.LEVEL, "backward"));
    } catch (RegistryException e) {
      throw HttpSettings.invalid(NodeRegistry.LEVEL, http.text(NodeRegistry.LEVEL), e.getMessage());
    }
    return Optional.of(new RegistrySettings(http, address, listener));
  }
}
