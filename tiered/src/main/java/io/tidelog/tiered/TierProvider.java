package io.tidelog.tiered;

import io.tidelog.feature.NodeFeature;
import io.tidelog.feature.TierSpec;
import io.tidelog.replica.MetadataCache;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.tiered.layout.StorageManagers;
import io.tidelog.tiered.log.Tier;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/** Starts tiered storage with the store that a broker's settings name. */
public final class TierProvider implements NodeFeature.Provider {
  @Override
  public String name() {
    return TierSpec.NAME;
  }

  @Override
  public boolean copies(TopicPartition partition, LogSettings settings) {
    return settings.isTiered();
  }

  @Override
  public NodeFeature start(NodeFeature.Host host) throws IOException {
    MetadataCache cache = host.node().cache();
    Map<String, String> settings = new HashMap<>(cache.settings().explicit());
    settings.put("broker.id", Integer.toString(cache.node().nodeId()));
    RemoteStorageManager manager;
    try {
      manager = StorageManagers.open(settings, host.around().disk());
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
    return Tier.start(host.node(), host.around(), manager);
  }
}
