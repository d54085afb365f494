package io.tidelog.it;

import static io.tidelog.cli.terminal.ExitCode.FAILED;
import static io.tidelog.cli.terminal.ExitCode.USAGE;
import static io.tidelog.it.CliTarget.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each command that talks to a broker does the same against Tidelog and against Apache Kafka. */
@ParameterizedClass(name = "{0}")
@ValueSource(strings = {"Tidelog", "Kafka"})
@Tag("long")
class CliCommandsIT {
  /** Recent enough for the default retention. */
  private static final long BASE_MS = System.currentTimeMillis() - 3_600_000;

  @TempDir static Path data;
  private static Broker tidelog;

  private final CliTarget cli;

  CliCommandsIT(String broker) throws Exception {
    cli =
        new CliTarget(
            broker,
            broker.equals("Kafka") ? SharedKafka.bootstrap() : "127.0.0.1:" + tidelog.port());
  }

  @BeforeAll
  static void start() throws Exception {
    tidelog =
        Broker.start(
            BrokerSettings.embedded(data)
                .with("group.initial.rebalance.delay.ms", "0")
                .with("offsets.topic.num.partitions", "3")
                .with("transaction.state.log.num.partitions", "3"));
  }

  @AfterAll
  static void stop() throws Exception {
    tidelog.close();
  }

  /** Two partitions with five and three records, a second apart. */
  private void fill(String topic) {
    cli.createTopic(topic, 2);
    StringBuilder lines = new StringBuilder();
    for (int i = 0; i < 8; i++) {
      lines.append(
          "{\"partition\":%d,\"timestamp\":%d,\"value\":\"v%d\"}\n"
              .formatted(i / 5, BASE_MS + i % 5 * 1_000L, i));
    }
    cli.ok(lines.toString(), "produce " + topic + " --format json");
  }

  private static String second(int second) {
    return Instant.ofEpochMilli(BASE_MS + second * 1_000L).toString();
  }

