package io.tidelog.embedded.isolated;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.Parts;
import io.tidelog.config.ConfigLookup;
import io.tidelog.config.FeatureSpec;
import io.tidelog.config.FeatureSpecs;
import io.tidelog.config.ServerSettings;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.disk.NioDisk;
import io.tidelog.embedded.bridge.Node;
import io.tidelog.embedded.bridge.NodeSpec;
import io.tidelog.embedded.bridge.TestClient;
import io.tidelog.embedded.bridge.TopicSpec;
import io.tidelog.faults.Waiting;
import io.tidelog.metadata.Ids;
import io.tidelog.storage.checkpoint.MetaProperties;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.image.MetadataImage;

/**
 * Embedded brokers under one dedicated controller. The controller runs until {@link #close}, so a
 * test can stop any number of brokers.
 */
final class IsolatedCluster implements Node {
  private static final int CONTROLLER_ID = 100;
  private static final int MAX_REPLICAS = 3;

  /** Below the ports that the system gives to outgoing connections. */
  private static final int FIRST_PORT = 10_240;

  private static final int END_PORT = 32_768;
  private static final int MAX_TRIES = 100;

  private static final Pattern FOR_BROKER_LISTENERS =
      Pattern.compile("^(advertised\\.listeners|ssl\\.|listener\\.name\\.(?!controller\\.))");

  private final BrokerContext context = new BrokerContext();
  private final List<IsolatedNode> brokers = new CopyOnWriteArrayList<>();
  private final Set<Integer> ports = new HashSet<>();
  private final SplittableRandom random = new SplittableRandom();
  private final Map<String, String> controllerSettings = new HashMap<>();
  private final NodeLogin login;
  private final List<TopicSpec> topics;
  private volatile Broker controller;
  private boolean isControllerRunning;

  private IsolatedCluster(NodeSpec spec) {
    login = new NodeLogin(spec);
    topics = spec.topics();
  }

