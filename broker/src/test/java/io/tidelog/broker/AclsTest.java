package io.tidelog.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.replica.Topic;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.kafka.TestClients;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** ACLs on a PLAINTEXT listener, where every client is User:ANONYMOUS. */
class AclsTest {
  private static final String ME = "User:ANONYMOUS";
  private static final AclBinding MAY_READ =
      acl(ResourceType.TOPIC, "orders", ME, AclOperation.READ);

  @TempDir Path directory;

  private static AclBinding acl(
      ResourceType type, String name, String principal, AclOperation operation) {
    return new AclBinding(
        new ResourcePattern(type, name, PatternType.LITERAL),
        new AccessControlEntry(principal, "*", operation, AclPermissionType.ALLOW));
  }

  private BrokerSettings settings() {
    return BrokerSettings.embedded(directory)
        .with("authorizer.class.name", StandardAuthorizer.class.getName());
  }

  /** The client may manage ACLs, and nothing else. */
  private TestBroker start() throws IOException {
    TestBroker broker = TestBroker.start(settings());
    grant(broker, acl(ResourceType.CLUSTER, Resource.CLUSTER_NAME, ME, AclOperation.ALTER));
    return broker;
  }

  private static void grant(TestBroker broker, AclBinding... acls) {
    assertThat(TestBroker.await(broker.controller().createAcls(List.of(acls))))
        .allMatch(result -> result.exception().isEmpty());
  }

  private static Map<String, Object> client(TestBroker broker) {
    return new HashMap<>(Map.of("bootstrap.servers", "127.0.0.1:" + broker.broker().port()));
  }

