package io.tidelog.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.backup.write.BackupAgent;
import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.metrics.RemoteProbe;
import io.tidelog.replica.MetadataCache;
import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BackupCommandsTest {
  private static final String KEY = "tidelog.backup.secrets.key";
  private static final String ON_EMPTY = "tidelog.backup.on.empty.directory";
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  @TempDir Path root;
  private final List<Broker> started = new ArrayList<>();
  private Broker broker;

  @AfterEach
  void stop() throws IOException {
    for (Broker one : started) {
      one.close();
    }
  }

  private Broker start(String directory, String... more) throws IOException {
    BrokerSettings settings =
        BrokerSettings.embedded(root.resolve(directory))
            .with("tidelog.backup.location", root.resolve("store").toUri().toString())
            .with("tidelog.backup.interval.ms", "3600000")
            .with("group.initial.rebalance.delay.ms", "0")
            .with("offsets.topic.num.partitions", "2")
            .with("transaction.state.log.num.partitions", "2");
    for (int i = 0; i < more.length; i += 2) {
      settings = settings.with(more[i], more[i + 1]);
    }
    broker = Broker.start(settings);
    started.add(broker);
    return broker;
  }

  private static long point(Broker of) {
    BackupAgent backup = of.internals().node().features().find(BackupAgent.class).orElseThrow();
    backup.runNow().join();
    return backup.status().point();
  }

  /** "~" stands for the test's directory, and "@" for the broker. */
  private CommandRun run(String input, String line) {
    return CommandRun.withInput(
        input.getBytes(UTF_8),
        line.replace("@", "-b 127.0.0.1:" + broker.port())
            .replace("~", root.toString())
            .split(" ", -1));
  }

  private String ok(String input, String line) {
    CommandRun run = run(input, line);
    assertThat(run.exitCode()).as(run.out() + run.err()).isZero();
    return run.out() + run.err();
  }

  private String ok(String line) {
    return ok("", line);
  }

  private String fails(String line) {
    CommandRun run = run("", line);
    assertThat(run.exitCode()).isNotZero();
    return run.out() + run.err();
  }

  private String read(String topic) {
    return ok(
        "consume "
            + topic
            + " --exit-at-end --client isolation.level=read_committed --client fetch.max.wait.ms=10 @");
  }

  private Map<String, Object> client() {
    return Map.of(
        "bootstrap.servers",
        "127.0.0.1:" + broker.port(),
        "transactional.id",
        "t",
        "auto.offset.reset",
        "none",
        "retry.backoff.ms",
        10,
        "fetch.max.wait.ms",
        10);
  }

  private KafkaProducer<String, String> withThreeTransactions() throws Exception {
    var producer = TestClients.producer(client());
    producer.initTransactions();
    for (String value : List.of("aborted", "committed", "open")) {
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", "key", value)).get();
      if (value.equals("aborted")) {
        producer.abortTransaction();
      } else if (value.equals("committed")) {
        producer.commitTransaction();
      }
    }
    return producer;
  }

  private Map<Path, String> filesIn(String directory) throws IOException {
    Map<Path, String> contents = new TreeMap<>();
    try (Stream<Path> files = Files.walk(root.resolve(directory))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        contents.put(file, Files.readString(file, StandardCharsets.ISO_8859_1));
      }
    }
    return contents;
  }

  @Test
  void a_restored_node_has_the_records_offsets_configs_acls_quotas_and_users() throws Exception {
    String[] secured = {
      KEY,
      "passphrase",
      "authorizer.class.name",
      "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users",
      "User:ANONYMOUS",
      "log.retention.hours",
      "-1"
    };
    start("old", secured);
    ok("topics create orders --config max.message.bytes=54321 @");
    ok("read\nunread\n", "produce orders @");
    ok("groups reset billing --topic orders --to 1 --execute @");
    ok("a-long-password\n", "users add secret-name @");
    ok("acls add --user bob --topic orders --operation read @");
    ok("quotas set --user bob producer_byte_rate=12345 @");
    point(broker);
    assertThat(ok("backup status @")).contains("status=current");
    assertThat(ok("health @")).contains("has the state of");
    ok("at shutdown\n", "produce orders @");
    broker.close();
    assertThat(filesIn("store").values()).noneMatch(text -> text.contains("secret-name"));

    assertThat(fails("restore ~/store --data ~/new")).contains("--without-secrets");
    assertThat(ok("restore ~/store --data ~/new --without-secrets"))
        .contains("planned", "are not restored", "log.retention.hours=-1");
    assertThat(fails("restore ~/store --data ~/new --execute --set " + KEY + "=wrong"))
        .contains("is not the key");
    assertThat(fails("restore ~/store --data ~/old --execute --without-secrets"))
        .contains("is not empty");
    assertThat(fails("restore ~/store --data ~/new --at -1h")).contains("Its oldest is of");
    assertThat(root.resolve("new")).doesNotExist();
    ok("restore ~/store --data ~/new --execute --set " + KEY + "=passphrase");
    ok("verify --deep ~/new");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(root.resolve("new"))))
        .isEqualTo("rwx------");

    start("new", secured);
    assertThat(read("orders --group billing")).isEqualTo("unread\nat shutdown\n");
    assertThat(
            ok("topics describe orders @")
                + ok("users list @")
                + ok("acls list @")
                + ok("quotas list @"))
        .contains("54321", "secret-name", "User:bob", "12345");
  }

  @Test
  void clients_from_before_the_loss_are_fenced_or_see_the_truncation() throws Exception {
    String listener = "PLAINTEXT://127.0.0.1:" + Ports.free();
    start("old", "listeners", listener);
    try (var producer = withThreeTransactions();
        var consumer = TestClients.consumer(client())) {
      long point = point(broker);
      ok("lost\n", "produce orders @");
      consumer.assign(List.of(ORDERS));
      consumer.seek(ORDERS, 0);
      while (consumer.position(ORDERS) < 6) {
        consumer.poll(Duration.ofMillis(10));
      }
      broker.close();
      ok("restore ~/store --data ~/new --execute --point " + point);
      start("new", "listeners", listener);
      ok("new\nnewer\n", "produce orders @");

      assertThatThrownBy(() -> consumer.poll(Duration.ofMinutes(1)))
          .isInstanceOfSatisfying(
              LogTruncationException.class,
              e -> assertThat(e.divergentOffsets().get(ORDERS).offset()).isEqualTo(5));
      assertThatThrownBy(producer::commitTransaction).hasStackTraceContaining("InvalidPidMapping");
      assertThat(read("orders")).isEqualTo("committed\nnew\nnewer\n");
    }
  }

  @Test
  void a_restored_topic_has_the_codec_of_its_source() throws IOException {
    start("data");
    ok("x".repeat(1000) + "\n", "produce orders --client compression.type=zstd @");
    point(broker);

    ok("restore ~/store --topic orders --as back --execute @");

    assertThat(ok("dump ~/data/back-0/00000000000000000000.log")).containsIgnoringCase("zstd");
  }

  @Test
  void a_deleted_topic_returns_under_another_name_without_its_uncommitted_records()
      throws Exception {
    start("data");
    ok("topics create orders --config cleanup.policy=compact @");
    withThreeTransactions().close(Duration.ZERO);
    long before = point(broker);
    ok("topics delete orders @");
    point(broker);
    assertThat(fails("restore ~/store --topic order --as back @")).contains("orders");
    assertThat(ok("restore ~/store --topic orders --as back --execute @"))
        .contains("records=1", "replicationFactor=1");
    assertThat(read("back")).isEqualTo("committed\n");
    assertThat(ok("topics describe back @"))
        .contains("compact")
        .doesNotContain("max.message.bytes");
    assertThat(fails("restore ~/store --topic orders --as back --execute @")).contains("exists");

    ok("again\n", "produce orders @");
    point(broker);
    assertThat(ok("restore ~/store --topic orders --as other @")).contains("--point " + before);
  }

  @Test
  void a_location_has_one_owner_and_a_restored_one_deletes_nothing_of_the_original()
      throws Exception {
    Broker original = start("original", "cluster.id", KafkaNode.CLUSTER_ID);
    point(original);
    ok("restore ~/store --data ~/drill --take-over --execute");
    ok("one\n", "produce orders @");
    point(original);
    assertThatThrownBy(() -> start("empty"))
        .hasMessageContainingAll("has restore points", "tidelog restore");
    assertThat(root.resolve("empty")).doesNotExist();
    assertThat(ok("restore ~/store --data ~/trial --execute"))
        .contains("will not write to this backup");
    for (String other : List.of("empty", "drill", "trial")) {
      start(other, "cluster.id", KafkaNode.CLUSTER_ID, ON_EMPTY, "start");
      assertThatThrownBy(() -> point(broker)).hasMessageContaining("belongs to another node");
    }

    ok("restore ~/store --data ~/new --execute");
    String takeOver =
        "take-over --data ~/new --set tidelog.backup.location=" + root.resolve("store").toUri();
    assertThat(ok(takeOver)).contains("lastWriter=1", "planned");
    ok(takeOver + " --execute");
    Map<Path, String> before = filesIn("store");
    long first =
        point(
            start("new", "tidelog.backup.retention.ms", "0", "tidelog.backup.interval.ms", "100"));
    assertThatThrownBy(() -> point(original)).hasMessageContaining("belongs to another node");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> {
          ok("more\n", "produce orders @");
          return !Files.exists(root.resolve("store/_tidelog/backup/points/%020d".formatted(first)));
        });
    broker.close();
    assertThat(filesIn("store")).containsAllEntriesOf(before);
    ok("backup verify ~/store --all");
    assertThat(
            ok("backup list ~/store")
                .lines()
                .map(line -> line.replaceAll(".* owner=", ""))
                .distinct())
        .hasSize(2);
  }

  @Test
  void an_old_copy_of_the_directory_and_a_store_that_is_not_mounted_are_noticed_at_startup()
      throws Exception {
    start("data").close();
    assertThat(
            new ProcessBuilder("cp", "-R", "data", "copy")
                .directory(root.toFile())
                .start()
                .waitFor())
        .isZero();
    start("copy");
    assertThatThrownBy(() -> point(broker)).hasMessageContaining("runs on a copy");
    broker.close();
    start("data").close();

    // The snapshot of a disk keeps its inodes.
    Files.delete(root.resolve("copy/backup-identity"));
    start("copy");
    assertThatThrownBy(() -> point(broker)).hasMessageContaining("a second node");

    Files.move(root.resolve("store"), root.resolve("unmounted"));
    start("data");
    assertThatThrownBy(() -> point(broker)).hasMessageContaining("Check that it is mounted");
    assertThat(fails("backup status @")).contains("ageMs=-1");
    assertThat(root.resolve("store")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"packs", "points"})
  void a_corrupt_object_is_named_with_the_newest_whole_point(String kind) throws Exception {
    start("old");
    ok("one\n", "produce orders @");
    point(broker);
    ok("two\n", "produce orders @");
    long last = point(broker);
    broker.close();
    Path object = Collections.max(filesIn("store/_tidelog/backup/" + kind).keySet());
    byte[] bytes = Files.readAllBytes(object);
    bytes[kind.equals("packs") ? 7 : 30] ^= 1;
    Files.write(object, bytes);
    for (String command :
        List.of("backup verify ~/store", "restore ~/store --data ~/new --execute")) {
      assertThat(fails(command)).contains(object + " is corrupt", "--point " + (last - 1));
    }
    ok("restore ~/store --data ~/whole --take-over --execute --point " + (last - 1));
    point(start("whole"));
    assertThat(read("orders")).isEqualTo("one\n");
  }

  private void flipInStore(String text) throws IOException {
    for (Map.Entry<Path, String> pack : filesIn("store/_tidelog/backup/packs").entrySet()) {
      Files.writeString(
          pack.getKey(),
          pack.getValue().replace(text, text.toUpperCase(Locale.ROOT)),
          StandardCharsets.ISO_8859_1);
    }
  }

  @Test
  void a_restore_goes_around_a_corrupt_batch_if_it_is_told_to() throws Exception {
    start("old");
    for (String value : List.of("first", "corrupt", "last")) {
      ok(value + "\n", "produce orders @");
    }
    broker.close();
    flipInStore("corrupt");

    assertThat(fails("restore ~/store --data ~/new --execute")).contains("--skip-damage");
    for (String command :
        List.of("verify ~/new", "repair ~/new", "backup create ~/other --data ~/new")) {
      assertThat(fails(command)).as(command).contains("`tidelog restore`");
    }
    assertThatThrownBy(() -> start("new")).hasMessageContaining("Repeat `tidelog restore`");

    assertThat(ok("restore ~/store --data ~/new --execute --skip-damage"))
        .contains("is corrupt", "orders-0 lacks the offsets 1 to 1");
    start("new");
    assertThat(read("orders")).isEqualTo("first\nlast\n");
    assertThat(ok("restore ~/store --topic orders --as back --execute --skip-damage @"))
        .contains("records=2", "offsets 1 to 1");
    assertThat(ok("restore ~/store --data ~/json --execute --skip-damage --json"))
        .contains("\"topic\":\"orders\",\"partition\":0,\"firstOffset\":1,\"lastOffset\":1");
  }

  @Test
  void an_abort_that_is_lost_with_its_pack_exposes_no_record() throws Exception {
    start("old");
    try (var producer = TestClients.producer(client())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", "aborted")).get();
      point(broker);
      producer.abortTransaction();
      await()
          .until(() ->
              broker
                      .internals()
                      .node()
                      .cache()
                      .find("orders")
                      .orElseThrow()
                      .partitions()
                      .get(0)
                      .offsets()
                      .stable()
                  == 2);
      point(broker);
      Path withMarker = Collections.max(filesIn("store/_tidelog/backup/packs").keySet());
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", "committed")).get();
      producer.commitTransaction();
      // A backup point can hold the marker back.
      await().until(() -> read("orders").contains("committed"));
      assertThat(read("orders")).doesNotContain("aborted");
      broker.close();
      Files.delete(withMarker);
    }
    assertThat(ok("restore ~/store --data ~/new --execute --skip-damage"))
        .contains("at offset 0 of orders-0 may have lost its marker");
    start("new");
    assertThat(read("orders")).isEqualTo("committed\n");
  }

  @Test
  void a_restore_whose_point_is_thinned_out_continues_with_a_kept_one() throws Exception {
    start("old");
    ok("one\n", "produce orders @");
    long begun = point(broker);
    ok("restore ~/store --data ~/new --execute");
    Files.delete(root.resolve("new/meta.properties"));
    Files.writeString(root.resolve("new/restore-in-progress"), begun + " abc\n");
    ok("two\n", "produce orders @");
    broker.close();

    assertThat(fails("backup prune ~/store")).contains("tidelog.backup.retention.ms");
    String prune = "backup prune ~/store --set tidelog.backup.retention.ms=0";
    assertThat(ok(prune)).contains("points=" + begun, "planned");
    ok(prune + " --execute");
    assertThat(ok("backup list ~/store").lines()).hasSize(1);
    ok("restore ~/store --data ~/new --execute");
    start("new");
    assertThat(read("orders")).isEqualTo("one\ntwo\n");
  }

  @Test
  void a_new_directory_restores_itself_if_a_setting_says_so() throws Exception {
    start("old");
    ok("one\n", "produce orders @");
    broker.close();
    point(start("new", ON_EMPTY, "take-over"));
    assertThat(read("orders")).isEqualTo("one\n");
  }

  @Test
  void the_last_point_before_a_loss_is_kept_and_named() throws Exception {
    start("data", "tidelog.backup.retention.ms", "0");
    ok("one\n", "produce orders @");
    long before = point(broker);
    broker.internals().node().features().find(BackupAgent.class).orElseThrow().close();
    ok("in no point\n", "produce orders @");
    broker.close();
    Utils.delete(root.resolve("data/orders-0").toFile());

    start("data", "tidelog.backup.retention.ms", "0");
    await().until(() -> run("", "health @").out().contains("offsets-unavailable"));
    for (int i = 0; i < 3; i++) {
      ok("more\n", "produce other @");
      point(broker);
    }
    assertThat(ok("restore ~/store --data ~/new"))
        .contains("had lost records of orders-0", "Point " + before + " of");
    assertThat(ok("restore ~/store --topic orders --as back --execute --point " + before + " @"))
        .contains("records=1");
  }

  @Test
  void a_stopped_directory_is_backed_up_unchanged_and_its_corrupt_batch_is_reported()
      throws Exception {
    start("old", "tidelog.backup.location", "");
    for (String value : List.of("first", "corrupt", "last")) {
      ok(value + "\n", "produce orders @");
    }
    fails("backup create ~/store --data ~/old");
    broker.close();
    Path segment = root.resolve("old/orders-0/00000000000000000000.log");
    Files.writeString(
        segment,
        filesIn("old").get(segment).replace("corrupt", "CORRUPT"),
        StandardCharsets.ISO_8859_1);
    Map<Path, String> before = filesIn("old");
    assertThat(fails("backup create ~/old/store --data ~/old"))
        .contains("inside the data directory");
    ok("backup create ~/store --data ~/old");
    assertThat(filesIn("old")).isEqualTo(before);
    assertThat(ok("restore ~/store --data ~/new --execute"))
        .contains("orders-0 lacks the offsets 1 to 1");
    start("new");
    assertThat(read("orders")).isEqualTo("first\nlast\n");
  }

  @Test
  void the_remote_records_of_a_tiered_topic_are_backed_up() throws Exception {
    String tier = Files.createDirectory(root.resolve("store")).toUri().toString();
    start("old", "tidelog.remote.location", tier, "tidelog.backup.location", "");
    ok("topics create orders --config remote.storage.enable=true --config local.retention.ms=1 @");
    ok("remote\n", "produce orders @");
    MetadataCache cache = broker.internals().node().cache();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> {
          broker.internals().node().features().find(RemoteProbe.class).orElseThrow().runNow().get();
          return cache.find("orders").orElseThrow().partitions().get(0).isRemote(0);
        });
    assertThat(ok("cluster relist-remote --execute @"))
        .contains("topic=orders", "unlistedSegments=0");
    broker.close();
    start("old", "tidelog.remote.location", tier);
    await().atMost(Duration.ofMinutes(1)).ignoreExceptions().until(() -> point(broker) > 0);
    assertThat(ok("restore ~/store --data ~/new --execute")).contains("no longer tiered: orders");
    start("new");
    assertThat(read("orders")).isEqualTo("remote\n");
  }

  @Test
  @Tag("long")
  void a_store_that_fails_blocks_no_producer_and_health_has_the_age_and_the_cause()
      throws Exception {
    point(start("data", "tidelog.backup.interval.ms", "100"));
    Files.move(root.resolve("store"), root.resolve("unmounted"));
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () -> assertThat(fails("backup status @")).contains("Check that it is mounted"));
    ok("one\n", "produce orders @");
    assertThat(run("", "health @").out()).contains("backup-", "restore point 1 has the state of");
    Files.move(root.resolve("unmounted"), root.resolve("store"));
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(ok("backup status @")).contains("point=2"));
  }

  @Test
  void repair_takes_lost_records_from_the_backup_of_a_stopped_node() throws Exception {
    start("data");
    ok("first\nsecond\n", "produce orders @");
    ok("gone\n", "produce other @");
    broker.close();
    Path segment = root.resolve("data/orders-0/00000000000000000000.log");
    byte[] whole = Files.readAllBytes(segment);
    byte[] damaged = whole.clone();
    damaged[damaged.length - 2] ^= 1;
    Files.write(segment, damaged);
    Utils.delete(root.resolve("data/other-0").toFile());
    Files.writeString(
        root.resolve("server.properties"),
        "tidelog.backup.location=" + root.resolve("store").toUri());
    Map<Path, String> before = filesIn("data");

    assertThat(fails("repair ~/data")).contains("add --config");
    assertThat(fails("repair ~/data --config ~/server.properties"))
        .contains("other-0: --apply first asks the backup for offset 0");
    assertThat(filesIn("data")).isEqualTo(before);
    Files.move(root.resolve("store"), root.resolve("unmounted"));
    assertThat(fails("repair ~/data --config ~/server.properties --apply"))
        .contains("Check that it is mounted");
    Files.move(root.resolve("unmounted"), root.resolve("store"));
    assertThat(ok("repair ~/data --config ~/server.properties --apply"))
        .contains("other-0: restored offset 0");

    assertThat(segment).hasBinaryContent(whole);
    assertThat(ok("verify ~/data")).doesNotContain("given-up");
    start("data");
    assertThat(read("orders")).contains("first", "second");
    assertThat(read("other")).contains("gone");
  }
}
