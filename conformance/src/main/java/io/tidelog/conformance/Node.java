package io.tidelog.conformance;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.cluster.raft.RaftNode;
import io.tidelog.metrics.QuorumMetrics;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import kafka.server.KafkaConfig;
import kafka.server.SharedServer;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.MetadataLoader;
import org.apache.kafka.metadata.properties.PropertiesUtils;
import org.apache.kafka.server.ServerSocketFactory;
import org.jspecify.annotations.Nullable;

/** The Tidelog node that runs in place of one Kafka process. Thread-safe. */
public final class Node {
  private static final ThreadLocal<Node> STARTING = new ThreadLocal<>();

  /** Below the ephemeral ports. This JVM has the ports of its network namespace to itself. */
  private static final AtomicInteger NEXT_PORT = new AtomicInteger(10_240);

  private final SharedServer shared;
  private final KafkaConfig config;
  private final Map<String, Integer> ports = new ConcurrentHashMap<>();
  private final Map<Class<?>, Object> parts = new ConcurrentHashMap<>();
  private volatile CompletableFuture<Void> stopped = CompletableFuture.completedFuture(null);

  /** It stays after shutdown, because tests ask a stopped broker for its directories. */
  private volatile @Nullable Broker broker;

  Node(SharedServer shared) {
    this.shared = shared;
    // Tests choose request versions by this setting, and Tidelog has no unreleased versions.
    Map<String, Object> values = new HashMap<>(shared.brokerConfig().originals());
    values.put("unstable.api.versions.enable", "false");
    values.put("unstable.feature.versions.enable", "false");
    config = new KafkaConfig(values, false);
    shared.loader_$eq(Stubs.of(MetadataLoader.class, new QuorumStub(this)));
    shared.raftManager_$eq(new QuorumStub(this).asRaftManager());
  }

  /** Remembers a part of the node that this thread is starting. */
  public static void capture(Object part) {
    Node node = STARTING.get();
    if (node != null) {
      node.parts.put(part.getClass(), part);
    }
  }

  <T> Optional<T> part(Class<T> type) {
    return Optional.ofNullable(type.cast(parts.get(type)));
  }

  SharedServer shared() {
    return shared;
  }

  KafkaConfig config() {
    return config;
  }

  int id() {
    return config.nodeId();
  }

  boolean isBroker() {
    return config.getList("process.roles").contains("broker");
  }

  boolean isController() {
    return config.getList("process.roles").contains("controller");
  }

  BrokerInternals internals() {
    return Objects.requireNonNull(broker, "The node has not started").internals();
  }

  long uncleanElections() {
    return broker.quorum().map(QuorumMetrics::uncleanElections).orElse(0L);
  }

  MetadataImage image() {
    if (isBroker()) {
      return broker == null ? MetadataImage.EMPTY : internals().node().cache().image();
    }
    return Nodes.merges
        ? Nodes.newest(Node::isBroker).image()
        : part(RaftNode.class).orElseThrow().image();
  }

  int port(String listener) {
    return ports.computeIfAbsent(listener.toUpperCase(Locale.ROOT), this::takePort);
  }

  /** The harness may have bound the socket already. Tidelog binds its own. */
  private int takePort(String listener) {
    int configured =
        config.listeners().find(endpoint -> endpoint.listener().equals(listener)).get().port();
    if (configured != 0) {
      return configured;
    }
    if (shared.socketFactory().equals(ServerSocketFactory.INSTANCE)) {
      // The kernel could give a port that was only probed to the next listener too.
      return NEXT_PORT.getAndIncrement();
    }
    try (ServerSocketChannel socket =
        shared
            .socketFactory()
            .openServerSocket(listener, new InetSocketAddress("localhost", 0), -1, -1)) {
      return socket.socket().getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  synchronized void start() throws IOException {
    if (isRunning()) {
      return;
    }
    if (Nodes.merges) {
      copyFeatureLevels(Nodes.newest(Node::isController));
    }
    if (isController() && broker == null) {
      writeDirectoryId();
    }
    STARTING.set(this);
    try {
      broker = Broker.start(BrokerSettings.of(NodeSettings.of(this)));
    } finally {
      STARTING.remove();
    }
    stopped =
        broker
            .failure()
            .thenAccept(reason ->
                shared.faultHandlerFactory().build("Tidelog", true, () -> {}).handleFault(reason));
  }

  /** The test kit gives Kafka a directory id in memory, and formats the disk with another one. */
  private void writeDirectoryId() throws IOException {
    String directory = shared.metaPropsEnsemble().metadataLogDir().orElseThrow();
    String file = directory + "/meta.properties";
    Properties given = shared.metaPropsEnsemble().logDirProps().get(directory).toProperties();
    if (Files.exists(Path.of(file))) {
      // A second test kit on the same disks has a new cluster id, which the brokers' disks lack.
      given.setProperty(
          "cluster.id", PropertiesUtils.readPropertiesFile(file).getProperty("cluster.id"));
    }
    PropertiesUtils.writePropertiesFile(given, file, false);
  }

  /**
   * One harness formats only the controller's directory with the feature levels and SCRAM users. A
   * single node ignores {@code metadata.log.dir}.
   */
  private void copyFeatureLevels(Node controller) throws IOException {
    Path snapshot = Path.of("__cluster_metadata-0", "00000000000000000000-0000000000.checkpoint");
    Path copy = Path.of(config.logDirs().get(0)).resolve(snapshot);
    if (!Files.exists(copy.getParent())) {
      Files.createDirectories(copy.getParent());
      Files.copy(Path.of(controller.config.metadataLogDir()).resolve(snapshot), copy);
    }
  }

  boolean isRunning() {
    return !stopped.isDone();
  }

  void stop(boolean handsOver) {
    if (!isRunning()) {
      return;
    }
    try {
      if (handsOver) {
        broker.close();
        Replay.afterShutdownOf(this);
      } else {
        broker.closeWithoutHandover();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      stopped.complete(null);
    }
  }

  void awaitStop() throws InterruptedException, ExecutionException {
    stopped.get();
  }
}
