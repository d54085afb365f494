package io.tidelog.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.backup.write.BackupAgent;
import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.metrics.RemoteProbe;
import io.tidelog.registry.node.NodeRegistry;
import io.tidelog.registry.store.Change;
import io.tidelog.registry.store.Nodes;
import io.tidelog.replica.Partition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A single node with one location, which is a remote store or a backup. */
class TakeOverCommandTest {
  private static final String TIER = "tidelog.remote.location";
  private static final String BACKUP = "tidelog.backup.location";

  @TempDir Path root;
  private String use = TIER;
  private String defaultClusterId = "";
  private Broker broker;

  @AfterEach
  void stop() throws IOException {
    broker.close();
  }

  private void start(String directory) throws IOException {
    broker =
        Broker.start(
            BrokerSettings.embedded(root.resolve(directory))
                .with(use, Files.createDirectories(root.resolve("store")).toUri().toString())
                .with("tidelog.default.cluster.id", defaultClusterId)
                .with("tidelog.registry.address", "127.0.0.1:0")
                .with("rlmm.config.remote.log.metadata.topic.num.partitions", "1"));
  }

  /** "~" stands for the test's directory, and "@" for the broker. */
  private CommandRun run(String line) {
    return CommandRun.withInput(
        new byte[] {'x', '\n'},
        line.replace("@", "-b 127.0.0.1:" + broker.port())
            .replace("~", root.toString())
            .split(" ", -1));
  }

  private void ok(String line) {
    CommandRun run = run(line);
    assertThat(run.exitCode()).as(run.out() + run.err()).isZero();
  }

  private String takeOver(String directory) {
    return "take-over --data ~/" + directory + " --set " + use + "=file://~/store";
  }

  private <T> T feature(Class<T> type) {
    return broker.internals().node().features().find(type).orElseThrow();
  }

  private Partition orders() {
    return broker.internals().node().cache().find("orders").orElseThrow().partitions().get(0);
  }

  /** Produces a record, and waits until the location has it. */
  private void store() {
    if (use.equals(TIER) && broker.internals().node().cache().find("orders").isEmpty()) {
      ok(
          "topics create orders --partitions 1 --config remote.storage.enable=true --config local.retention.ms=1 @");
    }
    ok("produce orders @");
    await()
        .until(() ->
            storeError() == null
                && (use.equals(BACKUP)
                    || orders().offsets().localStart() == orders().offsets().end()));
  }

  private String storeError() {
    if (use.equals(BACKUP)) {
      return feature(BackupAgent.class)
          .runNow()
          .handle((done, failure) -> failure == null ? null : failure.getMessage())
          .join();
    }
    feature(RemoteProbe.class).runNow().join();
    return feature(RemoteProbe.class).storeError();
  }

  private int register(String name) {
    return register(feature(NodeRegistry.class), name);
  }

  static int register(NodeRegistry registry, String name) {
    String schema = "{'type':'fixed','size':1,'name':'%s'}".formatted(name).replace('\'', '"');
    Change change =
        new Change(
            Change.Kind.REGISTER, name, 0, false, Nodes.object().put("schema", schema), "test");
    return registry.store().change(change, subject -> true).get("id").asInt();
  }

  /** Without the identity files, a copy is like the snapshot of a disk, which keeps the inodes. */
  private void snapshot(String name) throws IOException {
    Path original = root.resolve("original");
    try (Stream<Path> files = Files.walk(original)) {
      for (Path file : files.filter(path -> !path.toString().endsWith("-identity")).toList()) {
        Files.copy(file, root.resolve(name).resolve(original.relativize(file)));
      }
    }
  }

  @Test
  void a_wiped_node_uploads_after_its_take_over() throws IOException {
    start("original");
    store();
    stop();
    start("wiped");
    ok(takeOver("wiped"));
    assertThat(storeError()).contains("belongs to the cluster", "take-over");

    ok(takeOver("wiped") + " --execute");
    store();
  }

  @Test
  void a_store_without_the_segments_of_the_node_is_not_taken_over() throws IOException {
    start("original");
    store();
    Files.createDirectory(root.resolve("store-unmounted"));

    CommandRun run = run(takeOver("original") + "-unmounted --execute");

    assertThat(run.exitCode()).isNotZero();
    assertThat(run.out()).doesNotContain("done");
    assertThat(run.err()).contains("lacks this cluster's remote segments");
    assertThat(root.resolve("original/remote-taken-from")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {TIER, BACKUP})
  void no_schema_id_or_leader_epoch_repeats_after_two_rollbacks(String location)
      throws IOException {
    use = location;
    start("original");
    register("common");
    store();
    stop();
    snapshot("first");
    snapshot("second");
    start("original");
    int abandonedId = register("abandoned");
    store();
    stop();

    start("first");
    await().untilAsserted(() -> assertThat(storeError()).contains("a second node"));
    int firstId = register("first");
    assertThat(firstId).isGreaterThan(abandonedId);
    ok(takeOver("first") + " --execute");
    store();
    int firstEpoch = orders().leaderEpoch();
    stop();

    ok(takeOver("second") + " --execute");
    start("second");
    store();
    assertThat(orders().leaderEpoch()).isGreaterThan(firstEpoch);
    assertThat(register("second")).isGreaterThan(firstId);
  }

  @Test
  void the_restore_of_an_earlier_point_starts_above_the_epochs_of_the_newest() throws IOException {
    use = BACKUP;
    start("original");
    store();
    long point = feature(BackupAgent.class).status().point();
    broker.internals().node().control().raiseLeaderEpochs(50_000).join();
    store();
    stop();

    ok("restore ~/store --data ~/restored --take-over --execute --point " + point);
    start("restored");

    assertThat(orders().leaderEpoch()).isGreaterThan(50_000);
  }

  @ParameterizedTest
  @ValueSource(strings = {TIER, BACKUP})
  void two_nodes_with_the_default_cluster_id_are_not_one_owner(String location) throws IOException {
    use = location;
    defaultClusterId = "5L6g3nShT-eMCtK--X86sw";
    Broker.start(
            BrokerSettings.embedded(root.resolve("other"))
                .with("tidelog.default.cluster.id", defaultClusterId))
        .close();
    start("original");
    store();
    stop();
    start("other");

    assertThat(broker.clusterId()).isEqualTo(defaultClusterId);
    await().untilAsserted(() -> assertThat(storeError()).contains("belongs to another node"));
    if (use.equals(TIER)) {
      stop();
      CommandRun check = run("verify ~/other --remote file://~/store");
      assertThat(check.out() + check.err())
          .contains("belongs to another node")
          .doesNotContain("remote-orphan");
    }
  }
}
