package io.tidelog.broker;

import io.tidelog.config.ServerSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/**
 * Rejects settings that ask for security or replication that this broker does not provide. Ignoring
 * one would leave data unprotected while its owner believes otherwise.
 */
final class UnsupportedSettings {
  private static final List<String> REPLICA_COUNTS =
      List.of(
          "default.replication.factor",
          "offsets.topic.replication.factor",
          "transaction.state.log.replication.factor",
          "min.insync.replicas",
          "transaction.state.log.min.isr");

  private UnsupportedSettings() {}

  static void checkSecurity(Map<String, String> values) {
    requireEmpty(values, "create.topic.policy.class.name", "the policy would not be enforced");
    requireEmpty(values, "client.quota.callback.class", "its quotas would not be enforced");
    requireEmpty(values, "alter.config.policy.class.name", "the policy would not be enforced");
  }

  /** Expects values that the table of settings has validated. */
  static void checkReplication(ServerSettings settings, OptionalInt nodeId) {
    for (String name : REPLICA_COUNTS) {
      if (settings.number(name) > 1) {
        throw replication(settings, name, "Set it to 1");
      }
    }
    List<String> roles = items(settings.text("process.roles"));
    if (roles.size() != 2 || !roles.contains("broker") || !roles.contains("controller")) {
      throw replication(settings, "process.roles", "Set it to broker,controller");
    }
    List<String> voters = items(settings.text("controller.quorum.voters"));
    if (voters.size() > 1 || (voters.size() == 1 && isOtherNode(voters.get(0), nodeId))) {
      throw replication(settings, "controller.quorum.voters", "List only this node");
    }
    if (items(settings.text("controller.quorum.bootstrap.servers")).size() > 1) {
      throw replication(settings, "controller.quorum.bootstrap.servers", "List only this node");
    }
    if (settings.flag("controller.quorum.auto.join.enable")) {
      throw replication(settings, "controller.quorum.auto.join.enable", "Set it to false");
    }
  }

  /** A voter is written as {@code id@host:port}. */
  private static boolean isOtherNode(String voter, OptionalInt nodeId) {
    int at = voter.indexOf('@');
    return nodeId.isPresent()
        && at > 0
        && !voter.substring(0, at).equals(Integer.toString(nodeId.getAsInt()));
  }

  private static List<String> items(String list) {
    List<String> items = new ArrayList<>();
    for (String item : list.split(",", -1)) {
      if (!item.isBlank()) {
        items.add(item.trim());
      }
    }
    return items;
  }

  private static void requireEmpty(Map<String, String> values, String name, String reason) {
    requireValue(values, name, "", reason);
  }

  private static void requireValue(
      Map<String, String> values, String name, String supported, String reason) {
    String value = values.getOrDefault(name, "");
    if (!value.isEmpty() && !value.equalsIgnoreCase(supported)) {
      throw security(values, name, reason);
    }
  }

  private static InvalidSettingException security(
      Map<String, String> values, String name, String reason) {
    return new InvalidSettingException(
        StartupError.UNSUPPORTED_SECURITY,
        "%s=%s is not supported: %s. Remove the setting to run without this protection."
            .formatted(name, values.get(name), reason));
  }

  private static InvalidSettingException replication(
      ServerSettings settings, String name, String remedy) {
    return new InvalidSettingException(
        StartupError.UNSUPPORTED_REPLICATION,
        "%s=%s is not supported: Tidelog runs as a single node and keeps one copy of the data. %s, or remove the setting."
            .formatted(name, settings.text(name), remedy));
  }
}
