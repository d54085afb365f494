package io.tidelog.coordinator.txn;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.server.common.TransactionVersion;
import org.apache.kafka.server.util.timer.Timer;
import org.apache.kafka.server.util.timer.TimerTask;
import org.apache.kafka.server.util.timer.TimerTaskEntry;
import org.junit.jupiter.api.Test;

class TransactionCompleterTest {
  private static final TopicPartition QUICK = new TopicPartition("quick", 0);
  private static final TopicPartition SLOW = new TopicPartition("slow", 0);

  private final TransactionMetadata ending =
      new TransactionMetadata(
          "id",
          7,
          -1,
          -1,
          (short) 5,
          (short) -1,
          60_000,
          TransactionState.PREPARE_COMMIT,
          Set.of(QUICK, SLOW),
          500,
          600,
          TransactionVersion.TV_0);
  private final Map<TopicPartition, CompletableFuture<Void>> attempt = new HashMap<>();
  private final List<TransactionMetadata> completed = new ArrayList<>();
  private final List<TimerTask> tasks = new ArrayList<>();
  private final TransactionCompleter completer =
      new TransactionCompleter(
          (partitions, marker) -> {
            attempt.clear();
            partitions.forEach(partition -> attempt.put(partition, new CompletableFuture<>()));
            return Map.copyOf(attempt);
          },
          new MarkerGate(),
          new ManualTimer(),
          0,
          TransactionCompleter.REPLICATED_LINGER_MS,
          state -> {
            completed.add(state);
            return new CompletableFuture<>();
          });

  private void decide() {
    completer.whenCommitted(List.of(ending)).complete(null);
  }

  private void commitMarkers() {
    List.copyOf(attempt.values()).forEach(marker -> marker.complete(null));
  }

  private void runTimers() {
    List<TimerTask> due = List.copyOf(tasks);
    tasks.clear();
    due.stream().filter(task -> !task.isCancelled()).forEach(TimerTask::run);
  }

  @Test
  void the_complete_state_waits_for_the_next_write_and_is_written_once() {
    decide();
    commitMarkers();
    assertThat(completed).isEmpty();

    completer.writeFinished();
    assertThat(completed).containsExactly(ending);
    assertThat(tasks).allMatch(TimerTask::isCancelled);
    completer.writeFinished();
    assertThat(completed).containsExactly(ending);
  }

  @Test
  void a_waiting_request_takes_the_complete_state_along_and_no_timer_runs() {
    decide();
    CompletableFuture<Void> next =
        completer.markersAttempted("id", 100).thenRun(completer::writeFinished);
    assertThat(completer.markersAttempted("other", 100)).isDone();
    attempt.get(QUICK).complete(null);
    assertThat(next).isNotDone();

    attempt.get(SLOW).complete(null);
    assertThat(completed).containsExactly(ending);
    assertThat(tasks).allMatch(TimerTask::isCancelled);
  }

  @Test
  void a_request_waits_neither_beyond_its_timeout_nor_for_a_retry() {
    decide();
    CompletableFuture<Void> first = completer.markersAttempted("id", 100);
    runTimers();
    assertThat(first).isCompleted();

    CompletableFuture<Void> second = completer.markersAttempted("id", 100);
    assertThat(second).isNotDone();
    attempt.get(SLOW).completeExceptionally(Errors.NOT_LEADER_OR_FOLLOWER.exception());
    attempt.get(QUICK).complete(null);
    assertThat(second).isCompleted();
    assertThat(completer.markersAttempted("id", 100)).isCompleted();
  }

  /**
   * The next load repeats the markers, and a late one could end the producer's next transaction.
   */
  @Test
  void an_unloaded_shard_writes_no_complete_state() {
    decide();
    commitMarkers();
    completer.stop();
    runTimers();
    assertThat(completed).isEmpty();
  }

  @Test
  void a_decision_is_awaited_until_its_write_ends_in_either_way() {
    CompletableFuture<Void> failing = completer.whenCommitted(List.of(ending));
    assertThat(completer.awaitsDecision()).isTrue();
    failing.completeExceptionally(Errors.NOT_COORDINATOR.exception());
    assertThat(attempt).isEmpty();
    decide();
    assertThat(completer.awaitsDecision()).isFalse();
  }

  /** A partition can lose a marker while its transaction waits for another partition. */
  @Test
  void a_repeated_marker_is_written_before_the_transaction_completes() {
    assertThat(completer.repeat(ending, QUICK, true)).as("before it has begun").isTrue();
    decide();
    attempt.get(QUICK).complete(null);

    assertThat(completer.repeat(ending, QUICK, true)).isTrue();
    assertThat(completer.repeat(ending, SLOW, true)).as("its first one is on the way").isTrue();
    attempt.get(SLOW).complete(null);
    runTimers();

    assertThat(completed).isEmpty();
    assertThat(attempt).containsOnlyKeys(QUICK);
    attempt.get(QUICK).complete(null);
    runTimers();
    assertThat(completed).containsExactly(ending);
    assertThat(completer.repeat(ending, QUICK, true)).as("once it has all markers").isFalse();
  }

  @Test
  void a_marker_is_retried_promptly_even_after_a_long_failover() {
    decide();
    attempt.get(QUICK).complete(null);
    for (int i = 0; i < 20; i++) {
      attempt.get(SLOW).completeExceptionally(Errors.NOT_LEADER_OR_FOLLOWER.exception());
      assertThat(tasks).hasSize(1).allMatch(task -> task.delayMs <= 100);
      runTimers();
    }
  }

  private final class ManualTimer implements Timer {
    @Override
    public void add(TimerTask task) {
      tasks.add(new TimerTaskEntry(task, 0).timerTask); // Without an entry it counts as cancelled.
    }

    @Override
    public boolean advanceClock(long timeoutMs) {
      return false;
    }

    @Override
    public int size() {
      return 0;
    }

    @Override
    public void close() {}
  }
}
