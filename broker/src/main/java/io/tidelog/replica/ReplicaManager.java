package io.tidelog.replica;

import io.tidelog.controller.ClusterControl;
import io.tidelog.store.LogStore;
import io.tidelog.store.Surroundings;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;

/**
 * Applies the metadata of a cluster to this broker. It hosts no replicas yet. Internal: not part of
 * the released API.
 */
public final class ReplicaManager implements Closeable {
  private final MetadataCache cache;

  @SuppressWarnings("UnusedVariable")
  ReplicaManager(MetadataCache cache, LogStore store, Surroundings around, ClusterControl control) {
    this.cache = cache;
  }

  /** Applies the first image. */
  void start(MetadataImage image) throws IOException {
    cache.setImage(image);
  }

  /** Applies a change. One thread at a time calls it, in order. */
  public void publish(MetadataDelta delta, MetadataImage image) throws IOException {
    cache.setImage(image);
    cache.notifyListeners(delta, List.of());
  }

  @Override
  public void close() {}
}
