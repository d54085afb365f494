package io.tidelog.cluster;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.broker.node.Parts;
import io.tidelog.disk.Disk;
import io.tidelog.disk.NioDisk;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.ScanGuard;
import io.tidelog.testkit.SyncGuard;
import io.tidelog.testkit.WatchedSyncs;
import io.tidelog.testkit.kafka.ClusterHarness;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.slf4j.LoggerFactory;

/** A cluster whose nodes run in this JVM, on loopback. Not thread-safe. */
public final class TestCluster extends ClusterHarness implements AutoCloseable {

  private final Map<Integer, Broker> running = new ConcurrentHashMap<>();
  private final Map<Integer, Disk> disks = new ConcurrentHashMap<>();
  private final SyncGuard guard = new SyncGuard();
  private final ScanGuard scans = new ScanGuard();

  /** Starts no node. */
  public TestCluster(Path root, int voters, Map<String, String> settings) {
    super(root, voters, withQuickQuorum(settings));
  }

  private static Map<String, String> withQuickQuorum(Map<String, String> settings) {
    Map<String, String> all = new HashMap<>(settings);
    all.putIfAbsent("controller.quorum.election.timeout.ms", "300");
    all.putIfAbsent("controller.quorum.append.linger.ms", "1");
    return all;
  }

  /** Starts the voters, with these settings over the defaults for tests. */
  public static TestCluster start(Path root, int voters, Map<String, String> settings)
      throws IOException {
    TestCluster cluster = new TestCluster(root, voters, settings);
    try {
      cluster.start(IntStream.rangeClosed(1, voters).toArray());
      return cluster;
    } catch (IOException | RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  /** Starts these nodes together, because each waits for the quorum. */
  public void start(int... ids) throws IOException {
    Map<Integer, BrokerSettings> all = new TreeMap<>();
    for (int id : ids) {
      all.put(id, BrokerSettings.of(settingsOf(id)));
    }
    start(all);
  }

  /** Starts one node with other settings. */
  public Broker start(int id, Map<String, String> settings) throws IOException {
    start(Map.of(id, BrokerSettings.of(settings)));
    return broker(id);
  }

  private void start(Map<Integer, BrokerSettings> nodes) throws IOException {
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      CompletionService<Broker> starts = new ExecutorCompletionService<>(threads);
      nodes.forEach((id, settings) -> starts.submit(() -> running.put(id, launch(id, settings))));
      for (int i = 0; i < nodes.size(); i++) {
        starts.take().get();
      }
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The nodes were still starting");
    } finally {
      threads.shutdownNow();
    }
  }

  private Broker launch(int id, BrokerSettings settings) throws IOException {
    Disk disk = Objects.requireNonNullElseGet(disks.remove(id), NioDisk::new);
    return Broker.start(
        settings,
        new Surroundings(
            new WatchedSyncs(scans.watch(disk), guard::beforeSync),
            InstantSource.system(),
            new SplittableRandom(),
            ThreadScheduler.start(3, LoggerFactory.getLogger(TestCluster.class)::error),
            BrokerHooks.loggedEvents()));
  }

  /** Makes the next run of a node use this disk. */
  void useDisk(int id, Disk disk) {
    disks.put(id, disk);
  }

  /** A running node. */
  public Broker broker(int id) {
    return Objects.requireNonNull(running.get(id), "The node is not running");
  }

  @Override
  public List<Integer> ids() {
    return running.keySet().stream().sorted().toList();
  }

  /** Stops a node with a controlled shutdown. */
  public void stop(int id) throws IOException {
    running.remove(id).close();
  }

  /** Stops a node without a controlled shutdown. Its files are still synced. */
  public void stopAbruptly(int id) throws IOException {
    running.remove(id).closeWithoutHandover();
  }

  @Override
  public void close() throws IOException {
    closeAdmin();
    try (Parts all = new Parts()) {
      ids().forEach(id -> all.add(running.remove(id)::closeWithoutHandover));
    }
    guard.requireNoViolation();
    scans.requireNoViolation();
  }
}
