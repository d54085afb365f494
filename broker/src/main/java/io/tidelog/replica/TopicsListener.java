package io.tidelog.replica;

import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;

/**
 * Receives changes of topics and configs in order, after the cache shows them and before the
 * request completes. It runs on the controller's thread, so it must be quick, must not wait for
 * another change and must not throw.
 */
public interface TopicsListener {

  /** The image was {@code delta.image()} and is now {@code image}. */
  void changed(MetadataDelta delta, MetadataImage image);

  /** The topic is no longer in the cache, and its logs are closed. */
  default void deleted(Topic topic) {}
}
