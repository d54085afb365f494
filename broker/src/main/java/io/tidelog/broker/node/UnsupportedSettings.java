package io.tidelog.broker.node;

import io.tidelog.broker.StartupError;
import io.tidelog.config.IgnoredSettings;
import io.tidelog.config.ServerSettings;
import java.util.List;
import java.util.Map;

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

  static void checkSecurity(Map<String, String> values, List<String> withoutEffect) {
    for (String name : withoutEffect) {
      if (IgnoredSettings.nestsProtection(name, values.get(name))) {
        throw InvalidSetting.of(
            StartupError.UNSUPPORTED_SECURITY,
            IgnoredSettings.aboutNestedMap(name)
                + " It asks for protection, so the node does not start without it.");
      }
    }
    String callback = values.getOrDefault("client.quota.callback.class", "");
    if (!callback.isEmpty()) {
      throw InvalidSetting.of(
          StartupError.UNSUPPORTED_SECURITY,
          "client.quota.callback.class=%s is not supported: its quotas would not be enforced. Remove the setting to run without this protection."
              .formatted(callback));
    }
  }

  /** Checks the settings of a single node. Expects values that the table has validated. */
  static void checkReplication(ServerSettings settings) {
    for (String name : REPLICA_COUNTS) {
      if (settings.number(name) > 1) {
        String problem =
            settings.explicit().getOrDefault("zookeeper.connect", "").isEmpty()
                ? "%s=%s needs a cluster, but the settings name no other node. Set it to 1, or set tidelog.cluster.enable=true on the first node of a cluster; see docs/operate/cluster.md."
                : "%s=%s and zookeeper.connect describe a cluster in ZooKeeper mode, which Tidelog does not have. Migrate the cluster to KRaft with Kafka 3.9, or copy it with `tidelog clone`; see docs/start/migration.md.";
        throw InvalidSetting.of(
            StartupError.UNSUPPORTED_REPLICATION, problem.formatted(name, settings.text(name)));
      }
    }
  }
}
