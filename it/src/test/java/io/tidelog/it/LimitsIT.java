package io.tidelog.it;

import static io.tidelog.it.LimitClient.batch;
import static io.tidelog.it.LimitClient.fetch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.testkit.Loopback;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.BindException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.InitProducerIdResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * One broker process with a small heap and few file descriptors, and with a limit of its own for
 * each kind of state. Each test fills one limit and leaves it full, so in the end all are full at
 * once. {@link FullPoolIT} has the default limits.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("long")
class LimitsIT {
  private static final int HEAP_MIB = 48;
  private static final int WIDE = 200;
  private static final int MAX_SEGMENTS = 1_500;
  private static final Map<String, Integer> LIMITS =
      Map.of(
          "partitions",
          1_350,
          "metadata.bytes",
          2_300_000,
          "producer.states",
          13_500,
          "groups",
          1_350,
          "group.member.bytes",
          2_770_000,
          "committed.offset.bytes",
          2_770_000,
          "transactional.ids",
          1_350,
          "transaction.partitions",
          6_750,
          "fetch.session.partitions",
          3_380);
  private static final int MAX_ATTEMPTS = 20_000;

  private Path directory;
  private Process broker;
  private int port;
  private LimitClient client;
  private LimitClient bystander;
  private int bystanderSequence;

  @BeforeAll
  void startAndPrepare(@TempDir Path temporary) throws Exception {
    directory = temporary;
    start();
    assertThat(client.create("wide", WIDE)).isEqualTo(Errors.NONE);
    assertThat(client.create("bystander", 1, "tidelog.durability", "fsync")).isEqualTo(Errors.NONE);
    assertThat(client.create("rolling", 1, "segment.ms", "1")).isEqualTo(Errors.NONE);
    assertThat(client.create("large", 1, "max.message.bytes", "99999999")).isEqualTo(Errors.NONE);
    another_client_goes_on(); // A connection that has sent nothing is the first to be closed.
  }

  private void start() throws Exception {
    List<String> command =
        new ArrayList<>(List.of("bash", "-c", "ulimit -n 1024 && exec \"$@\"", "bash"));
    command.add(PackageTree.PROJECT.resolve("tidelog").toString());
    command.addAll(List.of("serve", "--data", directory.resolve("data").toString()));
    command.addAll(List.of("--listen", "127.0.0.1:0", "--set", "socket.listen.backlog.size=2000"));
    command.addAll(List.of("--set", "tidelog.durability=page-cache"));
    command.addAll(List.of("--set", "group.initial.rebalance.delay.ms=0"));
    command.addAll(List.of("--set", "tidelog.max.request.decompressed.bytes=" + (4 << 20)));
    command.addAll(List.of("--set", "tidelog.max.segments=" + MAX_SEGMENTS));
    LIMITS.forEach(
        (name, max) -> command.addAll(List.of("--set", "tidelog.max." + name + "=" + max)));
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectError(directory.resolve("log").toFile());
    builder.environment().put("TIDELOG_HEAP", HEAP_MIB + "m");
    builder.environment().put("TIDELOG_JAVA_OPTS", "-XX:+UseSerialGC -XX:TieredStopAtLevel=1");
    builder.environment().put("TIDELOG_CLASS_ARCHIVES", "use");
    broker = builder.start();
    String ready =
        new BufferedReader(new InputStreamReader(broker.getInputStream(), StandardCharsets.UTF_8))
            .readLine();
    assertThat(ready).as(log()).startsWith("Tidelog is ready at ");
    port = Integer.parseInt(ready.replaceFirst(".*?127\\.0\\.0\\.1:(\\d+).*", "$1"));
    client = new LimitClient(port);
    bystander = new LimitClient(port);
    for (int type = 0; type < 2; type++) {
      ApiMessage find = new FindCoordinatorRequestData().setKey("any").setKeyType((byte) type);
      await().until(() -> client.error(find, 3) == Errors.NONE);
    }
  }

  @AfterEach
  void another_client_goes_on() throws IOException {
    assertThat(broker.isAlive()).as(log()).isTrue();
    assertThat(bystander.produce("bystander", 1, batch(1, bystanderSequence++)).errorCode())
        .isZero();
    assertThat(bystander.commit("bystander", 1, "")).isEqualTo(Errors.NONE);
  }

  @AfterAll
  void stop() throws Exception {
    broker.destroyForcibly().waitFor();
    client.close();
    bystander.close();
  }

  private String log() throws IOException {
    return Files.readString(directory.resolve("log"));
  }

  /** A number of the startup line. */
  private int budget(String what) throws IOException {
    Matcher line = Pattern.compile("Budgets: .*?(\\d+) " + what).matcher(log());
    assertThat(line.find()).isTrue();
    return Integer.parseInt(line.group(1));
  }

