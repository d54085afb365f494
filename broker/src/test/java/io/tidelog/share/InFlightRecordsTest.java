package io.tidelog.share;

import static io.tidelog.share.Acknowledgement.ACCEPT;
import static io.tidelog.share.Acknowledgement.REJECT;
import static io.tidelog.share.Acknowledgement.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.coordinator.share.ShareGroupSettings;
import io.tidelog.metrics.ShareProbe;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.internals.AutoOffsetResetStrategy;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData.PartitionResult;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData.StateBatch;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData.PartitionData;
import org.junit.jupiter.api.Test;

/** The rules that Kafka does not have. SharePartitionAsKafkaTest covers the others. */
class InFlightRecordsTest {
  private static final int LOCK_MS = 1000;
  private static final int LOCKS = 100;

  private long nowMs;
  private InFlightRecords records = load(settings(5, 0), new PartitionResult());

  private static ShareGroupSettings settings(int deliveries, long delayMs) {
    return new ShareGroupSettings(
        LOCK_MS,
        deliveries,
        LOCKS,
        true,
        false,
        AutoOffsetResetStrategy.LATEST,
        "dlq.letters",
        false,
        delayMs,
        350);
  }

  private InFlightRecords load(ShareGroupSettings settings, PartitionResult stored) {
    return new InFlightRecords(0, stored, settings, new ShareProbe.Counters(), nowMs);
  }

  /** Acquires from one batch that begins at the next offset. */
  private long fetch(int count) {
    long offset = records.nextOffset();
    List<Batch> batches = List.of(new Batch(offset, offset + count - 1, 0, 0, false));
    assertThat(records.acquire(new Demand("a", count, count, false), offset, batches, nowMs))
        .isNotEmpty();
    return offset;
  }

  private void acknowledge(long first, long last, byte type) {
    records.acknowledge("a", List.of(new Acknowledgement(first, last, List.of(type))), nowMs);
    store();
  }

  private PartitionData store() {
    PartitionData write = records.takeWrite(nowMs);
    records.written(true, nowMs);
    return write;
  }

  private void advance(long ms) {
    nowMs += ms;
    records.expire(nowMs);
  }

  @Test
  void the_delay_doubles_with_each_failed_delivery_up_to_its_maximum() {
    records.configure(settings(9, 100), Long.MAX_VALUE);
    for (long delayMs : new long[] {100, 200, 350, 350}) {
      assertThat(fetch(1)).isZero();
      acknowledge(0, 0, RELEASE);
      advance(delayMs - 1);
      assertThat(records.nextOffset()).isEqualTo(1);
      advance(1);
    }
  }

  @Test
  void a_delayed_record_does_not_stall_the_partition() {
    records.configure(settings(5, 100), Long.MAX_VALUE);
    acknowledge(fetch(1), 0, RELEASE);
    for (int i = 0; i < 1000; i++) {
      long first = fetch(50);
      acknowledge(first, first + 49, ACCEPT);
    }
    assertThat(records.start()).isZero();
    assertThat(records.rangeCount()).isEqualTo(2);
    advance(100);
    assertThat(records.lastNeeded(500)).as("it reads none of the records between").isZero();
    acknowledge(fetch(1), 0, ACCEPT);
    assertThat(records.start()).isEqualTo(50_001);
  }

  @Test
  void delayed_records_have_a_limit_too() {
    records.configure(settings(5, 100), Long.MAX_VALUE);
    while (records.nextOffset() >= 0) {
      long first = fetch(50);
      acknowledge(first, first + 49, RELEASE);
    }
    assertThat(records.end()).isEqualTo(InFlightRecords.UNFINISHED_PER_LOCK * LOCKS);
    advance(40);
    assertThat(records.blockedMs(nowMs)).isEqualTo(40);
  }

  @Test
  void a_new_leader_delivers_a_delayed_record_at_once() {
    StateBatch released = new StateBatch().setDeliveryCount((short) 2);
    records = load(settings(5, 100), new PartitionResult().setStateBatches(List.of(released)));

    assertThat(records.nextOffset()).isZero();
  }