  private static void append(TestBroker broker, Topic topic) throws IOException {
    ByteBuffer batch =
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1])).buffer();
    broker.log(topic, 0).append(batch, 0, AppendSource.CLIENT);
  }

  private static Errors errorOf(FetchResponseData response) {
    return Errors.forCode(SessionClient.partitions(response).get(0).errorCode());
  }

  @Test
  void without_an_authorizer_the_acl_apis_return_security_disabled() throws Exception {
    try (TestBroker broker = TestBroker.start(directory);
        Admin admin = Admin.create(client(broker))) {
      for (KafkaFuture<?> call :
          List.of(
              admin.describeAcls(AclBindingFilter.ANY).values(),
              admin.createAcls(List.of(MAY_READ)).all(),
              admin.deleteAcls(List.of(AclBindingFilter.ANY)).all())) {
        assertThatThrownBy(call::get)
            .hasCauseInstanceOf(SecurityDisabledException.class)
            .hasMessageContaining("authorizer.class.name");
      }
    }
  }

  @Test
  void a_change_is_in_effect_when_its_response_arrives() throws Exception {
    try (TestBroker broker = start();
        Admin admin = Admin.create(client(broker));
        DataClient data = broker.dataClient()) {
      Topic topic = broker.create("orders");
      for (int round = 0; round < 20; round++) {
        assertThat(data.fetch(topic, 0, 0).errorCode())
            .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
        admin.createAcls(List.of(MAY_READ)).all().get();
        assertThat(data.fetch(topic, 0, 0).errorCode()).isZero();
        assertThat(admin.deleteAcls(List.of(MAY_READ.toFilter())).all().get())
            .containsExactly(MAY_READ);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1", "20971520"})
  void acls_are_enforced_after_a_restart(String bytesBetweenSnapshots) throws Exception {
    BrokerSettings settings =
        settings().with("metadata.log.max.record.bytes.between.snapshots", bytesBetweenSnapshots);
    AclBinding removed = acl(ResourceType.TOPIC, "payments", ME, AclOperation.READ);
    try (TestBroker broker = TestBroker.start(settings)) {
      grant(broker, MAY_READ, removed);
      TestBroker.await(broker.controller().deleteAcls(List.of(removed.toFilter())));
    }
    try (TestBroker broker = TestBroker.start(settings);
        DataClient data = broker.dataClient()) {
      assertThat(data.fetch(broker.create("orders"), 0, 0).errorCode()).isZero();
      assertThat(data.fetch(broker.create("payments"), 0, 0).errorCode())
          .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
    }
  }

  @Test
  void stored_acls_stop_a_startup_without_an_authorizer() throws Exception {
    try (TestBroker broker = start()) {
      grant(broker, MAY_READ);
    }

    assertThatThrownBy(() -> TestBroker.start(directory))
        .isInstanceOf(BrokerStartException.class)
        .hasMessageContainingAll(
            "2 ACL(s)", "authorizer.class.name", "tidelog.allow.insecure=true");
    try (TestBroker broker = start()) {
      assertThat(broker.topics().image().acls().acls()).hasSize(2);
    }
  }

  @Test
  void allow_everyone_applies_only_to_resources_without_acls() throws Exception {
    try (TestBroker broker =
            TestBroker.start(settings().with("allow.everyone.if.no.acl.found", "true"));
        DataClient data = broker.dataClient()) {
      Topic topic = broker.create("orders");
      assertThat(data.fetch(topic, 0, 0).errorCode()).isZero();
      grant(broker, acl(ResourceType.TOPIC, "orders", "User:other", AclOperation.READ));
      assertThat(data.fetch(topic, 0, 0).errorCode())
          .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
    }
  }

  @Test
  void a_removed_acl_stops_a_running_consumer() throws Exception {
    try (TestBroker broker = start();
        Admin admin = Admin.create(client(broker));
        KafkaConsumer<byte[], byte[]> consumer = TestClients.bytesConsumer(client(broker))) {
      Topic topic = broker.create("orders");
      // It may still describe the topic, so that only Fetch can stop it.
      grant(broker, MAY_READ, acl(ResourceType.TOPIC, "orders", ME, AclOperation.DESCRIBE));
      append(broker, topic);
      TopicPartition partition = new TopicPartition("orders", 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      assertThat(consumer.poll(Duration.ofMinutes(1)).count()).isOne();

      admin.deleteAcls(List.of(MAY_READ.toFilter())).all().get();
      append(broker, topic);

      assertThatThrownBy(() -> consumer.poll(Duration.ofMinutes(1)))
          .isInstanceOf(TopicAuthorizationException.class);
    }
  }

  @Test
  void a_session_reports_the_denial_of_an_idle_partition_and_resumes_after_a_new_grant()
      throws Exception {
    try (TestBroker broker = start();
        SessionClient session = new SessionClient(broker.connect())) {
      Topic topic = broker.create("orders");
      grant(broker, MAY_READ);
      assertThat(errorOf(session.name(topic, 0, 0).fetch())).isEqualTo(Errors.NONE);
      assertThat(session.waiting(1, 1).fetch().responses()).isEmpty();

      TestBroker.await(broker.controller().deleteAcls(List.of(MAY_READ.toFilter())));
      assertThat(errorOf(session.fetch())).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);

      append(broker, topic);
      grant(broker, MAY_READ);
      assertThat(SessionClient.partitions(session.fetch()).get(0).records().sizeInBytes())
          .isPositive();
    }
  }

  @Test
  void a_delayed_fetch_gets_no_records_that_were_appended_after_the_removal() throws Exception {
    BrokerSettings settings = settings().with("num.network.threads", "1");
    try (TestBroker broker = TestBroker.start(settings);
        SessionClient session = new SessionClient(broker.connect());
        DataClient other = broker.dataClient()) {
      Topic topic = broker.create("orders");
      grant(broker, MAY_READ);
      session.name(topic, 0, 0).fetch();
      session.waiting(60_000, 1).send();
      // The one event loop has read the delayed fetch when it has served two later requests.
      other.fetch(topic, 0, 0);
      other.fetch(topic, 0, 0);

      TestBroker.await(broker.controller().deleteAcls(List.of(MAY_READ.toFilter())));
      append(broker, topic);

      PartitionData fetched = SessionClient.partitions(session.receive()).get(0);
      assertThat(fetched.errorCode()).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
      assertThat(fetched.records().sizeInBytes()).isZero();
    }
  }

  @Test
  void a_denied_produce_appends_nothing_and_with_acks_0_closes_the_connection() throws Exception {
    try (TestBroker broker = start();
        DataClient data = broker.dataClient()) {
      Topic topic = broker.create("orders");
      MemoryRecords records =
          MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]));
      assertThat(data.produce(topic, 0, records).errorCode())
          .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
      data.wire().send(data.acks(0).produceRequest(topic, 0, records));
      assertThatThrownBy(data.wire()::receive)
          .isInstanceOf(IOException.class)
          .isNotInstanceOf(SocketTimeoutException.class);
      assertThat(broker.log(topic, 0).view().end()).isZero();
    }
  }

  @Test
  void a_denied_client_causes_no_topic_to_be_created() throws Exception {
    try (TestBroker broker = start();
        DataClient data = broker.dataClient();
        Admin admin = Admin.create(client(broker))) {
      grant(broker, acl(ResourceType.TOPIC, "*", ME, AclOperation.DESCRIBE));
      data.wire()
          .send(new MetadataRequest.Builder(List.of("orders", "__consumer_offsets"), true).build());
      assertThat(data.wire().receive().errorCounts())
          .isEqualTo(Map.of(Errors.TOPIC_AUTHORIZATION_FAILED, 2));
      assertThatThrownBy(admin.listConsumerGroupOffsets("group").all()::get)
          .hasCauseInstanceOf(GroupAuthorizationException.class);
      broker.create("later");
      assertThat(broker.topics().all()).extracting(Topic::name).containsExactly("later");
    }
  }

  @Test
  void a_denial_is_one_audit_line_with_the_name_escaped() throws Exception {
    PrintStream original = System.err;
    ByteArrayOutputStream logged = new ByteArrayOutputStream();
    try (TestBroker broker = start();
        DataClient data = broker.dataClient()) {
      broker.create("hidden-in-listing");
      System.setErr(new PrintStream(logged, true, UTF_8));
      data.wire().send(MetadataRequest.Builder.allTopics().build());
      data.wire().receive();
      data.wire()
          .send(new MetadataRequest.Builder(List.of("a\nPrincipal = User:admin"), false).build());
      data.wire().receive();
    } finally {
      System.setErr(original);
    }
    assertThat(logged.toString(UTF_8).lines().filter(line -> line.contains("Principal")))
        .singleElement()
        .asString()
        .endsWith(
            "kafka.authorizer.logger - Principal = User:ANONYMOUS is Denied operation = DESCRIBE from host = 127.0.0.1 on resource = Topic:LITERAL:a\\u000aPrincipal \\u003d User:admin for request = Metadata");
  }

  @Test
  void the_audit_log_has_a_hundred_denials_of_a_principal_and_counts_the_rest() throws Exception {
    List<String> names = IntStream.range(0, 3_000).mapToObj(i -> "denied-" + i).toList();
    try (CapturedLog log = CapturedLog.start()) {
      try (TestBroker broker = start();
          DataClient data = broker.dataClient()) {
        data.wire().call(new MetadataRequest.Builder(names, false).build());
      }
      assertThat(log.linesWith("Topic:LITERAL:denied-")).hasSize(100);
      assertThat(log.linesWith("Suppressed 2900 log lines about denials of")).hasSize(1);
    }
  }

  @Test
  void a_node_that_is_denied_again_and_again_gets_one_line_and_a_count() throws Exception {
    try (CapturedLog log = CapturedLog.start()) {
      try (TestBroker broker = TestBroker.start(settings());
          DataClient data = broker.dataClient()) {
        for (int i = 0; i < 5; i++) {
          data.wire().call(new WriteTxnMarkersRequest.Builder(List.of()).build());
        }
      }
      assertThat(log.linesWith("operation = CLUSTER_ACTION")).hasSize(1);
      assertThat(log.linesWith("Suppressed 4 log lines about ClusterAction denials")).hasSize(1);
    }
  }

  @Test
  @Tag("long")
  void the_number_of_acls_is_limited() throws Exception {
    try (TestBroker broker = TestBroker.start(settings().with("super.users", ME));
        Admin admin = Admin.create(client(broker))) {
      assertThatThrownBy(() -> admin.createAcls(List.of(many("a", 10_001))).all().get())
          .hasCauseInstanceOf(PolicyViolationException.class)
          .hasMessageContaining("10000");
      assertThatThrownBy(() -> admin.createAcls(List.of(many("a".repeat(300), 10_000))).all().get())
          .hasCauseInstanceOf(PolicyViolationException.class)
          .hasMessageContaining("characters");
      admin.createAcls(List.of(many("a".repeat(150), 10_000))).all().get();
      for (int request = 1; request < 10; request++) {
        grant(broker, many(request + "-", 10_000));
      }
      assertThatThrownBy(() -> admin.createAcls(List.of(MAY_READ)).all().get())
          .hasCauseInstanceOf(PolicyViolationException.class)
          .hasMessageContaining("100000");
      assertThatThrownBy(() -> admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get())
          .hasCauseInstanceOf(InvalidRequestException.class);
    }
    try (TestBroker broker = TestBroker.start(settings())) {
      assertThat(broker.topics().image().acls().acls()).hasSize(100_000);
    }
  }

  private static AclBinding[] many(String prefix, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> acl(ResourceType.TOPIC, prefix + i, ME, AclOperation.READ))
        .toArray(AclBinding[]::new);
  }
}
