package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.controller.Controller;
import io.tidelog.controller.QuotaEdit;
import io.tidelog.quota.QuotaImages;
import io.tidelog.replica.Topic;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.CreateTopicsResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Quotas over real connections. The broker's clock stands still, so throttle times are exact. A
 * throttled connection is muted for minutes, so most requests use a new one.
 */
class QuotaEnforcementTest {
  private final SimClock clock = new SimClock();
  private final SimDisk disk = new SimDisk(18);
  private final List<RawClient> clients = new ArrayList<>();
  private TestBroker broker;
  private Topic topic;

  @BeforeEach
  void start() throws IOException {
    open();
    topic = broker.create("t", 2, Map.of());
  }

  private void open() throws IOException {
    broker =
        TestBroker.start(
            BrokerSettings.embedded(Path.of("/data")).with("num.network.threads", "1"),
            new Surroundings(
                disk,
                clock,
                new SplittableRandom(1),
                ThreadScheduler.start(1, (message, cause) -> {}),
                (kind, message) -> {}));
  }

  @AfterEach
  void stop() throws IOException {
    for (RawClient client : clients) {
      client.close();
    }
    broker.close();
  }

  @Test
  void a_produce_quota_applies_at_once_survives_a_restart_and_ends_with_its_removal()
      throws IOException {
    set("client-id=app", "producer_byte_rate", 1_000.0);
    ProduceRequest request = produce(1, 20_000);
    int frameBytes = connect("app").frame(request).length - Integer.BYTES;
    AbstractResponse response = connect("app").call(request);
    assertThat(response.throttleTimeMs()).isEqualTo(frameBytes - 10_000);
    assertThat(response.errorCounts()).containsOnlyKeys(Errors.NONE);
    assertThat(connect("other").call(request).throttleTimeMs()).isZero();

    stop();
    open();
    assertThat(connect("app").call(request).throttleTimeMs()).isEqualTo(frameBytes - 10_000);
    set("client-id=app", "producer_byte_rate", null);
    assertThat(connect("app").call(request).throttleTimeMs()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"0", "1"})
  void a_muted_connection_starts_no_pipelined_request(int acks) throws IOException {
    set("user=ANONYMOUS client-id=app", "producer_byte_rate", 1.0);
    RawClient client = connect("app");
    byte[] frame = client.frame(produce(acks, 10_000));
    byte[] twice = new byte[2 * frame.length];
    System.arraycopy(frame, 0, twice, 0, frame.length);
    System.arraycopy(frame, 0, twice, frame.length, frame.length);
    client.sendBytes(twice);

    DataClient reader = new DataClient(connect("reader")).waiting(15_000, 1);
    assertThat(Batches.offsets(reader.fetch(topic, 0, 0))).containsExactly(0L);
    for (int round = 0; round < 5; round++) {
      assertThat(reader.listOffsets(topic, 0, -1).offset()).isEqualTo(1);
    }
  }

  @Test
  void a_throttled_connection_is_served_again() throws IOException {
    set("client-id=app", "producer_byte_rate", 1_000.0);
    RawClient client = connect("app");
    assertThat(client.call(produce(1, 10_000)).throttleTimeMs()).isPositive();
    assertThat(client.call(produce(1, 1)).errorCounts()).containsOnlyKeys(Errors.NONE);
  }

