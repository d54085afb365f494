package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.SweepCase.How;
import io.tidelog.broker.SweepCase.Stop;
import io.tidelog.replica.Topic;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A transaction whose last batch is damaged does not get the outcome of the one after it. */
@Timeout(60)
class DamagedTransactionTest {
  private static final String STATES = "__transaction_state-0";

  private final SimDisk disk = new SimDisk(1);

  @FunctionalInterface
  private interface Ending {
    Errors of(TransactionClient producer) throws IOException;
  }

  static Stream<Arguments> all() {
    return Stream.of(Stop.values())
        .flatMap(stop -> Stream.of(Arguments.of(stop, 3), Arguments.of(stop, 13)));
  }

  @ParameterizedTest
  @MethodSource("all")
  void an_abort_marker(Stop stop, int version) throws IOException {
    transact("old", version, producer -> completed(producer.abort(), producer));
    damageEndOf("orders-0", stop);
    assertThat(transact("new", version, producer -> completed(producer.commit(), producer)))
        .containsExactly("new");
  }

  @ParameterizedTest
  @MethodSource("all")
  void a_commit_marker(Stop stop, int version) throws IOException {
    transact("old", version, producer -> completed(producer.commit(), producer));
    damageEndOf("orders-0", stop);
    assertThat(transact("new", version, producer -> completed(producer.abort(), producer)))
        .containsExactly("old");
  }

  @ParameterizedTest
  @MethodSource("all")
  void the_record_that_added_the_partition(Stop stop, int version) throws IOException {
    transact("old", version, producer -> Errors.NONE);
    damageEndOf(STATES, stop);
    assertThat(transact("new", version, producer -> completed(producer.commit(), producer)))
        .containsExactly("new");
  }

  @ParameterizedTest
  @MethodSource("all")
  void the_marker_of_offsets_that_were_aborted(Stop stop, int version) throws IOException {
    commitOffset(0, version, TransactionClient::abort);
    damageEndOf("__consumer_offsets-0", stop);
    assertThat(commitOffset(1, version, TransactionClient::commit))
        .containsEntry("group-0", CoordinatedState.NOTHING)
        .containsEntry("group-1", "7");
  }

  @ParameterizedTest
  @MethodSource("all")
  void the_marker_of_offsets_that_were_committed(Stop stop, int version) throws IOException {
    commitOffset(0, version, TransactionClient::commit);
    damageEndOf("__consumer_offsets-0", stop);
    assertThat(commitOffset(1, version, TransactionClient::abort))
        .containsEntry("group-0", "7")
        .containsEntry("group-1", CoordinatedState.NOTHING);
  }

  @ParameterizedTest
  @MethodSource("all")
  void the_same_after_the_producer_has_started_again(Stop stop, int version) throws IOException {
    commitOffset(0, version, TransactionClient::commit);
    transact("between", version, producer -> completed(producer.commit(), producer));
    damageEndOf("__consumer_offsets-0", stop);
    assertThat(commitOffset(1, version, TransactionClient::abort))
        .containsEntry("group-0", "7")
        .containsEntry("group-1", CoordinatedState.NOTHING);
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 13})
  void all_records_of_the_last_epoch(int version) throws IOException {
    transact("first", version, producer -> completed(producer.commit(), producer));
    Path log = SimBroker.DIRECTORY.resolve(STATES).resolve("00000000000000000000.log");
    int kept = (int) disk.sizeBytes(log);
    transact("old", version, producer -> Errors.NONE);
    new SweepCase(How.CUT, log, kept, Stop.REPAIRED).doTo(disk);
    assertThat(transact("new", version, producer -> completed(producer.commit(), producer)))
        .containsExactly("first", "new");
  }

  /** One run of the broker; what the coordinators say once the transaction is complete. */
  private Map<String, String> commitOffset(int group, int version, Ending ending)
      throws IOException {
    try (TestBroker broker = start();
        TransactionClient producer = new TransactionClient(broker.connect(), "id-0", version)) {
      Topic topic = broker.topics().find("orders").orElseThrow();
      assertThat(producer.start()).isEqualTo(Errors.NONE);
      CoordinatedState.of(broker, topic); // both coordinators are loaded
      assertThat(producer.addOffsets("group-" + group)).isEqualTo(Errors.NONE);
      assertThat(producer.commitOffset("group-" + group, topic, 7)).isEqualTo(Errors.NONE);
      assertThat(ending.of(producer)).isEqualTo(Errors.NONE);
      while (!CoordinatedState.of(broker, topic).get("id-0").contains("Complete")) {
        Thread.onSpinWait();
      }
      return CoordinatedState.of(broker, topic);
    }
  }

  private TestBroker start() throws IOException {
    BrokerSettings settings =
        BrokerSettings.embedded(SimBroker.DIRECTORY)
            .with("offsets.topic.num.partitions", "1")
            .with("transaction.state.log.num.partitions", "1");
    TestBroker broker =
        TestBroker.start(settings, SimBroker.around(disk, new SimClock(), SimBroker.background()));
    if (broker.topics().all().isEmpty()) {
      broker.create("orders", 1, Map.of("message.timestamp.type", "LogAppendTime"));
    }
    return broker.harmed();
  }

  /** A producer's start waits for the markers. */
  private static Errors completed(Errors ended, TransactionClient producer) throws IOException {
    return ended == Errors.NONE ? producer.start() : ended;
  }

  private void damageEndOf(String folder, Stop stop) throws IOException {
    Path log = SimBroker.DIRECTORY.resolve(folder).resolve("00000000000000000000.log");
    int end = (int) disk.sizeBytes(log);
    new SweepCase(How.FLIP, log, end - 2, stop).doTo(disk);
    for (String name : disk.list(log.getParent())) {
      if (stop != Stop.CLEAN && stop != Stop.REPAIRED && name.endsWith(".snapshot")) {
        disk.delete(log.resolveSibling(name)); // only a clean stop writes it
      }
    }
  }

  /** One run of the broker; the values that are committed at its end. */
  private List<String> transact(String value, int version, Ending ending) throws IOException {
    try (TestBroker broker = start();
        TransactionClient producer = new TransactionClient(broker.connect(), "id", version)) {

      Topic topic = broker.topics().find("orders").orElseThrow();
      assertThat(producer.start()).isEqualTo(Errors.NONE);
      assertThat(producer.add(new TopicPartition("orders", 0))).isEqualTo(Errors.NONE);
      assertThat(producer.write(topic, 0, 0, value).errorCode()).isZero();
      assertThat(ending.of(producer)).isEqualTo(Errors.NONE);
      return ServedRecords.of(broker, topic).committed().values().stream()
          .map(line -> line.substring(line.lastIndexOf(' ') + 1))
          .toList();
    }
  }
}
