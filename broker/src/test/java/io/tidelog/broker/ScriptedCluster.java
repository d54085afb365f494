package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.node.Parts;
import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.controller.ClusterControl;
import io.tidelog.disk.Disk;
import io.tidelog.handler.RequestDispatcher;
import io.tidelog.handler.admin.AdminApis;
import io.tidelog.handler.common.AdvertisedAddress;
import io.tidelog.handler.fetch.FetchApis;
import io.tidelog.handler.produce.ProduceApis;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.net.NetEvents;
import io.tidelog.net.NetSettings;
import io.tidelog.net.Server;
import io.tidelog.net.TestGates;
import io.tidelog.protocol.Frames;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Workers;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.ReplicaManager;
import io.tidelog.replica.Topic;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import io.tidelog.testkit.TestDurability;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.server.common.MetadataVersion;

/**
 * Broker 1 of a cluster of three, on a simulated disk and clock. The test plays the controller and
 * the other brokers.
 */
final class ScriptedCluster implements AutoCloseable {
  static final Path DATA = Path.of("/data");

  /** An AlterPartition request that waits for the controller. */
  record Proposal(
      Uuid topicId,
      AlterPartitionRequestData.PartitionData wanted,
      CompletableFuture<AlterPartitionResponseData.PartitionData> response) {
    List<Integer> isr() {
      return wanted.newIsrWithEpochs().stream().map(member -> member.brokerId()).sorted().toList();
    }
  }

  private final SimDisk disk = new SimDisk(21);
  private final SimClock clock = new SimClock();
  private final LoopGuard guard = new LoopGuard();
  private final Map<String, String> settings = new HashMap<>();
  private final BlockingQueue<Proposal> proposals = new LinkedBlockingQueue<>();
  private final List<Runnable> periodic = new CopyOnWriteArrayList<>();
  private final Semaphore dispatched = new Semaphore(0);
  private MetadataImage image = MetadataImage.EMPTY;
  private volatile Permission denied;
  private Supplier<Scheduler> schedulers = Background::new;
  private volatile LongSupplier loopClock = System::nanoTime;
  private Disk brokersDisk = disk;
  private Parts parts;
  private CombinedNode node;
  private Server server;

  ScriptedCluster(Map<String, String> overrides) throws IOException {
    settings.put("tidelog.cluster.enable", "true");
    settings.putAll(overrides);
    publish(
        new FeatureLevelRecord()
            .setName(MetadataVersion.FEATURE_NAME)
            .setFeatureLevel(MetadataVersion.LATEST_PRODUCTION.featureLevel()),
        registration(1),
        registration(2),
        registration(3));
    start();
  }

  static long brokerEpoch(int id) {
    return 100L + id;
  }

  /** Broker N is in rack "rack-N" and listens on "broker-N:900N". */
  static RegisterBrokerRecord registration(int id) {
    RegisterBrokerRecord record =
        new RegisterBrokerRecord()
            .setBrokerId(id)
            .setBrokerEpoch(brokerEpoch(id))
            .setIncarnationId(new Uuid(1, id))
            .setRack("rack-" + id)
            .setFenced(false);
    record
        .endPoints()
        .add(
            new RegisterBrokerRecord.BrokerEndpoint()
                .setName("PLAINTEXT")
                .setHost("broker-" + id)
                .setPort(9000 + id));
    return record;
  }

