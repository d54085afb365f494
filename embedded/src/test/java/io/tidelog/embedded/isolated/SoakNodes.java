package io.tidelog.embedded.isolated;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.console.Console;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.disk.NioDisk;
import io.tidelog.faults.FaultyDisk;
import io.tidelog.faults.MovableClock;
import io.tidelog.faults.Waiting;
import io.tidelog.metrics.BackupProbe;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.kafka.ClusterHarness;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;

/** A single node or a cluster in this JVM, with a server's defaults, a backup and one clock. */
final class SoakNodes extends ClusterHarness implements AutoCloseable {
  private final Path root;
  private final int count;
  private final MovableClock clock = new MovableClock();
  private final List<Running> nodes = new ArrayList<>();

  private record Running(
      Broker broker, Console console, SoakScheduler scheduler, BackupProbe backup) {}

  SoakNodes(Path root, int count) {
    super(root, count, Map.of());
    this.root = root;
    this.count = count;
  }

  /** Starts all nodes at once, because each waits for the quorum. */
  void start(Map<String, String> overrides) throws Exception {
    List<FutureTask<Running>> startups = new ArrayList<>();
    for (int id : ids()) {
      Map<String, String> settings = settingsOf(id);
      settings.putAll(overrides);
      FutureTask<Running> startup = new FutureTask<>(() -> startNode(BrokerSettings.of(settings)));
      new Thread(startup, "startup-" + id).start();
      startups.add(startup);
    }
    for (FutureTask<Running> startup : startups) {
      nodes.add(startup.get());
    }
  }

  private Running startNode(BrokerSettings settings) throws IOException {
    SoakScheduler scheduler = new SoakScheduler(clock);
    FaultyDisk disk = new FaultyDisk(new NioDisk(), clock, /* syncs= */ false);
    Broker broker =
        Broker.start(
            settings,
            new Surroundings(
                disk, clock, new SplittableRandom(), scheduler, BrokerHooks.loggedEvents()));
    Console console = Console.start(broker.internals(), new ConsoleSettings(settings));
    return new Running(
        broker,
        console,
        scheduler,
        broker.internals().node().features().find(BackupProbe.class).orElseThrow());
  }

  @Override
  public List<Integer> ids() {
    return IntStream.rangeClosed(1, count).boxed().toList();
  }

  @Override
  public Map<String, String> settingsOf(int id) {
    Map<String, String> settings = membershipOf(id);
    if (count == 1) {
      settings = new HashMap<>(Map.of("node.id", "1", "listeners", "PLAINTEXT://" + address(id)));
    }
    settings.put("log.dirs", directory(id).toString());
    settings.put("tidelog.backup.location", store().toUri().toString());
    settings.put(ConsoleSettings.ADDRESS, "127.0.0.1:0");
    return settings;
  }

  /** The directory of the backup. */
  Path store() {
    return root.resolve("backup");
  }

  long nowMs() {
    return clock.millis();
  }

  void advance(Duration step) {
    clock.advance(step.toMillis());
    nodes.forEach(node -> node.scheduler.catchUp());
  }

  /** Like {@link #advance}, but connections become idle too. */
  void idle(Duration step) {
    nodes.forEach(node -> node.scheduler.skipRealTime(step));
    advance(step);
  }

  /** Waits until no transaction is ending and all replicas are equal, so no write can time out. */
  void settle() {
    Waiting.until(
        "its writes", () -> nodes.stream().allMatch(node -> isSettled(node.broker.internals())));
  }

  private static boolean isSettled(BrokerInternals node) {
    var groups = new ListGroupsRequestData().setStatesFilter(List.of("Dead"));
    var ending =
        new ListTransactionsRequestData()
            .setStateFilters(List.of("PrepareAbort", "PrepareCommit", "PrepareEpochFence"));
    // Each coordinator handles the read after all of its earlier events.
    return Waiting.result("listing groups", node.groups().list(null, groups)).errorCode() == 0
        && Waiting.result("listing transactions", node.transactions().list(ending))
            .equals(new ListTransactionsResponseData())
        && node.store().partitions().stream()
            .map(PartitionLog::view)
            .allMatch(view -> view.highWatermark() == view.end());
  }

  /** Runs backup rounds until a restore point has the present state. */
  void backUp() {
    long startMs = nowMs();
    Waiting.until(
        "a restore point",
        () -> {
          nodes.forEach(node -> node.scheduler.runBackupRound());
          return nodes.stream()
              .map(node -> node.backup.ageMs())
              .anyMatch(ageMs -> ageMs >= 0 && ageMs <= nowMs() - startMs);
        });
  }

  long poolBytesWithoutSegments() {
    return nodes.stream()
        .map(node -> node.broker.internals().node().cache().limits())
        .mapToLong(limits -> limits.pool().used() - limits.segments().bytes())
        .sum();
  }

  /** Requests a path from a node's console. */
  BufferedReader get(int id, String path) throws IOException {
    URI uri = URI.create(nodes.get(id - 1).console.url().orElseThrow()).resolve(path);
    return new BufferedReader(
        new InputStreamReader(uri.toURL().openStream(), StandardCharsets.UTF_8));
  }

  @Override
  public void close() throws IOException {
    closeAdmin();
    for (Running node : nodes) {
      node.console.close();
      node.broker.closeWithoutHandover();
    }
  }
}
