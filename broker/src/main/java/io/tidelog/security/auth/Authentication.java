package io.tidelog.security.auth;

import io.tidelog.config.ConfigProviders;
import io.tidelog.config.Printable;
import io.tidelog.net.ListenerSecurity;
import io.tidelog.replica.MetadataCache;
import java.io.Closeable;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The security of all listeners of one broker. Startup opens it before it touches a data directory,
 * and connects it to the metadata before the listeners accept clients.
 */
public final class Authentication implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(Authentication.class);

  private final Map<String, String> settings;
  private final InstantSource clock;
  private final Workers workers = new Workers();
  private final Map<String, SecureListener> listeners = new ConcurrentSkipListMap<>();

  /** The dynamic configs that startup applied and that only a restart can change, by name. */
  private final Map<String, Stored> untilRestart = new ConcurrentHashMap<>();

  private volatile Supplier<MetadataImage> image = () -> MetadataImage.EMPTY;

  private record Stored(String text, String resolved) {}

  private Authentication(Map<String, String> settings, InstantSource clock) {
    this.settings = settings;
    this.clock = clock;
  }

  /** Opens listeners that only clients use. */
  public static Authentication open(
      Map<String, SecurityProtocol> protocols, Map<String, String> settings, InstantSource clock)
      throws SecuritySettingException {
    return open(protocols, Map.of(), settings, clock);
  }

  /**
   * Loads the stores, JAAS configurations and plugins of these listeners.
   *
   * @param protocols the security protocol of each listener to secure, by name
   * @param betweenNodes those of the listeners that nodes connect to
   * @param settings all settings of the broker
   */
  public static Authentication open(
      Map<String, SecurityProtocol> protocols,
      Map<String, NodeUse> betweenNodes,
      Map<String, String> settings,
      InstantSource clock)
      throws SecuritySettingException {
    Authentication all = new Authentication(settings, clock);
    try {
      for (Map.Entry<String, SecurityProtocol> listener : protocols.entrySet()) {
        NodeUse use = betweenNodes.getOrDefault(listener.getKey(), NodeUse.NONE);
        all.open(new ListenerConfig(listener.getKey(), listener.getValue(), use, settings));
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
    applyAtStartup(dynamicConfigs(cache));
    cache.addListener((delta, next) -> {
      if (delta.configsDelta() != null
          && delta.configsDelta().changes().containsKey(cache.configs().thisBroker())) {
        // A controller gets its first image only after its listeners have opened.
        reconfigure(dynamicConfigs(cache), delta.image().isEmpty());
      }
    });
  }

  private void applyAtStartup(Map<String, String> stored) throws SecuritySettingException {
    if (!stored.isEmpty()) {
      // Each listener must see the references itself, so that its errors hide their values.
      Map<String, Stored> applied = new HashMap<>();
      for (SecureListener listener : listeners.values().toArray(SecureListener[]::new)) {
        apply(
            listener,
            stored,
            next -> {
              applied.putAll(needingRestart(next, stored));
              reopen(listener, next);
            });
      }
      untilRestart.putAll(applied);
    }
  }

  private static Map<String, Stored> needingRestart(
      ListenerConfig next, Map<String, String> stored) {
    Map<String, Stored> found = new HashMap<>();
    stored.forEach((name, text) -> {
      if (next.uses(name) && !isStore(name)) {
        found.put(name, new Stored(text, next.brokerWide(name)));
      }
    });
    return found;
  }

  private static boolean isStore(String name) {
    return SslConfigs.RECONFIGURABLE_CONFIGS.stream().anyMatch(name::endsWith);
  }

  private void reopen(SecureListener listener, ListenerConfig next)
      throws SecuritySettingException {
    Set<String> changed = listener.changedIn(next);
    if (!changed.isEmpty()) {
      LOG.info(
          "Listener {} takes {} from the dynamic broker config",
          next.listener(),
          String.join(", ", changed));
      open(next);
    }
  }

  /**
   * Checks the dynamic configs that this broker would have.
   *
   * @throws InvalidRequestException if a listener could not use them
   */
  public void validate(Map<String, String> dynamic) {
    try {
      for (SecureListener listener : listeners.values()) {
        apply(listener, dynamic, listener::validate);
      }
    } catch (SecuritySettingException e) {
      throw new InvalidRequestException(e.getMessage(), e);
    }
  }

  /**
   * Checks the dynamic configs of a node whose settings and files are unknown here. That node
   * validates new stores before it uses them.
   *
   * @throws InvalidRequestException if another security setting gets a new value
   */
  public static void validateForOtherNode(Map<String, String> current, Map<String, String> wanted) {
    wanted.forEach((name, value) -> {
      String plain = name.replaceFirst("^listener\\.name\\.[^.]+\\.", "");
      if (!value.equals(current.get(name))
          && isSecuritySetting(plain, !plain.equals(name))
          && !isStore(name)) {
        throw new InvalidRequestException(
            name + " cannot change while the node runs. Edit the settings file and restart.");
      }
    });
  }

  /** The security of one of the listeners that this was opened with. */
  public ListenerSecurity of(String listener) {
    return Objects.requireNonNull(listeners.get(listener), listener);
  }

  /** Checks that the nodes would accept each other's current certificates. */
  public void checkBetweenNodes() throws SecuritySettingException {
    for (SecureListener listener : listeners.values()) {
      listener.checkBetweenNodes();
    }
  }

  /** The certificates that each listener depends on, by name; none without TLS. */
  public Map<String, List<X509Certificate>> certificates() {
    Map<String, List<X509Certificate>> all = new TreeMap<>();
    listeners.forEach((name, listener) -> all.put(name, listener.certificates()));
    return all;
  }

  /** An engine for a connection to another node's listener, with this listener's current stores. */
  public SSLEngine newClientEngine(String listener, String host, int port) {
    return listeners.get(listener).newClientEngine(host, port);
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

  /** Another node may have stored the change, so it is validated here too. */
  private void reconfigure(Map<String, String> dynamic, boolean isStartup) {
    for (String name : untilRestart.keySet()) {
      if (!dynamic.containsKey(name)) {
        LOG.warn(
            "{} was removed from the dynamic broker config. Its value stays in use until the next restart.",
            Printable.of(name));
      }
    }
    for (SecureListener listener : listeners.values()) {
      try {
        apply(
            listener,
            dynamic,
            next -> {
              if (isStartup) {
                untilRestart.putAll(needingRestart(next, dynamic));
              } else {
                listener.validate(next);
              }
              listener.reconfigure(next);
            });
      } catch (SecuritySettingException e) {
        LOG.error("The previous security settings stay in use. {}", e.getMessage());
      }
    }
  }

  private interface ConfigAction {
    void accept(ListenerConfig next) throws SecuritySettingException;
  }

  /** Runs the action on the config that the listener has with these dynamic configs. */
  private void apply(SecureListener listener, Map<String, String> dynamic, ConfigAction action)
      throws SecuritySettingException {
    ListenerConfig current = listener.config();
    Map<String, String> merged = new HashMap<>(settings);
    untilRestart.forEach((name, stored) -> merged.put(name, stored.resolved()));
    List<String> references = new ArrayList<>();
    for (Map.Entry<String, String> config : dynamic.entrySet()) {
      String name = config.getKey();
      String value = config.getValue();
      Stored atStartup = untilRestart.get(name);
      if (!current.uses(name) || (atStartup != null && atStartup.text().equals(value))) {
        continue;
      }
      if (ConfigProviders.hasReference(value)) {
        references.add(name);
        value = resolve(current, name, value);
      }
      merged.put(name, value);
    }
    try {
      action.accept(
          new ListenerConfig(current.listener(), current.protocol(), current.nodeUse(), merged));
    } catch (SecuritySettingException | RuntimeException e) {
      if (references.isEmpty()) {
        throw e;
      }
      // The cause may quote a resolved value, which would let a client read the broker's files.
      throw current.invalid(
          "the dynamic broker config",
          "a value is invalid or needs a restart. The cause is not shown, because it could reveal the value of "
              + String.join(", ", references));
    }
  }

  /** Only the settings file can name providers. */
  private String resolve(ListenerConfig config, String name, String text)
      throws SecuritySettingException {
    if (!settings.containsKey(ConfigProviders.SETTING)) {
      throw config.unresolved(name);
    }
    Map<String, String> values = new HashMap<>(settings);
    values.keySet().removeIf(setting -> !setting.startsWith(ConfigProviders.SETTING));
    values.put(name, text);
    String resolved;
    try {
      resolved = ConfigProviders.resolve(values).get(name);
    } catch (IllegalArgumentException mayQuoteSecrets) {
      throw config.unresolved(name);
    }
    if (ConfigProviders.hasReference(resolved)) {
      throw config.unresolved(name);
    }
    return resolved;
  }

  private static Map<String, String> dynamicConfigs(MetadataCache cache) {
    return cache.image().configs().configMapForResource(cache.configs().thisBroker());
  }
}