  void start() throws IOException {
    parts = new Parts();
    Surroundings around = guard.watch(SimBroker.around(brokersDisk, clock, schedulers.get()));
    StoreSettings oneThread =
        StoreSettings.of(partition -> LogSettings.DEFAULTS, 3_000, 300_000, 60_000, 1);
    LogStore store = parts.add(LogStore.open(List.of(DATA), oneThread.inCluster(), around));
    periodic.clear(); // The store's own tasks never run.
    ServerSettings values = new ServerSettings(TestDurability.applyTo(settings));
    NodeIdentity identity = new NodeIdentity("cluster", 1, Map.of(DATA, new Uuid(2, 1)));
    MetadataCache cache = new MetadataCache(identity, values, Limits.of(values, Platform.SYSTEM));
    AccessControl access = access();
    node = parts.add(CombinedNode.inCluster(cache, store, around, access, control(), image));
    Workers workers = parts.add(new Workers(Platform.SYSTEM));
    AdvertisedAddress address = AdvertisedAddress.AS_CONNECTED;
    FetchApis fetch = new FetchApis(node, address, 10, 50 << 20, around, workers);
    Frames.NoFacts facts = new Frames.NoFacts();
    Map<ApiKeys, RequestHandler> handlers = new EnumMap<>(fetch.handlers());
    handlers.putAll(ProduceApis.handlers(cache, access, null, workers, node.features()));
    handlers.putAll(AdminApis.handlers(node, facts, address, around));
    handlers.replaceAll((api, handler) ->
        (request, responder) -> {
          handler.handle(request, responder);
          dispatched.release();
        });
    InetSocketAddress loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    server =
        Server.start(
            NetSettings.listeningOn(loopback).withLoops(2),
            new RequestDispatcher(facts, List.of(handlers)),
            NetEvents.NONE,
            () -> loopClock.getAsLong(),
            TestGates.open());
    parts.add(server::close);
    parts.add(fetch);
  }

