package io.tidelog.cluster.controller;

import static io.tidelog.cluster.controller.Quorums.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.cluster.TestCluster;
import io.tidelog.config.ConfigLookup;
import io.tidelog.config.Limits;
import io.tidelog.storage.limit.Limit;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 1 is a broker and the controller, and node 2 is only a broker. */
class ClusterLimitsTest {
  private TestCluster cluster;

  @BeforeEach
  void start(@TempDir Path root) throws Exception {
    cluster = TestCluster.start(root, 1, Map.of("broker.session.timeout.ms", Quorums.NEVER_MS));
    cluster.start(2);
  }

  @AfterEach
  void stop() throws Exception {
    cluster.close();
  }

  private Limits limits(int node) {
    return cluster.broker(node).internals().node().cache().limits();
  }

  private void create(NewTopic topic) throws Exception {
    cluster.admin().createTopics(List.of(topic)).all().get();
  }

  private void set(String name, String value) throws Exception {
    AlterConfigOp change =
        new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    cluster
        .admin()
        .incrementalAlterConfigs(Map.of(ConfigLookup.ALL_BROKERS, List.of(change)))
        .all()
        .get();
  }

  @Test
  void only_the_replicas_of_the_fullest_broker_use_up_the_partition_limit() throws Exception {
    long ofOneBroker = limits(1).partitions().max();
    create(
        new NewTopic("spread", Map.of(0, List.of(1), 1, List.of(2), 2, List.of(2), 3, List.of(2)))
            .configs(Map.of("retention.ms", "1")));

    assertThat(limits(1).partitions().used()).isEqualTo(4);
    assertThat(limits(1).partitions().max()).isEqualTo(4 + ofOneBroker - 3);
    cluster.stop(2);
    cluster.start(2);
    await(
        "the broker counts its metadata",
        () ->
            limits(2).partitions().used() == 4
                && limits(2).metadataBytes().used() == limits(1).metadataBytes().used());

    cluster.admin().deleteTopics(List.of("spread")).all().get();
    await(
        "all is freed",
        () -> limits(1).partitions().bytes() == 0 && limits(2).partitions().bytes() == 0);
  }

  @Test
  void a_broker_is_charged_for_the_coordinators_state_before_it_takes_that_state_over()
      throws Exception {
    for (String topic : List.of("__consumer_offsets", "__transaction_state", "orders")) {
      create(
          new NewTopic(topic, Map.of(0, List.of(1, 2), 1, List.of(2, 1)))
              .configs(Map.of("min.insync.replicas", "1")));
    }
    List<String> oneForEachPartition = List.of("a", "b");
    cluster.admin().fenceProducers(oneForEachPartition).all().get();
    for (String group : oneForEachPartition) {
      cluster
          .admin()
          .alterConsumerGroupOffsets(
              group, Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0)))
          .all()
          .get();
    }
    List<Limit> kinds =
        List.of(limits(1).groups(), limits(1).committedOffsetBytes(), limits(1).transactionalIds());
    List<Long> charged = kinds.stream().map(Limit::bytes).toList();
    List<Long> doubled = kinds.stream().map(kind -> 2 * kind.used()).toList();
    assertThat(charged).doesNotContain(0L);

    cluster.stop(2);

    await(
        "it holds twice the state, at the same charge",
        () ->
            kinds.stream().map(Limit::used).toList().equals(doubled)
                && kinds.stream().map(Limit::bytes).toList().equals(charged));
  }

  @Test
  void a_full_limit_is_raised_on_all_nodes_without_a_restart() throws Exception {
    NewTopic topic = new NewTopic("orders", 1, (short) 1).configs(Map.of("retention.ms", "1"));
    set("tidelog.max.metadata.bytes", "1");
    await("the limit is lower", () -> limits(2).metadataBytes().max() == 1);
    assertThatThrownBy(() -> create(topic)).hasMessageContaining("tidelog.max.metadata.bytes (1)");
    assertThatThrownBy(() -> set("tidelog.max.groups", "many")).hasMessageContaining("expected");

    set("tidelog.max.metadata.bytes", "100000");
    await(
        "the limit is higher",
        () -> limits(1).metadataBytes().max() + limits(2).metadataBytes().max() == 200_000);
    create(topic);
  }
}
