package io.tidelog.tiered;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.backup.BackupProvider;
import io.tidelog.config.ServerSettings;
import io.tidelog.feature.NodeFeature;
import io.tidelog.metrics.RemoteProbe;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The backup's provider in this module's tests. It can let tiering run before the backup starts.
 */
public final class LateBackup implements NodeFeature.Provider {
  private static final ThreadLocal<Boolean> IS_LATE = ThreadLocal.withInitial(() -> false);

  private final BackupProvider backup = new BackupProvider();

  /** Starts a node whose tiering completes a round before its backup starts. */
  static void startNode(TieredNode node) throws Exception {
    IS_LATE.set(true);
    try {
      node.start();
      assertThat(IS_LATE.get()).as("the node has bypassed this provider").isFalse();
    } finally {
      IS_LATE.remove();
    }
  }

  @Override
  public String name() {
    return backup.name();
  }

  @Override
  public void prepare(ServerSettings settings, List<Path> directories, Surroundings around)
      throws IOException {
    backup.prepare(settings, directories, around);
  }

  @Override
  public boolean copies(TopicPartition partition, LogSettings settings) {
    return backup.copies(partition, settings);
  }

  @Override
  public NodeFeature start(NodeFeature.Host host) throws IOException {
    if (IS_LATE.get()) {
      IS_LATE.set(false);
      host.node().features().find(RemoteProbe.class).orElseThrow().runNow().join();
    }
    return backup.start(host);
  }
}
