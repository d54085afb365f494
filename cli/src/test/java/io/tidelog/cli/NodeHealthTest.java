package io.tidelog.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.activity.ClientRow;
import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.console.Console;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.disk.Disk;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.NioDisk;
import io.tidelog.replica.Partition;
import io.tidelog.storage.producer.FirstBatch;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.RawClient;
import io.tidelog.testkit.security.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Causes the findings that a single node can have. */
class NodeHealthTest {
  private static final String GIVE_UP = "cluster give-up orders --partition 0";
  private static final long DISK_MIB = 100_000;
  private static final long LONG_AGO_MS = System.currentTimeMillis() - 600_000;

  @TempDir Path directory;
  private int port;
  private String address;
  private volatile long freeMib = DISK_MIB / 2;
  private final AtomicInteger spaceQueries = new AtomicInteger();
  private Broker broker;
  private Console console;

  @BeforeEach
  void choosePorts() throws IOException {
    port = Ports.firstOfFree(3);
    address = "127.0.0.1:" + port;
  }

  private HealthViews start(Map<String, String> more) throws IOException {
    Map<String, String> all = new HashMap<>();
    all.put("listeners", "PLAINTEXT://" + address);
    all.put("log.dirs", directory.resolve("data").toString());
    all.put("transaction.state.log.num.partitions", "1");
    all.put(ConsoleSettings.ADDRESS, "127.0.0.1:" + (port + 1));
    all.putAll(more);
    BrokerSettings settings = BrokerSettings.of(all);
    Disk disk =
        new ForwardingDisk(new NioDisk()) {
          @Override
          public long totalBytes(Path path) {
            return DISK_MIB << 20;
          }

          @Override
          public long usableBytes(Path path) {
            spaceQueries.incrementAndGet();
            return freeMib << 20;
          }
        };
    broker =
        Broker.start(
            settings,
            new Surroundings(
                disk,
                InstantSource.system(),
                new SplittableRandom(),
                ThreadScheduler.start(2, (message, failure) -> failure.printStackTrace()),
                BrokerHooks.loggedEvents()));
    console = Console.start(broker.internals(), new ConsoleSettings(settings));
    return new HealthViews(console, address);
  }

  @AfterEach
  void stop() throws IOException {
    console.close();
    broker.close();
  }

  private static void create(HealthViews views, String topic) {
    assertThat(views.run("topics", "create", topic).exitCode()).isEqualTo(ExitCode.OK);
  }

  /** A broker in trouble may accept no new connection. */
  @Test
  void the_groups_are_asked_about_on_the_connections_of_the_survey() throws IOException {
    assertThat(start(Map.of()).run("health").exitCode()).isEqualTo(ExitCode.OK);

    try (RawClient client = RawClient.connect(address).as("asker")) {
      var response = client.call(ClientRow.CALL.request(1, new ClientRow.Query(null)), 4);
      var known = ClientRow.CALL.result((DescribeConfigsResponseData) response.data());
      assertThat(known.orElseThrow().clients())
          .extracting(one -> one.caller().clientId())
          .filteredOn(id -> !id.equals("asker"))
          .containsExactly("tidelog-health");
    }
  }

