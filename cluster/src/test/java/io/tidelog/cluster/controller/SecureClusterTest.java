package io.tidelog.cluster.controller;

import static io.tidelog.cluster.controller.Quorums.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cluster.TestCluster;
import io.tidelog.testkit.kafka.RawClient;
import io.tidelog.testkit.kafka.TestClients;
import io.tidelog.testkit.security.TestAuthority;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.SocketFactory;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.image.MetadataImage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three voters with an authorizer. Every listener requires a certificate and a login. Alice may do
 * anything to topics, groups and transactions, but has no permission on the cluster.
 */
class SecureClusterTest {
  private static final String LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required"
          + " username=\"%s\" password=\"secret\" user_node=\"secret\" user_alice=\"secret\";";
  private static final Errors DENIED = Errors.CLUSTER_AUTHORIZATION_FAILED;

  @TempDir static Path root;
  private static Map<String, String> stores;
  private static SocketFactory sockets;
  private static TestCluster cluster;
  private static Admin alice;

  @BeforeAll
  static void start() throws Exception {
    TestAuthority authority = new TestAuthority("CN=cluster");
    TestAuthority.Identity identity = authority.issue("CN=localhost");
    sockets = authority.clientContext(identity).getSocketFactory();
    stores =
        Map.of(
            "ssl.keystore.type", "PEM",
            "ssl.keystore.key", identity.keyPem(),
            "ssl.keystore.certificate.chain", identity.certificatePem(),
            "ssl.truststore.type", "PEM",
            "ssl.truststore.certificates", authority.certificatePem());
    Map<String, String> settings = new HashMap<>(stores);
    // PLAINTEXT is only the name that TestCluster gives the brokers' listener.
    settings.put("listener.security.protocol.map", "PLAINTEXT:SASL_SSL,CONTROLLER:SASL_SSL");
    settings.put("inter.broker.listener.name", "PLAINTEXT");
    for (String listener : List.of("listener.name.plaintext.", "listener.name.controller.")) {
      settings.put(listener + "plain.sasl.jaas.config", LOGIN.formatted("node"));
      settings.put(listener + "ssl.client.auth", "required");
    }
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    settings.put("sasl.mechanism.controller.protocol", "PLAIN");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:node");
    settings.put("min.insync.replicas", "2");
    settings.put("offsets.topic.num.partitions", "1");
    settings.put("transaction.state.log.num.partitions", "1");
    cluster = TestCluster.start(root, 3, settings);

    List<AclBinding> acls =
        List.of(
            allow(ResourceType.TOPIC),
            allow(ResourceType.GROUP),
            allow(ResourceType.TRANSACTIONAL_ID));
    try (Admin node = Admin.create(clientOf("node"))) {
      node.createAcls(acls).all().get();
    }
    for (int id : cluster.ids()) {
      await("all have the ACLs", () -> imageOf(id).acls().acls().size() == acls.size());
    }
    alice = Admin.create(clientOf("alice"));
  }

  @AfterAll
  static void stop() throws IOException {
    alice.close(Duration.ZERO);
    cluster.close();
  }

  private static AclBinding allow(ResourceType type) {
    return new AclBinding(
        new ResourcePattern(
            type, type == ResourceType.CLUSTER ? "kafka-cluster" : "*", PatternType.LITERAL),
        new AccessControlEntry("User:alice", "*", AclOperation.ALL, AclPermissionType.ALLOW));
  }

  private static Map<String, Object> clientOf(String user) {
    Map<String, Object> settings = new HashMap<>(stores);
    settings.put("bootstrap.servers", cluster.bootstrap());
    settings.put("security.protocol", "SASL_SSL");
    settings.put("sasl.mechanism", "PLAIN");
    settings.put("sasl.jaas.config", LOGIN.formatted(user));
    settings.put("retry.backoff.ms", 20);
    return settings;
  }

  private static MetadataImage imageOf(int id) {
    return cluster.broker(id).internals().node().cache().image();
  }

  private static RawClient loggedIn(String address, String user) throws IOException {
    RawClient wire = RawClient.connect(address, sockets);
    wire.logIn(user, "secret");
    return wire;
  }

  private static void create(String topic, Map<Integer, List<Integer>> replicas) throws Exception {
    alice.createTopics(List.of(new NewTopic(topic, replicas))).all().get();
    for (int id : cluster.ids()) {
      await("all know the topic", () -> imageOf(id).topics().getTopic(topic) != null);
    }
  }

