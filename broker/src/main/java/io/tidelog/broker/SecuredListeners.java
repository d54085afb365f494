package io.tidelog.broker;

import io.tidelog.net.ListenerSecurity;
import io.tidelog.net.NetSettings;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.auth.Authentication;
import java.io.Closeable;
import java.io.IOException;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives each listener its TLS and SASL. It loads no security class unless a listener needs one. */
final class SecuredListeners implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(SecuredListeners.class);

  private final Map<String, SecurityProtocol> protocols;

  /** Null if all listeners are plain. */
  private final Authentication authentication;

  /** Loads the stores and JAAS configurations. Call it before any data directory changes. */
  SecuredListeners(BrokerSettings settings, List<Listener> listeners, InstantSource clock)
      throws IOException {
    protocols = new LinkedHashMap<>();
    Map<String, SecurityProtocol> secured = settings.protocols().secured();
    for (Listener listener : listeners) {
      if (secured.containsKey(listener.name())) {
        protocols.put(listener.name(), secured.get(listener.name()));
      }
    }
    authentication =
        protocols.isEmpty() ? null : Authentication.open(protocols, settings.explicit(), clock);
  }

  /** Takes credentials and dynamic configs from the node's metadata. */
  void follow(CombinedNode node) throws IOException {
    if (authentication != null) {
      follow(node.cache());
      node.control().checkBrokerConfigsWith(authentication::validate);
    }
  }

  void follow(MetadataCache cache) throws IOException {
    if (authentication != null) {
      authentication.follow(cache);
    }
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
    boolean isSecured = protocols.containsKey(name);
    if (!plain.listen().getAddress().isLoopbackAddress()
        && !(isSecured && authentication.authenticatesClients(name))) {
      LOG.warn(
          "Listener {} accepts clients from other hosts without authentication. Use SASL or client certificates, or listen on 127.0.0.1. See docs/authentication.md.",
          name);
    }
    return isSecured ? plain.withSecurity(authentication.of(name)) : plain;
  }

  @Override
  public void close() {
    if (authentication != null) {
      authentication.close();
    }
  }
}
