package io.tidelog.tiered;

import io.tidelog.backup.write.BackupAgent;
import io.tidelog.broker.Tiering;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.replica.CombinedNode;
import io.tidelog.store.Surroundings;
import io.tidelog.tiered.layout.StorageManagers;
import io.tidelog.tiered.log.Tier;
import java.io.Closeable;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/** Starts tiered storage and the backup with the stores that a broker's settings name. */
public final class TieredProvider implements Tiering {
  @Override
  public Closeable startBackup(CombinedNode node, Transactions transactions, Surroundings around)
      throws IOException {
    return BackupAgent.start(node, transactions, around);
  }

  @Override
  public Closeable start(CombinedNode node, Surroundings around) throws IOException {
    Map<String, String> settings = new HashMap<>(node.cache().settings().explicit());
    settings.put("broker.id", Integer.toString(node.cache().node().nodeId()));
    RemoteStorageManager manager;
    try {
      manager = StorageManagers.open(settings, around.disk());
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
    return Tier.start(node, around, manager);
  }
}
