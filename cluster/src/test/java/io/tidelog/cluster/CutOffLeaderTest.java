package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.node.Parts;
import io.tidelog.testkit.TestDurability;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 1 is the controller. Broker 2 leads a partition, and broker 3 follows it. */
class CutOffLeaderTest {
  private static final int VERSION = 9;
  private static final int FETCH_VERSION = 12;
  private static final int IN_FLIGHT = 5;

  @TempDir Path root;
  private final Parts parts = new Parts();
  private TestCluster cluster;

  @AfterEach
  void close() throws IOException {
    parts.close();
  }

  /** Returns a client of the leader. */
  private RawClient start(int sessionMs) throws Exception {
    return start(sessionMs, Map.of());
  }

  private RawClient start(int sessionMs, Map<String, String> common) throws Exception {
    cluster = TestCluster.start(root, 1, common);
    parts.add(cluster::close);
    Map<String, String> settings = cluster.settingsOf(2);
    settings.put("broker.session.timeout.ms", String.valueOf(sessionMs));
    cluster.start(2, settings);
    cluster.start(3);
    cluster.admin().createTopics(List.of(new NewTopic("t", Map.of(0, List.of(2, 3))))).all().get();
    RawClient client = connect();
    eventually().until(() -> client.errorOf(produce(-1, 10_000), VERSION) == Errors.NONE);
    return client;
  }

  private RawClient connect() throws IOException {
    return parts.add(RawClient.connect(cluster.address(2)));
  }

  @Test
  void by_default_a_leader_that_is_cut_off_acknowledges_nothing_with_acks_1() throws Exception {
    RawClient client = start(1000, Map.of(TestDurability.NAME, TestDurability.UNSET));
    assertThat(client.errorOf(produce(1, 10_000), VERSION)).isEqualTo(Errors.NONE);

    cluster.stopAbruptly(1);
    cluster.stopAbruptly(3);

    assertThat(client.errorOf(produce(1, 500), VERSION)).isEqualTo(Errors.REQUEST_TIMED_OUT);
  }

  @Test
  void a_leader_makes_its_clients_reconnect_only_if_the_quorum_may_be_up() throws Exception {
    RawClient client = start(1000);
    RawClient consumer = connect();
    RawClient idempotent = connect();
    MemoryRecords records =
        MemoryRecords.withIdempotentRecords(
            Compression.NONE, 7, (short) 0, 0, new SimpleRecord(new byte[1]));
    assertThat(idempotent.errorOf(produce(-1, 10_000, records), VERSION)).isEqualTo(Errors.NONE);
    assertThat(consumer.errorOf(fetch(0), FETCH_VERSION)).isEqualTo(Errors.NONE);

    cluster.stopAbruptly(1);
    cluster.stopAbruptly(3);
    // The controller's port refuses connections. This wait spans a failed heartbeat.
    assertThat(client.errorOf(produce(-1, 3500), VERSION)).isEqualTo(Errors.REQUEST_TIMED_OUT);
    assertThat(client.errorOf(produce(1, 10_000), VERSION)).isEqualTo(Errors.NONE);
    assertThat(consumer.errorOf(fetch(0), FETCH_VERSION)).isEqualTo(Errors.NONE);

    silence(cluster.controllerAddress(1), parts);

    assertThat(consumer.isClosedByBroker()).isTrue();
    assertThat(idempotent.isClosedByBroker()).isTrue();
    assertThat(connect().errorOf(produce(1, 10_000), VERSION)).isEqualTo(Errors.NONE);
  }

