package io.tidelog.it.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.backup.format.Archive;
import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.ClusterGrowth;
import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.disk.NioDisk;
import io.tidelog.it.BrokerProcess;
import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.S3Server;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Brokers are killed under an exactly-once load, lose their disks, and are restored. */
@Tag("long")
@Timeout(value = 60, unit = TimeUnit.MINUTES)
@Tag("cluster")
class BackupKillLoopIT {
  private static final int ROUNDS = Integer.getInteger("backup.kills", 3);
  private static final long SEED = Long.getLong("backup.seed", 1);
  private static final int INTERVAL_MS = 2000;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  private final SplittableRandom random = new SplittableRandom(SEED);
  private final Map<String, String> settings =
      new HashMap<>(
          Map.of(
              "tidelog.backup.interval.ms",
              "" + INTERVAL_MS,
              "tidelog.backup.retention.ms",
              "1000",
              "group.initial.rebalance.delay.ms",
              "0",
              "group.min.session.timeout.ms",
              "1000",
              "offsets.topic.num.partitions",
              "3",
              "transaction.state.log.num.partitions",
              "3",
              "log.cleaner.backoff.ms",
              "300",
              "log.retention.check.interval.ms",
              "300"));
  private long worstLossMs;

  @AfterEach
  void report(TestInfo test) {
    System.out.printf(
        "BACKUP %s, seed %d: lost at most %d ms, with an interval of %d ms%n",
        test.getDisplayName(), SEED, worstLossMs, INTERVAL_MS);
  }

  @Test
  void a_node_with_a_directory() throws Exception {
    settings.put("tidelog.backup.location", root.resolve("store").toUri().toString());
    loseANodeRepeatedly();
  }

  @Test
  void a_node_with_s3() throws Exception {
    assumeTrue(S3Server.isInstalled(), S3Server.MISSING);
    try (S3Server s3 = S3Server.start(root)) {
      settings.putAll(s3.settings("tidelog.backup.", "backup"));
      loseANodeRepeatedly();
    }
  }