  @Test
  void a_throttled_fetch_is_empty_and_its_session_continues() throws IOException {
    for (int partition = 0; partition < 2; partition++) {
      new DataClient(connect("writer")).produce(topic, partition, Batches.sized(1, 50_000));
    }
    set("client-id=*", "consumer_byte_rate", 1_000.0);
    SessionClient first = new SessionClient(connect("app")).name(topic, 0, 0).name(topic, 1, 0);
    FetchResponseData served = first.fetch();
    assertThat(served.throttleTimeMs()).isZero();
    assertThat(SessionClient.partitions(served))
        .as("one batch is served although it exceeds a burst")
        .extracting(partition -> Batches.records(partition).size())
        .containsExactly(1, 0);

    FetchResponseData throttled = first.waiting(60_000, 1).name(topic, 0, 1).fetch();
    assertThat(throttled.throttleTimeMs()).isBetween(40_000, 40_500);
    assertThat(throttled.responses()).isEmpty();
    assertThat(throttled.sessionId()).isEqualTo(served.sessionId()).isNotZero();

    FetchResponseData full = new SessionClient(connect("app")).name(topic, 0, 0).fetch();
    assertThat(full)
        .isEqualTo(new FetchResponseData().setThrottleTimeMs(throttled.throttleTimeMs()));

    clock.advanceMs(throttled.throttleTimeMs());
    FetchResponseData next =
        new SessionClient(connect("app")).session(first.sessionId(), first.epoch()).fetch();
    assertThat(SessionClient.indexes(next)).containsExactly(1);
    assertThat(Batches.offsets(SessionClient.partitions(next).get(0))).containsExactly(0L);
  }

  @Test
  void a_backlog_leaves_half_of_the_quota_to_the_consumers_that_are_current() throws IOException {
    DataClient writer = new DataClient(connect("writer"));
    writer.produce(topic, 0, Batches.sized(1, 500_000));
    writer.produce(topic, 1, Batches.sized(1, 2_000));
    writer.produce(topic, 1, Batches.sized(1, 2_000));
    set("user=*", "consumer_byte_rate", 10_000.0);
    assertThat(throttleOfFetch(0, 0, 1)).isZero();

    int debtMs = throttleOfFetch(1, 0, 1);
    assertThat(debtMs).as("a small fetch that leaves records behind").isPositive();
    assertThat(throttleOfFetch(1, 1, 10_000)).isZero();
    assertThat(throttleOfFetch(1, 1, 10_000)).isZero();
    assertThat(throttleOfFetch(1, 1, 10_000)).as("all bytes count").isGreaterThan(debtMs + 400);
    clock.advanceMs(500);
    assertThat(throttleOfFetch(1, 1, 10_000)).isZero();
  }

  private int throttleOfFetch(int partition, long offset, int maxBytes) throws IOException {
    DataClient reader = new DataClient(connect("app")).limits(maxBytes, maxBytes);
    FetchResponse response =
        reader.wire().call(reader.fetchRequest(topic, partition, offset), FetchResponse.class);
    assertThat(SessionClient.partitions(response.data()))
        .flatExtracting(Batches::offsets)
        .isEqualTo(response.throttleTimeMs() == 0 ? List.of(offset) : List.of());
    return response.throttleTimeMs();
  }

  @Test
  void a_consumer_without_a_session_gets_all_its_partitions_under_a_quota() throws IOException {
    DataClient reader = new DataClient(connect("app"));
    reader.produce(topic, 0, Batches.sized(1, 20_000));
    reader.produce(topic, 1, Batches.sized(1, 20_000));
    set("user=*", "consumer_byte_rate", 1_000.0);
    List<Integer> served = new ArrayList<>();
    for (int round = 0; round < 20; round++, clock.advanceMs(30_000)) {
      reader.fetch(reader.fetchTopic(topic, List.of(reader.at(0, 0), reader.at(1, 0)))).stream()
          .filter(partition -> !Batches.records(partition).isEmpty())
          .forEach(partition -> served.add(partition.partitionIndex()));
    }
    assertThat(served).hasSize(20).contains(0, 1);
  }

  @Test
  void any_api_is_throttled_for_request_time() throws IOException {
    set("user=*", "request_percentage", 1e-9);
    AbstractRequest request = new MetadataRequest.Builder(List.of("t"), false).build();
    assertThat(connect("app").call(request).throttleTimeMs()).isEqualTo(1_000);
  }