  @Test
  void the_last_node_loses_and_duplicates_nothing_of_producers_without_idempotence()
      throws Exception {
    RawClient acksAll = start(1000);
    RawClient acksOne = connect();
    RawClient acksZero = connect();
    RawClient undecided = connect();
    // Some clients fetch and produce on one connection.
    assertThat(acksZero.errorOf(fetch(0), FETCH_VERSION)).isEqualTo(Errors.NONE);
    long first = offsetOf(acksOne.call(produce(1, 10_000), VERSION));
    AtomicInteger sent = new AtomicInteger(pipeline(acksZero, acksOne));

    cluster.stopAbruptly(1);
    cluster.stopAbruptly(3);
    silence(cluster.controllerAddress(1), parts);
    // The second round shows that every loop has had the first.
    for (int round = 0; round < 2; round++) {
      RawClient consumer = connect();
      eventually()
          .until(() -> {
            sent.addAndGet(pipeline(acksZero, acksOne));
            return isClosed(consumer);
          });
    }

    assertThat(offsetOf(acksZero.call(produce(1, 10_000), VERSION)))
        .isEqualTo(first + sent.get() + 1);
    assertThat(acksAll.errorOf(produce(1, 10_000), VERSION)).isEqualTo(Errors.NONE);
    assertThat(undecided.errorOf(produce(1, 10_000), VERSION)).isEqualTo(Errors.NONE);
  }

  /** Returns the number of records. */
  private static int pipeline(RawClient acksZero, RawClient acksOne) throws IOException {
    for (int i = 0; i < IN_FLIGHT; i++) {
      acksZero.sendUnanswered(new ProduceRequest(produce(0, 10_000), (short) VERSION));
      acksOne.send(produce(1, 10_000), VERSION);
    }
    for (int i = 0; i < IN_FLIGHT; i++) {
      assertThat(acksOne.receive().errorCounts()).containsOnlyKeys(Errors.NONE);
    }
    return 2 * IN_FLIGHT;
  }

  @Test
  @Tag("long")
  void a_leader_whose_followers_fetch_keeps_its_clients_without_any_controller() throws Exception {
    RawClient client = start(6000);

    cluster.stopAbruptly(1);
    silence(cluster.controllerAddress(1), parts);

    // This wait spans the session and a probe.
    RawClient consumer = connect();
    assertThat(consumer.errorOf(fetch(15_000), FETCH_VERSION)).isEqualTo(Errors.NONE);
    assertThat(consumer.errorOf(fetch(0), FETCH_VERSION)).isEqualTo(Errors.NONE);
    assertThat(client.errorOf(produce(-1, 10_000), VERSION)).isEqualTo(Errors.NONE);
  }

  private static FetchRequestData fetch(int waitMs) {
    FetchRequestData fetch = new FetchRequestData().setMinBytes(1 << 20).setMaxWaitMs(waitMs);
    FetchPartition partition = new FetchPartition().setPartitionMaxBytes(1 << 20);
    fetch.topics().add(new FetchTopic().setTopic("t").setPartitions(List.of(partition)));
    return fetch;
  }

  private static long offsetOf(AbstractResponse response) {
    ProduceResponseData data = (ProduceResponseData) response.data();
    return data.responses().iterator().next().partitionResponses().get(0).baseOffset();
  }

  private static boolean isClosed(RawClient consumer) throws SocketTimeoutException {
    try {
      assertThat(consumer.errorOf(fetch(50), FETCH_VERSION)).isEqualTo(Errors.NONE);
      return false;
    } catch (SocketTimeoutException e) {
      throw e;
    } catch (IOException e) {
      return true;
    }
  }

  private static void silence(String address, Parts sockets) throws IOException {
    InetAddress host = InetAddress.getByName(Utils.getHost(address));
    SilentPort.silence(sockets.add(new ServerSocket(Utils.getPort(address), 1, host)), sockets);
  }

  private static ProduceRequestData produce(int acks, int timeoutMs) {
    return produce(
        acks,
        timeoutMs,
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1])));
  }

  private static ProduceRequestData produce(int acks, int timeoutMs, MemoryRecords records) {
    ProduceRequestData request =
        new ProduceRequestData().setAcks((short) acks).setTimeoutMs(timeoutMs);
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
