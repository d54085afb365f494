package io.tidelog.broker.node;

import io.tidelog.broker.InvalidSettingException;
import io.tidelog.broker.StartupError;
import io.tidelog.config.ClusterSettings;
import io.tidelog.security.auth.Authentication;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/** The security protocol of each listener that is opened, and the settings that depend on it. */
final class ListenerProtocols {
  static final Set<String> NAMES = Set.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL");

  private static final String PLAINTEXT = "PLAINTEXT";
  private static final String CLIENT_AUTH = "ssl.client.auth";
  private static final String PRINCIPAL_BUILDER = "principal.builder.class";

  private final Map<String, String> protocolMap;
  private final Map<String, String> values;
  private final Map<String, String> byListener = new LinkedHashMap<>();

  /**
   * @param protocolMap listener.security.protocol.map
   * @param isBroker false for a dedicated controller, whose file may also describe the brokers
   * @throws InvalidSettingException if a setting asks for TLS or SASL where no listener has it
   */
  ListenerProtocols(
      List<Listener> listeners,
      Map<String, String> protocolMap,
      Map<String, String> values,
      boolean isBroker) {
    this.protocolMap = protocolMap;
    this.values = values;
    for (Listener listener : listeners) {
      byListener.put(listener.name(), protocolOf(listener.name()));
    }
    if (isBroker) {
      checkNamedListeners();
    }
    checkClientAuth(isBroker);
  }

  String protocolOf(String listener) {
    return protocolMap.getOrDefault(listener, listener);
  }

  /** Whether every client of the listener must prove who it is. */
  boolean authenticates(String listener) {
    String protocol = protocolOf(listener);
    String clientAuth =
        values.getOrDefault(
            new ListenerName(listener).configPrefix() + CLIENT_AUTH,
            values.getOrDefault(CLIENT_AUTH, ""));
    return protocol.startsWith("SASL")
        || (protocol.equals("SSL") && clientAuth.strip().equalsIgnoreCase("required"));
  }

  /** The listeners that use TLS, SASL or a principal builder. */
  Map<String, SecurityProtocol> secured() {
    Map<String, SecurityProtocol> secured = new LinkedHashMap<>();
    for (Map.Entry<String, String> listener : byListener.entrySet()) {
      if (isSecured(listener.getKey())) {
        secured.put(listener.getKey(), SecurityProtocol.forName(listener.getValue()));
      }
    }
    return secured;
  }

  /**
   * Corrects the settings that the table finds without effect. A TLS or SASL setting has an effect
   * exactly if some listener uses it, whether or not it has a row.
   */
  List<String> withoutEffect(List<String> byTable) {
    Set<String> names = new TreeSet<>(byTable);
    for (Map.Entry<String, String> setting : values.entrySet()) {
      String name = setting.getKey();
      if (isUsed(name)) {
        names.remove(name);
      } else if ((name.startsWith("ssl.") || name.startsWith("sasl."))
          && !setting.getValue().isEmpty()
          && !name.equals(CLIENT_AUTH)
          && !(name.startsWith("sasl.mechanism.") && ClusterSettings.isCluster(values))) {
        names.add(name);
      }
    }
    return List.copyOf(names);
  }

  private boolean isUsed(String setting) {
    for (String listener : byListener.keySet()) {
      String prefix = new ListenerName(listener).configPrefix();
      boolean isOverride = setting.startsWith(prefix);
      String name = isOverride ? setting.substring(prefix.length()) : setting;
      if (isSecured(listener)
          && fitsProtocol(name, byListener.get(listener))
          && Authentication.isSecuritySetting(name, isOverride)) {
        return true;
      }
    }
    return false;
  }

  private static boolean fitsProtocol(String name, String protocol) {
    if (name.startsWith("sasl.") || name.contains(".sasl.")) {
      return protocol.startsWith("SASL");
    }
    return !name.startsWith("ssl.") || protocol.endsWith("SSL");
  }

  private boolean isSecured(String listener) {
    String builder =
        values.getOrDefault(
            new ListenerName(listener).configPrefix() + PRINCIPAL_BUILDER,
            values.getOrDefault(PRINCIPAL_BUILDER, ""));
    return !byListener.get(listener).equals(PLAINTEXT) || !builder.isEmpty();
  }

  /** Whoever names a secure listener that is not opened believes in protection that is missing. */
  private void checkNamedListeners() {
    List<String> controllers = Listener.names(values.getOrDefault("controller.listener.names", ""));
    for (String setting : List.of("advertised.listeners", "inter.broker.listener.name")) {
      for (String listener : Listener.names(values.getOrDefault(setting, ""))) {
        String protocol = protocolOf(listener);
        if (NAMES.contains(protocol)
            && !protocol.equals(PLAINTEXT)
            && !byListener.containsKey(listener)
            && !controllers.contains(listener)) {
          throw unprotected(setting, "listeners has no listener " + listener);
        }
      }
    }
    String setting = "security.inter.broker.protocol";
    String protocol = values.getOrDefault(setting, "").toUpperCase(Locale.ROOT);
    if (!protocol.isEmpty() && !protocol.equals(PLAINTEXT) && !byListener.containsValue(protocol)) {
      throw unprotected(setting, "no listener uses " + protocol);
    }
  }

  private void checkClientAuth(boolean isBroker) {
    List<String> withoutTls = new ArrayList<>();
    for (Map.Entry<String, String> listener : byListener.entrySet()) {
      if (!listener.getValue().endsWith("SSL")) {
        withoutTls.add(listener.getKey());
      }
    }
    boolean isForBrokers = !isBroker && protocolOf(interBrokerListener()).endsWith("SSL");
    if (withoutTls.size() == byListener.size()
        && !isForBrokers
        && asksForCertificates(CLIENT_AUTH)) {
      throw unprotected(CLIENT_AUTH, "no listener uses TLS");
    }
    for (String listener : withoutTls) {
      if (asksForCertificates(new ListenerName(listener).configPrefix() + CLIENT_AUTH)) {
        throw unprotected(
            new ListenerName(listener).configPrefix() + CLIENT_AUTH,
            "listener " + listener + " does not use TLS");
      }
    }
  }

  private String interBrokerListener() {
    String protocol = values.getOrDefault("security.inter.broker.protocol", PLAINTEXT);
    return values.getOrDefault("inter.broker.listener.name", protocol).toUpperCase(Locale.ROOT);
  }

  private boolean asksForCertificates(String setting) {
    String value = values.getOrDefault(setting, "");
    return !value.isEmpty() && !value.equalsIgnoreCase("none");
  }

  private InvalidSettingException unprotected(String setting, String reason) {
    return InvalidSetting.of(
        StartupError.UNSUPPORTED_SECURITY,
        "%s=%s cannot be honored: %s. Correct listeners, or remove the setting."
            .formatted(setting, values.get(setting), reason));
  }
}
