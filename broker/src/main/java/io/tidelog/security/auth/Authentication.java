package io.tidelog.security.auth;

import io.tidelog.net.ListenerSecurity;
import io.tidelog.replica.MetadataCache;
import java.io.Closeable;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The security of all listeners of one broker. Startup opens it before it touches a data directory,
 * and connects it to the metadata before the listeners accept clients. Internal: not part of the
 * released API.
 */
public final class Authentication implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(Authentication.class);

  private final Map<String, String> settings;
  private final InstantSource clock;
  private final Workers workers = new Workers();
  private final Map<String, SecureListener> listeners = new LinkedHashMap<>();
  private volatile Supplier<MetadataImage> image = () -> MetadataImage.EMPTY;

  private Authentication(Map<String, String> settings, InstantSource clock) {
    this.settings = settings;
    this.clock = clock;
  }

  /**
   * Loads the stores, JAAS configurations and plugins of these listeners.
   *
   * @param protocols the security protocol of each listener to secure, by name
   * @param settings all settings of the broker
   */
  public static Authentication open(
      Map<String, SecurityProtocol> protocols, Map<String, String> settings, InstantSource clock)
      throws SecuritySettingException {
    Authentication all = new Authentication(settings, clock);
    try {
      for (Map.Entry<String, SecurityProtocol> listener : protocols.entrySet()) {
        all.open(new ListenerConfig(listener.getKey(), listener.getValue(), settings));
      }
      return all;
    } catch (SecuritySettingException | RuntimeException e) {
      all.close();
      throw e;
    }
  }

  private void open(ListenerConfig config) throws SecuritySettingException {
    SecureListener opened = SecureListener.open(config, workers, () -> image.get(), clock);
    SecureListener replaced = listeners.put(config.listener(), opened);
    if (replaced != null) {
      replaced.close();
    }
  }

  /**
   * Whether this is one of the TLS or SASL settings.
   *
   * @param name without a listener's prefix
   * @param isOverride whether it had that prefix, after which a mechanism's prefix may follow
   */
  public static boolean isSecuritySetting(String name, boolean isOverride) {
    Set<String> names = ListenerConfig.DEFINITION.names();
    String withoutMechanism = name.substring(name.indexOf('.') + 1);
    return names.contains(name)
        || (isOverride && !withoutMechanism.startsWith("ssl.") && names.contains(withoutMechanism));
  }

  /**
   * Takes SCRAM users, delegation tokens and dynamic configs from the metadata, now and later.
   * Stored dynamic configs override the settings, as they do when Kafka starts.
   */
  public void follow(MetadataCache cache) throws SecuritySettingException {
    image = cache::image;
    Map<String, String> stored = dynamicConfigs(cache);
    if (!stored.isEmpty()) {
      for (SecureListener listener : listeners.values().toArray(SecureListener[]::new)) {
        ListenerConfig next = configWith(listener, stored);
        if (!listener.changedIn(next).isEmpty()) {
          LOG.info(
              "Listener {} takes {} from the dynamic broker config",
              next.listener(),
              String.join(", ", listener.changedIn(next)));
          open(next);
        }
      }
    }
    cache.addListener(
        (delta, next) -> {
          if (delta.configsDelta() != null
              && delta.configsDelta().changes().containsKey(cache.configs().thisBroker())) {
            reconfigure(dynamicConfigs(cache));
          }
        });
  }

  /**
   * Checks the dynamic configs that this broker would have.
   *
   * @throws InvalidRequestException if a listener could not use them
   */
  public void validate(Map<String, String> dynamic) {
    try {
      for (SecureListener listener : listeners.values()) {
        listener.validate(configWith(listener, dynamic));
      }
    } catch (SecuritySettingException e) {
      throw new InvalidRequestException(e.getMessage(), e);
    }
  }

  /** The security of one of the listeners that this was opened with. */
  public ListenerSecurity of(String listener) {
    return Objects.requireNonNull(listeners.get(listener), listener);
  }

  /** Whether every client of this listener must prove who it is. */
  public boolean authenticatesClients(String listener) {
    return listeners.get(listener).authenticatesClients();
  }

  @Override
  public void close() {
    workers.close();
    listeners.values().forEach(SecureListener::close);
    listeners.clear();
  }

  private void reconfigure(Map<String, String> dynamic) {
    for (SecureListener listener : listeners.values()) {
      try {
        listener.reconfigure(configWith(listener, dynamic));
      } catch (SecuritySettingException e) {
        LOG.error("The previous security settings stay in use. {}", e.getMessage());
      }
    }
  }

  private ListenerConfig configWith(SecureListener listener, Map<String, String> dynamic)
      throws SecuritySettingException {
    ListenerConfig current = listener.config();
    String prefix = current.prefixed("");
    Map<String, String> merged = new HashMap<>(settings);
    dynamic.forEach(
        (name, value) -> {
          boolean isOverride = name.startsWith(prefix);
          if (isSecuritySetting(isOverride ? name.substring(prefix.length()) : name, isOverride)) {
            merged.put(name, value);
          }
        });
    return new ListenerConfig(current.listener(), current.protocol(), merged);
  }

  private static Map<String, String> dynamicConfigs(MetadataCache cache) {
    return cache.image().configs().configMapForResource(cache.configs().thisBroker());
  }
}