  static Node start(NodeSpec spec) {
    IsolatedCluster cluster = new IsolatedCluster(spec);
    try {
      cluster.context.run(() -> cluster.configure(spec));
      cluster.startWithTopics();
      return cluster;
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  private void startWithTopics() {
    restart();
    topics.forEach(this::createTopic);
  }

  private void configure(NodeSpec spec) {
    LogBridge.readLevel();
    for (NodeSpec.Member member : spec.members()) {
      listenersOf(spec, member).all().forEach(listener -> ports.add(listener.address().getPort()));
    }
    Path directory = spec.directory().resolve("controller");
    String address = IsolatedNode.HOST + ":" + freePort();
    try {
      Map<String, String> common = commonSettings(spec, directory, address);
      controllerSettings.putAll(common);
      spec.members().forEach(member -> addBroker(spec, member, common));
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
    controllerSettings.put("process.roles", "controller");
    controllerSettings.put("node.id", Integer.toString(CONTROLLER_ID));
    controllerSettings.put(ListenerList.SETTING, NodeLogin.CONTROLLER + "://" + address);
    controllerSettings.put("log.dirs", directory.toString());
  }

  private static ListenerList listenersOf(NodeSpec spec, NodeSpec.Member member) {
    Map<String, String> settings = new HashMap<>(spec.settings());
    settings.putAll(member.settings());
    return ListenerList.of(settings, spec.protocol(), member.port());
  }

  private void addBroker(NodeSpec spec, NodeSpec.Member member, Map<String, String> common) {
    boolean isFirst = brokers.isEmpty();
    Map<String, String> settings = new HashMap<>(common);
    settings.put("process.roles", "broker");
    settings.put("node.id", Integer.toString(member.id()));
    if (!isFirst) {
      settings.keySet().removeAll(Set.of(ConsoleSettings.ADDRESS, ConsoleSettings.METRICS_ADDRESS));
      for (FeatureSpec feature : FeatureSpecs.enabledIn(new ServerSettings(common))) {
        for (String listener : feature.addresses()) {
          settings.computeIfPresent(
              listener, (name, first) -> first.replaceFirst(":[0-9]+$", ":0"));
        }
      }
    }
    // They start in turn, so only the last one can place all replicas.
    if (brokers.size() + 1 < spec.members().size()) {
      settings.remove("tidelog.create.topics");
    }
    settings.putAll(member.settings());
    String listeners = listenersOf(spec, member).withFixedPorts(index -> freePort()).toSetting();
    if (login.needsBrokerListener(settings)) {
      listeners += "," + NodeLogin.BROKERS + "://" + IsolatedNode.HOST + ":" + freePort();
    }
    // The first stores the users and ACLs, so a broker that has seen the last join has them too.
    NodeSpec own =
        new NodeSpec(
            spec.directory().resolve("node-" + member.id()),
            spec.isTemporary(),
            spec.protocol(),
            settings,
            List.of(),
            isFirst ? spec.passwords() : Map.of(),
            isFirst ? spec.acls() : List.of(),
            List.of(
                new NodeSpec.Member(
                    member.id(), member.port(), Map.of(ListenerList.SETTING, listeners))));
    IsolatedNode broker = new IsolatedNode(own, login::addTo);
    broker.peers = brokers;
    brokers.add(broker);
  }

  /** Keeps the changes only if the controller starts with them. */
  private void restartController(Map<String, String> changes) {
    Map<String, String> changed = new HashMap<>(controllerSettings);
    changed.putAll(changes);
    Map<String, String> settings = login.addTo(changed);
    settings.keySet().removeIf(FOR_BROKER_LISTENERS.asPredicate());
    stopController();
    try {
      controller = Broker.start(BrokerSettings.of(settings));
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
    isControllerRunning = true;
    controllerSettings.putAll(changes);
  }

  private void stopController() {
    isControllerRunning = false;
    try {
      if (controller != null) {
        controller.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  private Map<String, String> commonSettings(
      NodeSpec spec, Path controllerDirectory, String controllerAddress) throws IOException {
    String replicas = Integer.toString(Math.min(spec.members().size(), MAX_REPLICAS));
    Map<String, String> settings = new HashMap<>();
    settings.put(
        "cluster.id",
        MetaProperties.read(new NioDisk(), controllerDirectory)
            .map(MetaProperties::clusterId)
            .orElse(Ids.next(random).toString()));
    settings.put("default.replication.factor", replicas);
    settings.put("offsets.topic.replication.factor", replicas);
    settings.put("transaction.state.log.replication.factor", replicas);
    settings.put("transaction.state.log.min.isr", "1");
    settings.put("controller.quorum.append.linger.ms", "1");
    settings.putAll(spec.settings());
    settings.put("controller.listener.names", NodeLogin.CONTROLLER);
    settings.put("controller.quorum.voters", CONTROLLER_ID + "@" + controllerAddress);
    return settings;
  }

  private int freePort() {
    for (int tries = 1; ; tries++) {
      try (ServerSocket probe =
          new ServerSocket(
              random.nextInt(FIRST_PORT, END_PORT), 1, InetAddress.getLoopbackAddress())) {
        if (ports.add(probe.getLocalPort())) {
          return probe.getLocalPort();
        }
      } catch (IOException taken) {
        if (tries >= MAX_TRIES) {
          throw new UncheckedIOException(taken.getMessage(), taken);
        }
      }
    }
  }

  private IsolatedNode anyRunning() {
    return brokers.stream()
        .filter(Node::isRunning)
        .findFirst()
        .orElseThrow(
            () -> new IllegalStateException("Every embedded broker is stopped or paused."));
  }

  @Override
  public List<Node> members() {
    return List.copyOf(brokers);
  }

  @Override
  public String address() {
    return brokers.stream().map(Node::address).collect(Collectors.joining(","));
  }

  @Override
  public String clusterId() {
    return controller.clusterId();
  }

  @Override
  public String schemaRegistryUrl() {
    return brokers.get(0).schemaRegistryUrl();
  }

  @Override
  public String consoleUrl() {
    return brokers.get(0).consoleUrl();
  }

  @Override
  public void createTopic(TopicSpec topic) {
    anyRunning().createTopic(topic);
    awaitAll(
        "creating topic " + topic.name(), image -> image.topics().getTopic(topic.name()) != null);
  }

  @Override
  public void configureGroup(String name, Map<String, String> configs) {
    anyRunning().configureGroup(name, configs);
    awaitAll(
        "configuring group " + name,
        image ->
            image
                .configs()
                .configMapForResource(ConfigLookup.group(name))
                .entrySet()
                .containsAll(configs.entrySet()));
  }

  private void awaitAll(String what, Predicate<MetadataImage> condition) {
    Waiting.until(what, () -> brokers.stream().allMatch(broker -> broker.isStoppedOr(condition)));
  }

  @Override
  public TestClient client() {
    return brokers.get(0).client();
  }

  @Override
  public long nowMs() {
    return brokers.get(0).nowMs();
  }

  @Override
  public void advanceClock(Duration duration) {
    anyRunning().advanceClock(duration);
  }

  @Override
  public void failNext(String api, Map<String, String> filter, int count, String error) {
    throw needsOneBroker();
  }

  @Override
  public void delayNext(String api, Map<String, String> filter, int count, Duration delay) {
    throw needsOneBroker();
  }

  @Override
  public void dropNext(String api, Map<String, String> filter, int count) {
    throw needsOneBroker();
  }

  private static IllegalStateException needsOneBroker() {
    return new IllegalStateException(
        "This fault needs one broker of the cluster: use node(id).faults().");
  }

  @Override
  public long pendingFaults(Map<String, String> filter) {
    return brokers.stream().mapToLong(broker -> broker.pendingFaults(filter)).sum();
  }

  @Override
  public long firedFaults(Map<String, String> filter) {
    return brokers.stream().mapToLong(broker -> broker.firedFaults(filter)).sum();
  }

  @Override
  public void clearFaults(Map<String, String> filter) {
    brokers.forEach(broker -> broker.clearFaults(filter));
  }

  @Override
  public void closeConnections() {
    live().forEach(Node::closeConnections);
  }

  @Override
  public void setDiskFull(boolean isFull) {
    brokers.forEach(broker -> broker.setDiskFull(isFull));
  }

  @Override
  public boolean isRunning() {
    return brokers.stream().allMatch(Node::isRunning);
  }

  @Override
  public synchronized void pause() {
    if (live().isEmpty()) {
      throw new IllegalStateException("No embedded broker is running.");
    }
    live().forEach(Node::pause);
  }

  private List<IsolatedNode> live() {
    return brokers.stream().filter(broker -> broker.isRunning() || broker.isPaused()).toList();
  }

  @Override
  public synchronized void resume() {
    boolean wasRunning = isRunning();
    brokers.forEach(Node::resume);
    if (!wasRunning && isRunning()) {
      awaitUnfenced();
    }
  }

  @Override
  public synchronized void reset() {
    brokers.forEach(IsolatedNode::requireResettable);
    brokers.forEach(IsolatedNode::discardRun);
    context.run(this::stopController);
    List<Path> directories = new ArrayList<>(List.of(Path.of(controllerSettings.get("log.dirs"))));
    brokers.forEach(broker -> directories.add(broker.directory()));
    IsolatedNode.deleteData(directories);
    startWithTopics();
  }

  @Override
  public synchronized void stop() {
    brokers.forEach(Node::stop);
  }

  @Override
  public synchronized void crash() {
    brokers.forEach(Node::crash);
  }

  /** Starts the stopped and paused brokers again, or all if there is none. */
  @Override
  public synchronized void restart() {
    if (isRunning()) {
      stop();
    }
    if (!isControllerRunning) {
      context.run(() -> restartController(Map.of()));
    }
    brokers.stream().filter(broker -> !broker.isRunning()).forEach(Node::restart);
    awaitUnfenced();
  }

  /** The controller restarts too, because it applies settings such as num.partitions. */
  @Override
  public synchronized void restart(Map<String, String> changes) {
    brokers.forEach(broker -> broker.validate(changes));
    stop();
    context.run(() -> restartController(changes));
    brokers.forEach(broker -> broker.restart(changes));
    awaitUnfenced();
  }

  private void awaitUnfenced() {
    awaitAll(
        "starting the cluster",
        image ->
            image.cluster().brokers().values().stream().filter(broker -> !broker.fenced()).count()
                >= brokers.size());
  }

  @Override
  public synchronized void close() {
    context.run(() -> {
      try (Parts all = new Parts()) {
        if (controller != null) {
          all.add(controller::close);
        }
        brokers.forEach(broker -> all.add(broker::close));
      } catch (IOException e) {
        throw new UncheckedIOException("The embedded cluster failed to shut down: " + e, e);
      }
    });
  }
}