  @Test
  void a_new_partition_stores_its_start_offset_before_any_delivery() {
    records = load(settings(5, 0), new PartitionResult().setStartOffset(-1));
    assertThat(store().startOffset()).isZero();
    fetch(10);
    assertThat(records.takeWrite(nowMs)).isNull();
  }

  @Test
  void a_lock_that_expires_during_a_failed_write_still_leads_to_a_dead_letter() {
    records.configure(settings(1, 0), Long.MAX_VALUE);
    fetch(2);
    records.acknowledge("a", List.of(new Acknowledgement(0, 1, List.of(ACCEPT))), nowMs);
    records.takeWrite(nowMs);
    advance(LOCK_MS);
    records.written(false, nowMs);
    advance(0);
    records.takeWrite(nowMs);
    records.written(false, nowMs);
    assertThat(records.dueLetters(10)).as("before their state is stored").isEmpty();
    assertThat(records.takeWrite(nowMs)).as("during the backoff").isNull();
    advance(records.nextDeadlineMs() - nowMs);
    assertThat(store().stateBatches()).singleElement().returns((byte) 3, b -> b.deliveryState());
    assertThat(records.dueLetters(10)).containsExactly(new InFlightRecords.Letters(0, 1, 1, false));
  }

  @Test
  void the_log_start_offset_passes_neither_a_lock_nor_a_dead_letter() {
    fetch(3);
    acknowledge(0, 0, RELEASE);
    acknowledge(1, 1, REJECT);
    records.logStartsAt(5000, nowMs);
    assertThat(records.nextOffset()).isEqualTo(5000);
    acknowledge(2, 2, REJECT);
    assertThat(records.start()).isEqualTo(1);
    List<InFlightRecords.Letters> due = records.dueLetters(10);
    assertThat(due).containsExactly(new InFlightRecords.Letters(1, 2, 1, true));
    records.deadLettersWritten(due, 2, nowMs);
    assertThat(records.isAtRest()).isFalse();
    store();
    assertThat(records.start()).isEqualTo(5000);
    assertThat(records.isAtRest()).isTrue();
  }

  @Test
  void a_gap_in_the_stored_state_ends_when_compaction_has_removed_its_records() {
    StateBatch accepted =
        new StateBatch().setFirstOffset(10).setLastOffset(19).setDeliveryState((byte) 2);
    records = load(settings(5, 0), new PartitionResult().setStateBatches(List.of(accepted)));
    assertThat(records.nextOffset()).isZero();
    List<Batch> read = List.of(new Batch(10, 19, 0, 0, false));
    assertThat(records.acquire(new Demand("a", 10, 10, false), 0, read, nowMs)).isEmpty();
    assertThat(records.start()).isEqualTo(20);
  }

  @Test
  void aborted_records_leave_the_window_at_once() {
    List<Batch> aborted = List.of(new Batch(0, 10 * LOCKS, 0, 0, true));
    assertThat(records.acquire(new Demand("a", 10, 10, false), 0, aborted, nowMs)).isEmpty();
    assertThat(records.nextOffset()).isEqualTo(10 * LOCKS + 1);
    assertThat(store().startOffset()).isEqualTo(10 * LOCKS + 1);
  }

  @Test
  void acknowledgements_cannot_split_a_partition_without_bound() {
    int count = 2 * InFlightRecords.MAX_RANGES;
    fetch(count);
    assertThatThrownBy(() -> records.acknowledge("a", alternating(count), nowMs))
        .isInstanceOf(InvalidRequestException.class);
    assertThat(records.rangeCount()).isEqualTo(1);

    records.configure(settings(5, 0), 0);
    assertThatThrownBy(() -> records.acknowledge("a", alternating(100), nowMs))
        .isInstanceOf(InvalidRequestException.class);
    acknowledge(0, count - 1, ACCEPT);
    assertThat(records.start()).isEqualTo(count);
  }

  private static List<Acknowledgement> alternating(int count) {
    List<Byte> types =
        IntStream.range(0, count).mapToObj(i -> i % 2 == 0 ? RELEASE : ACCEPT).toList();
    return List.of(new Acknowledgement(0, count - 1, types));
  }
}
