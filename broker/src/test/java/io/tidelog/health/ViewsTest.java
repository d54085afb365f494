package io.tidelog.health;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeQuorumResponseData.TopicData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.DescribeLogDirsResponse;
import org.apache.kafka.common.requests.DescribeQuorumResponse;
import org.apache.kafka.common.requests.MetadataResponse;
import org.junit.jupiter.api.Test;

/** Surveys of three scripted nodes, for the races and the versions that a real cluster lacks. */
class ViewsTest implements ClientSurvey.Connections {
  private static final List<Integer> ALL = List.of(1, 2, 3);

  private static final class Node {
    String clusterId = "ours";
    List<Integer> listed = ALL;
    OptionalLong offset = OptionalLong.of(100);
    long clockMs;
    Integer controller = 2;
    Errors report = Errors.NONE;
    boolean isReachable = true;
    int maxPacketBytes = Integer.MAX_VALUE;
    boolean hasStuckConnection;
  }

  private final List<Node> nodes = List.of(new Node(), new Node(), new Node());
  private final List<Long> pausesMs = new ArrayList<>();
  private Runnable duringPause = () -> {};
  private boolean describesQuorum = true;
  private int source = 1;
  private Map<String, MetadataResponseData> bootstrapResponses = Map.of();

  private Node node(int id) {
    return nodes.get(id - 1);
  }

  /** The rows about the brokers and the quorum. */
  private String health() {
    return Diagnosis.of(new ClientSurvey(this, new Survey(this, 5000, 1)).take()).stream()
        .filter(one -> one.check() == Finding.Check.BROKERS || one.check() == Finding.Check.QUORUM)
        .map(one ->
            "%s: %s. %s"
                .formatted(
                    Finding.nameOf(one.kind() == null ? one.status() : one.kind()),
                    one.detail(),
                    one.advice()))
        .toList()
        .toString();
  }

  @Test
  void a_cluster_at_rest_takes_one_round_and_ok_says_what_was_observed() {
    assertThat(health())
        .contains("ok: 3 responding in cluster ours, each under its own id, with current metadata")
        .doesNotContain("skipped");
    assertThat(pausesMs).isEmpty();
  }

  @Test
  void a_broker_is_outdated_only_if_it_stays_behind() {
    node(3).offset = OptionalLong.of(99);
    assertThat(health()).contains("metadata-stale: broker 3 has the metadata up to offset 99");
    assertThat(pausesMs).containsExactly(250L, 1750L);

    duringPause =
        () -> nodes.forEach(one -> one.offset = OptionalLong.of(one.offset.getAsLong() + 1));
    assertThat(health()).as("while the metadata keeps changing").startsWith("[ok: 3 responding");
  }

  @Test
  void a_difference_that_no_offset_explains_is_a_finding_too() {
    node(3).listed = List.of(1, 2, 3, 4);

    assertThat(health()).contains("metadata-stale: broker 3 lists brokers [1, 2, 3, 4]");
  }

  @Test
  void a_user_without_permissions_learns_of_a_cut_off_node_through_that_node() {
    describesQuorum = false;
    nodes.forEach(one -> one.report = Errors.CLUSTER_AUTHORIZATION_FAILED);
    assertThat(health()).contains("skipped: it is unknown whether the metadata of brokers 1, 2, 3");

    node(2).listed = List.of(2, 3);
    node(3).listed = List.of(2, 3);

    assertThat(health()).contains("broker-down: 2 responding").doesNotContain("ok:");
  }

  @Test
  void a_voter_is_not_up_because_its_broker_responds() {
    describesQuorum = false;
    node(1).controller = null;

    assertThat(health())
        .contains("metadata-stale: broker 1 has no contact", "2 of 3 voters are up");
  }

  @Test
  void an_election_that_ends_during_the_survey_is_no_finding() {
    describesQuorum = false;
    nodes.forEach(one -> one.controller = null);
    assertThat(health()).contains("no-controller").doesNotContain("metadata-stale");

    duringPause = () -> nodes.forEach(one -> one.controller = 3);
    assertThat(health()).contains("ok: node 3 leads; 3 of 3 voters are up");
  }

  @Test
  void an_earlier_release_is_skipped_but_its_clock_is_compared() {
    node(3).offset = OptionalLong.empty();
    assertThat(health()).contains("skipped: it is unknown whether the metadata of broker 3");

    node(3).clockMs = Duration.ofHours(2).toMillis();
    assertThat(health()).containsOnlyOnce("clock-disagrees").contains("broker 3: its clock");
  }

  @Test
  void another_node_at_the_address_is_not_the_broker() {
    node(2).report = Errors.INVALID_REQUEST;
    node(3).clusterId = "theirs";

    assertThat(health())
        .contains(
            "broker 2 does not respond (another broker has its address)",
            "broker 3 does not respond (a node of cluster theirs has its address)",
            "Check advertised.listeners of brokers 2, 3")
        .doesNotContain("Start", "remove-node");
  }

