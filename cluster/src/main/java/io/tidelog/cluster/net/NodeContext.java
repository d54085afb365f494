package io.tidelog.cluster.net;

import io.tidelog.broker.node.ClusterHost;
import io.tidelog.config.ClusterSettings;
import io.tidelog.config.ServerSettings;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.storage.store.Surroundings;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.fault.FaultHandler;
import org.apache.kafka.server.fault.FaultHandlerException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What all parts of a node of a cluster share.
 *
 * @param time the real time, because other nodes measure the same timeouts
 * @param metrics takes the metrics of Kafka's classes
 * @param timer one thread, for work that does not block. It drops tasks after shutdown.
 */
public record NodeContext(
    ClusterHost host,
    NodeIdentity identity,
    NodeClients clients,
    Connector connector,
    Time time,
    Metrics metrics,
    ScheduledExecutorService timer) {
  private static final Logger LOG = LoggerFactory.getLogger(NodeContext.class);

  /** The time between the samples of all watchers of a node. */
  public static final long TICK_MS = 250;

  public ServerSettings settings() {
    return host.settings();
  }

  public ClusterSettings cluster() {
    return host.cluster();
  }

  public Surroundings around() {
    return host.around();
  }

  public int nodeId() {
    return identity.nodeId();
  }

  public String clusterId() {
    return identity.clusterId();
  }

  public String threadPrefix() {
    return ClusterSettings.CLIENT_ID_PREFIX + nodeId() + "-";
  }

  /** Stops this node cleanly, from another thread. Kafka's own handler would halt the JVM. */
  public FaultHandler fatal() {
    return (message, cause) -> {
      host.fail(cause == null ? message : message + ": " + cause, cause);
      return new FaultHandlerException(message, cause);
    };
  }

  /** Only logs. */
  public FaultHandler logged() {
    return (message, cause) -> {
      LOG.error(message, cause);
      return new FaultHandlerException(message, cause);
    };
  }

  /** Runs a task on the timer. An exception in it stops the node. */
  public ScheduledFuture<?> after(long delayMs, Runnable task) {
    return afterNanos(TimeUnit.MILLISECONDS.toNanos(delayMs), task);
  }

  /**
   * Like {@link #after}, at the tick that is nearest to the end of the delay. All tasks of a tick
   * share one wake-up of the thread.
   *
   * @param delayMs a shorter one than {@link #TICK_MS} is kept exactly
   */
  public ScheduledFuture<?> atTickAfter(long delayMs, Runnable task) {
    long delayNanos = TimeUnit.MILLISECONDS.toNanos(delayMs);
    if (delayMs >= TICK_MS) {
      long tickNanos = TimeUnit.MILLISECONDS.toNanos(TICK_MS);
      long halfLaterNanos = time.nanoseconds() + delayNanos + tickNanos / 2;
      delayNanos += tickNanos / 2 - Math.floorMod(halfLaterNanos, tickNanos);
    }
    return afterNanos(delayNanos, task);
  }

  private ScheduledFuture<?> afterNanos(long delayNanos, Runnable task) {
    return timer.schedule(
        () -> {
          try {
            task.run();
          } catch (RuntimeException | Error e) {
            fatal().handleFault("A timer task failed", e);
          }
        },
        delayNanos,
        TimeUnit.NANOSECONDS);
  }
}