  private interface Attempt {
    Errors number(int n) throws IOException;
  }

  /** Repeats an attempt until it is rejected, and returns how many were accepted. */
  private int fill(String setting, Errors expected, Attempt attempt) throws IOException {
    for (int n = 0; n < MAX_ATTEMPTS; n++) {
      Errors error = attempt.number(n);
      if (error != Errors.NONE) {
        assertThat(error).isEqualTo(expected);
        assertThat(log()).contains("would exceed " + setting + " (");
        return n;
      }
    }
    throw new AssertionError(setting + " rejected nothing");
  }

  @Test
  @Order(1)
  void a_crowd_of_connections_leaves_descriptors_for_the_logs() throws Exception {
    List<Socket> crowd = new ArrayList<>();
    try {
      for (int i = 0; i < 1100; i++) {
        crowd.add(new Socket(InetAddress.getLoopbackAddress(), port));
      }
      await().until(() -> log().contains("connections that the file descriptors allow"));
      assertThat(client.create("during", 1, "flush.messages", "1")).isEqualTo(Errors.NONE);
      assertThat(client.produce("during", 1, batch(-1, -1)).errorCode()).isZero();
      another_client_goes_on();
    } finally {
      for (Socket socket : crowd) {
        socket.close();
      }
    }
    try (LimitClient later = new LimitClient(port)) {
      assertThat(later.produce("during", 1, batch(-1, -1)).errorCode()).isZero();
    }
    assertThat(log()).doesNotContain("Too many open files");
  }

  @Test
  @Order(2)
  void partitions() throws IOException {
    int max = budget("partitions");
    assertThat(client.create("huge", max)).isEqualTo(Errors.POLICY_VIOLATION);
    assertThat(directory.resolve("data/huge-0")).doesNotExist();
    int existing = WIDE + 4 + 2 * 50;
    assertThat(client.create("rest", max - existing)).isEqualTo(Errors.NONE);
    assertThat(client.create("one-more", 1)).isEqualTo(Errors.POLICY_VIOLATION);

    CreatePartitionsRequestData grow = new CreatePartitionsRequestData();
    grow.topics()
        .add(new CreatePartitionsTopic().setName("wide").setCount(WIDE + 1).setAssignments(null));
    assertThat(client.error(grow, 3)).isEqualTo(Errors.POLICY_VIOLATION);
    MetadataRequestData automatic = new MetadataRequestData().setAllowAutoTopicCreation(true);
    automatic.topics().add(new MetadataRequestData.MetadataRequestTopic().setName("automatic"));
    assertThat(client.error(automatic, 9)).isEqualTo(Errors.POLICY_VIOLATION);
    assertThat(log()).contains("would exceed tidelog.max.partitions (" + max + ")");
  }

  @Test
  @Order(3)
  void configs() throws IOException {
    fill(
        "tidelog.max.metadata.bytes",
        Errors.POLICY_VIOLATION,
        n -> client.configure("" + n, 30_000));
  }

  @Test
  @Order(4)
  void transactional_ids_and_their_partitions() throws IOException {
    List<InitProducerIdResponse> granted = new ArrayList<>();
    int ids =
        fill(
            "tidelog.max.transactional.ids",
            Errors.POLICY_VIOLATION,
            n -> {
              granted.add(client.init("id-" + n));
              return granted.get(n).error();
            });
    assertThat(ids).isEqualTo(budget("transactional ids"));
    assertThat(client.init("id-" + (ids - 1)).error()).as("a known id").isEqualTo(Errors.NONE);

    fill(
        "tidelog.max.transaction.partitions",
        Errors.POLICY_VIOLATION,
        n -> client.addPartitions("id-" + n, granted.get(n), WIDE));
  }

  @Test
  @Order(5)
  void producer_states() throws IOException {
    int producers =
        fill(
            "tidelog.max.producer.states",
            Errors.POLICY_VIOLATION,
            n -> {
              // The second batch gives the state its full size.
              client.produce("wide", WIDE, batch(1_000_000 + n, 0));
              return Errors.forCode(
                  client.produce("wide", WIDE, batch(1_000_000 + n, 1)).errorCode());
            });
    assertThat(producers).isEqualTo((budget("producer states") - 1) / WIDE);
    assertRetryIsDeduplicated();
  }

  private void assertRetryIsDeduplicated() throws IOException {
    PartitionProduceResponse retry = client.produce("wide", 1, batch(1_000_000, 1));
    assertThat(retry.errorCode()).isZero();
    assertThat(retry.baseOffset()).isEqualTo(1);
  }

