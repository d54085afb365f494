package io.tidelog.backup;

import io.tidelog.backup.write.BackupAgent;
import io.tidelog.config.FeatureSettings;
import java.io.IOException;
import io.tidelog.feature.NodeFeature;

/** Starts the continuous backup with the store that a broker's settings name. */
public final class BackupProvider implements NodeFeature.Provider {
  @Override
  public String name() {
    return FeatureSettings.BACKUP;
  }

  @Override
  public NodeFeature start(NodeFeature.Host host) throws IOException {
    return BackupAgent.start(host.node(), host.transactions(), host.around());
  }
}
