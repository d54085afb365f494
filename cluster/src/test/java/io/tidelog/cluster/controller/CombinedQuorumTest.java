package io.tidelog.cluster.controller;

import static io.tidelog.cluster.controller.Quorums.await;
import static io.tidelog.cluster.controller.Quorums.failureOf;
import static io.tidelog.cluster.controller.Quorums.get;
import static io.tidelog.cluster.controller.Quorums.set;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cluster.TestCluster;
import io.tidelog.config.ConfigLookup;
import io.tidelog.testkit.kafka.RawClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.EnvelopeRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes that are brokers and voters. No session times out during these tests. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class CombinedQuorumTest {
  @TempDir static Path root;
  private static TestCluster cluster;
  private static Admin controllers;

  @BeforeAll
  static void start() throws Exception {
    cluster =
        TestCluster.start(
            root,
            3,
            Map.of(
                "broker.session.timeout.ms",
                Quorums.NEVER_MS,
                "tidelog.max.partitions",
                "20",
                "tidelog.max.metadata.bytes",
                "50000",
                "leader.imbalance.check.interval.seconds",
                "1"));
    controllers =
        Quorums.toControllers(
            cluster.ids().stream()
                .map(cluster::controllerAddress)
                .collect(Collectors.joining(",")));
  }

  @AfterAll
  static void stop() throws Exception {
    controllers.close(Duration.ZERO);
    cluster.close();
  }

  private static MetadataImage image(int node) {
    return cluster.broker(node).internals().node().cache().image();
  }

  private static int activeController() throws Exception {
    return cluster.admin().describeMetadataQuorum().quorumInfo().get().leaderId();
  }

  private static CreateTopicsResult create(String name, int partitions) {
    return cluster.admin().createTopics(List.of(new NewTopic(name, partitions, (short) 1)));
  }

  @Test
  void a_new_cluster_has_eligible_leader_replicas_and_share_groups() throws Exception {
    var features = controllers.describeFeatures().featureMetadata().get().finalizedFeatures();

    assertThat(features)
        .containsKeys(
            "metadata.version", "transaction.version", "eligible.leader.replicas.version");
    assertThat(features.get("share.version").maxVersionLevel()).isEqualTo((short) 2);
  }

  @Test
  void all_controllers_register() throws Exception {
    await("three controllers", () -> controllers.describeCluster().nodes().get().size() == 3);
  }

  @Test
  void topics_are_created_grown_and_deleted_within_the_partition_limit() throws Exception {
    Admin admin = cluster.admin();
    create("large", 15).all().get();

    failureOf(create("more", 6).all())
        .isInstanceOf(PolicyViolationException.class)
        .hasMessageContaining("tidelog.max.partitions");
    failureOf(admin.createPartitions(Map.of("large", NewPartitions.increaseTo(21))).all())
        .isInstanceOf(PolicyViolationException.class);
    admin.createPartitions(Map.of("large", NewPartitions.increaseTo(20))).all().get();

    admin.deleteTopics(List.of("large")).all().get();
    create("more", 6).all().get();
    admin.deleteTopics(List.of("more")).all().get();
    failureOf(admin.deleteTopics(List.of("more")).all())
        .isInstanceOf(UnknownTopicOrPartitionException.class);
  }

  @Test
  void configs_are_validated_by_the_rules_of_a_single_node() throws Exception {
    Admin admin = cluster.admin();
    NewTopic topic = new NewTopic("configs", 1, (short) 1);
    failureOf(admin.createTopics(List.of(topic.configs(Map.of("no.such", "1")))).all())
        .isInstanceOf(InvalidConfigurationException.class);
    CreateTopicsResult created =
        admin.createTopics(List.of(topic.configs(Map.of("tidelog.durability", "fsync"))));
    assertThat(created.config("configs").get().get("tidelog.durability").value())
        .isEqualTo("fsync");

    ConfigResource resource = ConfigLookup.topic("configs");
    failureOf(set(admin, resource, "tidelog.durability", "never"))
        .isInstanceOf(InvalidConfigurationException.class);
    failureOf(set(admin, ConfigLookup.topic("missing"), "retention.ms", "5"))
        .isInstanceOf(UnknownTopicOrPartitionException.class);
    // No broker sees this request, and a stored value would stop them all.
    failureOf(set(controllers, ConfigLookup.ALL_BROKERS, "log.segment.bytes", "large"))
        .isInstanceOf(InvalidRequestException.class);
    set(controllers, resource, "retention.ms", "123456").get();
    assertThat(get(controllers, resource, "retention.ms")).isEqualTo("123456");
    admin.deleteTopics(List.of("configs")).all().get();
  }

  @Test
  void metadata_can_shrink_but_no_request_takes_it_beyond_the_limit() throws Exception {
    ConfigResource resource = ConfigLookup.ALL_BROKERS;
    set(controllers, resource, "note", "x".repeat(20_000)).get();

    failureOf(set(controllers, resource, "other.note", "y".repeat(32_000)))
        .isInstanceOf(PolicyViolationException.class)
        .hasMessageContaining("tidelog.max.metadata.bytes");
    set(controllers, resource, "note", "x".repeat(19_000)).get();
    set(controllers, resource, "note", "x").get();
    set(controllers, resource, "other.note", "y").get();
  }

  @Test
  void a_standby_puts_not_controller_on_the_envelope() throws Exception {
    DeleteTopicsRequestData inner = new DeleteTopicsRequestData();
    inner.topics().add(new DeleteTopicsRequestData.DeleteTopicState().setName("missing"));
    EnvelopeRequestData envelope =
        new EnvelopeRequestData()
            .setRequestData(RawClient.serialize(inner))
            .setClientHostAddress(new byte[] {127, 0, 0, 1})
            .setRequestPrincipal(
                new DefaultKafkaPrincipalBuilder(null, null).serialize(KafkaPrincipal.ANONYMOUS));

    try (RawClient standby =
        RawClient.connect(cluster.controllerAddress(activeController() % 3 + 1))) {
      assertThat(standby.call(envelope).errorCounts()).containsOnlyKeys(Errors.NOT_CONTROLLER);
    }
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void the_loss_of_the_active_controller_moves_its_partitions_and_it_can_return() throws Exception {
    int lost = activeController();
    int survivor = lost % 3 + 1;
    NewTopic topic =
        new NewTopic("survives", Map.of(0, List.of(lost, survivor)))
            .configs(Map.of("tidelog.retention.clock", "append"));
    cluster.admin().createTopics(List.of(topic)).all().get();

    cluster.stopAbruptly(lost);

    awaitLeader(survivor, survivor);
    assertThat(image(survivor).cluster().broker(lost).fenced()).isTrue();
    ConfigResource resource = ConfigLookup.topic("survives");
    set(cluster.admin(), resource, "retention.ms", "654321").get();

    cluster.start(lost);
    assertThat(image(lost).configs().configMapForResource(resource).keySet())
        .isEqualTo(Set.of("tidelog.retention.clock", "retention.ms"));
    awaitLeader(survivor, lost); // It is the preferred replica.
  }

  private static void awaitLeader(int observer, int leader) throws Exception {
    await(
        "node " + leader + " leads",
        () -> {
          TopicImage topic = image(observer).topics().getTopic("survives");
          return topic != null && topic.partitions().get(0).leader == leader;
        });
  }
}