  @Test
  @Order(6)
  void groups_and_their_offsets() throws IOException {
    int groups =
        fill("tidelog.max.groups", Errors.POLICY_VIOLATION, n -> client.commit("g" + n, 1, ""));
    assertThat(groups).isEqualTo(budget("groups") - 1);
    assertThat(client.join("new", 10)).isEqualTo(Errors.POLICY_VIOLATION);
    assertThat(client.error(new DeleteGroupsRequestData().setGroupsNames(List.of("g0")), 2))
        .isEqualTo(Errors.NONE);
    assertThat(client.commit("g0", 1, "")).as("a deletion makes room").isEqualTo(Errors.NONE);

    fill(
        "tidelog.max.committed.offset.bytes",
        Errors.POLICY_VIOLATION,
        n -> client.commit("g" + n, WIDE, ""));
    assertThat(client.commit("g0", WIDE, "")).as("known offsets").isEqualTo(Errors.NONE);
    assertThat(client.commit("g0", WIDE, "x".repeat(4_000))).isEqualTo(Errors.POLICY_VIOLATION);
  }

  @Test
  @Order(7)
  void group_members() throws IOException {
    assertThat(client.join("g1", 1_200_000)).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED);
    for (int n = 0; n < 15; n++) {
      assertThat(client.join("g" + n, 100_000)).isEqualTo(Errors.NONE);
    }
    List<String> topics = IntStream.range(0, 500).mapToObj(i -> "topic-" + i).toList();
    fill(
        "tidelog.max.group.member.bytes",
        Errors.GROUP_MAX_SIZE_REACHED,
        n -> client.subscribe("g" + (100 + n), topics));
    assertThat(client.join("g99", 100_000)).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED);
  }

  @Test
  @Order(8)
  void fetch_sessions() throws IOException {
    List<Integer> ids = new ArrayList<>();
    int slots =
        fill(
            "max.incremental.fetch.session.cache.slots",
            Errors.FETCH_SESSION_ID_NOT_FOUND,
            n -> {
              FetchResponse response =
                  (FetchResponse) client.call(fetch("rest", 1, 0).setSessionEpoch(0), 11);
              assertThat(response.errorCounts()).containsOnlyKeys(Errors.NONE);
              ids.add(response.sessionId());
              return response.sessionId() == 0 ? Errors.FETCH_SESSION_ID_NOT_FOUND : Errors.NONE;
            });
    assertThat(slots).isEqualTo(1_000);
    // Closing some sessions leaves slots for the large ones.
    for (int id : ids.subList(0, 10)) {
      assertThat(client.error(fetch("rest", 1, 0).setSessionId(id).setSessionEpoch(-1), 11))
          .isEqualTo(Errors.NONE);
    }

    fill(
        "tidelog.max.fetch.session.partitions",
        Errors.FETCH_SESSION_ID_NOT_FOUND,
        n -> {
          FetchResponse response =
              (FetchResponse) client.call(fetch("rest", 1_000, 0).setSessionEpoch(0), 11);
          assertThat(response.errorCounts()).containsOnlyKeys(Errors.NONE);
          return response.sessionId() == 0 ? Errors.FETCH_SESSION_ID_NOT_FOUND : Errors.NONE;
        });
  }

  @Test
  @Order(9)
  void a_request_with_too_many_elements_is_not_decoded() throws IOException {
    try (LimitClient greedy = new LimitClient(port)) {
      assertThatThrownBy(() -> greedy.call(fetch("rest", 500_000, 0), 11))
          .isInstanceOf(IOException.class);
    }
    assertThat(log()).contains("would exceed tidelog.max.request.elements");
  }

  @Test
  @Order(10)
  void large_fetches_that_wait_leave_memory_for_other_requests() throws Exception {
    List<LimitClient> waiting = new ArrayList<>();
    try {
      for (int i = 0; i < 30; i++) {
        waiting.add(new LimitClient(port));
        waiting.get(i).wire.send(fetch("rest", 1_000, 600_000), 11);
      }
      await()
          .until(() -> log().contains("would exceed half of tidelog.max.connection.memory.bytes"));
      another_client_goes_on();
      await()
          .ignoreExceptions()
          .untilAsserted(() -> {
            try (LimitClient later = new LimitClient(port)) {
              assertThat(later.error(fetch("rest", 1_000, 0), 11)).isEqualTo(Errors.NONE);
            }
          });
    } finally {
      for (LimitClient one : waiting) {
        one.close();
      }
    }
  }

  @Test
  @Order(11)
  void a_record_that_decompresses_to_too_much_is_rejected_with_its_limit() throws IOException {
    byte[] value = new byte[HEAP_MIB << 18];
    PartitionProduceResponse response =
        client.produce(
            "large",
            1,
            MemoryRecords.withRecords(Compression.lz4().build(), new SimpleRecord(value)));
    assertThat(response.errorCode()).isEqualTo(Errors.INVALID_RECORD.code());
    assertThat(response.errorMessage()).contains("max.decompressed.message.bytes", "TIDELOG_HEAP");
    assertThat(log()).contains(response.errorMessage());
  }

  @Test
  @Order(12)
  void a_request_that_decompresses_to_too_much_is_rejected() throws IOException {
    MemoryRecords batch =
        MemoryRecords.withRecords(Compression.lz4().build(), new SimpleRecord(new byte[500_000]));
    assertThat(client.produce("wide", 8, batch).errorCode()).isZero();
    assertThat(client.produce("wide", 9, batch).errorCode())
        .isEqualTo(Errors.MESSAGE_TOO_LARGE.code());
    assertThat(log()).contains("would exceed tidelog.max.request.decompressed.bytes");
  }

  @Test
  @Order(13)
  void a_small_request_cannot_ask_for_a_huge_response() throws IOException {
    DescribeConfigsResource thisBroker =
        new DescribeConfigsResource().setResourceType((byte) 4).setResourceName("1");
    DescribeConfigsRequestData request = new DescribeConfigsRequestData();
    assertThat(client.error(request.setResources(Collections.nCopies(2_000, thisBroker)), 4))
        .isEqualTo(Errors.POLICY_VIOLATION);
    assertThat(client.error(request.setResources(List.of(thisBroker)), 4)).isEqualTo(Errors.NONE);
  }

  @Test
  @Order(14)
  void segments_stop_rolling_and_no_record_is_rejected() throws IOException {
    int room = MAX_SEGMENTS - budget("partitions");
    for (int n = 0; n < room + 50; n++) {
      MemoryRecords batch =
          MemoryRecords.withRecords(
              Compression.NONE,
              new SimpleRecord(System.currentTimeMillis() + 10L * n, new byte[1]));
      assertThat(client.produce("rolling", 1, batch).baseOffset()).isEqualTo(n);
    }
    assertThat(directory.resolve("data/rolling-0").toFile().list())
        .filteredOn(name -> name.endsWith(".log"))
        .hasSize(1 + room);
    assertThat(log()).contains("would exceed tidelog.max.segments (" + MAX_SEGMENTS + ")");
  }

  /** Eight further addresses take nine tenths of each reserve. */
  @Test
  @Order(15)
  void the_reserves_for_other_clients_fit_in_the_heap_too() throws IOException {
    assumeTrue(Loopback.hasAllAddresses(), Loopback.MISSING);
    for (int host = 2; host < 10; host++) {
      try (LimitClient other = new LimitClient(port, InetAddress.getByName("127.0.0." + host))) {
        String name = "other-" + host + "-";
        long producerId = 2_000_000L * host;
        assertThat(borrow(n -> other.commit(name + n, 1, ""))).as("groups").isPositive();
        borrow(n -> other.commit(name + 0, n + 1, ""));
        // This version responds at once, without a rebalance.
        assertThat(borrow(n -> other.join(name + 0, 2_000, 5))).as("members").isPositive();
        assertThat(borrow(n -> other.init(name + n).error())).as("ids").isPositive();
        Attempt produce =
            n -> {
              other.produce("wide", 10, batch(producerId + n, 0));
              return Errors.forCode(
                  other.produce("wide", 10, batch(producerId + n, 1)).errorCode());
            };
        assertThat(borrow(produce)).as("producers").isPositive();
      } catch (BindException e) {
        Assumptions.abort("This machine has only one loopback address");
      }
    }
  }

  /** Like {@link #fill}, for a limit whose rejections are held back from the log. */
  private static int borrow(Attempt attempt) throws IOException {
    for (int n = 0; n < WIDE; n++) {
      Errors error = attempt.number(n);
      if (error != Errors.NONE) {
        assertThat(error).isIn(Errors.POLICY_VIOLATION, Errors.GROUP_MAX_SIZE_REACHED);
        return n;
      }
    }
    return WIDE;
  }

  @Test
  @Order(16)
  void after_a_kill_the_full_broker_starts_again_with_everything_and_the_same_limits()
      throws Exception {
    stop();
    start();
    await().atMost(Duration.ofMinutes(1)).until(() -> client.commit("g1000", 1, "") == Errors.NONE);
    assertRetryIsDeduplicated();
    assertThat(client.create("one-more", 1)).isEqualTo(Errors.POLICY_VIOLATION);
    // The logs do not name the holders, so the client gets one share of each reserve.
    assertThat(borrow(n -> Errors.forCode(client.produce("wide", 10, batch(7 + n, 0)).errorCode())))
        .isBetween(1, budget("producer states") / 32 / 10);
    assertThat(borrow(n -> client.commit("new-" + n, 1, "")))
        .isBetween(1, budget("groups") / 32 + 1);
    assertThat(borrow(n -> client.init("new-" + n).error()))
        .isBetween(1, budget("transactional ids") / 32 + 1);
  }
}
