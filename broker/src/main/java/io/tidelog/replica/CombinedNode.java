package io.tidelog.replica;

import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.controller.Controller;
import io.tidelog.metadata.MetadataLog;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.store.LogStore;
import io.tidelog.store.Surroundings;
import java.io.Closeable;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.apache.kafka.image.MetadataImage;

/**
 * Connects the controller to the local replicas in one process, like a Kafka node with {@code
 * process.roles=broker,controller}.
 */
public final class CombinedNode implements Closeable {
  private final MetadataCache cache;
  private final Controller controller;
  private final AutoTopicCreator autoCreator;
  private final LogDirAssignments logDirs;
  private final AccessControl access;

  private CombinedNode(
      MetadataCache cache, Controller controller, LogDirAssignments logDirs, AccessControl access) {
    this.cache = cache;
    this.controller = controller;
    this.autoCreator = new AutoTopicCreator(cache, controller);
    this.logDirs = logDirs;
    this.access = access;
  }

  /** Opens a node without an authorizer. */
  public static CombinedNode open(
      LogStore store, NodeIdentity node, ServerSettings settings, Surroundings around)
      throws IOException {
    return open(store, node, settings, around, AccessControl.OPEN, Limits.of(settings));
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
    MetadataPublisher publisher = new MetadataPublisher(cache, store, around.disk());
    MetadataLog log = MetadataLog.open(store, around, settings);
    MetadataImage image = log.replay().image();
    publisher.start(image, log.replay().deleted());
    store.registeredAs(image.cluster().brokerEpoch(node.nodeId()));
    // The store uses the shared generator on other threads.
    RandomGenerator random = new SplittableRandom(around.random().nextLong());
    Controller controller = new Controller(log, image, node, settings, random, publisher, limits);
    LogDirAssignments logDirs = new LogDirAssignments(store, controller, node);
    boolean cleanShutdown = store.wasStoppedCleanly();
    try {
      if (access.isEnforced()) {
        AclFeed.connect(access.authorizer().orElseThrow(), cache, controller);
      }
      // On a full disk the store defers this, and rejects appends until it has succeeded.
      store
          .space()
          .payOrOwe(
              () -> {
                controller.activate(cleanShutdown, logDirs::directoryIdOf);
                TopicAdoption.run(store, around.disk(), cache, controller);
              });
    } catch (IOException | RuntimeException e) {
      controller.close();
      throw e;
    }
    return new CombinedNode(cache, controller, logDirs, access);
  }

  public MetadataCache cache() {
    return cache;
  }

  public Controller controller() {
    return controller;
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
    controller.close();
  }
}
