package io.tidelog.coordinator.txn;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MarkerGateTest {
  private final MarkerGate gate = new MarkerGate();
  private final List<String> started = new ArrayList<>();
  private final Runnable early = () -> started.add("early");
  private final Runnable late = () -> started.add("late");

  @Test
  void a_hold_waits_for_earlier_markers_and_delays_later_ones() {
    gate.enter(early);
    MarkerGate.Hold hold = gate.newHold();
    CompletableFuture<Void> drained = hold.begin();
    gate.enter(late);
    assertThat(drained).isNotDone();
    assertThat(gate.newHold().begin()).isCompletedExceptionally();
    gate.leave(early);
    assertThat(drained).isCompleted();
    assertThat(started).containsExactly("early");
    assertThat(hold.release()).isTrue();
    assertThat(started).containsExactly("early", "late");
    assertThat(hold.release()).as("as after the time limit").isFalse();
  }

  @Test
  void stuck_markers_delay_other_transactions_only_once() {
    gate.enter(early);
    MarkerGate.Hold hold = gate.newHold();
    CompletableFuture<Void> drained = hold.begin();
    assertThat(hold.release()).isFalse();
    assertThat(drained).isCompletedExceptionally();
    assertThat(gate.newHold().begin()).isCompletedExceptionally();
    gate.leave(early);
    assertThat(gate.newHold().begin()).isCompleted();
  }

  @Test
  void markers_that_are_given_up_do_not_count_as_written() {
    gate.enter(early);
    MarkerGate.Hold hold = gate.newHold();
    gate.unloading();
    gate.leave(early);
    assertThat(hold.begin()).isCompleted();
    assertThat(hold.release()).isFalse();
  }
}
