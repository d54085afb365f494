package io.tidelog.coordinator;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes metadata changes to one of Kafka's coordinators, in order.
 *
 * <p>A change is normally passed at once, so that groups know a topic when its creation returns.
 * The coordinator blocks while it deletes the state of a deleted topic, so a deletion, and every
 * change behind it, goes through the executor. That thread also loads the logs, so a deletion
 * reaches the state of partitions that were still loading.
 */
public final class MetadataFeed {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataFeed.class);

  private final String name;
  private final BiConsumer<MetadataDelta, MetadataImage> coordinator;
  private final Executor executor;
  private int handedOver;
  private boolean open;

  /**
   * @param name of the coordinator, for log lines
   */
  public MetadataFeed(
      String name, BiConsumer<MetadataDelta, MetadataImage> coordinator, Executor executor) {
    this.name = name;
    this.coordinator = coordinator;
    this.executor = executor;
  }

  /**
   * Gives a new coordinator its first image, and accepts changes from then on.
   *
   * @param first gets that image too, before any change is passed
   */
  public synchronized void open(Supplier<MetadataImage> current, Consumer<MetadataImage> first) {
    open = true;
    MetadataImage image = current.get();
    coordinator.accept(new MetadataDelta.Builder().setImage(image).build(), image);
    first.accept(image);
  }

  /**
   * Passes a change to the coordinator.
   *
   * @param current the image after the change, or a later one
   */
  public synchronized void changed(MetadataDelta delta, Supplier<MetadataImage> current) {
    if (!open) {
      return;
    }
    MetadataImage image = current.get();
    if (handedOver == 0 && !deletesTopics(delta)) {
      pass(delta, image);
    } else {
      handedOver++;
      executor.execute(() -> {
        pass(delta, image);
        passed();
      });
    }
  }

  public static boolean deletesTopics(MetadataDelta delta) {
    return delta.topicsDelta() != null && !delta.topicsDelta().deletedTopicIds().isEmpty();
  }

  private void pass(MetadataDelta delta, MetadataImage image) {
    try {
      coordinator.accept(delta, image);
    } catch (RuntimeException e) {
      LOG.error("The {} could not apply the metadata up to offset {}", name, image.offset(), e);
    }
  }

  private synchronized void passed() {
    handedOver--;
  }

  /** Stops accepting changes. Completes when the queued ones are applied. */
  public synchronized CompletableFuture<Void> close() {
    open = false;
    return handedOver == 0
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.runAsync(() -> {}, executor);
  }
}
