package io.tidelog.console.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.console.pages.TestNodes;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.RawClient;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.management.JMException;
import javax.management.ObjectName;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@SuppressWarnings("try") // The MBeans are read by name.
class RequestPhasesTest {
  private static final int LAST_FETCH_VERSION_WITH_NAMES = 12;
  private static final int RECORDS = 10;
  private static final int MAX_WAIT_MS = 200;

  @TempDir Path data;

  @BeforeAll
  static void hideKafkasMBeans() {
    MBeans.hideThoseOfMetadataLog();
  }

  private static double read(String request, String name, String attribute) throws JMException {
    ObjectName bean =
        new ObjectName("kafka.network:type=RequestMetrics,name=" + name + ",request=" + request);
    return ((Number) ManagementFactory.getPlatformMBeanServer().getAttribute(bean, attribute))
        .doubleValue();
  }

  private static double sumMs(String request, String name) throws JMException {
    return read(request, name, "Mean") * read(request, name, "Count");
  }

  private static void awaitCount(String request, String name, int count) {
    await().atMost(Duration.ofMinutes(1)).until(() -> read(request, name, "Count") >= count);
  }

  private static FetchRequestData fetchFrom(long offset) {
    FetchPartition partition =
        new FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(Integer.MAX_VALUE);
    return new FetchRequestData()
        .setMinBytes(1)
        .setMaxWaitMs(MAX_WAIT_MS)
        .setTopics(List.of(new FetchTopic().setTopic("orders").setPartitions(List.of(partition))));
  }

  @Test
  void an_fsync_a_slow_client_and_a_wait_for_records_count_in_different_phases() throws Exception {
    try (TestConsole node = TestConsole.start(data, Map.of("tidelog.durability", "fsync"));
        MBeans beans = new MBeans(node.broker(), 1, "0.6");
        RawClient client =
            RawClient.connect(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), node.broker().port()),
                64 << 10)) {
      node.admin().createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();
      for (int i = 0; i < RECORDS; i++) {
        node.producer().send(new ProducerRecord<>("orders", "x".repeat(900_000))).get();
      }
      assertThat(node.get("/api/topics/orders").json().get("durability").asText())
          .isEqualTo("fsync");
      assertThat(node.get("/metrics").text())
          .contains("tidelog_durability_replicas{durability=\"fsync\"} 1\n")
          .contains("tidelog_durability_replicas{durability=\"page-cache\"} 0\n");
      awaitCount("Produce", "LocalTimeMs", RECORDS);
      assertThat(sumMs("Produce", "LocalTimeMs")).isPositive();
      assertThat(sumMs("Produce", "RemoteTimeMs")).isZero();

      client.send(fetchFrom(0), LAST_FETCH_VERSION_WITH_NAMES);
      await().until(() -> client.available() > 0);
      long stalledNanos = System.nanoTime();
      awaitCount("FetchConsumer", "TotalTimeMs", 1);
      assertThat(read("FetchConsumer", "ResponseSendTimeMs", "Count")).isZero();
      double stalledMs = (System.nanoTime() - stalledNanos) / 1e6;
      client.receive();
      client.call(fetchFrom(RECORDS), LAST_FETCH_VERSION_WITH_NAMES);
      awaitCount("FetchConsumer", "ResponseSendTimeMs", 2);

      assertThat(sumMs("FetchConsumer", "ResponseSendTimeMs")).isGreaterThan(stalledMs);
      double remoteMs = sumMs("FetchConsumer", "RemoteTimeMs");
      assertThat(remoteMs).isPositive();
      assertThat(sumMs("FetchConsumer", "LocalTimeMs") + remoteMs)
          .isBetween((double) MAX_WAIT_MS, sumMs("FetchConsumer", "TotalTimeMs"));
      assertThat(read("FetchFollower", "LocalTimeMs", "Count")).isZero();
      assertThat(read("Fetch", "LocalTimeMs", "Count")).isEqualTo(2);
    }
  }

  @Test
  void a_wait_for_followers_is_remote_time() throws Exception {
    int controllerPort = Ports.free();
    try (TestConsole leader = node(1, controllerPort);
        TestConsole follower = node(2, controllerPort);
        MBeans beans = new MBeans(leader.broker(), 1, "0.6")) {
      leader
          .admin()
          .createTopics(List.of(new NewTopic("orders", Map.of(0, List.of(1, 2)))))
          .all()
          .get();
      // On a busy machine the follower can have a record before its request begins to wait.
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> {
            leader.producer().send(new ProducerRecord<>("orders", "value")).get();
            return sumMs("Produce", "RemoteTimeMs") > 0;
          });
      await().until(() -> sumMs("FetchFollower", "RemoteTimeMs") > 0);
      assertThat(read("FetchConsumer", "RemoteTimeMs", "Count")).isZero();
    }
  }

  private TestConsole node(int id, int controllerPort) throws Exception {
    return TestConsole.secured(
        data.resolve("node-" + id), TestNodes.settings(id, Ports.free(), controllerPort));
  }
}
