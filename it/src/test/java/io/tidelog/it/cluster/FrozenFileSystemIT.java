package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.it.Prerequisite;
import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.device.HungRole;
import io.tidelog.testkit.device.SlowDevice;
import io.tidelog.testkit.device.SlowDevice.Speed;
import io.tidelog.testkit.device.TopicView;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A real file system is frozen, as for a snapshot. The clients' timeouts are longer than the tests,
 * so only the broker can end a wait.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("long")
@Tag("cluster")
class FrozenFileSystemIT {
  @TempDir Path root;

  @BeforeEach
  void requireDevices() {
    Prerequisite.SLOW_DEVICES.require();
  }

  @Test
  void clients_of_the_other_directory_are_served_on_the_same_loop() throws Exception {
    Path healthy = root.resolve("healthy");
    try (SlowDevice device = new SlowDevice(root.resolve("frozen"), Speed.CLOUD);
        Broker broker =
            Broker.start(
                BrokerSettings.embedded(healthy)
                    .with("log.dirs", healthy + "," + root.resolve("frozen/data"))
                    .with("num.network.threads", "1"))) {
      String address = "127.0.0.1:" + broker.address().getPort();
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", address));
          var waiting = patientProducer(address, "all");
          var running = patientProducer(address, "all")) {
        admin.createTopics(List.of(new NewTopic("t", 2, (short) 1))).all().get();
        int good = Files.exists(healthy.resolve("t-0")) ? 0 : 1;
        send(waiting, "t", 1 - good).get();
        send(running, "t", good).get();

        Future<RecordMetadata> blocked;
        device.freeze();
        try (var starting = patientProducer(address, "all")) {
          blocked = send(waiting, "t", 1 - good);
          var log = broker.internals().node().cache().find("t").orElseThrow().partitions();
          await().until(log.get(1 - good).log().appender()::hasBlockedWrite);
          assertThat(send(running, "t", good).get(1, TimeUnit.MINUTES).offset()).isOne();
          assertThat(send(starting, "t", good).get(1, TimeUnit.MINUTES).offset()).isEqualTo(2);
          assertThat(blocked).isNotDone();
        } finally {
          device.thaw();
        }
        assertThat(blocked.get().offset()).isOne();
      }
    }
  }

  @Test
  void after_a_hand_over_waiting_and_new_producers_find_the_new_leader() throws Exception {
    Map<String, String> settings =
        Map.of("num.network.threads", "1", "tidelog.disk.hang.timeout.ms", "3000");
    ProcessCluster cluster = new ProcessCluster(root, 3, settings);
    try (SlowDevice device = new SlowDevice(cluster.directory(1), Speed.CLOUD);
        cluster) {
      cluster.start(Program.TIDELOG, 1, 2, 3);
      NewTopic topic = HungRole.LEADER.topic(1);
      cluster.admin().createTopics(List.of(topic)).all().get();
      TopicView view = new TopicView(cluster.address(2), topic.name());
      await().atMost(Duration.ofMinutes(1)).until(view::isInSync);
      try (var all = patientProducer(cluster.bootstrap(), "all");
          var one = patientProducer(cluster.bootstrap(), "1")) {
        send(all, topic.name(), 0).get();
        send(one, topic.name(), 0).get();

        device.freeze();
        try {
          for (var sent : List.of(send(all, topic.name(), 0), send(one, topic.name(), 0))) {
            assertThat(sent.get(1, TimeUnit.MINUTES).offset()).isBetween(2L, 3L);
          }
          for (int i = 0; i < 10; i++) { // Each begins with a random address.
            try (var starting = patientProducer(cluster.bootstrap(), "all")) {
              assertThat(send(starting, topic.name(), 0).get(1, TimeUnit.MINUTES).offset())
                  .isEqualTo(4 + i);
            }
          }
        } finally {
          device.thaw();
        }
      }
    }
  }

  private static KafkaProducer<String, String> patientProducer(String address, String acks) {
    return TestClients.producer(
        address,
        Map.of("acks", acks, "request.timeout.ms", "600000", "delivery.timeout.ms", "900000"));
  }

  private static Future<RecordMetadata> send(
      KafkaProducer<String, String> producer, String topic, int partition) {
    return producer.send(new ProducerRecord<>(topic, partition, null, "value"));
  }
}