  @Test
  void a_topic_that_rejects_every_batch_is_a_warning_until_it_accepts_one() throws Exception {
    HealthViews views = start(Map.of("message.max.bytes", "200"));
    create(views, "orders");
    var traffic = broker.internals().node().cache().find("orders").orElseThrow().traffic();
    traffic.foundInvalid("earlier", System.nanoTime() - Duration.ofSeconds(10).toNanos());
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", address), new StringSerializer(), new StringSerializer())) {
      assertThat(producer.send(new ProducerRecord<>("orders", "v".repeat(500))))
          .failsWithin(Duration.ofMinutes(1));
      assertThat(views.show(ExitCode.OK, "writes-rejected"))
          .contains("every batch for orders")
          .doesNotContain("earlier");

      producer.send(new ProducerRecord<>("orders", "v")).get();
      views.show(ExitCode.OK);
    }
  }

  @Test
  void bootstrap_addresses_of_two_clusters_are_a_warning() throws Exception {
    start(Map.of());
    String second = "127.0.0.1:" + (port + 2);
    Map<String, String> settings =
        Map.of(
            "listeners",
            "PLAINTEXT://" + second,
            "log.dirs",
            directory.resolve("other").toString());
    Broker other = Broker.start(BrokerSettings.of(settings));
    try (other) {
      HealthViews both = new HealthViews(console, address + "," + second);
      HealthViews.eventually(
          () -> assertThat(both.run("health").out()).contains("finding=other-cluster"));
    }
  }

  /** No coordinator knows this producer. */
  private void hangTransactionIn(String topic) throws IOException {
    SimpleRecord record = new SimpleRecord(LONG_AGO_MS, "v".getBytes(UTF_8));
    Partition partition =
        broker.internals().node().cache().find(topic).orElseThrow().partitions().get(0);
    partition.appendState(
        MemoryRecords.withTransactionalRecords(Compression.NONE, 777, (short) 0, 0, record)
            .buffer(),
        partition
            .log()
            .transactions()
            .guardTransaction(new FirstBatch(777, (short) 0, 0, TransactionProtocol.V1))
            .orElseThrow());
  }

  @Test
  void a_disk_warns_when_it_is_nearly_full_and_fails_when_it_is_full_or_gone() throws Exception {
    Path second = directory.resolve("second");
    HealthViews views = start(Map.of("log.dirs", directory.resolve("data") + "," + second));
    freeMib = 5_001;
    assertThat(views.show(ExitCode.OK)).doesNotContain("quorum", "skipped");

    for (long mib : List.of(4_999L, 66L)) {
      freeMib = mib;
      views.show(ExitCode.OK, "disk-nearly-full");
    }
    freeMib = 64;
    assertThat(views.show(ExitCode.FAILED, "disk-full")).contains("64 of 100,000 MiB free");
    assertThat(CommandRun.onTerminal("health", "--bootstrap", address).out())
        .containsOnlyOnce("disk-full: Free some space");

    freeMib = DISK_MIB;
    Files.move(second, directory.resolve("unmounted"));
    assertThat(views.show(ExitCode.FAILED, "disk-failed")).contains(second + ": offline");
    Files.move(directory.resolve("unmounted"), second);
  }

  private static void setLimit(HealthViews views, String assignment) {
    CommandRun run = views.run("configs", "set", "--broker-defaults", "tidelog.max." + assignment);
    assertThat(run.exitCode()).as(run.err()).isEqualTo(ExitCode.OK);
  }

  @Test
  void a_limit_warns_at_four_fifths_and_fails_when_it_is_reached_until_it_is_raised()
      throws Exception {
    HealthViews views =
        start(Map.of("tidelog.max.partitions", "5", "tidelog.max.metadata.bytes", "1"));
    List.of("a", "b", "c").forEach(topic -> create(views, topic));
    views.show(ExitCode.OK);
    create(views, "d");
    assertThat(views.show(ExitCode.OK, "limit-near")).contains("4 of tidelog.max.partitions (5)");
    create(views, "e");
    assertThat(views.show(ExitCode.FAILED, "limit-reached"))
        .contains("Delete topics", "configs set --broker-defaults tidelog.max.partitions=");
    assertThat(views.get("/healthz")).as("a restart would not help").isNotEmpty();
    assertThat(views.run("configs", "set", "--broker-defaults", "tidelog.max.partitions=0").err())
        .contains("from 1");

    setLimit(views, "partitions=8");
    create(views, "f");
    views.show(ExitCode.OK);
    stop();
    start(Map.of("tidelog.max.partitions", "5")).show(ExitCode.OK);
  }

  @Test
  void a_full_pool_names_the_largest_kind_and_its_holder() throws Exception {
    HealthViews views = start(Map.of());
    setLimit(views, "state.bytes=1048576");
    try (RawClient client = RawClient.connect(address)) {
      client.call(new FindCoordinatorRequestData().setKey("any").setKeyType((byte) 1), 3);
      HealthViews.eventually(() -> assertThat(initId(client, 0)).isEqualTo(Errors.NONE));
      int ids = 1;
      while (ids < 1_000 && initId(client, ids) == Errors.NONE) {
        ids++;
      }
      assertThat(initId(client, ids)).isEqualTo(Errors.POLICY_VIOLATION);
      assertThat(initId(client, 0)).isEqualTo(Errors.NONE);
      assertThat(views.show(ExitCode.FAILED, "limit-reached"))
          .contains(
              "nothing is left for transactional_ids",
              "transactional.id.expiration.ms",
              "TIDELOG_HEAP")
          .containsPattern("largest holder is [^;]*127.0.0.1");

      setLimit(views, "state.bytes=" + Long.MAX_VALUE);
      assertThat(views.show(ExitCode.OK, "limit-near")).contains("four fifths of the heap");
      setLimit(views, "state.bytes=-1");
      assertThat(initId(client, ids)).isEqualTo(Errors.NONE);
      views.show(ExitCode.OK);
    }
  }

  private static Errors initId(RawClient client, int number) throws IOException {
    return client.errorOf(
        new InitProducerIdRequestData()
            .setTransactionalId("x".repeat(10_000) + number)
            .setTransactionTimeoutMs(60_000),
        4);
  }

  @Test
  void a_limit_of_single_requests_warns_after_it_has_rejected_one() throws Exception {
    HealthViews views = start(Map.of());
    setLimit(views, "request.elements=100");
    try (RawClient client = RawClient.connect(address)) {
      client.send(
          new FindCoordinatorRequestData().setCoordinatorKeys(Collections.nCopies(101, "g")), 4);
      assertThat(client.isClosedByBroker()).isTrue();
    }
    assertThat(views.show(ExitCode.OK, "limit-enforced")).contains("tidelog.max.request.elements");
    setLimit(views, "request.elements=200");
    views.show(ExitCode.OK);
  }

  @Test
  void the_command_that_a_failed_consumer_advises_names_the_corrupt_partition() throws Exception {
    start(Map.of());
    produce("one", "two");
    stop();
    Path segment = directory.resolve("data/orders-0/00000000000000000000.log");
    byte[] bytes = Files.readAllBytes(segment);
    bytes[68] ^= 1;
    Files.write(segment, bytes);
    HealthViews views = start(Map.of());

    assertThat(views.run("consume", "orders", "--exit-at-end").err()).contains("`tidelog health`");
    assertThat(views.show(ExitCode.FAILED, "corrupt-data"))
        .contains("orders-0 cannot read a corrupt range with offset 0", "tidelog repair");

    stop();
    views = start(Map.of());
    assertThat(views.show(ExitCode.FAILED, "corrupt-data")).contains(GIVE_UP);
    giveUp(views);
    produce("three");
    assertThat(views.run("consume", "orders", "--exit-at-end").lines())
        .containsExactly("two", "three");
    stop();
    assertThat(CommandRun.of("verify", directory.resolve("data").toString()).exitCode()).isZero();
    start(Map.of()).show(ExitCode.OK);
  }

  @Test
  void offsets_that_consumers_skip_are_reported_until_an_operator_gives_them_up() throws Exception {
    start(Map.of());
    produce("one", "two");
    stop();
    Files.delete(directory.resolve("data/orders-0/00000000000000000000.log"));
    start(Map.of());
    produce("three");
    stop();
    HealthViews views = start(Map.of());

    assertThat(views.run("consume", "orders", "--exit-at-end").lines()).containsExactly("three");
    assertThat(views.show(ExitCode.OK, "offsets-lost"))
        .contains("orders-0 has lost offsets 0 to 1", GIVE_UP);
    giveUp(views);
    stop();
    start(Map.of()).show(ExitCode.OK);
  }

  @Test
  void retention_that_waits_for_a_setting_is_a_warning_until_the_advice_is_followed()
      throws Exception {
    start(Map.of("log.retention.ms", "-1"));
    produce("one");
    stop();
    HealthViews views = start(Map.of());

    assertThat(views.show(ExitCode.OK, "retention-waits")).contains("log.retention.ms is not set");
    views.run("configs", "set", "--broker-defaults", "log.retention.ms=-1");
    views.show(ExitCode.OK);
  }

  @Test
  void consume_commits_the_leader_epoch_that_protects_its_group_from_reused_offsets()
      throws Exception {
    HealthViews views =
        start(Map.of("group.initial.rebalance.delay.ms", "0", "offsets.topic.num.partitions", "1"));
    produce("one");
    views.run("consume", "orders", "--group", "readers", "--count", "1");

    try (Admin admin = Admin.create(Map.of("bootstrap.servers", address))) {
      assertThat(
              admin
                  .listConsumerGroupOffsets("readers")
                  .partitionsToOffsetAndMetadata()
                  .get()
                  .values())
          .singleElement()
          .satisfies(commit -> assertThat(commit.leaderEpoch()).contains(0));
    }
  }

  private void produce(String... values) {
    for (String value : values) {
      byte[] line = (value + "\n").getBytes(UTF_8);
      CommandRun.withInput(line, "produce", "orders", "--bootstrap", address);
    }
  }

  private static void giveUp(HealthViews views) {
    CommandRun run = views.run((GIVE_UP + " --execute").split(" "));
    assertThat(run.exitCode()).as(run.err()).isEqualTo(ExitCode.OK);
    views.show(ExitCode.OK);
  }

  @Test
  void only_a_transaction_that_no_coordinator_tracks_hangs_and_the_advice_ends_it()
      throws Exception {
    HealthViews views = start(Map.of());
    create(views, "orders");
    Map<String, Object> configs = Map.of("bootstrap.servers", address, "transactional.id", "slow");
    try (var producer =
        new KafkaProducer<>(configs, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", 0, LONG_AGO_MS, "k", "v")).get();
      assertThat(views.show(ExitCode.OK)).contains("none is hanging");

      assertThat(
              views
                  .run(
                      "transactions commit --topic orders --partition 0 --start-offset 0"
                          .split(" ", -1))
                  .err())
          .contains("only its producer can commit it");

      hangTransactionIn("orders");

      String advice = "transactions abort --topic orders --partition 0 --start-offset 1";
      assertThat(views.show(ExitCode.FAILED, "hanging-transaction"))
          .containsOnlyOnce(" hangs in ")
          .contains("producer 777", advice);
      assertThat(views.run((advice + " --execute").split(" ", -1)).exitCode()).isZero();
      views.show(ExitCode.OK);
      producer.commitTransaction();
    }
  }

  @Test
  void a_transaction_that_no_coordinator_knows_after_a_restart_can_be_committed() throws Exception {
    create(start(Map.of()), "orders");
    hangTransactionIn("orders");
    stop();
    HealthViews views = start(Map.of());
    String advice = "transactions commit --topic orders --partition 0 --start-offset 0";
    await().until(() -> views.run("health").out().contains(advice));
    views.show(ExitCode.FAILED, "hanging-transaction");

    assertThat(views.run(advice.split(" ", -1)).out()).contains("planned");
    assertThat(views.run("transactions", "list").out()).contains("startOffset=0");
    assertThat(views.run((advice + " --execute").split(" ", -1)).exitCode()).isZero();

    views.show(ExitCode.OK);
    Map<String, Object> configs =
        Map.of("bootstrap.servers", address, "isolation.level", "read_committed");
    try (var consumer =
        new KafkaConsumer<>(configs, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(new TopicPartition("orders", 0)));
      consumer.seekToBeginning(consumer.assignment());
      assertThat(consumer.poll(Duration.ofSeconds(30))).hasSize(1);
    }
    assertThat(views.run(advice.split(" ", -1)).err()).contains("no open transaction starts");
  }

  @Test
  void a_partition_that_no_checkpoint_lists_is_not_lost_silently() throws Exception {
    create(start(Map.of()), "orders");
    stop();
    Utils.delete(directory.resolve("data/orders-0").toFile());
    for (String name : List.of("recovery-point", "replication", "log-start")) {
      Files.deleteIfExists(directory.resolve("data/" + name + "-offset-checkpoint"));
    }
    start(Map.of());
    stop();

    HealthViews views = start(Map.of());
    assertThat(views.show(ExitCode.OK, "offsets-lost")).contains("orders-0 has lost its directory");
    views.run("cluster", "give-up", "orders", "--partition", "0", "--execute");
    views.show(ExitCode.OK);
  }

  @Test
  void a_certificate_warns_before_it_expires_and_until_its_file_is_replaced() throws Exception {
    TestAuthority authority = new TestAuthority("CN=authority");
    Path keys = directory.resolve("keys.pem");
    authority.issue("CN=node").writeKeyStore(keys, "PEM");
    HealthViews views =
        start(
            Map.of(
                "listeners", "PLAINTEXT://%s,SSL://127.0.0.1:%d".formatted(address, port + 2),
                "ssl.keystore.type", "PEM",
                "ssl.keystore.location", keys.toString()));
    assertThat(views.show(ExitCode.OK)).contains("the first expires at");

    Instant soon = Instant.now().plusSeconds(3_600).truncatedTo(ChronoUnit.SECONDS);
    replace(keys, authority.issue("CN=node", soon));
    assertThat(views.show(ExitCode.OK, "certificate-expiring"))
        .contains("listener SSL: CN=node expires at " + soon);

    replace(keys, authority.issue("CN=node", Instant.now().minusSeconds(60)));
    views.show(ExitCode.FAILED, "certificate-expired");

    replace(keys, authority.issue("CN=node"));
    views.show(ExitCode.OK);
  }

  private void replace(Path keys, TestAuthority.Identity next) throws Exception {
    Files.move(
        next.writeKeyStore(directory.resolve("next.pem"), "PEM"),
        keys,
        StandardCopyOption.ATOMIC_MOVE);
  }

  @Test
  void a_broker_that_clients_cannot_reach_at_its_advertised_address_is_unreachable()
      throws Exception {
    CommandRun run =
        start(Map.of("advertised.listeners", "PLAINTEXT://127.0.0.1:" + (port + 2))).run("health");

    assertThat(run.out()).contains("finding=no-broker", "127.0.0.1:" + (port + 2));
    assertThat(run.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
  }

  @Test
  void a_user_sees_only_the_topics_and_the_checks_that_its_acls_allow() throws Exception {
    start(
        Map.of(
            "listeners", "SASL_PLAINTEXT://" + address,
            "sasl.enabled.mechanisms", "PLAIN",
            "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                jaas(
                    "user_admin=\"secret\" user_alice=\"secret\" user_bob=\"secret\" user_carol=\"secret\""),
            "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users", "User:admin"));
    try (Admin admin = Admin.create(new HashMap<>(client("admin")))) {
      admin
          .createTopics(
              List.of(new NewTopic("orders", 1, (short) 1), new NewTopic("wages", 1, (short) 1)))
          .all()
          .get();
      admin
          .createAcls(
              List.of(
                  mayDescribe("alice", ResourceType.CLUSTER, "kafka-cluster"),
                  may("alice", AclOperation.READ, ResourceType.TOPIC, "orders"),
                  mayDescribe("carol", ResourceType.CLUSTER, "kafka-cluster"),
                  mayDescribe("carol", ResourceType.TOPIC, "orders"),
                  mayDescribe("bob", ResourceType.TOPIC, "orders")))
          .all()
          .get();
    }
    hangTransactionIn("orders");
    hangTransactionIn("wages");
    assertThat(as("admin").show(ExitCode.FAILED, "hanging-transaction")).contains("wages-0");

    HealthViews alice = as("alice");
    for (String seen : List.of(alice.run("health").out(), alice.api().toString())) {
      assertThat(seen).contains("hangs in orders-0", "1 online").doesNotContain("wages");
    }
    HealthViews carol = as("carol");
    for (String seen : List.of(carol.run("health").out(), carol.api().toString())) {
      assertThat(seen).contains("lacks Read").doesNotContain("producer 777", "none is hanging");
    }
    HealthViews bob = as("bob");
    for (String seen : List.of(bob.run("health").out(), bob.api().toString())) {
      assertThat(seen)
          .contains("1 online", "not authorized to describe the data directories")
          .doesNotContain("wages", "hangs", directory.toString());
    }
    calls_without_describe_on_the_cluster_share_a_survey(bob);
  }

  private void calls_without_describe_on_the_cluster_share_a_survey(HealthViews user) {
    HealthViews.eventually(() -> {
      int before = spaceQueries.get();
      user.api();
      assertThat(spaceQueries).hasValue(before);
    });
  }

  private static AclBinding mayDescribe(String user, ResourceType type, String name) {
    return may(user, AclOperation.DESCRIBE, type, name);
  }

  private static AclBinding may(
      String user, AclOperation operation, ResourceType type, String name) {
    return new AclBinding(
        new ResourcePattern(type, name, PatternType.LITERAL),
        new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
  }

  private static String jaas(String options) {
    return "org.apache.kafka.common.security.plain.PlainLoginModule required " + options + ";";
  }

  private Map<String, String> client(String user) {
    return Map.of(
        "bootstrap.servers",
        address,
        "security.protocol",
        "SASL_PLAINTEXT",
        "sasl.mechanism",
        "PLAIN",
        "sasl.jaas.config",
        jaas("username=\"%s\" password=\"secret\"".formatted(user)));
  }

  private HealthViews as(String user) {
    return new HealthViews(
        console,
        user + ":secret",
        client(user).entrySet().stream().map(config -> "--client=" + config).toList());
  }

  @Test
  void a_power_cut_is_one_finding_that_one_command_accepts_while_damage_stays() throws Exception {
    Map<String, String> settings = Map.of("offsets.topic.num.partitions", "1");
    start(settings);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", address))) {
      for (String topic : List.of("first", "second", "damaged")) {
        CommandRun.withInput("one\n".getBytes(UTF_8), "produce", topic, "--bootstrap", address);
        admin
            .alterConsumerGroupOffsets(
                "readers", Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(1)))
            .all()
            .get();
      }
    }
    stop();
    Path data = directory.resolve("data");
    Files.delete(data.resolve(".kafka_cleanshutdown"));
    Files.writeString(data.resolve("recovery-point-offset-checkpoint"), "0\n1\ndamaged 0 1\n");
    for (String topic : List.of("first", "second", "damaged")) {
      Files.write(data.resolve(topic + "-0/00000000000000000000.log"), new byte[0]);
    }

    HealthViews views = start(settings);
    views.run("groups", "describe", "readers");
    assertThat(views.show(ExitCode.OK, "offsets-lost", "offsets-reused"))
        .containsOnlyOnce("offsets-reused")
        .contains("1 more partition", "cluster accept-reused");
    assertThat(views.run("cluster", "accept-reused").out()).contains("status=planned");
    assertThat(views.run("cluster", "accept-reused", "--execute").lines())
        .hasSize(2)
        .allMatch(line -> line.endsWith("status=done"));
    views.show(ExitCode.OK, "offsets-lost");
  }
}
