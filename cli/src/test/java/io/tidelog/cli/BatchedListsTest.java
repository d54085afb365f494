package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.testkit.kafka.RawClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands send neither a request for each item, nor one request for all items. */
class BatchedListsTest {
  /** Two batches of groups, transactional ids and partitions. */
  private static final int ITEMS = 260;

  private static final int TOPICS = 200;
  private static final int ACTIVE_GROUPS = 5;
  private static Broker broker;

  private record Run(List<String> lines, Map<ApiKeys, Long> requests) {}

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    broker =
        Broker.start(
            BrokerSettings.embedded(data)
                .with("group.coordinator.append.linger.ms", "0")
                .with("group.consumer.max.session.timeout.ms", "600000")
                .with("group.consumer.session.timeout.ms", "600000")
                .with("offsets.topic.num.partitions", "1")
                .with("transaction.state.log.num.partitions", "1"));
    List<String> ids = IntStream.range(0, ITEMS).mapToObj(i -> "id-" + i).toList();
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.port()))) {
      admin.createTopics(List.of(new NewTopic("orders", ITEMS, (short) 1))).all().get();
      admin
          .createTopics(IntStream.range(1, TOPICS).mapToObj(BatchedListsTest::topic).toList())
          .all()
          .get();
      var offsets = Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0));
      for (String id : ids) {
        admin.alterConsumerGroupOffsets(id, offsets).all().get();
        admin.fenceProducers(List.of(id)).all().get();
      }
    }
    for (String id : ids.subList(0, ACTIVE_GROUPS)) {
      var join =
          new ConsumerGroupHeartbeatRequestData()
              .setGroupId(id)
              .setMemberId("member")
              .setRebalanceTimeoutMs(60_000)
              .setTopicPartitions(List.of())
              .setSubscribedTopicNames(List.of("orders"));
      RawClient.callOnce(broker.port(), new ConsumerGroupHeartbeatRequest(join, (short) 1));
    }
  }

  private static NewTopic topic(int number) {
    return new NewTopic("topic-" + number, 1, (short) 1)
        .configs(Map.of("retention.ms", number + "000000"));
  }

  @AfterAll
  static void stop() throws Exception {
    broker.close();
  }

  private static Run run(String command) {
    Map<ApiKeys, Long> before = requests();
    CommandRun run = CommandRun.of((command + " -b 127.0.0.1:" + broker.port()).split(" ", -1));
    assertThat(run.exitCode()).as(run.err()).isZero();
    Map<ApiKeys, Long> sent = requests();
    sent.replaceAll((api, count) -> count - before.getOrDefault(api, 0L));
    sent.values().removeIf(count -> count == 0);
    return new Run(run.lines(), sent);
  }

  private static Map<ApiKeys, Long> requests() {
    Map<ApiKeys, Long> counts = new EnumMap<>(ApiKeys.class);
    for (var stats : broker.internals().components().monitor().apis()) {
      counts.put(stats.api(), stats.latency().count());
    }
    return counts;
  }

  @ParameterizedTest
  @ValueSource(strings = {"groups list", "groups describe"})
  void groups_are_read_in_batches_and_empty_groups_are_not_described(String command) {
    Run run = run(command);

    assertThat(run.lines())
        .filteredOn(line -> line.contains("members=1 lag=0"))
        .hasSize(ACTIVE_GROUPS);
    assertThat(run.lines())
        .filteredOn(line -> line.contains("members=0 lag=0"))
        .hasSize(ITEMS - ACTIVE_GROUPS);
    assertThat(run.requests())
        .containsEntry(ApiKeys.CONSUMER_GROUP_DESCRIBE, 1L)
        .containsEntry(ApiKeys.OFFSET_FETCH, 2L)
        .containsEntry(ApiKeys.LIST_OFFSETS, command.endsWith("list") ? 1L : 2L)
        .doesNotContainKey(ApiKeys.DESCRIBE_GROUPS);
  }

  @Test
  void two_hundred_topics_are_described_with_at_most_fifty_requests() {
    byte[] lines = "a\nb\n".getBytes(StandardCharsets.UTF_8);
    CommandRun.withInput(lines, "produce", "topic-7", "-b", "127.0.0.1:" + broker.port());

    Run run = run("topics describe");

    assertThat(run.requests().values().stream().mapToLong(count -> count).sum())
        .as("%s", run.requests())
        .isLessThanOrEqualTo(50);
    assertThat(run.lines()).filteredOn(line -> line.startsWith("topic ")).hasSize(TOPICS);
    assertThat(run.lines())
        .filteredOn(line -> line.contains("nextOffset=2"))
        .singleElement()
        .asString()
        .contains("topic=topic-7 ");
    assertThat(run.lines())
        .filteredOn(line -> line.contains("retention.ms"))
        .hasSize(TOPICS - 1)
        .allMatch(line -> line.matches(".*topic=topic-(\\d+) .*value=(?:\\1)000000"));
  }

  @Test
  void a_missing_topic_among_others_fails_unless_it_may_be_skipped() {
    String command = "topics describe topic-1 topic-1x topic-2";
    CommandRun failed = CommandRun.of((command + " -b 127.0.0.1:" + broker.port()).split(" ", -1));

    assertThat(failed.exitCode()).isEqualTo(1);
    assertThat(failed.err()).contains("topic topic-1x does not exist");
    assertThat(run(command + " --if-exists").lines())
        .filteredOn(line -> line.startsWith("topic "))
        .hasSize(2);
  }

  @Test
  void transactional_ids_and_producers_are_described_in_batches() {
    Run run = run("transactions list");

    assertThat(run.lines()).hasSize(ITEMS);
    assertThat(run.requests())
        .containsEntry(ApiKeys.DESCRIBE_TRANSACTIONS, 2L)
        .containsEntry(ApiKeys.DESCRIBE_PRODUCERS, 2L);
  }

  @Test
  void listing_open_transactions_describes_no_idle_id() {
    assertThat(run("transactions list --open").requests())
        .doesNotContainKey(ApiKeys.DESCRIBE_TRANSACTIONS);
  }
}
