package io.tidelog.broker;

import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replica.Topic;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.testkit.kafka.RawClient;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.InitializeShareGroupStateRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A power cut takes the last five of ten records that groups have read, and others get their
 * offsets.
 */
class ReusedOffsetsTest {
  private static final TopicPartition JOBS = new TopicPartition("jobs", 0);

  @TempDir Path directory;
  private TestBroker broker;
  private Topic topic;
  private long bytesOfFive;

  private void start() throws IOException {
    broker =
        TestBroker.start(
                BrokerSettings.embedded(directory)
                    .with("offsets.topic.num.partitions", "1")
                    .with("share.coordinator.state.topic.num.partitions", "1"))
            .harmed();
    topic = broker.topics().find("jobs").orElse(null);
  }

  @BeforeEach
  void tenRecords() throws IOException {
    start();
    topic = broker.create("jobs");
    produce("old", 5);
    bytesOfFive = broker.log(topic, 0).sizeBytes();
    produce("old", 5);
  }

  @AfterEach
  void stop() throws IOException {
    broker.close();
  }

  private void restart() throws IOException {
    stop();
    start();
  }

  private void produce(String value, int count) throws IOException {
    try (DataClient client = broker.dataClient()) {
      for (int i = 0; i < count; i++) {
        client.produce(topic, 0, Batches.of(value));
      }
    }
  }

