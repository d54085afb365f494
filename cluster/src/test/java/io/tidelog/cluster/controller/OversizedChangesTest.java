package io.tidelog.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.Parts;
import io.tidelog.cluster.TestCluster;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterUserScramCredentialsResponse;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.DescribeQuorumResponse;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A change that is too large fails at once, and the controller stays active. */
class OversizedChangesTest {
  private static final int MAX_REQUEST_BYTES = 12_000_000;
  private static final String LIST = "leader.replication.throttled.replicas";

  /** A request of this many names of 30,000 bytes fits into no metadata batch. */
  private static final int MANY = 300;

  @TempDir static Path root;
  private static final Parts PARTS = new Parts();
  private static RawClient forwarding;
  private static RawClient single;
  private static int epoch;

  @BeforeAll
  static void start() throws IOException {
    Map<String, String> settings = new HashMap<>();
    settings.put("socket.request.max.bytes", Integer.toString(MAX_REQUEST_BYTES));
    settings.put("tidelog.max.request.memory.bytes", "60000000");

    settings.put("tidelog.max.metadata.bytes", "100000000");
    settings.put("authorizer.class.name", StandardAuthorizer.class.getName());
    settings.put("super.users", "User:ANONYMOUS");
    TestCluster cluster = TestCluster.start(root, 1, Map.copyOf(settings));
    PARTS.add(cluster::close);
    forwarding = PARTS.add(RawClient.connect(cluster.address(1)));
    settings.put("listeners", "PLAINTEXT://127.0.0.1:0");
    settings.put("log.dirs", root.resolve("single").toString());
    Broker node = Broker.start(BrokerSettings.of(settings));
    PARTS.add(node::close);
    single = PARTS.add(RawClient.connect("127.0.0.1:" + node.port()));
    epoch = leaderEpoch();
  }

  @AfterAll
  static void stop() throws IOException {
    PARTS.close();
  }

  @AfterEach
  void the_controller_has_not_resigned() throws IOException {
    assertThat(leaderEpoch()).isEqualTo(epoch);
  }

  /** The change makes sure that the controller has dealt with all earlier ones. */
  private static int leaderEpoch() throws IOException {
    assertThat(
            errorsOf(
                forwarding,
                AdminTable.step(
                    0, ConfigResource.Type.BROKER.id(), "", "log.retention.ms", "1000")))
        .containsExactly(Errors.NONE);
    var response =
        (DescribeQuorumResponse)
            forwarding.call(
                DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION));
    return response.data().topics().get(0).partitions().get(0).leaderEpoch();
  }

  private static Set<Errors> errorsOf(RawClient wire, ApiMessage request) throws IOException {
    return wire.call(request).errorCounts().keySet();
  }

  private static void assertBothReturn(ApiMessage request, Errors error) throws IOException {
    assertThat(errorsOf(forwarding, request)).as("cluster").containsExactly(error);
    assertThat(errorsOf(single, request)).as("single node").containsExactly(error);
  }

  private static String longName(int index) {
    return index + "x".repeat(30_000);
  }

  private static AlterUserScramCredentialsRequestData credentials(int count, int saltBytes) {
    var upsertion =
        new AlterUserScramCredentialsRequestData.ScramCredentialUpsertion()
            .setMechanism((byte) 1)
            .setIterations(4096)
            .setSalt(new byte[saltBytes])
            .setSaltedPassword(new byte[32]);
    return new AlterUserScramCredentialsRequestData()
        .setUpsertions(
            IntStream.range(0, count)
                .mapToObj(i -> upsertion.duplicate().setName("u" + i))
                .toList());
  }

  @Test
  void records_that_exceed_a_batch_are_rejected() throws IOException {
    CreateTopicsRequestData topics = new CreateTopicsRequestData();
    AlterClientQuotasRequestData quotas = new AlterClientQuotasRequestData();
    for (int i = 0; i < MANY; i++) {
      var topic =
          new CreateTopicsRequestData.CreatableTopic()
              .setName("t" + i)
              .setNumPartitions(1)
              .setReplicationFactor((short) 1);
      topic
          .configs()
          .add(
              new CreateTopicsRequestData.CreatableTopicConfig()
                  .setName(LIST)
                  .setValue("0".repeat(30_000) + ":1"));
      topics.topics().add(topic);
      quotas
          .entries()
          .addAll(AdminTable.quota("user", longName(i), "producer_byte_rate", 1).entries());
    }

    assertBothReturn(topics, Errors.POLICY_VIOLATION);
    assertBothReturn(quotas, Errors.POLICY_VIOLATION);
    assertBothReturn(credentials(1, 9_000_000), Errors.POLICY_VIOLATION);
  }

  @Test
  void more_records_than_a_batch_takes_are_rejected() throws IOException {
    assertBothReturn(credentials(10_001, 1), Errors.POLICY_VIOLATION);
  }

  @Test
  void a_list_cannot_grow_beyond_the_longest_string_of_a_record() throws IOException {
    byte type = ConfigResource.Type.CLIENT_METRICS.id();
    String threeBytes = Character.toString(0x20ac);

    assertBothReturn(
        AdminTable.step(2, type, "m", "metrics", "a" + threeBytes.repeat(10_000)), Errors.NONE);
    assertBothReturn(
        AdminTable.step(2, type, "m", "metrics", "b" + threeBytes.repeat(10_000)),
        Errors.POLICY_VIOLATION);
    assertBothReturn(
        AdminTable.step(2, type, "m", "metrics", ",".repeat(20_001)), Errors.INVALID_REQUEST);
  }

  @Test
  void filters_cannot_list_the_same_acls_again_and_again() throws IOException {
    assertBothReturn(AdminTable.acls("User:a", "*", List.of(longName(0))), Errors.NONE);
    var any = DeleteAclsRequest.deleteAclsFilter(AclBindingFilter.ANY);

    assertBothReturn(
        new DeleteAclsRequestData().setFilters(Collections.nCopies(100, any)),
        Errors.INVALID_REQUEST);
    assertBothReturn(new DeleteAclsRequestData().setFilters(List.of(any, any)), Errors.NONE);
  }

  @Test
  void a_request_whose_envelope_does_not_fit_is_rejected_by_the_broker() throws IOException {
    int otherBytes = RawClient.serialize(credentials(1, 1 << 22)).remaining() - (1 << 22);
    var response =
        (AlterUserScramCredentialsResponse)
            forwarding.call(credentials(1, MAX_REQUEST_BYTES - otherBytes));

    assertThat(response.errorCounts()).containsOnlyKeys(Errors.INVALID_REQUEST);
    assertThat(response.data().results().get(0).errorMessage())
        .contains("socket.request.max.bytes");
  }
}
