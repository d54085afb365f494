package io.tidelog.coordinator.group;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes changes of topics and group configs to a running coordinator, in order.
 *
 * <p>A change is normally passed at once, so that groups know a topic when its creation returns.
 * The coordinator blocks while it deletes the offsets of a deleted topic, so a deletion, and every
 * change behind it, goes through the executor. That thread also loads the logs, so a deletion
 * reaches the offsets of partitions that were still loading.
 */
final class MetadataFeed {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataFeed.class);

  private final GroupCoordinator coordinator;
  private final Executor executor;
  private int handedOver;
  private boolean open;

  MetadataFeed(GroupCoordinator coordinator, Executor executor) {
    this.coordinator = coordinator;
    this.executor = executor;
  }

  /** Gives a new coordinator its first image, and accepts changes from then on. */
  synchronized void open(Supplier<MetadataImage> current) {
    open = true;
    MetadataImage image = current.get();
    coordinator.onMetadataUpdate(new MetadataDelta.Builder().setImage(image).build(), image);
    image.configs().resourceData().keySet().forEach(resource -> updateConfig(resource, image));
  }

  /**
   * Passes a change to the coordinator.
   *
   * @param current the image after the change, or a later one
   */
  synchronized void changed(MetadataDelta delta, Supplier<MetadataImage> current) {
    if (!open) {
      return;
    }
    MetadataImage image = current.get();
    if (handedOver == 0 && !deletesTopics(delta)) {
      pass(delta, image);
    } else {
      handedOver++;
      executor.execute(
          () -> {
            pass(delta, image);
            passed();
          });
    }
  }

  static boolean deletesTopics(MetadataDelta delta) {
    return delta.topicsDelta() != null && !delta.topicsDelta().deletedTopicIds().isEmpty();
  }

  private void pass(MetadataDelta delta, MetadataImage image) {
    try {
      coordinator.onMetadataUpdate(delta, image);
      if (delta.configsDelta() != null) {
        delta.configsDelta().changes().keySet().forEach(resource -> updateConfig(resource, image));
      }
    } catch (RuntimeException e) {
      LOG.error(
          "The group coordinator could not apply the metadata up to offset {}", image.offset(), e);
    }
  }

  private void updateConfig(ConfigResource resource, MetadataImage image) {
    if (resource.type() == ConfigResource.Type.GROUP) {
      coordinator.updateGroupConfig(resource.name(), image.configs().configProperties(resource));
    }
  }

  private synchronized void passed() {
    handedOver--;
  }

  /** Stops accepting changes. Completes when the queued ones are applied. */
  synchronized CompletableFuture<Void> close() {
    open = false;
    return handedOver == 0
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.runAsync(() -> {}, executor);
  }
}
