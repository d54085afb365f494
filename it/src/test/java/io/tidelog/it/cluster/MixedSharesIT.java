package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.SHARE_GROUP_STATE_TOPIC_NAME;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.Queues;
import io.tidelog.it.cluster.ProcessCluster.Program;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.ElectionType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Share groups in a cluster with a node of Kafka, or of the last release. */
@Tag("long")
@Timeout(900)
@Tag("cluster")
class MixedSharesIT {
  private static final int KAFKA = 1;
  private static final int TIDELOG = 2;
  private static final int RECORDS = 5;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  /** The node that has each role. */
  private record Roles(int leader, int stateCoordinator, int groupCoordinator) {}

  private ProcessCluster cluster() {
    Map<String, String> settings = new HashMap<>(Queues.QUICK);
    settings.put("offsets.topic.num.partitions", "1");
    return new ProcessCluster(root, 1, settings);
  }

  @Test
  void tidelog_joins_kafka_with_its_default_features_and_each_serves_the_other() throws Exception {
    try (ProcessCluster cluster = cluster()) {
      cluster.start(Program.KAFKA, KAFKA);
      cluster.start(Program.TIDELOG, TIDELOG);
      Admin admin = cluster.admin();
      ClusterPartition jobs = ClusterPartition.create(cluster, "jobs", Map.of(), KAFKA, TIDELOG);
      ClusterPartition letters =
          ClusterPartition.create(cluster, "dlq.jobs", Queues.TAKES_DEAD_LETTERS, KAFKA, TIDELOG);
      Queues.configure(admin, "workers", "errors.deadletterqueue.topic.name=dlq.jobs");
      eventually()
          .untilAsserted(
              () -> admin.alterShareGroupOffsets("workers", Map.of(jobs.id(), 0L)).all().get());

      long next = 0;
      for (Roles roles :
          List.of(
              new Roles(TIDELOG, KAFKA, TIDELOG),
              new Roles(KAFKA, TIDELOG, KAFKA),
              new Roles(TIDELOG, TIDELOG, KAFKA),
              new Roles(KAFKA, KAFKA, TIDELOG))) {
        lead(jobs, roles.leader);
        lead(letters, other(roles.leader));
        lead(
            new ClusterPartition(cluster, SHARE_GROUP_STATE_TOPIC_NAME, 0), roles.stateCoordinator);
        lead(new ClusterPartition(cluster, GROUP_METADATA_TOPIC_NAME, 0), roles.groupCoordinator);
        work(cluster, jobs, next);
        next += RECORDS;

        // The group coordinator creates, summarizes and deletes state.
        admin.alterShareGroupOffsets("other", Map.of(jobs.id(), 2L)).all().get();
        assertThat(Queues.offsets(admin, "other").get(jobs.id()).lag())
            .as("%s", roles)
            .contains(next - 2);
        admin.deleteShareGroups(List.of("other")).all().get();
      }

      assertThat(Queues.read(cluster.bootstrap(), "dlq.jobs"))
          .map(letter -> Queues.header(letter, "offset"))
          .containsExactly("0", "5", "10", "15");
      new ClusterPartition(cluster, SHARE_GROUP_STATE_TOPIC_NAME, 0)
          .awaitEqualBytes(KAFKA, TIDELOG);
      assertThat(cluster.log(TIDELOG)).doesNotContain(" ERROR ");
    }
  }

  private static int other(int node) {
    return KAFKA + TIDELOG - node;
  }

  private static void lead(ClusterPartition partition, int node) {
    eventually()
        .untilAsserted(() -> {
          if (partition.describe().leader().id() != node || partition.describe().isr().size() < 2) {
            partition.beginReassignment(node, other(node));
            partition.awaitIsr(KAFKA, TIDELOG);
            partition
                .cluster()
                .admin()
                .electLeaders(ElectionType.PREFERRED, Set.of(partition.id()))
                .partitions()
                .get();
          }
          assertThat(partition.describe().leader().id()).isEqualTo(node);
        });
  }

  /** The group gets exactly the new records, and rejects the first. */
  private static void work(ProcessCluster cluster, ClusterPartition jobs, long first)
      throws Exception {
    Queues.produce(cluster.bootstrap(), "jobs", RECORDS);
    try (var member = Queues.member(cluster.bootstrap(), "workers", "jobs", Map.of())) {
      assertThat(Queues.take(member, RECORDS, offset -> offset == first ? REJECT : ACCEPT))
          .isEqualTo(LongStream.range(first, first + RECORDS).mapToObj(at -> at + "#1").toList());
      eventually()
          .untilAsserted(() ->
              assertThat(Queues.offsets(cluster.admin(), "workers").get(jobs.id()).lag())
                  .contains(0L));
    }
  }
}