  private void crash(long keptBytes) throws IOException {
    stop();
    Path segment = directory.resolve("jobs-0/00000000000000000000.log");
    try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
      file.truncate(keptBytes);
    }
    Files.delete(directory.resolve(".kafka_cleanshutdown"));
    for (String name : List.of("recovery-point", "replication")) {
      Files.writeString(directory.resolve(name + "-offset-checkpoint"), "0\n0\n");
    }
    start();
  }

  /** What the group coordinator does when a group subscribes, or its offsets are altered. */
  private void startAt(long offset) throws IOException {
    var partition =
        new InitializeShareGroupStateRequestData.PartitionData()
            .setStateEpoch(1)
            .setStartOffset(offset);
    var states =
        new InitializeShareGroupStateRequestData.InitializeStateData()
            .setTopicId(topic.id())
            .setPartitions(List.of(partition));
    var data =
        new InitializeShareGroupStateRequestData().setGroupId("workers").setTopics(List.of(states));
    try (RawClient wire = broker.connect()) {
      while (!wire.call(new InitializeShareGroupStateRequest(data, (short) 0))
          .errorCounts()
          .containsKey(Errors.NONE)) {
        Thread.onSpinWait(); // The coordinator is still loading.
      }
    }
  }

  /** Fetches once, accepts the given ranges of first and last offsets, and returns what it got. */
  private List<String> work(long... accepted) throws IOException {
    try (ShareMember member = new ShareMember(broker.connect(), "workers", "one", topic)) {
      List<String> acquired = ShareMember.acquired(member.fetch());
      for (int i = 0; i < accepted.length; i += 2) {
        member.acknowledging(accepted[i], accepted[i + 1], ACCEPT);
        assertThat(ShareMember.first(member.commit()).acknowledgeErrorCode()).isZero();
      }
      return acquired.stream().map(range -> range.substring(0, range.indexOf('#'))).toList();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_share_group_gets_all_new_records(boolean restartsFirst) throws IOException {
    startAt(0);
    assertThat(work(0, 7, 8, 9)).containsExactly("0-9");
    crash(bytesOfFive);
    produce("new", 10);
    if (restartsFirst) {
      restart();
    }
    assertThat(work(5, 12)).containsExactly("5-14");

    crash(Long.MAX_VALUE);
    assertThat(work()).containsExactly("13-14");
  }

  @Test
  void a_share_group_keeps_the_state_of_the_records_that_remain() throws IOException {
    startAt(0);
    assertThat(work(1, 9)).containsExactly("0-9");
    crash(bytesOfFive);
    produce("new", 10);

    assertThat(work()).containsExactly("0-0", "5-14");
  }

  @Test
  void a_reset_after_the_crash_stands() throws IOException {
    startAt(0);
    assertThat(work()).containsExactly("0-9");
    crash(bytesOfFive);
    produce("new", 10);
    startAt(12);

    assertThat(work()).containsExactly("12-14");
  }

  @Test
  void state_that_an_earlier_version_may_have_reset_later_is_kept() throws IOException {
    startAt(12); // Such a reset has leader epoch 0, like this one.
    crash(bytesOfFive);
    produce("new", 10);

    assertThat(work()).containsExactly("12-14");
  }

  private KafkaConsumer<String, String> consumer(String group) {
    Map<String, Object> configs =
        Map.of(
            "bootstrap.servers",
            "127.0.0.1:" + broker.broker().port(),
            "group.id",
            group,
            "auto.offset.reset",
            "earliest",
            "enable.auto.commit",
            false,
            "fetch.max.wait.ms",
            10,
            "retry.backoff.ms",
            10);
    var consumer = TestClients.consumer(configs);
    consumer.assign(List.of(JOBS));
    return consumer;
  }

  private static List<Long> readTo(KafkaConsumer<String, String> consumer, long last) {
    List<Long> offsets = new ArrayList<>();
    while (!offsets.contains(last)) {
      consumer.poll(Duration.ofMillis(100)).forEach(record -> offsets.add(record.offset()));
    }
    return offsets;
  }

  @Test
  void a_consumer_that_has_committed_a_leader_epoch_goes_back_by_itself() throws IOException {
    try (var consumer = consumer("readers")) {
      assertThat(readTo(consumer, 9)).hasSize(10);
      consumer.commitSync();
    }
    crash(bytesOfFive);
    produce("new", 10);

    try (var consumer = consumer("readers")) {
      assertThat(readTo(consumer, 14)).startsWith(5L);
    }
    assertThat(LogLosses.of(broker.log(topic, 0)).all()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "3, 10, commit, true",
    "3, 10, abort, false",
    "3, 10, open, true",
    "10, 3, commit, false",
    "10, 3, abort, true",
    "10, 3, open, true"
  })
  void the_offset_of_a_transaction_counts_unless_it_has_aborted(
      long earlier, long inTransaction, String outcome, boolean maySkip) throws IOException {
    try (var consumer = consumer("readers");
        var producer = transactional("copier")) {
      consumer.commitSync(Map.of(JOBS, new OffsetAndMetadata(earlier)));
      producer.sendOffsetsToTransaction(
          Map.of(JOBS, new OffsetAndMetadata(inTransaction)), consumer.groupMetadata());
      switch (outcome) {
        case "commit" -> producer.commitTransaction();
        case "abort" -> producer.abortTransaction();
        default -> producer.close(Duration.ZERO);
      }
      if (!outcome.equals("open")) {
        consumer.committed(Set.of(JOBS)); // Waits for the marker.
      }
    }

    assertThat(reusedAfterCrash())
        .containsExactlyElementsOf(maySkip ? List.of(new OffsetRange(5, 10)) : List.of());
  }

  @Test
  void the_later_offset_counts_even_if_its_transaction_commits_first() throws IOException {
    try (var consumer = consumer("readers");
        var first = transactional("first");
        var second = transactional("second")) {
      var group = consumer.groupMetadata();
      first.sendOffsetsToTransaction(Map.of(JOBS, new OffsetAndMetadata(3)), group);
      second.sendOffsetsToTransaction(Map.of(JOBS, new OffsetAndMetadata(10)), group);
      second.commitTransaction();
      first.commitTransaction();
      assertThat(consumer.committed(Set.of(JOBS)).get(JOBS).offset()).isEqualTo(10);
    }

    assertThat(reusedAfterCrash()).containsExactly(new OffsetRange(5, 10));
  }

  private Producer<?, ?> transactional(String id) {
    var producer =
        TestClients.bytesProducer(
            "127.0.0.1:" + broker.broker().port(), Map.of("transactional.id", id));
    producer.initTransactions();
    producer.beginTransaction();
    return producer;
  }

  private List<OffsetRange> reusedAfterCrash() throws IOException {
    crash(bytesOfFive);
    try (var consumer = consumer("others")) {
      consumer.committed(Set.of(JOBS)); // Loads the coordinator.
    }
    restart();
    return LogLosses.of(broker.log(topic, 0)).reused();
  }

  @Test
  void the_offsets_that_a_commit_without_a_leader_epoch_skips_stay_on_record() throws IOException {
    try (var consumer = consumer("readers")) {
      consumer.commitSync(Map.of(JOBS, new OffsetAndMetadata(10)));
    }
    crash(bytesOfFive);
    produce("new", 10);
    restart();

    try (var consumer = consumer("readers")) {
      assertThat(readTo(consumer, 14)).startsWith(10L);
      consumer.commitSync();
    }
    restart();
    List<OffsetRange> reused = LogLosses.of(broker.log(topic, 0)).reused();
    assertThat(reused).containsExactly(new OffsetRange(5, 10));

    var name = broker.log(topic, 0).topicPartition();
    assertThat(
            TestBroker.await(
                broker.broker().internals().node().healer().giveUp(name, reused.get(0))))
        .isEqualTo(reused);
    restart();
    assertThat(LogLosses.of(broker.log(topic, 0)).all()).isEmpty();
  }
}
