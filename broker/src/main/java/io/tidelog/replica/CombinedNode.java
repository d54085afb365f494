package io.tidelog.replica;

import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.controller.ClusterControl;
import io.tidelog.controller.ControlPlane;
import io.tidelog.controller.Controller;
import io.tidelog.healing.Healer;
import io.tidelog.metadata.MetadataLog;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.metrics.LoopStalls;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.Surroundings;
import java.io.Closeable;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.apache.kafka.image.MetadataImage;

/**
 * Connects a broker's control plane to its local replicas. A single node has its own controller; a
 * node of a cluster follows the metadata log of a quorum.
 */
public final class CombinedNode implements Closeable {
  private final LogStore store;
  private final MetadataCache cache;
  private final ControlPlane control;
  private final AutoTopicCreator autoCreator;
  private final LogDirAssignments logDirs;
  private final AccessControl access;
  private final Features features = new Features();
  private final LoopStalls stalls;

  /** Null on a single node. */
  private final ReplicaManager replicas;

  private final Surroundings around;

  /** That of a single node; null until it is needed. */
  private Healer healer;

  private volatile Supplier<Map<String, List<X509Certificate>>> certificates = Map::of;

  private CombinedNode(
      LogStore store,
      MetadataCache cache,
      ControlPlane control,
      LogDirAssignments logDirs,
      AccessControl access,
      ReplicaManager replicas,
      Surroundings around) {
    this.around = around;
    this.store = store;
    this.cache = cache;
    this.control = control;
    this.autoCreator = new AutoTopicCreator(cache, control);
    this.logDirs = logDirs;
    this.access = access;
    this.replicas = replicas;
    this.stalls = new LoopStalls(around.platform()::nanoTime);
  }

  /**
   * Opens the replicas of a broker that has registered with a quorum.
   *
   * @param cache a new one
   * @param image the metadata, which holds that registration
   */
  public static CombinedNode inCluster(
      MetadataCache cache,
      LogStore store,
      Surroundings around,
      AccessControl access,
      ClusterControl control,
      MetadataImage image)
      throws IOException {
    LogDirAssignments logDirs = new LogDirAssignments(store, control, cache);
    ReplicaManager replicas = new ReplicaManager(cache, store, around, control);
    try {
      replicas.start(image);
      if (access.isEnforced()) {
        AclFeed.connect(access.authorizer().orElseThrow(), cache, null);
      }
    } catch (IOException | RuntimeException e) {
      replicas.close();
      throw e;
    }
    logDirs.restartInterruptedMoves();
    return new CombinedNode(store, cache, control, logDirs, access, replicas, around);
  }

  /** Opens a node without an authorizer. */
  public static CombinedNode open(
      LogStore store, NodeIdentity node, ServerSettings settings, Surroundings around)
      throws IOException {
    return open(
        store, node, settings, around, AccessControl.OPEN, Limits.of(settings, around.platform()));
  }

  /**
   * Replays or creates the metadata log, opens the logs of its topics, and starts the controller.
   *
   * @param store an open store, which the caller closes after this node
   * @param access its authorizer gets the stored ACLs and their changes
   * @throws IOException if the metadata log cannot be read or written, or a log cannot be created
   */
  public static CombinedNode open(
      LogStore store,
      NodeIdentity node,
      ServerSettings settings,
      Surroundings around,
      AccessControl access,
      Limits limits)
      throws IOException {
    MetadataCache cache = new MetadataCache(node, settings, limits);
    TopicAdoption adoption = new TopicAdoption(store, around.disk());
    MetadataPublisher publisher = new MetadataPublisher(cache, store, around.disk(), adoption);
    MetadataLog log = MetadataLog.open(store, around, settings);
    MetadataImage image = log.replay().image();
    publisher.start(image, log.replay().deleted());
    store.brokerEpoch().registeredAs(image.cluster().brokerEpoch(node.nodeId()));
    // The store uses the shared generator on other threads.
    RandomGenerator random = new SplittableRandom(around.random().nextLong());
    Controller controller =
        new Controller(
            log,
            image,
            node,
            settings,
            random,
            publisher,
            limits,
            around.platform(),
            around.disk());
    LogDirAssignments logDirs = new LogDirAssignments(store, controller, cache);
    boolean cleanShutdown = store.wasStoppedCleanly();
    try {
      if (access.isEnforced()) {
        AclFeed.connect(access.authorizer().orElseThrow(), cache, controller);
      }
      // On a full disk the store defers this, and rejects appends until it has succeeded.
      store
          .space()
          .payOrOwe(() -> {
            controller.activate(cleanShutdown, logDirs::directoryIdOf);
            adoption.run(cache, controller);
          });
    } catch (IOException | RuntimeException e) {
      controller.close();
      throw e;
    }
    logDirs.restartInterruptedMoves();
    return new CombinedNode(store, cache, controller, logDirs, access, null, around);
  }

  public LogStore store() {
    return store;
  }

  /** The certificates that the node's TLS listeners depend on, by listener. It may read files. */
  public Map<String, List<X509Certificate>> certificates() {
    return certificates.get();
  }

  /** Call it before the listeners open. */
  public void takeCertificatesFrom(Supplier<Map<String, List<X509Certificate>>> listeners) {
    certificates = listeners;
  }

  public MetadataCache cache() {
    return cache;
  }

  public ControlPlane control() {
    return control;
  }

  /** The control plane of a node of a cluster; empty on a single node. */
  public Optional<ClusterControl> cluster() {
    return replicas == null ? Optional.empty() : Optional.of((ClusterControl) control);
  }

  /** The replicas of a node of a cluster; empty on a single node. */
  public Optional<ReplicaManager> replicas() {
    return Optional.ofNullable(replicas);
  }

  public Leaders leaders() {
    return new Leaders(cache, cluster().orElse(null), around.scheduler());
  }

  /** The features that have started. */
  public Features features() {
    return features;
  }

  /** The time in which this broker could not read requests. */
  public LoopStalls stalls() {
    return stalls;
  }

  /** What restores lost offsets, or gives them up. */
  public synchronized Healer healer() {
    if (healer == null) {
      healer = replicas == null ? Healer.alone(cache, store.changes(), around) : replicas.healer();
    }
    return healer;
  }

  /**
   * The controller of a single node.
   *
   * @throws IllegalStateException in a cluster
   */
  public Controller controller() {
    if (control instanceof Controller local) {
      return local;
    }
    throw new IllegalStateException("A broker of a cluster has no controller of its own");
  }

  public AccessControl access() {
    return access;
  }

  public AutoTopicCreator autoCreator() {
    return autoCreator;
  }

  public LogDirAssignments logDirs() {
    return logDirs;
  }

  /** Completes the queued metadata changes and rejects new ones. */
  @Override
  public void close() {
    control.close();
    if (replicas != null) {
      replicas.close();
    }
  }
}
