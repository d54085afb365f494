package io.tidelog.broker.node;

import io.tidelog.config.ServerSettings;
import io.tidelog.config.ThreadCounts;
import io.tidelog.disk.GuardedBy;
import io.tidelog.net.Server;
import io.tidelog.protocol.Workers;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.TopicsListener;
import io.tidelog.storage.runtime.Scheduler;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the thread settings to a broker's loops, workers and scheduler. Thread-safe. */
@NullMarked
final class PoolSizes implements TopicsListener {
  private static final Logger LOG = LoggerFactory.getLogger(PoolSizes.class);

  private final MetadataCache cache;
  private final Map<String, Server> listeners;
  private final Workers workers;
  private final Scheduler scheduler;

  @GuardedBy("this")
  private Optional<String> lastShortage = Optional.empty();

  private PoolSizes(
      MetadataCache cache, Map<String, Server> listeners, Workers workers, Scheduler scheduler) {
    this.cache = cache;
    this.listeners = listeners;
    this.workers = workers;
    this.scheduler = scheduler;
  }

  /** Applies what a node without the broker role uses too, and what cannot change at runtime. */
  static void start(NodeSettings settings, Scheduler scheduler) {
    ServerSettings server = settings.server();
    scheduler.allowThreads(server.integer(ThreadCounts.BACKGROUND));
    scheduler
        .lane(Scheduler.Lane.MOVES)
        .allowThreads(
            server.text(ThreadCounts.MOVES) == null
                ? settings.dataDirectories().size()
                : server.integer(ThreadCounts.MOVES));
  }

  /** Applies the current settings, and each later change. */
  static void follow(
      MetadataCache cache, Map<String, Server> listeners, Workers workers, Scheduler scheduler) {
    PoolSizes sizes = new PoolSizes(cache, listeners, workers, scheduler);
    cache.addListener(sizes);
    sizes.apply();
  }

  @Override
  public void changed(MetadataDelta delta, MetadataImage image) {
    if (delta.configsDelta() != null) {
      apply();
    }
  }

  private synchronized void apply() {
    ServerSettings settings = cache.currentSettings();
    workers.resize(settings.integer(ThreadCounts.IO));
    scheduler.allowThreads(settings.integer(ThreadCounts.BACKGROUND));
    // The value may come from a node with more descriptors, or from before a lower ulimit.
    Optional<String> shortage = cache.limits().descriptors().reserveLoops(settings);
    if (shortage.isEmpty()) {
      listeners.forEach((name, server) -> server.resize(ThreadCounts.loopsOf(name, settings)));
    } else if (!shortage.equals(lastShortage)) {
      LOG.warn("The listeners keep their network threads: the dynamic config {}", shortage.get());
    }
    lastShortage = shortage;
  }
}