  /** Allows everything but the denied permission. Without one, it is no authorizer. */
  private AccessControl access() {
    return (AccessControl)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {AccessControl.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "isEnforced" -> denied != null;
                  case "allows", "allowsQuietly" -> !arguments[1].equals(denied);
                  default -> method.invoke(AccessControl.OPEN, arguments);
                });
  }

  /** Takes effect at the next {@link #start}. */
  void unset(String setting) {
    settings.remove(setting);
  }

  /** Replaces the timers of {@link #advanceMs} at the next {@link #start}. */
  void use(Scheduler scheduler) {
    schedulers = () -> scheduler;
  }

  /** Puts a wrapper of {@link #disk} in its place at the next {@link #start}. */
  void use(Disk wrapper) {
    brokersDisk = wrapper;
  }

  void deny(Permission permission) {
    denied = permission;
  }

  private ClusterControl control() {
    return (ClusterControl)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {ClusterControl.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "brokerEpoch" -> brokerEpoch(1);
                  case "alterPartition" -> propose(arguments);
                  case "close" -> null;
                  case "isMetadataStalled" -> false;
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  private CompletableFuture<?> propose(Object[] arguments) {
    Proposal proposal =
        new Proposal(
            (Uuid) arguments[0],
            (AlterPartitionRequestData.PartitionData) arguments[1],
            new CompletableFuture<>());
    proposals.add(proposal);
    return proposal.response;
  }

  /** Appends records to the metadata log. A running broker applies them as one change. */
  void publish(ApiMessage... records) throws IOException {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
    for (ApiMessage record : records) {
      delta.replay(record);
    }
    image = delta.apply(new MetadataProvenance(image.offset() + 1, 1, 0, true));
    if (node != null) {
      replicas().publish(delta, image);
    }
  }

  /** A topic with one partition, whose replicas are in sync and whose first replica leads. */
  Topic create(String name, Integer... replicas) throws IOException {
    Uuid id = Uuid.randomUuid();
    publish(new TopicRecord().setName(name).setTopicId(id), partition(id, replicas));
    return node.cache().find(id).orElseThrow();
  }

  static PartitionRecord partition(Uuid topicId, Integer... replicas) {
    return new PartitionRecord()
        .setTopicId(topicId)
        .setPartitionId(0)
        .setReplicas(List.of(replicas))
        .setDirectories(List.of(DirectoryId.unassignedArray(replicas.length)))
        .setIsr(List.of(replicas))
        .setLeader(replicas[0])
        .setLeaderEpoch(0)
        .setPartitionEpoch(0);
  }

  static PartitionChangeRecord change(Topic topic) {
    return new PartitionChangeRecord().setTopicId(topic.id()).setPartitionId(0);
  }

  static PartitionChangeRecord reassignment(Topic topic, Integer... replicas) {
    return change(topic)
        .setReplicas(List.of(replicas))
        .setDirectories(List.of(DirectoryId.unassignedArray(replicas.length)))
        .setIsr(List.of(replicas))
        .setLeader(replicas[0]);
  }

  void configure(ConfigResource.Type type, String resource, String name, String value)
      throws IOException {
    publish(
        new ConfigRecord()
            .setResourceType(type.id())
            .setResourceName(resource)
            .setName(name)
            .setValue(value));
  }

  boolean hasProposal() {
    return !proposals.isEmpty();
  }

  Proposal nextProposal() throws InterruptedException {
    Proposal proposal = proposals.poll(RawClient.TIMEOUT_MS, TimeUnit.MILLISECONDS);
    assertThat(proposal).as("an AlterPartition request").isNotNull();
    return proposal;
  }

  /** Responds as a controller that agrees, and publishes the change. */
  void accept(Proposal proposal) throws IOException {
    AlterPartitionRequestData.PartitionData wanted = proposal.wanted;
    proposal.response.complete(
        new AlterPartitionResponseData.PartitionData()
            .setPartitionIndex(wanted.partitionIndex())
            .setLeaderId(1)
            .setLeaderEpoch(wanted.leaderEpoch())
            .setPartitionEpoch(wanted.partitionEpoch() + 1)
            .setLeaderRecoveryState(wanted.leaderRecoveryState())
            .setIsr(proposal.isr()));
    publish(
        new PartitionChangeRecord()
            .setTopicId(proposal.topicId)
            .setPartitionId(wanted.partitionIndex())
            .setLeaderRecoveryState(wanted.leaderRecoveryState())
            .setIsr(proposal.isr()));
  }

  /** Moves the clock, and runs the replica manager's timers once. */
  void advanceMs(long ms) {
    clock.advanceMs(ms);
    periodic.forEach(Runnable::run);
  }

  /** Sends one request. */
  interface Send {
    void run() throws IOException;
  }

  /** Returns when the request's handler has returned, so a request that waits is registered. */
  void dispatch(Send send) throws IOException, InterruptedException {
    dispatched.drainPermits();
    send.run();
    assertThat(dispatched.tryAcquire(RawClient.TIMEOUT_MS, TimeUnit.MILLISECONDS)).isTrue();
  }

  /**
   * From now on, the event loops' time passes only when the test adds nanoseconds to the result.
   */
  AtomicLong stopLoopClock() {
    AtomicLong nanos = new AtomicLong(System.nanoTime());
    loopClock = nanos::get;
    return nanos;
  }

  SimDisk disk() {
    return disk;
  }

  MetadataCache cache() {
    return node.cache();
  }

  ReplicaManager replicas() {
    return node.replicas().orElseThrow();
  }

  /** The current value of the topic's partition. */
  Partition current(Topic topic) {
    return node.cache().find(topic.id()).orElseThrow().partitions().get(0);
  }

  RawClient connect() throws IOException {
    return parts.add(RawClient.connect(server.address()));
  }

  DataClient client() throws IOException {
    return new DataClient(connect());
  }

  SessionClient follower(int id) throws IOException {
    return new SessionClient(connect()).asFollower(id, brokerEpoch(id));
  }

  void stop() throws IOException {
    node = null;
    parts.close();
  }

  @Override
  public void close() throws IOException {
    stop();
    guard.requireNoViolation();
  }

  /** Runs immediate work on a thread, and leaves periodic work to {@link #advanceMs}. */
  private final class Background implements Scheduler.Driven {
    private final Scheduler real = SimBroker.background();

    @Override
    public void execute(Runnable work) {
      real.execute(work);
    }

    @Override
    public void after(long delayMs, Runnable work) {
      real.after(delayMs, work);
    }

    @Override
    public void every(long periodMs, Runnable work) {
      periodic.add(work);
    }

    @Override
    public void close() {
      real.close();
    }
  }
}