  private void loseANodeRepeatedly() throws Exception {
    Path data = root.resolve("data");
    int promised = 0;
    for (int round = 0; round < ROUNDS; round++) {
      try (BrokerProcess broker = serve(data)) {
        if (round == 0) {
          try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()))) {
            CountingLoad.createTopics(admin, 1);
          }
        }
        int transactions = assertHas(broker.bootstrap(), promised);
        try (CountingLoad load = new CountingLoad(broker.bootstrap(), root);
            HealthWatch health = watch(broker.bootstrap(), load)) {
          load.produceFrom(transactions);
          runAWhile(broker.bootstrap(), load);
          health.awaitWell();
          broker.kill();
          promised = promisedBy(load);
        }
      }
      Utils.delete(data.toFile());
      restore(data);
    }
    assertGoesOn(data, promised);
  }

  @Test
  void three_nodes_with_leader_changes() throws Exception {
    for (int round = 0; round < Math.max(1, ROUNDS / 5); round++) {
      Path home = Files.createDirectory(root.resolve("round-" + round));
      settings.put("tidelog.backup.location", home.resolve("store").toUri().toString());
      Map<String, String> replicated = new HashMap<>(settings);
      replicated.putAll(Map.of("default.replication.factor", "3", "min.insync.replicas", "2"));
      int promised;
      try (ProcessCluster cluster = new ProcessCluster(home, 3, replicated)) {
        cluster.start(Program.TIDELOG, 1, 2, 3);
        CountingLoad.createTopics(cluster.admin(), 3);
        try (CountingLoad load = new CountingLoad(cluster.bootstrap(), root);
            HealthWatch health = watch(cluster.bootstrap(), load)) {
          load.produceFrom(0);
          runAWhile(cluster.bootstrap(), load);
          int victim = 1 + round % 3; // Node 1 writes the backup.
          cluster.kill(victim);
          runAWhile(cluster.bootstrap(), load);
          if (round % 2 == 0) {
            cluster.start(Program.TIDELOG, victim);
            cluster.admin().electLeaders(ElectionType.PREFERRED, null).partitions().get();
            runAWhile(cluster.bootstrap(), load);
            health.awaitWell();
          }
          cluster.killAll();
          promised = promisedBy(load);
        }
      }
      restore(home.resolve("restored"));
      assertGoesOn(home.resolve("restored"), promised);
    }
  }

  @Test
  void kafka_serves_a_restored_backup_of_its_killed_directory_and_a_restored_node_grows()
      throws Exception {
    settings.put("tidelog.backup.location", root.resolve("store").toUri().toString());
    int promised;
    try (ProcessCluster node = new ProcessCluster(root, 1, settings)) {
      node.start(Program.KAFKA, 1);
      CountingLoad.createTopics(node.admin(), 1);
      try (CountingLoad load = new CountingLoad(node.bootstrap(), root)) {
        load.produceFrom(0);
        soon().until(() -> CountingLoad.progress(node.admin()) > 0);
        node.kill(1);
        promised = load.committed.lastEntry().getValue();
      }
      tidelog("backup", "create", "--config", config(), "--data", node.directory(1));
      Utils.delete(node.directory(1).toFile());
    }
    try (ProcessCluster node = new ProcessCluster(root, 1, settings)) {
      restore(node.directory(1));
      node.start(Program.KAFKA, 1);
      CountingLoad.assertCountsAll(node.bootstrap(), root, assertHas(node.bootstrap(), promised));
    }
    Path grown = root.resolve("grown");
    restore(grown);
    BrokerSettings single =
        BrokerSettings.embedded(grown).with("listeners", "PLAINTEXT://127.0.0.1:" + Ports.free());
    ClusterGrowth growth = new ClusterGrowth(new NioDisk(), single, "127.0.0.1:" + Ports.free());
    growth.run();
    Map<String, String> first = new HashMap<>(growth.settings());
    first.put("log.dirs", grown.toString());
    try (Broker broker = Broker.start(BrokerSettings.of(first))) {
      assertHas("127.0.0.1:" + broker.port(), promised);
      Map<String, String> second = new HashMap<>(first);
      second.putAll(
          Map.of(
              "node.id",
              "2",
              "log.dirs",
              root.resolve("second").toString(),
              "listeners",
              "PLAINTEXT://127.0.0.1:" + Ports.free() + ",CONTROLLER://127.0.0.1:" + Ports.free()));
      try (Broker joined = Broker.start(BrokerSettings.of(second))) {
        soon().until(() -> joined.internals().node().cluster().orElseThrow().voters().size() == 2);
      }
    }
  }

  /** Watches the load's producer and the backup. */
  private HealthWatch watch(String bootstrap, CountingLoad load) {
    HealthWatch health = HealthWatch.start(bootstrap);
    health.watch("The producer", List.of(CountingLoad.INPUT), () -> true, load.committed::lastKey);
    health.watchBackup(() -> {
      try (Archive archive = Archive.of(settings, new NioDisk())) {
        return archive.head().orElseThrow().point().timeMs();
      }
    });
    return health;
  }

  private static ConditionFactory soon() {
    return await().atMost(Duration.ofMinutes(2)).pollInSameThread();
  }

  /** Until a point has new work of the application, and then for a random part of an interval. */
  private void runAWhile(String bootstrap, CountingLoad load) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
        Archive archive = Archive.of(settings, new NioDisk())) {
      long before = CountingLoad.progress(admin);
      soon().until(() -> !load.committed.isEmpty() && CountingLoad.progress(admin) > before);
      long busyMs = System.currentTimeMillis();
      soon()
          .until(() ->
              archive
                  .head()
                  .filter(head -> head.point().timeMs() > busyMs && head.listed().size() > 1)
                  .isPresent());
    }
    soon().pollDelay(Duration.ofMillis(random.nextInt(INTERVAL_MS * 5 / 4))).until(() -> true);
  }

  /** The transactions that were acknowledged before the time of the newest point. */
  private int promisedBy(CountingLoad load) throws IOException {
    try (Archive archive = Archive.of(settings, new NioDisk())) {
      long pointMs = archive.head().orElseThrow().point().timeMs();
      worstLossMs = Math.max(worstLossMs, load.committed.lastKey() - pointMs);
      return load.committed.lowerEntry(pointMs).getValue();
    }
  }

  private static int assertHas(String bootstrap, int promised) throws Exception {
    int transactions = CountingLoad.assertConsistent(bootstrap);
    assertThat(transactions).isGreaterThanOrEqualTo(promised);
    return transactions;
  }

  private void assertGoesOn(Path data, int promised) throws Exception {
    tidelog("verify", "--deep", data);
    try (BrokerProcess broker = serve(data)) {
      CountingLoad.assertCountsAll(
          broker.bootstrap(), root, assertHas(broker.bootstrap(), promised));
    }
  }

  private List<String> lines() {
    return settings.entrySet().stream().map(one -> one.getKey() + "=" + one.getValue()).toList();
  }

  private BrokerProcess serve(Path data) throws IOException {
    return BrokerProcess.start(BrokerProcess.Options.of(data).with(lines().toArray(String[]::new)));
  }

  private Path config() throws IOException {
    return Files.write(root.resolve("backup.properties"), lines());
  }

  private void restore(Path data) throws IOException {
    tidelog("restore", "--config", config(), "--data", data, "--take-over", "--execute");
  }

  private static void tidelog(Object... arguments) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, UTF_8);
    int exitCode =
        Tidelog.run(
            new Streams(InputStream.nullInputStream(), out, out, Streams.ErrorOutput.REDIRECTED),
            null,
            Stream.of(arguments).map(Object::toString).toArray(String[]::new));
    assertThat(exitCode).as(bytes.toString(UTF_8)).isZero();
  }
}
