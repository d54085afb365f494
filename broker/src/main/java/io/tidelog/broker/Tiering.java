package io.tidelog.broker;

import io.tidelog.config.BackupSettings;
import io.tidelog.config.TierSettings;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.disk.Internal;
import io.tidelog.replica.CombinedNode;
import io.tidelog.store.Surroundings;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.ServiceLoader;

/**
 * Starts tiered storage and the backup. The module {@code tiered} provides them, and is loaded only
 * if it is used.
 */
@Internal
public interface Tiering {
  /** Does not wait for the remote store. */
  Closeable start(CombinedNode node, Surroundings around) throws IOException;

  /** Does not wait for the backup's store. */
  Closeable startBackup(CombinedNode node, Transactions transactions, Surroundings around)
      throws IOException;

  /** Has no effect on a node without a remote store. */
  static void startIfConfigured(CombinedNode node, Surroundings around, Parts parts)
      throws IOException {
    if (TierSettings.isEnabled(node.cache().settings())) {
      parts.add(provider().start(node, around));
    }
  }

  /** Has no effect on a node without a backup location. */
  static List<Closeable> startBackupIfConfigured(
      CombinedNode node, Transactions transactions, Surroundings around, Parts parts)
      throws IOException {
    return node.cache().settings().explicit().getOrDefault(BackupSettings.LOCATION, "").isBlank()
        ? List.of()
        : List.of(parts.add(provider().startBackup(node, transactions, around)));
  }

  private static Tiering provider() throws IOException {
    return ServiceLoader.load(Tiering.class, Tiering.class.getClassLoader())
        .findFirst()
        .orElseThrow(
            () ->
                new IOException(
                    "Tiered storage or a backup is configured, but tidelog-tiered is not on the class path"));
  }
}
