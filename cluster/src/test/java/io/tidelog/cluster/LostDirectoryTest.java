package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replica.Partition;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 2 is the last leader and returns without its records. Node 3 has them all. */
@Tag("long")
class LostDirectoryTest {
  private static final int RECORDS = 10;

  @TempDir Path root;

  private static void fill(TestCluster cluster, int minIsr) throws Exception {
    NewTopic topic =
        new NewTopic("t", Map.of(0, List.of(2, 3), 1, List.of(2, 3)))
            .configs(Map.of("min.insync.replicas", Integer.toString(minIsr)));
    cluster.admin().createTopics(List.of(topic)).all().get();
    try (KafkaProducer<String, String> producer = TestClients.producer(cluster.bootstrap())) {
      for (int i = 0; i < 2 * RECORDS; i++) {
        producer.send(new ProducerRecord<>("t", i % 2, null, "v")).get();
      }
    }
  }

  private static List<Partition> partitions(TestCluster cluster, int id) {
    return cluster.broker(id).internals().node().cache().find("t").orElseThrow().partitions();
  }

  private static List<Long> uncleanElections(TestCluster cluster) {
    return cluster.ids().stream()
        .map(id -> cluster.broker(id).quorum().orElseThrow().uncleanElections())
        .toList();
  }

  private static void await(TestCluster cluster, int id, Predicate<Partition> condition) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> assertThat(partitions(cluster, id)).allMatch(condition));
  }

  private static void assertBothHaveAllRecords(TestCluster cluster) throws InterruptedException {
    for (int id : List.of(2, 3)) {
      await(cluster, id, partition -> partition.state().isr.length == 2);
      assertThat(partitions(cluster, id))
          .extracting(partition -> partition.log().view().end())
          .containsOnly((long) RECORDS);
    }
  }

  @Test
  void the_last_leader_with_an_empty_disk_waits_for_an_unclean_election() throws Exception {
    try (TestCluster cluster = TestCluster.start(root, 1, Map.of())) {
      cluster.admin();
      cluster.start(2, 3);
      fill(cluster, 1);
      cluster.stop(3);
      cluster.stop(2);
      Files.move(cluster.directory(2), root.resolve("old-disk"));
      cluster.start(3);
      cluster.start(2);

      assertThat(partitions(cluster, 2)).noneMatch(Partition::isLeader);
      Set<TopicPartition> both = Set.of(new TopicPartition("t", 0), new TopicPartition("t", 1));
      assertThat(uncleanElections(cluster)).containsExactly(0L, 0L, 0L);
      cluster.admin().electLeaders(ElectionType.UNCLEAN, both).all().get();
      assertBothHaveAllRecords(cluster);
      await(cluster, 1, partition -> partition.state().isr.length == 2);
      assertThat(uncleanElections(cluster)).containsExactly(2L, 0L, 0L);
    }
  }

  @Test
  void the_last_leader_with_an_empty_disk_restores_records_that_needed_two_replicas()
      throws Exception {
    try (TestCluster cluster = TestCluster.start(root, 1, Map.of())) {
      cluster.admin();
      cluster.start(2, 3);
      fill(cluster, 2);
      cluster.stop(3);
      cluster.stop(2);
      Files.delete(cluster.directory(3).resolve(".kafka_cleanshutdown")); // It is not eligible.
      Files.move(cluster.directory(2), root.resolve("old-disk"));
      cluster.start(3);
      cluster.start(2);

      assertBothHaveAllRecords(cluster);
      await(cluster, 2, partition -> LogHealing.of(partition.log()).ranges().isEmpty());
    }
  }

  @Test
  void a_broker_without_one_of_its_directories_leaves_the_election_to_an_eligible_replica()
      throws Exception {
    try (TestCluster cluster = TestCluster.start(root, 1, Map.of())) {
      cluster.admin();
      Map<String, String> twoDirectories = cluster.settingsOf(2);
      twoDirectories.put("log.dirs", cluster.directory(2) + "," + root.resolve("second"));
      cluster.start(2, twoDirectories);
      cluster.start(3);
      fill(cluster, 2);
      await(
          cluster, 1, partition -> !partition.state().directory(2).equals(DirectoryId.UNASSIGNED));
      cluster.stop(3);
      cluster.stop(2);
      cluster.start(2);
      cluster.start(3);

      assertBothHaveAllRecords(cluster);
    }
  }
}