  @Test
  void new_versions_are_rejected_over_the_mutation_quota_and_old_ones_are_delayed()
      throws IOException {
    set("client-id=app", "controller_mutation_rate", 0.1); // A burst is 1.1 partitions.
    CreateTopicsResponseData strict = create(7, "a", "b", "c");
    assertThat(strict.topics())
        .extracting(result -> Errors.forCode(result.errorCode()))
        .containsExactly(Errors.NONE, Errors.NONE, Errors.THROTTLING_QUOTA_EXCEEDED);
    assertThat(strict.throttleTimeMs()).isEqualTo(9_000);
    assertThat(broker.topics().find("c")).isEmpty();

    for (AbstractRequest request : List.of(grow(3), delete(5))) {
      AbstractResponse response = connect("app").call(request);
      assertThat(response.errorCounts()).containsOnlyKeys(Errors.THROTTLING_QUOTA_EXCEEDED);
      assertThat(response.throttleTimeMs()).isEqualTo(9_000);
    }
    AbstractResponse metadata =
        connect("app").call(new MetadataRequest.Builder(List.of("c"), true).build());
    assertThat(metadata.errorCounts()).containsOnlyKeys(Errors.UNKNOWN_TOPIC_OR_PARTITION);

    assertThat(create(5, "c").throttleTimeMs()).isEqualTo(19_000);
    assertThat(connect("app").call(grow(2)).throttleTimeMs()).isEqualTo(39_000);
    assertThat(connect("app").call(delete(4)).throttleTimeMs()).isEqualTo(79_000);
    assertThat(broker.topics().all()).extracting(Topic::name).containsOnly("a", "b", "c");

    clock.advanceMs(79_000);
    assertThat(create(7, "d").topics().find("d").errorCode()).isZero();
  }

  @Test
  void a_dynamic_limit_per_address_closes_new_connections_and_keeps_old_ones() throws IOException {
    RawClient admin = connect("admin");
    assertThat(alter(admin, "max.connections.per.ip.overrides", "127.0.0.1:0"))
        .isEqualTo(Errors.NONE);
    assertThat(connect("app").isClosedByBroker()).isTrue();
    assertThat(alter(admin, "max.connections.per.ip.overrides", "127.0.0.1:2"))
        .isEqualTo(Errors.NONE);
    assertServed(connect("app"));
    assertThat(connect("app").isClosedByBroker()).isTrue();
  }

  @Test
  void a_deny_list_may_have_thousands_of_addresses() throws IOException {
    StringBuilder list = new StringBuilder("127.0.0.1:0");
    for (int host = 0; host < 2_000; host++) {
      list.append(",127.1.").append(host / 100).append('.').append(host % 100).append(":0");
    }
    assertThat(alter(connect("admin"), "max.connections.per.ip.overrides", list.toString()))
        .isEqualTo(Errors.NONE);
    assertThat(connect("app").isClosedByBroker()).isTrue();
  }

  @Test
  void a_waiting_connection_is_served_when_the_limit_rises_or_another_closes() throws IOException {
    RawClient admin = connect("admin");
    alter(admin, "listener.name.plaintext.max.connections", "1");
    RawClient second = connect("app");
    second.send(produce(1, 1));
    RawClient third = connect("app");
    third.send(produce(1, 1));
    DataClient reader = new DataClient(admin);
    for (int round = 0; round < 5; round++) {
      assertThat(reader.listOffsets(topic, 0, -1).offset()).isZero();
    }
    alter(admin, "listener.name.plaintext.max.connections", "2");
    second.receive();
    assertThat(reader.listOffsets(topic, 0, -1).offset()).isEqualTo(1);
    second.close();
    assertThat(third.receive().errorCounts()).containsOnlyKeys(Errors.NONE);
  }

  @Test
  void a_listener_over_its_connection_rate_accepts_again() throws IOException {
    alter(connect("admin"), "max.connection.creation.rate", "5");
    for (int connection = 0; connection < 57; connection++) {
      assertServed(connect("app")); // The 56th exceeds the burst and pauses the listener.
    }
  }

