package io.tidelog.backup;

import io.tidelog.backup.write.BackupAgent;
import io.tidelog.backup.write.UncopiedRecords;
import io.tidelog.config.ServerSettings;
import io.tidelog.feature.BackupSpec;
import io.tidelog.feature.NodeFeature;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Starts the continuous backup with the store that a broker's settings name. */
public final class BackupProvider implements NodeFeature.Provider {
  @Override
  public String name() {
    return BackupSpec.NAME;
  }

  @Override
  public void prepare(ServerSettings settings, List<Path> directories, Surroundings around)
      throws IOException {
    try {
      EmptyStart.check(settings, directories, around);
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  @Override
  public boolean copies(TopicPartition partition, LogSettings settings) {
    return BackupAgent.copies(partition.topic());
  }

  @Override
  public void opened(LogStore store, ServerSettings settings) {
    store.expiry().guardWith(new UncopiedRecords(store.surroundings(), settings));
  }

  @Override
  public NodeFeature start(NodeFeature.Host host) throws IOException {
    return BackupAgent.start(host.node(), host.transactions(), host.around());
  }
}
