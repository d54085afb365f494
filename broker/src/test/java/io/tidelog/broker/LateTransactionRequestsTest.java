package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.tidelog.replica.Topic;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A producer of transaction version 1 has retried a request on a second connection. The first
 * attempt arrives in the middle of its next transaction.
 */
class LateTransactionRequestsTest extends WithBroker {
  private static final int VERSION = 3;
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  private Topic topic;
  private TransactionClient first;
  private TransactionClient second;
  private int sequence;

  @BeforeEach
  void begin() throws IOException {
    topic = broker.create(ORDERS.topic());
    first = new TransactionClient(broker.connect(), "id", VERSION);
    assertThat(first.start()).isEqualTo(Errors.NONE);
    writeIn(first);
    second = reconnect();
  }

  @AfterEach
  void end() throws IOException {
    first.close();
    second.close();
  }

  @Test
  void a_late_commit_does_not_end_the_next_transaction() throws IOException {
    assertThat(second.commit()).isEqualTo(Errors.NONE);
    writeIn(second);

    assertThatIOException().isThrownBy(first::commit);

    assertThat(second.abort()).isEqualTo(Errors.NONE);
  }

  @Test
  void a_late_abort_does_not_end_the_next_transaction() throws IOException {
    assertThat(second.abort()).isEqualTo(Errors.NONE);
    writeIn(second);

    assertThatIOException().isThrownBy(first::abort);

    assertThat(second.commit()).isEqualTo(Errors.NONE);
  }

  @Test
  void late_offsets_do_not_join_the_next_transaction() throws IOException {
    assertThat(second.addOffsets("group")).isEqualTo(Errors.NONE);
    assertThat(second.commitOffset("group", topic, 5)).isEqualTo(Errors.NONE);
    assertThat(second.abort()).isEqualTo(Errors.NONE);
    writeIn(second);
    assertThat(second.addOffsets("group")).isEqualTo(Errors.NONE);

    assertThatIOException().isThrownBy(() -> first.commitOffset("group", topic, 5));
  }

  @Test
  void offsets_that_were_given_up_without_a_retry_do_not_join_it_either() throws IOException {
    assertThat(second.addOffsets("group")).isEqualTo(Errors.NONE);
    assertThat(second.abort()).isEqualTo(Errors.NONE);
    writeIn(second);
    assertThat(second.addOffsets("group")).isEqualTo(Errors.NONE);

    assertThatIOException().isThrownBy(() -> first.commitOffset("group", topic, 5));

    try (TransactionClient third = reconnect()) {
      assertThat(third.commitOffset("group", topic, 7)).isEqualTo(Errors.NONE);
      assertThat(third.commit()).isEqualTo(Errors.NONE);
    }
  }

  @Test
  void an_abort_with_offsets_closes_no_connection() throws IOException {
    for (int offset = 0; offset < 2; offset++) {
      writeIn(first);
      assertThat(first.addOffsets("group")).isEqualTo(Errors.NONE);
      assertThat(first.commitOffset("group", topic, offset)).isEqualTo(Errors.NONE);
      assertThat(first.abort()).isEqualTo(Errors.NONE);
    }
  }

  /** As after a rebalance. */
  @Test
  void an_abort_after_a_rejected_offset_commit_closes_no_connection() throws IOException {
    Topic deleted = broker.create("deleted");
    broker.delete(deleted);
    assertThat(first.addOffsets("group")).isEqualTo(Errors.NONE);
    assertThat(first.commitOffset("group", deleted, 5)).isNotEqualTo(Errors.NONE);
    assertThat(first.abort()).isEqualTo(Errors.NONE);
    writeIn(first);
    assertThat(first.addOffsets("group")).isEqualTo(Errors.NONE);

    assertThat(first.commitOffset("group", topic, 5)).isEqualTo(Errors.NONE);
  }

  @Test
  void a_new_coordinator_can_use_an_older_connection() throws IOException {
    WriteTxnMarkersRequestData marker = abortMarker();
    try (RawClient older = broker.connect();
        RawClient newer = broker.connect()) {
      assertThat(newer.errorOf(marker, 1)).isEqualTo(Errors.NONE);

      marker.markers().getFirst().setCoordinatorEpoch(1);

      assertThat(older.errorOf(marker, 1)).isEqualTo(Errors.NONE);
    }
  }

  @Test
  void a_late_marker_does_not_end_the_next_transaction() throws IOException {
    WriteTxnMarkersRequestData marker = abortMarker();
    try (RawClient late = broker.connect();
        RawClient retry = broker.connect()) {
      assertThat(retry.errorOf(marker, 1)).isEqualTo(Errors.NONE);
      writeIn(second);
      long stable = broker.log(topic, 0).view().stable();

      assertThatIOException().isThrownBy(() -> late.call(marker, 1));

      assertThat(broker.log(topic, 0).view().stable()).isEqualTo(stable).isEqualTo(2);
    }
    assertThat(second.abort()).isEqualTo(Errors.NONE);
  }

  /** As librdkafka does. */
  @Test
  void the_offsets_can_have_an_older_connection_of_their_own() throws IOException {
    assertThat(second.addOffsets("group")).isEqualTo(Errors.NONE);

    assertThat(first.commitOffset("group", topic, 5)).isEqualTo(Errors.NONE);

    assertThat(second.commit()).isEqualTo(Errors.NONE);
  }

  @Test
  void a_client_that_still_used_the_older_connection_succeeds_on_a_new_one() throws IOException {
    writeIn(second);
    assertThatIOException().isThrownBy(first::commit);

    try (TransactionClient third = reconnect()) {
      assertThat(third.commit()).isEqualTo(Errors.NONE);
    }
  }

  @Test
  void a_new_epoch_can_use_the_older_connection() throws IOException {
    assertThat(second.commit()).isEqualTo(Errors.NONE);
    assertThat(first.start()).isEqualTo(Errors.NONE);
    sequence = 0;

    writeIn(first);

    assertThat(first.commit()).isEqualTo(Errors.NONE);
  }

  @Test
  void only_the_last_10000_senders_are_remembered() throws IOException {
    try (TransactionClient third = reconnect();
        TransactionClient others = reconnect()) {
      writeIn(third);

      commitAsUnknownProducers(others, 1_000_000, 9_990);
      assertThatIOException().isThrownBy(first::commit);

      commitAsUnknownProducers(others, 2_000_000, 10);
      assertThat(second.commit()).isEqualTo(Errors.NONE);
    }
  }

  private static void commitAsUnknownProducers(TransactionClient client, long firstId, int count)
      throws IOException {
    for (int i = 0; i < count; i++) {
      client.goOnAs(firstId + i, (short) 0);
      assertThat(client.commit()).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
    }
  }

  private TransactionClient reconnect() throws IOException {
    TransactionClient next = new TransactionClient(broker.connect(), "id", VERSION);
    next.goOnAs(first.producerId(), first.epoch());
    return next;
  }

  private void writeIn(TransactionClient producer) throws IOException {
    assertThat(producer.add(ORDERS)).isEqualTo(Errors.NONE);
    assertThat(producer.write(topic, 0, sequence++, "value").errorCode()).isZero();
  }

  private WriteTxnMarkersRequestData abortMarker() {
    WritableTxnMarkerTopic partition =
        new WritableTxnMarkerTopic().setName(ORDERS.topic()).setPartitionIndexes(List.of(0));
    return new WriteTxnMarkersRequestData()
        .setMarkers(
            List.of(
                new WritableTxnMarker()
                    .setProducerId(first.producerId())
                    .setProducerEpoch(first.epoch())
                    .setTopics(List.of(partition))));
  }
}