  @Test
  void an_address_over_its_connection_rate_is_disconnected() throws IOException {
    set("ip=127.0.0.1", "connection_creation_rate", 1.0);
    for (int burst = 0; burst < 11; burst++) {
      assertServed(connect("app"));
    }
    clock.advanceMs(990);
    assertThat(connect("app").isClosedByBroker()).isTrue();
    clock.advanceMs(10);
    assertServed(connect("app"));
  }

  @ParameterizedTest
  @CsvSource({
    "max.connections.per.ip, 0",
    "max.connections, 0",
    "listener.name.plaintext.max.connections, 0",
    "max.connections.per.ip.overrides, [::zz]:0",
  })
  void a_limit_that_locks_everybody_out_or_names_no_host_is_rejected(String name, String value)
      throws IOException {
    assertThat(alter(connect("admin"), name, value)).isEqualTo(Errors.INVALID_REQUEST);
    assertThatThrownBy(() -> BrokerSettings.of(Map.of(name, value)))
        .isInstanceOf(InvalidSettingException.class)
        .hasMessageContaining(name);
  }

  @Test
  void a_quota_callback_stops_startup() {
    assertThatThrownBy(() -> BrokerSettings.of(Map.of("client.quota.callback.class", "a.Callback")))
        .isInstanceOf(InvalidSettingException.class)
        .hasMessageContaining("client.quota.callback.class");
  }

  private RawClient connect(String clientId) throws IOException {
    RawClient client = broker.connect().as(clientId);
    clients.add(client);
    return client;
  }

  private static void assertServed(RawClient client) throws IOException {
    assertThat(
            client
                .call(new ApiVersionsRequest(new ApiVersionsRequestData(), (short) 0))
                .errorCounts())
        .containsOnlyKeys(Errors.NONE);
  }

  private void set(String entity, String quota, Double rate) {
    QuotaEdit edit =
        new QuotaEdit(QuotaImages.entity(entity), Collections.singletonMap(quota, rate));
    TestBroker.await(broker.controller().alterQuotas(List.of(edit), Controller.Mode.APPLY));
  }

  private Errors alter(RawClient client, String name, String value) throws IOException {
    ConfigResource resource = broker.topics().configs().thisBroker();
    AlterConfigOp op = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    AbstractRequest request =
        new IncrementalAlterConfigsRequest.Builder(
                List.of(resource), Map.of(resource, List.of(op)), false)
            .build();
    return client.call(request).errorCounts().keySet().iterator().next();
  }

  private ProduceRequest produce(int acks, int valueBytes) {
    return new DataClient(null).acks(acks).produceRequest(topic, 0, Batches.sized(1, valueBytes));
  }

  private CreateTopicsResponseData create(int version, String... names) throws IOException {
    CreateTopicsRequestData data = new CreateTopicsRequestData();
    for (String name : names) {
      data.topics()
          .add(
              new CreateTopicsRequestData.CreatableTopic()
                  .setName(name)
                  .setNumPartitions(1)
                  .setReplicationFactor((short) 1));
    }
    AbstractRequest request = DataClient.parsed(ApiKeys.CREATE_TOPICS, data, (short) version);
    return connect("app").call(request, CreateTopicsResponse.class).data();
  }

  private static AbstractRequest grow(int version) {
    CreatePartitionsRequestData data = new CreatePartitionsRequestData();
    data.topics()
        .add(
            new CreatePartitionsRequestData.CreatePartitionsTopic()
                .setName("t")
                .setCount(4)
                .setAssignments(null));
    return DataClient.parsed(ApiKeys.CREATE_PARTITIONS, data, (short) version);
  }

  private static AbstractRequest delete(int version) {
    DeleteTopicsRequestData data = new DeleteTopicsRequestData().setTopicNames(List.of("t"));
    return DataClient.parsed(ApiKeys.DELETE_TOPICS, data, (short) version);
  }
}
