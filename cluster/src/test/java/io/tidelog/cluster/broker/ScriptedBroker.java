package io.tidelog.cluster.broker;

import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.controller.ClusterControl;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.log.ClockCheck;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.ReplicaSettings;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import io.tidelog.testkit.TestDurability;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AssignReplicasToDirsResponseData;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AssignReplicasToDirsRequest;
import org.apache.kafka.common.requests.AssignReplicasToDirsResponse;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.server.common.MetadataVersion;

/**
 * The replicas and directory assignments of broker 1, on one thread. The test is its controller.
 */
final class ScriptedBroker implements DirectoryHost, AutoCloseable {
  static final Path DATA = Path.of("/data");
  static final long EPOCH = 100;
  private static final Path DEAD = Path.of("/dead");

  final SimDisk disk = new SimDisk(1);
  private final SimClock clock = new SimClock();
  private final List<Runnable> periodic = new ArrayList<>();
  private final Queue<Runnable> immediate = new ArrayDeque<>();
  private final List<Uuid> assigned = new ArrayList<>();
  private Runnable nextScan;
  private MetadataImage image = MetadataImage.EMPTY;
  private LogStore store;
  private CombinedNode node;

  /** Brokers 1 to 3 are registered and unfenced. */
  ScriptedBroker() throws IOException {
    publish(
        new FeatureLevelRecord()
            .setName(MetadataVersion.FEATURE_NAME)
            .setFeatureLevel(MetadataVersion.LATEST_PRODUCTION.featureLevel()));
    for (int id = 1; id <= 3; id++) {
      publish(
          new RegisterBrokerRecord()
              .setBrokerId(id)
              .setBrokerEpoch(EPOCH)
              .setLogDirs(List.of(directoryOf(id)))
              .setFenced(false));
    }
  }

  static Uuid directoryOf(int brokerId) {
    return new Uuid(2, brokerId);
  }

  void start() throws IOException {
    start(List.of(DATA), Map.of());
  }

  void startWithDeadDirectory() throws IOException {
    start(List.of(DATA, DEAD), Map.of(DEAD, "it cannot be read"));
  }

  private void start(List<Path> directories, Map<Path, String> unusable) throws IOException {
    Surroundings around =
        new Surroundings(disk, clock, new SplittableRandom(1), new Timers(), StoreEvents.SILENT);
    StoreSettings storeSettings =
        StoreSettings.of(partition -> LogSettings.DEFAULTS, 3_000, 300_000, 60_000, 1)
            .withReservedBytes(1 << 20)
            .inCluster(new ReplicaSettings(5000, false, unusable, ClockCheck.NONE));
    disk.limitSpace(2 << 20); // With little space, the store checks it on every run of its timer.
    store = LogStore.open(directories, storeSettings, around);
    ServerSettings settings =
        new ServerSettings(TestDurability.applyTo(Map.of("tidelog.cluster.enable", "true")));
    NodeIdentity identity = new NodeIdentity("cluster", 1, Map.of(DATA, directoryOf(1)));
    MetadataCache cache =
        new MetadataCache(identity, settings, Limits.of(settings, Platform.SYSTEM));
    node = CombinedNode.inCluster(cache, store, around, AccessControl.OPEN, control(), image);
    new DirectoryAssignments(this, cache, store).start();
    nextScan = immediate.remove();
  }

  private ClusterControl control() {
    return (ClusterControl)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {ClusterControl.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "brokerEpoch" -> EPOCH;
                  case "alterPartition" -> new CompletableFuture<>();
                  case "close" -> null;
                  case "isMetadataStalled" -> false;
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  void publish(ApiMessage... records) throws IOException {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
    for (ApiMessage record : records) {
      delta.replay(record);
    }
    image = delta.apply(new MetadataProvenance(image.offset() + 1, 1, 0, true));
    if (node != null) {
      node.replicas().orElseThrow().publish(delta, image);
    }
  }

  Partition partition(String topic) {
    return node.cache().find(topic).orElseThrow().partitions().get(0);
  }

  /** Runs all timers once, and returns the directory of each assignment that the broker sent. */
  List<Uuid> scan() {
    clock.advanceMs(500);
    List.copyOf(periodic).forEach(Runnable::run);
    assigned.clear();
    nextScan.run();
    while (!immediate.isEmpty()) {
      immediate.remove().run();
    }
    return List.copyOf(assigned);
  }

  @Override
  public long brokerEpoch() {
    return EPOCH;
  }

  @Override
  public void after(long delayMs, Runnable task) {
    if (delayMs == 0) {
      immediate.add(task);
    } else {
      nextScan = task;
    }
  }

  @Override
  public CompletableFuture<AbstractResponse> send(AbstractRequest.Builder<?> request) {
    for (var directory : ((AssignReplicasToDirsRequest) request.build()).data().directories()) {
      directory.topics().forEach(topic -> assigned.add(directory.id()));
    }
    return CompletableFuture.completedFuture(
        new AssignReplicasToDirsResponse(new AssignReplicasToDirsResponseData()));
  }

  @Override
  public void close() throws IOException {
    disk.heal();
    disk.limitSpace(1L << 40);
    node.close();
    store.close();
  }

  private final class Timers implements Scheduler.Driven {
    @Override
    public void execute(Runnable work) {
      immediate.add(work);
    }

    @Override
    public void after(long delayMs, Runnable work) {}

    @Override
    public void every(long periodMs, Runnable work) {
      periodic.add(work);
    }

    @Override
    public void close() {}
  }
}
