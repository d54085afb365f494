package io.tidelog.storage.producer;

import static io.tidelog.storage.producer.Batches.ours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.tidelog.record.Origin;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.limit.Limit;
import io.tidelog.storage.producer.Batches.Sent;
import java.util.Optional;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

class ProducerLimitTest {
  private final Limit limit =
      new Limit("states", "max.states", 2, "", new Limit.Reporting(line -> {}, () -> 0));
  private final ProducerStates first = limited(0);
  private final ProducerStates second = limited(1);
  private long end;

  private ProducerStates limited(int partition) {
    ProducerStates states = new ProducerStates(new TopicPartition("orders", partition));
    states.limitTo(limit);
    return states;
  }

  private static Optional<WrittenBatch> check(ProducerStates states, Sent batch) {
    return states.check(ours(batch.at(0)), Origin.CLIENT, TransactionGuard.NONE);
  }

  private void append(ProducerStates states, Sent batch) {
    assertThat(check(states, batch)).isEmpty();
    states.apply(ours(batch.at(end++)));
  }

  private static void assertRejected(ThrowingCallable call) {
    assertThatExceptionOfType(ProducerStateException.class)
        .isThrownBy(call)
        .withMessageContaining("max.states")
        .matches(e -> e.reason() == ProducerStateException.Reason.TOO_MANY_PRODUCERS);
  }

  @Test
  void at_the_limit_new_producers_are_rejected_and_known_ones_are_still_deduplicated() {
    append(first, Sent.of(1, 0, 0, 1));
    append(second, Sent.of(1, 0, 0, 1));

    assertRejected(() -> check(first, Sent.of(2, 0, 0, 1)));
    assertRejected(() -> first.guard(Sent.of(2, 0, 0, 1).first(TransactionProtocol.V2), 0));
    assertThat(check(first, Sent.of(1, 0, 0, 1))).isPresent();
    append(first, Sent.of(1, 1, 0, 1));

    second.removeExpired(1000);
    append(first, Sent.of(2, 0, 0, 1));
    first.limitTo(null);
    assertThat(limit.used()).isZero();
  }

  @Test
  void a_transaction_that_has_its_guard_is_written_and_ended_at_the_limit() {
    Sent batch = Sent.of(7, 0, 0, 1);
    TransactionGuard guard = first.guard(batch.first(TransactionProtocol.V2), 0).orElseThrow();
    append(second, Sent.of(1, 0, 0, 1));

    assertThat(first.check(ours(batch.inTransactionAt(0)), Origin.CLIENT, guard)).isEmpty();
    first.apply(ours(batch.inTransactionAt(0)));
    assertThat(limit.used()).isEqualTo(2);
    assertThat(first.endTransaction(ours(Batches.marker(7, (short) 1, 1, 0)), 0)).isPresent();
    second.endTransaction(ours(Batches.marker(7, (short) 1, 1, 0)), 0);
    assertThat(limit.used()).isEqualTo(3);
  }

  @Test
  void a_guard_ends_when_a_snapshot_shows_that_its_transaction_has_begun() {
    Sent batch = Sent.of(7, 0, 0, 1);
    assertThat(first.guard(batch.first(TransactionProtocol.V2), 0)).isPresent();
    ProducerStates restored = new ProducerStates(new TopicPartition("orders", 0));
    restored.apply(ours(batch.inTransactionAt(0)));

    first.setReloading(true);
    first.remember(restored.all(), 0);
    first.setReloading(false);

    assertThat(limit.used()).isOne();
    Sent next = Sent.of(7, 0, 1, 1);
    assertThat(first.check(ours(next.inTransactionAt(0)), Origin.CLIENT, TransactionGuard.NONE))
        .isEmpty();
  }

  @Test
  void a_claim_pays_for_the_state_that_a_marker_creates_until_it_expires() {
    first.apply(ours(Sent.of(1, 0, 0, 1).at(end++)), "hog");
    first.apply(ours(Sent.of(2, 0, 0, 1).at(end++)), "hog");
    assertRejected(() -> second.claim(3, "hog", 0));

    second.claim(3, "other", 0);
    second.endTransaction(ours(Batches.marker(3, (short) 1, 1, 0)), 0);
    assertThat(limit.used()).isEqualTo(3);
    assertRejected(() -> second.claim(4, "other", 0));

    second.removeExpired(Long.MAX_VALUE);
    second.claim(4, "other", 0);
    assertThat(limit.used()).isEqualTo(3);
  }

  @Test
  void a_loaded_state_is_charged_to_the_client_of_its_next_batch() {
    append(first, Sent.of(1, 0, 0, 1));
    append(first, Sent.of(2, 0, 0, 1));
    assertThat(limit.hasRoomFor(1, "hog")).isTrue();

    first.apply(ours(Sent.of(1, 0, 1, 1).at(end++)), "hog");
    first.apply(ours(Sent.of(2, 0, 1, 1).at(end++)), "hog");
    assertThat(limit.hasRoomFor(1, "hog")).isFalse();

    first.limitTo(null);
    limit.add(2);
    assertThat(limit.hasRoomFor(1, "hog")).as("after its log has closed").isTrue();
  }

  @Test
  void producers_that_exist_above_the_limit_all_stay() {
    first.limitTo(null);
    for (int id = 0; id < 5; id++) {
      append(first, Sent.of(id, 0, 0, 1));
    }
    first.limitTo(limit);

    assertThat(limit.used()).isEqualTo(5);
    assertThat(check(first, Sent.of(0, 0, 0, 1))).isPresent();
  }

  @Test
  void a_replay_holds_few_expired_producers_and_loses_no_other() {
    first.expireDuringReplay(1000);
    first.apply(ours(new Sent(0, (short) 0, 0, 1, 1001).at(end++)));
    first.apply(ours(Sent.of(1, 0, 0, 1).inTransactionAt(end++)));
    for (int id = 2; id < 20_000; id++) {
      first.apply(ours(Sent.of(id, 0, 0, 1).at(end++)));
    }

    assertThat(first.all().size()).isLessThan(5_000);
    assertThat(first.active(0)).isPresent();
    assertThat(first.firstOpenTransaction()).hasValue(1);
  }
}
