package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.TRANSACTION_STATE_TOPIC_NAME;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Transactions over a partition that Tidelog leads and one that Kafka leads, with each program as
 * the transaction coordinator and as the group coordinator.
 */
@Tag("long")
@Tag("cluster")
class MixedTransactionsIT {
  private static final int TIDELOG = 1;
  private static final int KAFKA = 2;

  private final List<String> expected = new ArrayList<>();
  private ProcessCluster cluster;
  private List<ClusterPartition> outputs;

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void coordinators_and_leaders_of_both_programs_work_together_and_take_over_from_each_other(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    Map<String, String> settings =
        Map.of(
            "offsets.topic.num.partitions", "1",
            "offsets.topic.replication.factor", "2",
            "transaction.state.log.num.partitions", "1",
            "transaction.state.log.replication.factor", "2");
    try (ProcessCluster started = new ProcessCluster(root, 1, settings)) {
      cluster = started;
      cluster.start(Program.TIDELOG, TIDELOG);
      cluster.start(Program.KAFKA, KAFKA);
      outputs =
          List.of(
              ClusterPartition.create(cluster, "on-tidelog", Map.of(), TIDELOG, KAFKA),
              ClusterPartition.create(cluster, "on-kafka", Map.of(), KAFKA, TIDELOG));
      moveCoordinatorsDuringTransactions("adds-implicitly");
      downgradeTransactionVersion();
      moveCoordinatorsDuringTransactions("adds-explicitly");

      for (ClusterPartition output : outputs) {
        eventually().untilAsserted(() -> assertThat(output.values()).isEqualTo(expected));
        output.awaitEqualBytes(TIDELOG, KAFKA);
      }
      internal(GROUP_METADATA_TOPIC_NAME).awaitEqualBytes(TIDELOG, KAFKA);
      internal(TRANSACTION_STATE_TOPIC_NAME).awaitEqualBytes(TIDELOG, KAFKA);
    }
  }

  private void moveCoordinatorsDuringTransactions(String id) throws Exception {
    TopicPartition input = outputs.get(0).id();
    try (var producer = TestClients.producer(cluster.bootstrap(), Map.of("transactional.id", id));
        var consumer = TestClients.consumer(cluster.bootstrap(), Map.of("group.id", id))) {
      producer.initTransactions();
      for (int ofTransaction : List.of(TIDELOG, KAFKA, TIDELOG)) {
        for (int ofGroup : List.of(KAFKA, TIDELOG)) {
          begin(producer, consumer, "across the move " + expected.size());
          internal(TRANSACTION_STATE_TOPIC_NAME).moveTo(ofTransaction, other(ofTransaction));
          internal(GROUP_METADATA_TOPIC_NAME).moveTo(ofGroup, other(ofGroup));
          producer.commitTransaction();
          expected.add("across the move " + expected.size());
          assertThat(consumer.committed(Set.of(input)).get(input).offset())
              .isEqualTo(expected.size());

          begin(producer, consumer, "aborted");
          producer.abortTransaction();
          assertThat(consumer.committed(Set.of(input)).get(input).offset())
              .isEqualTo(expected.size());

          begin(producer, consumer, "in place " + expected.size());
          producer.commitTransaction();
          expected.add("in place " + expected.size());
          assertThat(consumer.committed(Set.of(input)).get(input).offset())
              .isEqualTo(expected.size());
        }
      }
    }
  }

  /** Writes a value to both partitions, and adds the next offset to the transaction. */
  private void begin(
      KafkaProducer<String, String> producer, KafkaConsumer<String, String> consumer, String value)
      throws Exception {
    producer.beginTransaction();
    for (ClusterPartition output : outputs) {
      producer.send(new ProducerRecord<>(output.topic(), value)).get();
    }
    producer.sendOffsetsToTransaction(
        Map.of(outputs.get(0).id(), new OffsetAndMetadata(expected.size() + 1L)),
        consumer.groupMetadata());
  }

  private void downgradeTransactionVersion() throws Exception {
    FeatureUpdate update = new FeatureUpdate((short) 1, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
    cluster
        .admin()
        .updateFeatures(Map.of("transaction.version", update), new UpdateFeaturesOptions())
        .all()
        .get();
    // A broker that knows this topic has also applied the feature.
    ClusterPartition.create(cluster, "after-the-downgrade", Map.of(), KAFKA, TIDELOG).values();
  }

  private ClusterPartition internal(String topic) {
    return new ClusterPartition(cluster, topic, 0);
  }

  private static int other(int id) {
    return id == TIDELOG ? KAFKA : TIDELOG;
  }
}
