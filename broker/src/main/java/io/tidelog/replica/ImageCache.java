package io.tidelog.replica;

import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.metadata.NodeIdentity;
import java.util.List;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;

/**
 * Fills a {@link MetadataCache} with images but no topics, for a controller, which has no replicas.
 */
public final class ImageCache {
  private final MetadataCache cache;

  public ImageCache(NodeIdentity node, ServerSettings settings, Limits limits) {
    cache = new MetadataCache(node, settings, limits);
  }

  public MetadataCache cache() {
    return cache;
  }

  /** Sets the image and notifies the cache's listeners. One thread calls it. */
  public void publish(MetadataDelta delta, MetadataImage image) {
    cache.setImage(image);
    cache.notifyListeners(delta, List.of());
  }
}