  @Test
  void transactions_span_all_nodes_before_and_after_the_active_controller_restarts()
      throws Exception {
    create("orders", Map.of(0, List.of(1, 2, 3), 1, List.of(2, 3, 1), 2, List.of(3, 1, 2)));
    Map<String, Object> settings = clientOf("alice");
    settings.put("transactional.id", "writer");
    try (KafkaProducer<String, String> producer = TestClients.producer(settings)) {
      producer.initTransactions();
      commit(producer, "before");
      int active =
          cluster.broker(1).internals().node().cluster().orElseThrow().activeController().orElse(1);
      cluster.stop(active);
      commit(producer, "during");
      cluster.start(active);
      for (int id : cluster.ids()) {
        await(
            "all replicas are in sync",
            () ->
                imageOf(id).topics().getTopic("orders").partitions().values().stream()
                    .allMatch(state -> state.isr.length == 3));
      }
    }

    assertThat(consume("orders", 6))
        .containsExactlyInAnyOrder("before", "before", "before", "during", "during", "during");
  }

  private static void commit(KafkaProducer<String, String> producer, String value) {
    producer.beginTransaction();
    for (int partition = 0; partition < 3; partition++) {
      producer.send(new ProducerRecord<>("orders", partition, null, value));
    }
    producer.commitTransaction();
  }

  private static List<String> consume(String topic, int count) {
    Map<String, Object> settings = clientOf("alice");
    settings.put("group.id", "readers");
    settings.put("isolation.level", "read_committed");
    settings.put("auto.offset.reset", "earliest");
    settings.put("fetch.max.wait.ms", 20);
    List<String> values = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer = TestClients.consumer(settings)) {
      consumer.subscribe(List.of(topic));
      while (values.size() < count) {
        consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
      }
      consumer.commitSync();
    }
    return values;
  }

  @Test
  void a_user_who_may_read_a_topic_cannot_fetch_it_as_a_replica() throws Exception {
    create("guarded", Map.of(0, List.of(1, 2, 3)));
    try (RawClient user = loggedIn(cluster.address(1), "alice");
        RawClient node = loggedIn(cluster.address(1), "node")) {
      assertThat(fetchAs(user, -1)).isEqualTo(Errors.NONE);
      assertThat(fetchAs(user, 2)).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
      assertThat(fetchAs(node, 2)).isEqualTo(Errors.NONE);
    }
  }

  private static Errors fetchAs(RawClient wire, int replicaId) throws IOException {
    FetchRequestData.FetchTopic topic =
        new FetchRequestData.FetchTopic()
            .setTopicId(imageOf(1).topics().getTopic("guarded").id())
            .setPartitions(List.of(new FetchRequestData.FetchPartition().setCurrentLeaderEpoch(0)));
    FetchRequestData request = new FetchRequestData().setTopics(List.of(topic));
    request.replicaState().setReplicaId(replicaId);
    FetchResponse response = (FetchResponse) wire.call(request);
    return Errors.forCode(response.data().responses().get(0).partitions().get(0).errorCode());
  }

  @Test
  void a_user_cannot_write_markers_or_verify_transactions() throws Exception {
    WriteTxnMarkersRequestData.WritableTxnMarkerTopic topic =
        new WriteTxnMarkersRequestData.WritableTxnMarkerTopic()
            .setName("unknown")
            .setPartitionIndexes(List.of(0));
    WriteTxnMarkersRequestData markers =
        new WriteTxnMarkersRequestData()
            .setMarkers(
                List.of(
                    new WriteTxnMarkersRequestData.WritableTxnMarker().setTopics(List.of(topic))));
    try (RawClient user = loggedIn(cluster.address(1), "alice");
        RawClient node = loggedIn(cluster.address(1), "node")) {
      for (var request : List.of(markers, new AddPartitionsToTxnRequestData())) {
        assertThat(user.call(request).errorCounts()).containsOnlyKeys(DENIED);
        assertThat(node.call(request).errorCounts()).doesNotContainKey(DENIED);
      }
    }
  }

  @Test
  void no_controller_serves_the_apis_between_nodes_to_a_user() throws Exception {
    for (int id : cluster.ids()) {
      try (RawClient user = loggedIn(cluster.controllerAddress(id), "alice")) {
        for (ApiKeys api : DedicatedControllerTest.BETWEEN_NODES) {
          assertThat(user.call(api.messageType.newRequest()).errorCounts())
              .as("%s on node %d", api.name, id)
              .containsOnlyKeys(DENIED);
        }
      }
    }
  }

  @Test
  void a_broker_does_not_lend_its_permissions_to_a_request_that_it_forwards() {
    Quorums.failureOf(alice.createAcls(List.of(allow(ResourceType.CLUSTER))).all())
        .isInstanceOf(ClusterAuthorizationException.class);
  }
}
