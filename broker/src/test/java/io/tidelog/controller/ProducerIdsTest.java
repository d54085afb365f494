package io.tidelog.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.controller.ProducerIds.Block;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.CoordinatorLoadInProgressException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

class ProducerIdsTest {
  private final List<CompletableFuture<Block>> reservations = new ArrayList<>();
  private final ProducerIds ids =
      new ProducerIds(() -> {
        CompletableFuture<Block> reservation = new CompletableFuture<>();
        reservations.add(reservation);
        return reservation;
      });

  @Test
  void producers_that_start_together_wait_only_while_no_block_is_reserved() {
    assertThatThrownBy(ids::take).isInstanceOf(CoordinatorLoadInProgressException.class);
    CompletableFuture<Long> waiting = ids.next();
    assertThat(waiting).isNotDone();

    reservations.get(0).complete(new Block(0, 1000));

    assertThat(waiting).isCompletedWithValue(0L);
    expectIds(1, 40);
    assertThat(reservations).hasSize(1);
  }

  @Test
  void no_producer_waits_at_the_end_of_a_block_even_if_one_reservation_has_failed() {
    CompletableFuture<Void> available = ids.available();
    reservations.get(0).complete(new Block(0, 1000));
    assertThat(available).isCompleted();

    expectIds(0, 950);
    assertThat(reservations).hasSize(2);
    reservations.get(1).completeExceptionally(new TimeoutException());
    expectIds(950, 960);
    reservations.get(2).complete(new Block(5000, 1000));
    expectIds(960, 1000);

    assertThat(ids.next()).isCompletedWithValue(5000L);
    expectIds(5001, 5800);
    assertThat(reservations).hasSize(3);
  }

  private void expectIds(long first, long end) {
    for (long id = first; id < end; id++) {
      assertThat(ids.take()).isEqualTo(id);
    }
  }
}