  private List<Long> committed(String group) throws Exception {
    try (Admin admin = cli.admin()) {
      return admin
          .listConsumerGroupOffsets(group)
          .partitionsToOffsetAndMetadata()
          .get()
          .entrySet()
          .stream()
          .sorted(Comparator.comparingInt(entry -> entry.getKey().partition()))
          .map(entry -> entry.getValue().offset())
          .toList();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void groups_show_lag_and_members_and_cannot_be_changed_while_active(String protocol) {
    String name = "cli-lag-" + protocol;
    fill(name);
    try (KafkaConsumer<byte[], byte[]> member =
        cli.consumer(
            Map.of(
                "group.id",
                name,
                "group.protocol",
                protocol,
                "client.id",
                "app",
                "fetch.max.wait.ms",
                10,
                "enable.auto.commit",
                false))) {
      member.subscribe(List.of(name));
      while (member.assignment().size() < 2) {
        member.poll(Duration.ofMillis(50));
      }
      member.commitSync(Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(2)));

      assertThat(cli.json("groups list").rows("group", "name", "type", "members", "lag"))
          .contains(name + " " + protocol + " 1 3");
      CliTarget.Result described = cli.json("groups describe " + name);
      assertThat(
              described.rows(
                  "partition", "partition", "committedOffset", "endOffset", "lag", "clientId"))
          .containsExactly("0 2 5 3 app", "1 - 3 - app");
      assertThat(described.rows("member", "memberId", "host", "partitions"))
          .containsExactly(member.groupMetadata().memberId() + " /127.0.0.1 2");
      assertThat(cli.fails(FAILED, "groups reset " + name + " --to end"))
          .contains("has active members");
      assertThat(cli.fails(FAILED, "groups delete " + name + " --execute"))
          .contains("has active members");
    }
  }

  @Test
  void a_streams_group_shows_its_tasks_as_partitions(@TempDir Path state) throws Exception {
    String name = "cli-streams";
    fill(name);
    StreamsBuilder topology = new StreamsBuilder();
    topology.stream(name, Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
        .foreach((key, value) -> {});
    Properties configs = new Properties();
    configs.put("application.id", name);
    configs.put("bootstrap.servers", cli.bootstrap());
    configs.put("group.protocol", "streams");
    configs.put("commit.interval.ms", "100");
    configs.put("state.dir", state.toString());
    try (KafkaStreams streams = new KafkaStreams(topology.build(), configs)) {
      streams.start();
      eventually(() -> {
        CliTarget.Result group = cli.json("groups describe " + name);
        assertThat(group.rows("group", "type", "members", "lag")).containsExactly("streams 1 0");
        assertThat(group.rows("member", "partitions")).containsExactly("2");
        assertThat(group.rows("partition", "committedOffset")).containsExactly("5", "3");
      });
      streams.close(
          CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
    }
    eventually(() -> cli.ok("groups reset " + name + " --to 1 --execute"));
    assertThat(committed(name)).containsExactly(1L, 1L);
    cli.ok("groups delete " + name + " --execute");
    assertThat(cli.json("groups list").rows("group", "name")).doesNotContain(name);
  }

  @Test
  void a_reset_prints_its_plan_and_commits_only_with_execute() throws Exception {
    fill("cli-reset");
    String reset = "groups reset cli-reset ";
    cli.ok(reset + "--topic cli-reset --to end --execute");
    assertThat(committed("cli-reset")).containsExactly(5L, 3L);

    CliTarget.Result plan = cli.json(reset + "--to beginning");
    assertThat(plan.rows("reset", "partition", "committedOffset", "newOffset", "newLag", "status"))
        .containsExactly("0 5 0 5 planned", "1 3 0 3 planned");
    assertThat(plan.err()).contains("Nothing was changed. Add --execute");
    assertThat(committed("cli-reset")).containsExactly(5L, 3L);

    assertThat(cli.json(reset + "--shift-by -4 --execute").rows("reset", "clamped", "status"))
        .containsExactly("- done", "true done");
    assertThat(committed("cli-reset")).containsExactly(1L, 0L);
    cli.ok(reset + "--to " + second(4) + " --execute");
    assertThat(committed("cli-reset")).containsExactly(4L, 3L);
    cli.ok(reset + "--topic cli-reset:1 --to 2 --execute");
    assertThat(committed("cli-reset")).containsExactly(4L, 2L);

    assertThat(cli.fails(FAILED, reset + "--topic cli-reset:2 --to end"))
        .contains("no partition 2");
    assertThat(cli.fails(FAILED, "groups reset cli-none --to end")).contains("does not exist");
  }

  @Test
  void a_group_is_deleted_only_with_execute_and_its_name_is_printed_as_text() throws Exception {
    String group = "cli-\u001b[2J\nevil";
    fill("cli-delete");
    cli.ok("groups reset " + group + " --topic cli-delete --to 1 --execute");

    assertThat(cli.run("", true, "groups describe " + group).out())
        .contains("cli-\\u001b[2J\\u000aevil  classic  Empty")
        .containsPattern(
            "TOPIC +PARTITION +COMMITTED OFFSET +END OFFSET +LAG( +LAG IN TIME)?\ncli-delete +0 +1 +5 +4\\s");
    assertThat(cli.ok("groups list").out())
        .contains(
            "group name=\"cli-\\u001b[2J\\nevil\" type=classic state=Empty members=0 lag=6\n");
    assertThat(cli.json("groups delete " + group).rows("group", "name", "topics", "status"))
        .containsExactly(group + " [\"cli-delete\"] planned");
    assertThat(committed(group)).containsExactly(1L, 1L);

    cli.ok("groups delete " + group + " --execute");
    assertThat(committed(group)).isEmpty();
    assertThat(cli.fails(FAILED, "groups describe " + group))
        .contains("group cli-\\u001b[2J\\u000aevil does not exist");
  }

  @Test
  void alter_adds_partitions_only_if_the_configs_are_valid() {
    cli.createTopic("cli-alter", 1);
    String alter = "topics alter cli-alter ";
    assertThat(cli.fails(FAILED, alter + "--partitions 9 --config retention.ms=soon"))
        .contains("retention.ms");

    assertThat(cli.ok(alter + "--partitions 3 --config retention.ms=99999999").out())
        .isEqualTo(
            "Altered cli-alter, partitions: 3 (was 1)\nSet retention.ms for topic cli-alter\n");
    eventually(() -> {
      CliTarget.Result topic = cli.json("topics describe cli-alter");
      assertThat(topic.rows("topic", "partitions")).containsExactly("3");
      assertThat(topic.rows("setting", "name", "value")).containsExactly("retention.ms 99999999");
    });
    assertThat(cli.fails(FAILED, alter + "--partitions 2")).contains("expected 3 or more");
    assertThat(cli.fails(FAILED, alter + "--unset retention.sm"))
        .contains("no config retention.sm");
    cli.ok(alter + "--unset retention.ms");
    eventually(() -> assertThat(cli.json("topics describe cli-alter").rows("setting")).isEmpty());
    assertThat(cli.fails(FAILED, "topics create cli-wide --replication-factor 3"))
        .contains("Unable to replicate the partition 3 time(s)");
    assertThat(cli.json("topics delete cli-alter").rows("topic", "name", "status"))
        .containsExactly("cli-alter deleted");
  }

  private List<String> values(String topic, String options) {
    return cli.ok("consume " + topic + " --exit-at-end " + options).out().lines().toList();
  }

  @Test
  void records_are_deleted_only_with_execute() {
    fill("cli-trim");
    String trim = "topics delete-records cli-trim --before ";
    assertThat(
            cli.json(trim + "end").rows("deletion", "newFirstOffset", "deletedOffsets", "status"))
        .containsExactly("5 5 planned", "3 3 planned");
    assertThat(cli.fails(USAGE, trim + "2 --execute")).contains("name one with --partition");
    assertThat(cli.fails(FAILED, trim + "4 --partition 0,1 --execute")).contains("out of range");
    assertThat(values("cli-trim", "")).hasSize(8);

    cli.ok(trim + second(2) + " --execute");
    assertThat(values("cli-trim", "")).containsExactlyInAnyOrder("v2", "v3", "v4", "v7");
    cli.ok(trim + "4 --partition 0 --execute");
    assertThat(values("cli-trim", "")).containsExactlyInAnyOrder("v4", "v7");
  }

  @Test
  void deleting_records_of_a_compacted_topic_names_the_policy() {
    cli.ok("topics create cli-compacted --config cleanup.policy=compact");
    eventually(() ->
        assertThat(cli.fails(FAILED, "topics delete-records cli-compacted --before end --execute"))
            .contains("cleanup.policy=compact"));
  }

  @Test
  void a_record_that_is_too_large_names_the_limit_although_a_small_one_follows(@TempDir Path files)
      throws Exception {
    cli.createTopic("cli-large", 1);
    Path file = Files.writeString(files.resolve("lines"), "x".repeat(1_100_000) + "\ny\n");
    assertThat(cli.fails(FAILED, "produce cli-large " + file))
        .contains("line 1", "max.message.bytes");
  }

  @Test
  void a_reset_to_epoch_milliseconds_shows_the_form_of_a_time() {
    cli.createTopic("cli-epoch", 1);
    String reset = "groups reset cli-epoch --topic cli-epoch --to ";
    assertThat(cli.ok(reset + "1717156800000").err()).contains("--to 2024-05-31T12:00:00Z");
    assertThat(cli.ok(reset + "2024-05-31T12:00:00Z").err()).doesNotContain("For a time");
  }

  @Test
  void configs_of_topics_and_groups_are_set_described_and_unset() {
    cli.createTopic("cli-configs", 1);
    setAndUnset("--topic cli-configs", "cleanup.policy", "compact,delete", "dynamic-topic");
    setAndUnset("--group cli-configs", "consumer.session.timeout.ms", "50000", "dynamic-group");
    assertThat(
            cli.json("configs describe --topic cli-configs --all")
                .rows("config", "name", "value", "source"))
        .contains("cleanup.policy delete default");
    assertThat(cli.json("configs describe --broker 1 node.id").rows("config", "value"))
        .containsExactly("1");
    assertThat(cli.fails(FAILED, "configs describe --broker 7")).contains("the broker ids are [1]");
    assertThat(cli.fails(FAILED, "configs set --topic cli-none a=b")).contains("does not exist");
  }

  private void setAndUnset(String resource, String name, String value, String source) {
    Supplier<List<String>> set =
        () -> cli.json("configs describe " + resource).rows("config", "name", "value", "source");
    cli.ok("configs set " + resource + " " + name + "=" + value);
    eventually(() -> assertThat(set.get()).containsExactly(name + " " + value + " " + source));
    cli.ok("configs unset " + resource + " " + name);
    eventually(() -> assertThat(set.get()).isEmpty());
  }

  @ParameterizedTest
  @ValueSource(strings = {"--transactional-id NAME", "--topic NAME --partition 0 --start-offset 0"})
  void an_abort_ends_the_transaction_in_all_partitions_and_fences_the_producer(String which) {
    String name = "cli-abort-" + which.length();
    String abort = "transactions abort " + which.replace("NAME", name);
    cli.createTopic(name, 2);
    try (KafkaProducer<byte[], byte[]> producer = cli.producer(Map.of("transactional.id", name))) {
      producer.initTransactions();
      producer.beginTransaction();
      for (int partition = 0; partition < 2; partition++) {
        producer.send(new ProducerRecord<>(name, partition, null, "open".getBytes(UTF_8)));
      }
      producer.flush();
      String open = "%s Ongoing [\"%s-0\",\"%s-1\"]".formatted(name, name, name);
      assertThat(cli.json(abort).rows("transaction", "status")).containsExactly("planned");
      CliTarget.Result listed = cli.json("transactions list --open");
      assertThat(listed.rows("transaction", "transactionalId", "state", "partitions"))
          .contains(open);
      assertThat(listed.rows("hanging", "topic")).doesNotContain(name);

      cli.ok(abort + " --execute");

      assertThatThrownBy(producer::commitTransaction).isInstanceOf(KafkaException.class);
    }
    cli.ok("after\n", "produce " + name + " --partition 1");
    assertThat(values(name, "--client isolation.level=read_committed")).containsExactly("after");
    assertThat(cli.json("transactions list --open").rows("transaction", "transactionalId"))
        .doesNotContain(name);
    assertThat(cli.fails(FAILED, abort)).containsAnyOf("expected Ongoing", "no open transaction");
  }

  @Test
  void the_cluster_is_described_and_healthy() throws Exception {
    CliTarget.Result cluster = cli.json("cluster describe");
    try (Admin admin = cli.admin()) {
      assertThat(cluster.rows("cluster", "clusterId", "controllerId", "brokers"))
          .containsExactly(admin.describeCluster().clusterId().get() + " 1 1");
    }
    assertThat(cluster.rows("broker", "host", "port"))
        .containsExactly(cli.bootstrap().replace(':', ' '));
    assertThat(cluster.rows("directory", "path"))
        .singleElement()
        .matches(path -> Files.exists(Path.of(path, "meta.properties")));
    assertThat(cluster.rows("feature", "feature")).contains("metadata.version");
    assertThat(cli.json("health").rows("check", "check", "status"))
        .startsWith("brokers ok", "partitions ok")
        .noneMatch(row -> row.endsWith("failed"));
  }

  @Test
  void tail_counts_records_rather_than_offsets() {
    cli.createTopic("cli-tail", 3);
    try (KafkaProducer<byte[], byte[]> producer =
        cli.producer(Map.of("transactional.id", "cli-tail", "retry.backoff.ms", 5))) {
      producer.initTransactions();
      for (int i = 0; i < 6; i++) {
        producer.beginTransaction();
        producer.send(
            new ProducerRecord<>("cli-tail", i == 0 ? 1 : 0, null, ("t" + i).getBytes(UTF_8)));
        producer.commitTransaction();
      }
    }

    assertThat(values("cli-tail", "--tail 3 --partition 0")).containsExactly("t3", "t4", "t5");
    assertThat(values("cli-tail", "--tail 2")).containsExactlyInAnyOrder("t0", "t4", "t5");
    assertThat(values("cli-tail", "--tail 100")).hasSize(6);
    assertThat(values("cli-tail", "--tail 0")).isEmpty();
  }

  @Test
  void json_copies_records_exactly() {
    cli.createTopic("cli-source", 3);
    cli.createTopic("cli-copy", 3);
    List<String> sent = new ArrayList<>();
    SplittableRandom random = new SplittableRandom(17);
    try (KafkaProducer<byte[], byte[]> producer = cli.producer(Map.of())) {
      for (int i = 0; i < 300; i++) {
        List<Header> headers = new ArrayList<>();
        for (int n = random.nextInt(4); n > 0; n--) {
          headers.add(
              new RecordHeader(List.of("a", "", "\"\n").get(random.nextInt(3)), any(random)));
        }
        ProducerRecord<byte[], byte[]> record =
            new ProducerRecord<>(
                "cli-source",
                i / 100,
                BASE_MS - random.nextInt(99_999),
                any(random),
                any(random),
                headers);
        producer.send(record);
        sent.add(
            show(record.partition(), record.timestamp(), record.key(), record.value(), headers));
      }
    }

    String json = cli.ok("consume cli-source --exit-at-end --format json").out();
    cli.ok(json, "produce cli-copy --format json");

    List<String> copied = new ArrayList<>();
    try (KafkaConsumer<byte[], byte[]> consumer = cli.consumer(Map.of("fetch.max.wait.ms", 10))) {
      for (int number = 0; number < 3; number++) {
        List<TopicPartition> one = List.of(new TopicPartition("cli-copy", number));
        consumer.assign(one);
        consumer.seekToBeginning(one);
        long end = consumer.endOffsets(one).get(one.get(0));
        while (consumer.position(one.get(0)) < end) {
          consumer
              .poll(Duration.ofSeconds(1))
              .forEach(r ->
                  copied.add(show(r.partition(), r.timestamp(), r.key(), r.value(), r.headers())));
        }
      }
    }
    assertThat(copied).isEqualTo(sent);
  }

  private static byte[] any(SplittableRandom random) {
    byte[] binary = new byte[random.nextInt(40)];
    random.nextBytes(binary);
    return switch (random.nextInt(5)) {
      case 0 -> null;
      case 1 -> new byte[0];
      case 2 -> "\ufeffnull \\ \"\r\n\u0000\u2028\ud83d\ude00".getBytes(UTF_8);
      default -> binary;
    };
  }

  private static String show(
      int partition, long timestamp, byte[] key, byte[] value, Iterable<Header> headers) {
    StringBuilder text = new StringBuilder(partition + " " + timestamp);
    text.append(Arrays.toString(key)).append(Arrays.toString(value));
    headers.forEach(header -> text.append(header.key()).append(Arrays.toString(header.value())));
    return text.toString();
  }
}
