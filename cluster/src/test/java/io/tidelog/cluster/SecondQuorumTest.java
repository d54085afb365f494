package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.StartupError;
import io.tidelog.testkit.CapturedLog;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Controller 1 loses its disk, and starts a second quorum with the same cluster id. */
class SecondQuorumTest {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  private static final String METADATA = "__cluster_metadata-0";
  private static final String FOREIGN = "has a metadata log of another origin";

  @TempDir Path root;
  private TestCluster cluster;

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  @Test
  @Tag("long")
  void controllers_reject_a_second_quorum_and_the_steps_of_the_message_lose_no_record()
      throws Exception {
    cluster = new TestCluster(root, 3, Map.of());
    startListing(List.of(1), 1, 2, 3);
    create(2, 3, 1);
    produce(2, "first");
    for (int id : List.of(3, 2, 1)) {
      cluster.stopAbruptly(id);
    }
    Utils.delete(cluster.directory(1).toFile());
    startListing(List.of(1), 1);
    create(1);
    produce(1, "second");

    for (int id : List.of(2, 3)) {
      byte[] before = metadataOf(id);
      assertThat(Startups.rejection(listing(id, List.of(1)), StartupError.JOIN_FAILED))
          .contains(cluster.controllerAddress(1), FOREIGN, "Save the records", "Move " + METADATA);
      assertThat(metadataOf(id)).isEqualTo(before);
      assertThat(cluster.directory(id).resolve("orders-0")).isDirectory();
    }

    List<String> saved = Clients.values(cluster.address(1), ORDERS);
    cluster.stopAbruptly(1);
    Files.move(cluster.directory(1).resolve(METADATA), root.resolve(METADATA));
    startListing(List.of(1, 2, 3), 2, 3);
    startListing(List.of(1, 2, 3), 1);
    eventually()
        .until(() -> {
          Admin admin = cluster.admin();
          admin.electLeaders(ElectionType.UNCLEAN, Set.of(ORDERS)).partitions().get();
          var orders = admin.describeTopics(List.of("orders")).allTopicNames().get();
          return orders.get("orders").partitions().get(0).isr().size() == 3;
        });
    for (String value : saved) {
      produce(1, value);
    }

    assertThat(Clients.values(cluster.bootstrap(), ORDERS)).containsExactly("first", "second");
  }

  /** The second log is longer and has the same epoch, so Raft sees no divergence. */
  @Test
  void a_broker_rejects_a_log_that_seems_to_continue_its_own() throws Exception {
    cluster = TestCluster.start(root, 1, Map.of());
    cluster.start(2);
    create(2);
    produce(2, "first");
    long end = cluster.admin().describeMetadataQuorum().quorumInfo().get().highWatermark();
    cluster.stopAbruptly(2);
    replaceDiskOfController();
    cluster.admin().createTopics(List.of(new NewTopic("wide", (int) end, (short) 1))).all().get();

    assertThat(Startups.rejection(cluster.settingsOf(2), StartupError.JOIN_FAILED))
        .contains(FOREIGN);
  }

  /** Both quorums are in epoch 2, which the second one began at a higher offset. */
  @Test
  void a_broker_rejects_a_log_whose_epoch_begins_later_than_in_its_own() throws Exception {
    cluster = TestCluster.start(root, 1, Map.of());
    cluster.stopAbruptly(1);
    cluster.start(1, 2);
    create(2);
    long end = cluster.admin().describeMetadataQuorum().quorumInfo().get().highWatermark();
    cluster.stopAbruptly(2);
    replaceDiskOfController();
    cluster.admin().createTopics(List.of(new NewTopic("wide", (int) end, (short) 1))).all().get();
    cluster.stopAbruptly(1);
    cluster.start(1);

    assertThat(Startups.rejection(cluster.settingsOf(2), StartupError.JOIN_FAILED))
        .contains(FOREIGN);
  }

  @Test
  @Tag("long")
  void a_copy_of_a_brokers_metadata_log_brings_back_the_only_controller() throws Exception {
    cluster = TestCluster.start(root, 1, Map.of());
    cluster.start(2);
    create(2);
    produce(2, "first");
    cluster.stopAbruptly(2);
    replaceDiskOfController();

    cluster.stopAbruptly(1);
    Path target = cluster.directory(1).resolve(METADATA);
    Files.move(target, root.resolve(METADATA));
    Files.createDirectory(target);
    try (Stream<Path> files = Files.list(cluster.directory(2).resolve(METADATA))) {
      for (Path file : files.toList()) {
        Files.copy(file, target.resolve(file.getFileName()));
      }
    }
    cluster.start(1, 2);
    assertThat(Clients.values(cluster.address(2), ORDERS)).containsExactly("first");
  }

