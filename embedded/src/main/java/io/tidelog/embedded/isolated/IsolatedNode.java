package io.tidelog.embedded.isolated;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.config.ClusterSettings;
import io.tidelog.config.ServerSettings;
import io.tidelog.console.Console;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.console.backend.ClientLoop;
import io.tidelog.embedded.bridge.Node;
import io.tidelog.embedded.bridge.NodeSpec;
import io.tidelog.embedded.bridge.TestClient;
import io.tidelog.embedded.bridge.TopicSpec;
import io.tidelog.faults.BrokerData;
import io.tidelog.faults.InjectedFaults;
import io.tidelog.faults.TestControls;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.registry.RegistryServer;
import io.tidelog.registry.RegistrySettings;
import io.tidelog.testclient.LocalBroker;
import io.tidelog.testclient.LocalClient;
import io.tidelog.testclient.MetadataWatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.apache.kafka.image.MetadataImage;

/** An embedded broker across its restarts: the clock, the disk and the faults outlive each run. */
public final class IsolatedNode implements Node {
  static final String HOST = "127.0.0.1";

  /** Fewer threads and files than a server needs, and no wait for more members of a new group. */
  private static final Map<String, String> TEST_DEFAULTS =
      Map.of(
          "group.initial.rebalance.delay.ms", "0",
          "group.streams.initial.rebalance.delay.ms", "0",
          "group.coordinator.threads", "1",
          "num.network.threads", "1",
          "offsets.topic.num.partitions", "1",
          "share.coordinator.state.topic.num.partitions", "1",
          "transaction.state.log.num.partitions", "1");

  /**
   * A share consumer gets its first partitions with its second heartbeat. These bound each other.
   */
  private static final Map<String, String> QUICK_SHARE_GROUPS =
      Map.of(
          "group.share.min.heartbeat.interval.ms", "200",
          "group.share.heartbeat.interval.ms", "200",
          "group.share.assignment.interval.ms", "0");

  private final NodeSpec spec;
  private final BrokerContext context = new BrokerContext();
  private final UnaryOperator<Map<String, String>> addNodeLogin;

  /** The settings of the spec, and the changes of restarts. */
  private Map<String, String> givenSettings;

  /** A reset replaces them. */
  private volatile TestControls controls;

  /** In a cluster, all nodes use that of the first. */
  private volatile MetadataWatch watch = new MetadataWatch();

  /** Whether the directory has the topics, users and ACLs of the spec. */
  private boolean isProvisioned;

  /** Clients may have the ids below this one, also after a reset. Updated at each shutdown. */
  private volatile long firstUnusedProducerId;

  private volatile ListenerList listeners;
  private volatile String clusterId;

  /** Null while the broker is stopped. */
  private volatile Run run;

  /** Null until the console has run. Later runs serve it there again. */
  private String consoleAddress;

  /** The same for the schema registry. */
  private String registryAddress;

  /** The brokers of its cluster. Any of them may lead the registry's topic. */
  volatile List<IsolatedNode> peers = List.of(this);

  private boolean isClosed;

  /** One run of the broker, from startup to shutdown. */
  private final class Run extends TestControls.Run {
    Broker broker;
    LocalBroker local;
    final ClientLoop loop = new ClientLoop("tidelog-embedded-client");

    /** Completes when the broker has stopped itself. */
    CompletableFuture<String> failure;

    /** Null if there is neither a console nor a metrics address. */
    Console console;

    /** Null without a schema registry. */
    RegistryServer registry;

    Run() {
      super(
          controls,
          isProvisioned
              ? 0
              : peers.stream().mapToLong(peer -> peer.firstUnusedProducerId).max().orElseThrow());
    }

    @Override
    public Dispatcher beforeListening(Components opened, Dispatcher dispatcher) {
      if (!isProvisioned) {
        new Provisioning(opened.node()).apply(spec);
      }
      return super.beforeListening(
          opened, peers.get(0).watch.around(dispatcher, opened.node().cache()));
    }
  }

