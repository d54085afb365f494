package io.tidelog.broker;

import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.broker.node.RunningNode;
import io.tidelog.disk.NioDisk;
import io.tidelog.metrics.QuorumMetrics;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running broker. Any number may run in one process, each on its own data directory.
 *
 * <pre>{@code
 * try (Broker broker = Broker.start(BrokerSettings.embedded(Path.of("data")))) {
 *   properties.put("bootstrap.servers", "localhost:" + broker.port());
 *   …
 * }
 * }</pre>
 */
public final class Broker implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Broker.class);

  private final RunningNode node;

  private Broker(RunningNode node) {
    this.node = node;
  }

  /**
   * Starts a broker on the real disk and clock. It is ready for clients when this returns. A node
   * of a cluster waits for its quorum, until the calling thread is interrupted.
   *
   * @throws BrokerStartException if it cannot start, with the reason and a stable code
   */
  public static Broker start(BrokerSettings settings) throws BrokerStartException {
    return start(settings, BrokerHooks.NONE);
  }

  /** Starts a broker on the real disk and clock. */
  public static Broker start(BrokerSettings settings, BrokerHooks hooks)
      throws BrokerStartException {
    return start(
        settings,
        new Surroundings(
            new NioDisk(),
            InstantSource.system(),
            new SplittableRandom(),
            ThreadScheduler.startResizable(LOG::error),
            BrokerHooks.loggedEvents()),
        hooks);
  }

  /**
   * Starts a broker with the given disk, clock, randomness and scheduler.
   *
   * @param around its scheduler is closed with the broker, and also if startup fails
   */
  public static Broker start(BrokerSettings settings, Surroundings around)
      throws BrokerStartException {
    return start(settings, around, BrokerHooks.NONE);
  }

  /** Starts a broker for a host that needs its components. */
  public static Broker start(BrokerSettings settings, Surroundings around, BrokerHooks hooks)
      throws BrokerStartException {
    return new Broker(RunningNode.start(settings, around, hooks));
  }

  /** The port of the first listener. */
  public int port() {
    return address().getPort();
  }

  /** The bound address of the first listener. */
  public InetSocketAddress address() {
    return addresses().get(0);
  }

  /** The bound addresses of all listeners, in the order of the settings. */
  public List<InetSocketAddress> addresses() {
    return node.addresses();
  }

  /** Whether this node has the broker role. Without it, its listeners are the controller's. */
  public boolean isBroker() {
    return node.isBroker();
  }

  /** The components, for the console. */
  public BrokerInternals internals() {
    return node.internals();
  }

  /** The cluster's id. */
  public String clusterId() {
    return node.clusterId();
  }

  /** Why a node of a cluster does not serve it now. */
  public Optional<String> whyNotReady() {
    return node.whyNotReady();
  }

  /** The metrics of this node's part in the quorum; empty on a single node. */
  public Optional<QuorumMetrics> quorum() {
    return node.quorum();
  }

  /**
   * Completes with a sentence when the node has stopped itself after a fault that it could not
   * recover from, such as the failure of the directory with its metadata log.
   */
  public CompletableFuture<String> failure() {
    return node.failure();
  }

  /**
   * Shuts down cleanly: completes delayed requests, closes the connections and syncs the logs, so
   * that the next startup needs no recovery. A broker of a cluster first hands its partitions over
   * to the others. A second call has no effect.
   */
  @Override
  public void close() throws IOException {
    node.close();
  }

  /** Shuts down without the controlled shutdown. */
  public void closeWithoutHandover() throws IOException {
    node.closeWithoutHandover();
  }
}
