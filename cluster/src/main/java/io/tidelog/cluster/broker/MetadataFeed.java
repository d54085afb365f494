package io.tidelog.cluster.broker;

import io.tidelog.cluster.net.NodeContext;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;

/**
 * Passes the loader's images to the broker. Startup takes one image with {@link #hold}, builds the
 * broker on it, and then gets every later change through {@link #publishTo}.
 */
final class MetadataFeed implements MetadataPublisher {
  /** Applies a change to the broker. */
  interface Target {
    void publish(MetadataDelta delta, MetadataImage image) throws IOException;
  }

  private record Change(MetadataDelta delta, MetadataImage image) {}

  private record Waiter(
      Predicate<MetadataImage> condition, CompletableFuture<MetadataImage> future) {}

  private final NodeContext context;
  private final Set<Waiter> waiters = ConcurrentHashMap.newKeySet();
  private volatile MetadataImage current = MetadataImage.EMPTY;

  /** Not null between {@link #hold} and {@link #publishTo}. Guarded by this, like the next two. */
  private List<Change> held;

  private Target target;
  private boolean isStopped;

  MetadataFeed(NodeContext context) {
    this.context = context;
  }

  @Override
  public String name() {
    return "MetadataFeed";
  }

  @Override
  public synchronized void onMetadataUpdate(
      MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
    if (held == null) {
      apply(delta, image);
    } else {
      held.add(new Change(delta, image));
    }
  }

  private void apply(MetadataDelta delta, MetadataImage image) {
    // After a fault the image may be incomplete.
    if (isStopped || context.host().fault().isDone()) {
      return;
    }
    try {
      if (target != null && !isEmpty(delta)) {
        target.publish(delta, image);
      }
    } catch (IOException | RuntimeException e) {
      context
          .fatal()
          .handleFault("The metadata at offset " + image.offset() + " could not be applied", e);
      return;
    }
    current = image;
    waiters.forEach(this::check);
  }

  /** An idle controller regularly writes a record without content. */
  private static boolean isEmpty(MetadataDelta delta) {
    return delta.topicsDelta() == null
        && delta.clusterDelta() == null
        && delta.configsDelta() == null
        && delta.featuresDelta() == null
        && delta.aclsDelta() == null
        && delta.clientQuotasDelta() == null
        && delta.scramDelta() == null
        && delta.delegationTokenDelta() == null
        && delta.producerIdsDelta() == null;
  }

  /** The last image that was applied. */
  MetadataImage current() {
    return current;
  }

  /** Returns the current image, and keeps the changes after it. */
  synchronized MetadataImage hold() {
    held = new ArrayList<>();
    return current;
  }

  /** Applies the changes that were kept, and all later ones. */
  synchronized void publishTo(Target broker) {
    target = broker;
    held.forEach(change -> apply(change.delta(), change.image()));
    held = null;
  }

  /** No change is applied after this returns. */
  synchronized void stop() {
    isStopped = true;
  }

  @Override
  public void close() {
    stop();
  }

  /**
   * Completes with the first applied image that meets the condition. Completing it ends the wait.
   */
  CompletableFuture<MetadataImage> when(Predicate<MetadataImage> condition) {
    Waiter waiter = new Waiter(condition, new CompletableFuture<>());
    waiters.add(waiter);
    waiter.future().whenComplete((image, failure) -> waiters.remove(waiter));
    check(waiter);
    return waiter.future();
  }

  private void check(Waiter waiter) {
    MetadataImage image = current;
    if (waiter.condition().test(image)) {
      waiter.future().complete(image);
    }
  }
}
