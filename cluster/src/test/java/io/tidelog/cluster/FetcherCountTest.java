package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;

import io.tidelog.testkit.LiveThreads;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FetcherCountTest {
  @Test
  void a_dynamic_number_of_fetchers_takes_over_the_running_partitions(@TempDir Path root)
      throws Exception {
    try (TestCluster cluster = TestCluster.start(root, 1, Map.of())) {
      cluster.start(17);
      NewTopic topic =
          new NewTopic("orders", Map.of(0, List.of(1, 17), 1, List.of(1, 17)))
              .configs(Map.of("min.insync.replicas", "2"));
      cluster.admin().createTopics(List.of(topic)).all().get();
      try (KafkaProducer<String, String> producer =
          TestClients.producer(cluster.bootstrap(), Map.of("acks", "all"))) {
        for (int count : List.of(1, 2, 1)) {
          AlterConfigOp set =
              new AlterConfigOp(
                  new ConfigEntry("num.replica.fetchers", "" + count), AlterConfigOp.OpType.SET);
          ConfigResource follower = new ConfigResource(ConfigResource.Type.BROKER, "17");
          cluster.admin().incrementalAlterConfigs(Map.of(follower, List.of(set))).all().get();

          eventually()
              .until(() ->
                  LiveThreads.named(name -> name.startsWith("tidelog-node-17-fetcher-")).size()
                      == count);
          producer.send(new ProducerRecord<>("orders", 0, null, "v")).get();
          producer.send(new ProducerRecord<>("orders", 1, null, "v")).get();
        }
      }
    }
  }
}