  IsolatedNode(NodeSpec spec, UnaryOperator<Map<String, String>> addNodeLogin) {
    NodeSpec.Member self = spec.members().get(0);
    this.spec = spec;
    this.addNodeLogin = addNodeLogin;
    this.givenSettings = new HashMap<>(spec.settings());
    givenSettings.putAll(self.settings());
    this.listeners = ListenerList.of(givenSettings, spec.protocol(), self.port());
    this.controls = new TestControls(!spec.isTemporary());
  }

  /** Starts a broker. The user's class loader calls this by reflection. */
  public static Node start(NodeSpec spec) {
    if (spec.members().size() > 1) {
      return IsolatedCluster.start(spec);
    }
    IsolatedNode node = new IsolatedNode(spec, NodeLogin::addSuperUser);
    node.restart();
    return node;
  }

  @Override
  public synchronized void restart() {
    requireOpen();
    stop();
    context.run(this::startRun);
  }

  @Override
  public synchronized void restart(Map<String, String> changes) {
    validate(changes);
    Map<String, String> before = new HashMap<>(givenSettings);
    givenSettings.putAll(changes);
    try {
      restart();
    } catch (RuntimeException e) {
      givenSettings = before;
      throw e;
    }
  }

  /** Throws if the broker is closed, or if these changes make its settings invalid. */
  synchronized void validate(Map<String, String> changes) {
    requireOpen();
    Map<String, String> changed = new HashMap<>(givenSettings);
    changed.putAll(changes);
    context.run(() -> settings(changed));
  }

  private void requireOpen() {
    if (isClosed) {
      throw new IllegalStateException("The embedded broker is closed. Use stop() to restart it.");
    }
  }

