package io.tidelog.controller;

import java.io.IOException;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;

/**
 * Applies the controller's changes to the local node. The controller calls it on its own thread and
 * never touches partition files itself.
 */
public interface ChangePublisher {
  /** Whether all earlier changes must be published before this one can be prepared. */
  boolean dependsOnEarlierChanges(MetadataDelta delta, MetadataImage image);

  /**
   * Does the part of a change that can fail, before the change is recorded. Clients see none of it.
   *
   * @return the action that undoes it if the change cannot be recorded
   * @throws IOException if it fails; nothing of it remains
   */
  Runnable prepare(MetadataDelta delta, MetadataImage image) throws IOException;

  /** Makes a durable change visible. */
  void publish(MetadataDelta delta, MetadataImage image) throws IOException;
}
