package io.tidelog.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** No test here waits or retries after an advance: what was due has happened. */
class ClockTest {
  private EmbeddedTidelog broker;
  private Admin admin;

  @BeforeEach
  void start() {
    broker =
        EmbeddedTidelog.builder()
            .topic("t")
            .setting("group.consumer.session.timeout.ms", "600000")
            .setting("group.consumer.max.session.timeout.ms", "600000")
            .start();
    admin = Clients.admin(broker);
  }

  @AfterEach
  void stop() {
    admin.close();
    broker.close();
  }

  @Test
  void records_are_deleted_after_seven_days() throws Exception {
    Clients.write(broker, "t", "a", "b");

    broker.advanceClock(Duration.ofDays(7).minusMinutes(4));
    assertThat(Clients.offset(admin, "t", OffsetSpec.earliest())).isZero();

    // Less than log.retention.check.interval.ms.
    broker.advanceClock(Duration.ofMinutes(4).plusSeconds(1));
    assertThat(Clients.offset(admin, "t", OffsetSpec.earliest())).isEqualTo(2);
    assertThat(Clients.read(broker, "t")).isEmpty();
  }

  @Test
  void a_compacted_topic_keeps_the_last_value_once_its_segment_is_old() throws Exception {
    broker.createTopic("c", 1, Map.of("cleanup.policy", "compact", "segment.ms", "3600000"));
    Clients.write(broker, "c", "a", "b", "c");

    broker.advanceClock(Duration.ofMinutes(30));
    assertThat(Clients.read(broker, "c")).containsExactly("a", "b", "c");

    broker.advanceClock(Duration.ofMinutes(31));
    assertThat(Clients.read(broker, "c")).containsExactly("c");
  }

  @Test
  void a_transaction_is_aborted_after_its_timeout() throws Exception {
    try (var producer =
        Clients.producer(broker, "transactional.id", "slow", "transaction.timeout.ms", "900000")) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("t", "aborted")).get();
      Clients.write(broker, "t", "behind it");

      broker.advanceClock(Duration.ofMinutes(10));
      assertThat(transactionState("slow")).isEqualTo(TransactionState.ONGOING);
      assertThat(Clients.read(broker, "t")).isEmpty();

      broker.advanceClock(Duration.ofMinutes(5).plusMillis(1));
      assertThat(transactionState("slow")).isEqualTo(TransactionState.COMPLETE_ABORT);
      assertThat(Clients.read(broker, "t")).containsExactly("behind it");
      assertThatThrownBy(producer::commitTransaction).isInstanceOf(KafkaException.class);
    }
  }

  @Test
  void a_transaction_that_was_open_in_a_crash_times_out_after_the_restart() throws Exception {
    var producer = Clients.producer(broker, "transactional.id", "open");
    producer.initTransactions();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("t", "aborted")).get();
    broker.crash();
    producer.close(Duration.ZERO);
    broker.restart();

    broker.advanceClock(Duration.ofMinutes(2));

    assertThat(transactionState("open")).isEqualTo(TransactionState.COMPLETE_ABORT);
  }

  private TransactionState transactionState(String id) throws Exception {
    return admin.describeTransactions(List.of(id)).description(id).get().state();
  }

  @ParameterizedTest
  @CsvSource({"classic,session.timeout.ms,600000", "consumer,group.instance.id,silent"})
  void a_silent_member_is_removed_after_its_session_timeout(
      String protocol, String setting, String value) throws Exception {
    var consumer =
        Clients.consumer(broker, "group.id", "g", "group.protocol", protocol, setting, value);
    Clients.write(broker, "t", "a");
    consumer.subscribe(List.of("t"));
    while (consumer.poll(Duration.ofMillis(20)).isEmpty()) {
      assertThat(broker.isRunning()).isTrue();
    }
    consumer.close(
        CloseOptions.groupMembershipOperation(
            CloseOptions.GroupMembershipOperation.REMAIN_IN_GROUP));

    broker.advanceClock(Duration.ofMinutes(1));
    assertThat(groupState()).isNotEqualTo(GroupState.EMPTY);

    broker.advanceClock(Duration.ofMinutes(10));
    assertThat(groupState()).isEqualTo(GroupState.EMPTY);
  }

  private GroupState groupState() throws Exception {
    return admin.describeConsumerGroups(List.of("g")).all().get().get("g").groupState();
  }

  @Test
  void the_clock_only_moves_forward_and_survives_a_restart() {
    var before = broker.now();
    broker.advanceClock(Duration.ofDays(400));
    broker.restart();

    assertThat(broker.now()).isAfter(before.plus(Duration.ofDays(399)));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> broker.advanceClock(Duration.ofMillis(-1)));
  }
}