  @Test
  @Tag("long")
  void a_running_broker_stops_and_keeps_its_data() throws Exception {
    cluster = TestCluster.start(root, 1, Map.of());
    Map<String, String> settings = cluster.settingsOf(2);
    // Otherwise a rejected heartbeat may stop it first.
    settings.put("broker.heartbeat.interval.ms", "600000");
    settings.put("broker.session.timeout.ms", "1200000");
    cluster.start(2, settings);
    create(2);
    produce(2, "first");

    replaceDiskOfController();

    assertThat(cluster.broker(2).failure().get()).contains(FOREIGN);
    assertThat(cluster.directory(2).resolve("orders-0")).isDirectory();
  }

  @Test
  @Tag("long")
  void a_running_controller_stops() throws Exception {
    cluster = new TestCluster(root, 2, Map.of());
    startListing(List.of(1), 1);
    Map<String, String> dedicated = listing(2, List.of(1));
    dedicated.put("process.roles", "controller");
    dedicated.put("listeners", "CONTROLLER://" + cluster.controllerAddress(2));
    // A voter could be elected first, and then controller 1 would be the one that stops.
    dedicated.put("controller.quorum.auto.join.enable", "false");
    try (CapturedLog log = CapturedLog.start()) {
      cluster.start(2, dedicated);
      eventually().until(() -> !log.linesWith("Controller 2 is not a voter").isEmpty());
    }
    cluster.stopAbruptly(1);
    Utils.delete(cluster.directory(1).toFile());

    startListing(List.of(1), 1);

    assertThat(cluster.broker(2).failure().get()).contains(FOREIGN);
  }

  @Test
  @Tag("long")
  void a_broker_that_knows_a_later_epoch_waits_and_says_why() throws Exception {
    cluster = TestCluster.start(root, 1, Map.of());
    cluster.stopAbruptly(1);
    cluster.start(1, 2);
    cluster.stopAbruptly(2);

    replaceDiskOfController();

    assertThat(Startups.waitingReason(cluster.settingsOf(2), "earlier epoch"))
        .contains("Move " + METADATA);
  }

  @Test
  @Tag("long")
  void a_broker_with_a_snapshot_accepts_its_quorum_and_rejects_another() throws Exception {
    cluster =
        TestCluster.start(root, 1, Map.of("metadata.log.max.record.bytes.between.snapshots", "1"));
    cluster.start(2);
    create(2);
    File log = cluster.directory(2).resolve(METADATA).toFile();
    eventually().until(() -> log.list((in, name) -> name.endsWith(".checkpoint")).length > 0);
    cluster.stop(2);
    cluster.start(2);
    cluster.stopAbruptly(2);

    replaceDiskOfController();

    assertThat(Startups.rejection(cluster.settingsOf(2), StartupError.JOIN_FAILED))
        .contains(FOREIGN);
  }

  private void replaceDiskOfController() throws IOException {
    cluster.stopAbruptly(1);
    Utils.delete(cluster.directory(1).toFile());
    cluster.start(1);
  }

  private byte[] metadataOf(int id) throws IOException {
    return Files.readAllBytes(
        cluster.directory(id).resolve(METADATA).resolve("00000000000000000000.log"));
  }

  private Map<String, String> listing(int id, List<Integer> controllers) {
    Map<String, String> settings = cluster.settingsOf(id);
    settings.remove("controller.quorum.voters");
    settings.put(
        "controller.quorum.bootstrap.servers",
        controllers.stream().map(cluster::controllerAddress).collect(Collectors.joining(",")));
    return settings;
  }

  private void startListing(List<Integer> controllers, int... ids) throws Exception {
    List<FutureTask<?>> starts = new ArrayList<>();
    for (int id : ids) {
      Map<String, String> settings = listing(id, controllers);
      starts.add(new FutureTask<>(() -> cluster.start(id, settings)));
    }
    starts.forEach(start -> new Thread(start).start());
    for (FutureTask<?> start : starts) {
      start.get();
    }
  }

  private void create(Integer... replicas) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.address(replicas[0])))) {
      admin.createTopics(List.of(new NewTopic("orders", Map.of(0, List.of(replicas))))).all().get();
    }
  }

  private void produce(int broker, String value) throws Exception {
    try (var producer = Clients.producer(cluster.address(broker), Map.of())) {
      producer.send(new ProducerRecord<>("orders", 0, null, value)).get();
    }
  }
}