  @Test
  void brokers_that_only_the_user_cannot_reach_are_not_called_stopped() {
    node(2).isReachable = false;
    node(3).isReachable = false;

    assertThat(health())
        .contains("broker-down: 1 responding", "can be reached from here", "3 of 3 voters are up")
        .doesNotContain("no-controller", "Start", "remove-node");
  }

  @Test
  void a_path_that_drops_large_packets_is_not_ok() {
    node(2).maxPacketBytes = 9001;

    assertThat(health()).contains("broker 2 does not respond", "MTU");
  }

  @Test
  void a_user_who_reaches_no_broker_waits_for_one_timeout() {
    nodes.forEach(one -> one.hasStuckConnection = true);

    assertThat(health()).contains("no-broker");
    assertThat(pausesMs).containsOnlyOnce(5000L);
  }

  @Test
  void a_bootstrap_address_with_the_same_cluster_id_and_other_brokers_is_another_cluster() {
    Node alone = new Node();
    alone.listed = List.of(4);
    Node starting = new Node();
    starting.listed = List.of();
    bootstrapResponses =
        Map.of("a:1", metadataOf(node(1)), "b:1", metadataOf(alone), "c:1", metadataOf(starting));

    assertThat(health())
        .containsOnlyOnce("other-cluster")
        .contains("b:1 belongs to cluster ours with brokers [4]");
  }

  @Override
  public Map<String, MetadataResponseData> bootstrapResponses() {
    return bootstrapResponses;
  }

  @Override
  public CompletableFuture<AbstractResponse> send(
      Facts.Broker to, AbstractRequest.Builder<?> request) {
    Node node = node(to.id());
    int bytes =
        request.build().data().size(new ObjectSerializationCache(), request.latestAllowedVersion());
    node.hasStuckConnection |= bytes > node.maxPacketBytes;
    return node.hasStuckConnection ? new CompletableFuture<>() : respond(to.id(), request.apiKey());
  }

  private CompletableFuture<AbstractResponse> respond(int id, ApiKeys api) {
    Node node = node(id);
    if (!node.isReachable || api == ApiKeys.DESCRIBE_CLUSTER) {
      return CompletableFuture.failedFuture(new NetworkException("Cannot connect."));
    }
    return completedFuture(
        switch (api) {
          case API_VERSIONS -> new ApiVersionsResponse(new ApiVersionsResponseData());
          case DESCRIBE_CONFIGS -> new DescribeConfigsResponse(reportOf(id, node));
          case DESCRIBE_LOG_DIRS -> new DescribeLogDirsResponse(new DescribeLogDirsResponseData());
          default -> new MetadataResponse(metadataOf(node), api.latestVersion());
        });
  }

  private static MetadataResponseData metadataOf(Node node) {
    MetadataResponseData metadata = new MetadataResponseData().setClusterId(node.clusterId);
    node.listed.forEach(id -> metadata.brokers().add(new MetadataResponseBroker().setNodeId(id)));
    var partition =
        new MetadataResponseData.MetadataResponsePartition()
            .setLeaderId(2)
            .setReplicaNodes(ALL)
            .setIsrNodes(ALL);
    metadata
        .topics()
        .add(
            new MetadataResponseData.MetadataResponseTopic()
                .setName("t")
                .setPartitions(List.of(partition)));
    return metadata;
  }

  private static DescribeConfigsResponseData reportOf(int id, Node node) {
    if (node.report != Errors.NONE) {
      DescribeConfigsResponseData rejection = ReportConfigs.response(id, List.of());
      rejection.results().get(0).setErrorCode(node.report.code());
      return rejection;
    }
    return ReportConfigs.response(
        id,
        new NodeReport(
            NodeReport.Coverage.COMPLETE,
            "1.0",
            node.clockMs,
            node.controller,
            ALL,
            node.offset,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            Map.of(),
            FeatureReport.NONE));
  }

  @Override
  public CompletableFuture<AbstractResponse> sendToController(AbstractRequest.Builder<?> request) {
    if (!describesQuorum) {
      return CompletableFuture.failedFuture(Errors.CLUSTER_AUTHORIZATION_FAILED.exception());
    }
    PartitionData quorum =
        new PartitionData()
            .setLeaderId(2)
            .setCurrentVoters(ALL.stream().map(id -> new ReplicaState().setReplicaId(id)).toList());
    return completedFuture(
        new DescribeQuorumResponse(
            new DescribeQuorumResponseData()
                .setTopics(List.of(new TopicData().setPartitions(List.of(quorum))))));
  }

  @Override
  public CompletableFuture<AbstractResponse> sendToSource(AbstractRequest.Builder<?> request) {
    return respond(source, request.apiKey());
  }

  @Override
  public void changeSource(Facts.Broker to) {
    source = to.id();
  }

  @Override
  public void await(CompletableFuture<?> future, long ms) {
    if (!future.isDone()) {
      pausesMs.add(ms);
      duringPause.run();
    }
  }
}
