package io.tidelog.security.auth;

import io.tidelog.config.ConfigProviders;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Range;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * The security settings of one listener, parsed by Kafka's definitions. A setting with the prefix
 * {@code listener.name.NAME.} overrides the one without it.
 */
final class ListenerConfig {
  static final String CLIENT_AUTH = "ssl.client.auth";
  static final String FAILURE_DELAY_MS = "connection.failed.authentication.delay.ms";
  static final String LOGIN_TIMEOUT_MS = "tidelog.login.timeout.ms";
  static final String TOKEN_SECRET = "delegation.token.secret.key";

  static final ConfigDef DEFINITION =
      new ConfigDef(BrokerSecurityConfigs.CONFIG_DEF)
          .define(FAILURE_DELAY_MS, ConfigDef.Type.INT, 100, Range.atLeast(0), Importance.LOW, "")
          .define(
              LOGIN_TIMEOUT_MS, ConfigDef.Type.LONG, 30_000, Range.atLeast(1), Importance.LOW, "")
          .define(TOKEN_SECRET, ConfigDef.Type.PASSWORD, null, Importance.LOW, "");

  private final String listener;
  private final SecurityProtocol protocol;
  private final NodeUse nodeUse;
  private final String prefix;
  private final Map<String, String> settings;
  private final Map<String, Object> values;

  ListenerConfig(String listener, SecurityProtocol protocol, Map<String, String> settings)
      throws SecuritySettingException {
    this(listener, protocol, NodeUse.NONE, settings);
  }

  /**
   * @param settings all settings of the broker
   */
  ListenerConfig(
      String listener, SecurityProtocol protocol, NodeUse nodeUse, Map<String, String> settings)
      throws SecuritySettingException {
    this.nodeUse = nodeUse;
    this.listener = listener;
    this.protocol = protocol;
    this.prefix = new ListenerName(listener).configPrefix();
    this.settings = Map.copyOf(settings);
    for (Map.Entry<String, String> setting : settings.entrySet()) {
      // As text, a reference would be a password that anyone can guess.
      if (uses(setting.getKey()) && ConfigProviders.hasReference(setting.getValue())) {
        throw unresolved(setting.getKey());
      }
    }
    AbstractConfig parsed;
    try {
      Map<String, String> resolved = new HashMap<>(settings);
      resolved.remove("config.providers"); // Startup has already replaced the references.
      parsed = new AbstractConfig(DEFINITION, resolved, false);
      values = new HashMap<>(parsed.valuesWithPrefixOverride(prefix));
    } catch (KafkaException | LinkageError e) {
      throw new SecuritySettingException(listener, SecuritySettingException.describe(e));
    }
    // Plugins may have settings of their own.
    parsed.originals().forEach((name, value) -> addPluginSetting(name, value));
    if (protocol == SecurityProtocol.SASL_SSL && !isOverridden(CLIENT_AUTH)) {
      values.put(CLIENT_AUTH, "none"); // Kafka's rule: the plain setting is for SSL listeners.
    }
  }

  private void addPluginSetting(String name, Object value) {
    boolean isKafkas =
        (name.startsWith(prefix) && values.containsKey(name.substring(prefix.length())))
            || values.containsKey(name.substring(name.indexOf('.') + 1));
    if (!isKafkas && !values.containsKey(name)) {
      values.put(name, value);
    }
  }

  /** Whether this is a security setting without a prefix or with this listener's. */
  boolean uses(String name) {
    boolean isOverride = name.startsWith(prefix);
    return Authentication.isSecuritySetting(
        isOverride ? name.substring(prefix.length()) : name, isOverride);
  }

  SecuritySettingException unresolved(String setting) {
    return invalid(
        setting,
        "it holds a reference that no config provider resolves. Check the reference, and config.providers in the settings file.");
  }

  String listener() {
    return listener;
  }

  SecurityProtocol protocol() {
    return protocol;
  }

  NodeUse nodeUse() {
    return nodeUse;
  }

  /** A new map, in the form that Kafka's classes and plugins are configured with. */
  Map<String, Object> values() {
    return new HashMap<>(values);
  }

  /** Null if it is not set and has no default. */
  <T> T get(String name, Class<T> type) {
    return type.cast(values.get(name));
  }

  /** A setting that {@code listener.name.NAME.MECHANISM.} may override. */
  <T> T get(String mechanism, String name, Class<T> type) {
    T specific = get(ListenerName.saslMechanismPrefix(mechanism) + name, type);
    return specific != null ? specific : get(name, type);
  }

  /** The value without the listener's prefix, as the user wrote it; null if it is not set. */
  String brokerWide(String name) {
    return settings.get(name);
  }

  boolean isOverridden(String name) {
    return settings.containsKey(prefix + name);
  }

  /** The name that gives this listener its value: with the prefix if that one is set. */
  String nameOf(String name) {
    return isOverridden(name) ? prefixed(name) : name;
  }

  String prefixed(String name) {
    return prefix + name;
  }

  String prefixed(String mechanism, String name) {
    return prefix + mechanism.toLowerCase(Locale.ROOT) + "." + name;
  }

  /**
   * @param setting the name to show
   */
  SecuritySettingException invalid(String setting, String problem) {
    return new SecuritySettingException(listener, "cannot use " + setting + ": " + problem);
  }

  SecuritySettingException invalid(String setting, Throwable cause) {
    return invalid(setting, SecuritySettingException.describe(cause));
  }
}
