package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Parts;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 1 is the controller. Broker 2 leads a partition, and broker 3 follows it. */
class CutOffLeaderTest {
  private static final int VERSION = 9;

  @TempDir Path root;
  private final Parts parts = new Parts();
  private TestCluster cluster;

  @AfterEach
  void close() throws IOException {
    parts.close();
  }

  /** Returns a client of the leader. */
  private RawClient start(int sessionMs) throws Exception {
    cluster = TestCluster.start(root, 1, Map.of());
    parts.add(cluster::close);
    Map<String, String> settings = cluster.settingsOf(2);
    settings.put("broker.session.timeout.ms", String.valueOf(sessionMs));
    cluster.start(2, settings);
    cluster.start(3);
    cluster.admin().createTopics(List.of(new NewTopic("t", Map.of(0, List.of(2, 3))))).all().get();
    RawClient client = parts.add(RawClient.connect(cluster.address(2)));
    eventually().until(() -> client.errorOf(produce(-1, 10_000), VERSION) == Errors.NONE);
    return client;
  }

  @Test
  void a_leader_makes_its_clients_reconnect_only_if_the_quorum_may_be_up() throws Exception {
    RawClient client = start(1000);

    cluster.stopAbruptly(1);
    cluster.stopAbruptly(3);
    // The controller's port refuses connections. This wait spans a failed heartbeat.
    assertThat(client.errorOf(produce(-1, 3500), VERSION)).isEqualTo(Errors.REQUEST_TIMED_OUT);
    assertThat(client.errorOf(produce(1, 10_000), VERSION)).isEqualTo(Errors.NONE);

    silence(cluster.controllerAddress(1), parts);
    Set<Errors> results = EnumSet.noneOf(Errors.class);
    eventually().until(() -> isClosed(client, results));

    assertThat(results).containsOnly(Errors.NONE);
    eventually()
        .until(
            () -> {
              try (RawClient next = RawClient.connect(cluster.address(2))) {
                return next.errorOf(produce(1, 10_000), VERSION) == Errors.NONE;
              }
            });
  }

  @Test
  @Tag("long")
  void a_leader_whose_followers_fetch_keeps_its_clients_without_any_controller() throws Exception {
    RawClient client = start(6000);

    cluster.stopAbruptly(1);
    silence(cluster.controllerAddress(1), parts);

    // This wait spans the session and a probe.
    FetchRequestData fetch = new FetchRequestData().setMinBytes(1 << 20).setMaxWaitMs(15_000);
    FetchPartition partition = new FetchPartition().setPartitionMaxBytes(1 << 20);
    fetch.topics().add(new FetchTopic().setTopic("t").setPartitions(List.of(partition)));
    assertThat(client.errorOf(fetch, 12)).isEqualTo(Errors.NONE);
    assertThat(client.errorOf(produce(-1, 10_000), VERSION)).isEqualTo(Errors.NONE);
  }

  private static boolean isClosed(RawClient client, Set<Errors> results) {
    try {
      results.add(client.errorOf(produce(1, 10_000), VERSION));
      return false;
    } catch (IOException e) {
      return !(e instanceof SocketTimeoutException);
    }
  }

  private static void silence(String address, Parts sockets) throws IOException {
    InetAddress host = InetAddress.getByName(Utils.getHost(address));
    SilentPort.silence(sockets.add(new ServerSocket(Utils.getPort(address), 1, host)), sockets);
  }

  private static ProduceRequestData produce(int acks, int timeoutMs) {
    ProduceRequestData request =
        new ProduceRequestData().setAcks((short) acks).setTimeoutMs(timeoutMs);
    MemoryRecords records =
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]));
    request
        .topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setName("t")
                .setPartitionData(
                    List.of(new ProduceRequestData.PartitionProduceData().setRecords(records))));
    return request;
  }
}
