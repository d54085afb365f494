package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.SweepCase.How;
import io.tidelog.broker.SweepCase.Stop;
import io.tidelog.testkit.SimDisk;
import io.tidelog.topic.Topic;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A transaction whose last batch is damaged does not get the outcome of the one after it. */
class DamagedTransactionTest {
  private static final String STATES = "__transaction_state-" + Utils.abs("id".hashCode()) % 50;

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
    try (TestBroker broker = SimBroker.start(disk).harmed();
        TransactionClient producer = new TransactionClient(broker.connect(), "id", version)) {
      if (broker.topics().find("orders").isEmpty()) {
        broker.create("orders", 1, Map.of("message.timestamp.type", "LogAppendTime"));
      }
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