  private void startRun() {
    LogBridge.readLevel();
    Preloading.start();
    BrokerSettings settings = settings(givenSettings);
    Run next = new Run();
    try {
      next.broker = Broker.start(settings, next.surroundings(), next);
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
    listeners = listeners.withFixedPorts(index -> next.broker.addresses().get(index).getPort());
    clusterId = next.broker.clusterId();
    isProvisioned = true;
    next.failure = next.broker.failure();
    // The first task starts the loop's thread, which inherits the context.
    Executor inContext = task -> context.run(() -> next.loop.execute(task));
    next.local =
        new LocalBroker(
            next.broker.internals(), next.loop, inContext, NodeLogin.peer(), (_, _) -> true);
    run = next;
    try {
      if (settings.explicit().containsKey(ConsoleSettings.ADDRESS)
          || settings.explicit().containsKey(ConsoleSettings.METRICS_ADDRESS)) {
        startConsole(next, settings);
      }
      if (!settings.explicit().getOrDefault(RegistrySettings.ADDRESS, "").isEmpty()) {
        startRegistry(next, settings);
      }
    } catch (RuntimeException e) {
      run = null;
      shutDown(next, /* handsOver= */ true);
      throw e;
    }
  }

  private void startRegistry(Run now, BrokerSettings settings) {
    try {
      now.registry =
          RegistryServer.start(now.broker.internals(), RegistrySettings.of(settings).orElseThrow());
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
    String given = settings.explicit().get(RegistrySettings.ADDRESS);
    registryAddress =
        given.substring(0, given.lastIndexOf(':') + 1) + URI.create(now.registry.url()).getPort();
  }

  @Override
  public String schemaRegistryUrl() {
    peers.forEach(IsolatedNode::enableRegistry);
    synchronized (this) {
      return running().registry.url();
    }
  }

  private synchronized void enableRegistry() {
    registryAddress = registryAddress == null ? HOST + ":0" : registryAddress;
    if (run != null && run.registry == null) {
      context.run(() -> startRegistry(run, settings(givenSettings)));
    }
  }

  private void startConsole(Run now, BrokerSettings settings) {
    ConsoleSettings checked = new ConsoleSettings(settings);
    if (now.console != null) {
      now.console.close(); // It serves only metrics.
    }
    try {
      now.console = Console.start(now.broker.internals(), checked);
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
    String given = settings.explicit().get(ConsoleSettings.ADDRESS);
    consoleAddress =
        now.console
            .url()
            .map(url -> given.substring(0, given.lastIndexOf(':') + 1) + URI.create(url).getPort())
            .orElse(null);
  }

  @Override
  public synchronized String consoleUrl() {
    Run now = running();
    if (consoleAddress == null) {
      context.run(() ->
          startConsole(now, settings(givenSettings).with(ConsoleSettings.ADDRESS, HOST + ":0")));
    }
    return now.console.url().orElseThrow();
  }

  private BrokerSettings settings(Map<String, String> given) {
    Map<String, String> values = new HashMap<>(TEST_DEFAULTS);
    if (given.keySet().stream()
        .noneMatch(name -> name.startsWith("group.share.") && name.endsWith("interval.ms"))) {
      values.putAll(QUICK_SHARE_GROUPS);
    }
    if (spec.isTemporary()) {
      values.put("tidelog.durability", "page-cache");
      values.put("tidelog.transaction.sync.enable", "false");
      // Only this broker has used the directory, so no settings file can have been forgotten.
      values.put("tidelog.allow.insecure", "true");
    }
    values.putAll(addNodeLogin.apply(given));
    values.put("log.dirs", spec.directory().toString());
    values.put(ListenerList.SETTING, listeners.toSetting());
    if (consoleAddress != null) {
      values.put(ConsoleSettings.ADDRESS, consoleAddress);
    }
    if (registryAddress != null) {
      values.put(RegistrySettings.ADDRESS, registryAddress);
    }
    return BrokerSettings.of(values);
  }

  private Run running() {
    Run now = run;
    if (now == null) {
      throw new IllegalStateException(
          isClosed
              ? "The embedded broker is closed."
              : "The embedded broker is stopped. Call restart() first.");
    }
    if (now.failure.isDone()) {
      throw new IllegalStateException(
          "The embedded broker has stopped itself: %s Call restart() first."
              .formatted(now.failure.join()));
    }
    return now;
  }

  @Override
  public String address() {
    return listeners.clientAddress();
  }

  @Override
  public String clusterId() {
    return clusterId;
  }

  @Override
  public boolean isRunning() {
    Run now = run;
    return now != null && !now.failure.isDone() && !now.isPaused();
  }

  boolean isPaused() {
    Run now = run;
    return now != null && now.isPaused();
  }

  /** A single broker serves a test's own calls during a pause, because they need no socket. */
  private boolean isCutOff() {
    return isPaused() && peers.size() > 1;
  }

  private Run reachable() {
    if (isCutOff()) {
      throw new IllegalStateException("The embedded broker is paused. Call resume() first.");
    }
    return running();
  }

  @Override
  public synchronized void createTopic(TopicSpec topic) {
    context.run(() -> new Provisioning(reachable().components().node()).createTopic(topic));
  }

  @Override
  public synchronized void configureGroup(String name, Map<String, String> configs) {
    context.run(
        () -> new Provisioning(reachable().components().node()).configureGroup(name, configs));
  }

  /** Whether this broker is stopped, or has applied the metadata that this condition asks for. */
  boolean isStoppedOr(Predicate<MetadataImage> condition) {
    Run now = run;
    return now == null || condition.test(now.components().node().cache().image());
  }

  @Override
  public TestClient client() {
    if (peers.stream().noneMatch(Node::isRunning)) {
      reachable();
    }
    return new IsolatedClient(
        new LocalClient(
            () -> peers.stream().flatMap(node -> node.local().stream()).toList(),
            peers.get(0).watch,
            controls.clock(),
            Runnable::run));
  }

  /** Empty while the broker is stopped, or paused in a cluster. */
  private Optional<LocalBroker> local() {
    return Optional.ofNullable(run).filter(now -> !isCutOff()).map(now -> now.local);
  }

  @Override
  public long nowMs() {
    return controls.clock().millis();
  }

  @Override
  public synchronized void advanceClock(Duration duration) {
    context.run(() -> running().advanceClock(duration));
  }

  @Override
  public void failNext(String api, Map<String, String> filter, int count, String error) {
    controls.faults().fail(api, filter, count, error);
  }

  @Override
  public void delayNext(String api, Map<String, String> filter, int count, Duration delay) {
    controls.faults().delay(api, filter, count, delay);
  }

  @Override
  public void dropNext(String api, Map<String, String> filter, int count) {
    controls.faults().drop(api, filter, count);
  }

  @Override
  public long pendingFaults(Map<String, String> filter) {
    return controls.faults().list(filter).stream().mapToLong(InjectedFaults.Status::pending).sum();
  }

  @Override
  public long firedFaults(Map<String, String> filter) {
    return controls.faults().list(filter).stream().mapToLong(InjectedFaults.Status::fired).sum();
  }

  @Override
  public void clearFaults(Map<String, String> filter) {
    controls.faults().clear(filter);
  }

  @Override
  public synchronized void closeConnections() {
    running().closeConnections();
  }

  @Override
  public synchronized void setDiskFull(boolean isFull) {
    if (run == null) {
      controls.disk().setFull(isFull);
    } else {
      run.setDiskFull(isFull);
    }
  }

  @Override
  public synchronized void pause() {
    running().pause();
  }

  @Override
  public synchronized void resume() {
    if (run != null) {
      run.resume();
    }
  }

  @Override
  public synchronized void reset() {
    if (peers.size() > 1) {
      throw new IllegalStateException(
          "One broker of a cluster cannot be reset. Reset the cluster.");
    }
    requireResettable();
    discardRun();
    deleteData(List.of(directory()));
    restart();
  }

  /** Throws if the broker is closed, or has data outside of its directory. */
  synchronized void requireResettable() {
    requireOpen();
    ServerSettings settings = new ServerSettings(givenSettings);
    Optional<String> other = BrokerData.featureWithOtherData(settings);
    if (givenSettings.containsKey("metadata.log.dir")) {
      other = Optional.of("metadata.log.dir");
    } else if (peers.size() == 1 && ClusterSettings.isCluster(givenSettings)) {
      other = Optional.of("the settings of a cluster");
    }
    if (other.isPresent()) {
      throw new IllegalStateException(
          "A broker with %s cannot be reset, because it has data outside of its data directory. Start a new broker."
              .formatted(other.get()));
    }
  }

  /** Stops the broker, and forgets its clock and faults. The next run expects no data. */
  synchronized void discardRun() {
    controls.disk().setFull(false);
    stop(/* handsOver= */ false);
    controls = new TestControls(!spec.isTemporary());
    watch = new MetadataWatch();
    isProvisioned = false;
  }

  Path directory() {
    return spec.directory();
  }

  static void deleteData(List<Path> directories) {
    try {
      BrokerData.delete(directories);
    } catch (IOException e) {
      throw new UncheckedIOException("The reset failed: " + e.getMessage(), e);
    }
  }

  @Override
  public void stop() {
    stop(/* handsOver= */ true);
  }

  private synchronized void stop(boolean handsOver) {
    Run stopping = run;
    run = null;
    if (stopping != null) {
      context.run(() -> shutDown(stopping, handsOver));
    }
  }

  private void shutDown(Run stopping, boolean handsOver) {
    stopping.resume();
    stopping.loop.close();
    try {
      if (stopping.registry != null) {
        stopping.registry.close();
      }
      if (stopping.console != null) {
        stopping.console.close();
      }
      if (handsOver) {
        stopping.broker.close();
      } else {
        stopping.broker.closeWithoutHandover();
      }
    } catch (IOException e) {
      // After an injected fault, a shutdown cannot write. The next startup recovers the logs.
      if (!controls.disk().isFull() && !controls.disk().isCrashed()) {
        throw new UncheckedIOException("The embedded broker failed to shut down: " + e, e);
      }
    } finally {
      firstUnusedProducerId = stopping.firstUnusedProducerId();
    }
  }

  @Override
  public synchronized void crash() {
    if (run == null) {
      return;
    }
    try {
      // Clients first, so that none of them sees an error that a dead process could not send.
      controls.faults().setCrashed(true);
      context.setMuted(true);
      closeConnections();
      controls.disk().setCrashed(true);
      stop(/* handsOver= */ false);
    } finally {
      controls.disk().setCrashed(false);
      context.setMuted(false);
      controls.faults().setCrashed(false);
    }
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    controls.disk().setFull(false);
    stop(/* handsOver= */ false);
  }
}
