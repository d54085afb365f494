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
import org.junit.jupiter.api.Test;

/** A partition can lose a marker while its transaction waits for another partition. */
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
  private final List<Long> delaysMs = new ArrayList<>();
  private final TransactionCompleter completer =
      new TransactionCompleter(
          (partitions, marker) -> {
            attempt.clear();
            partitions.forEach(partition -> attempt.put(partition, new CompletableFuture<>()));
            return Map.copyOf(attempt);
          },
          new MarkerGate(),
          new ImmediateTimer(),
          0,
          state -> {
            completed.add(state);
            return new CompletableFuture<>();
          });

  @Test
  void a_repeated_marker_is_written_before_the_transaction_completes() {
    assertThat(completer.repeat(ending, QUICK, true)).as("before it has begun").isTrue();
    completer.committed(ending);
    attempt.get(QUICK).complete(null);

    assertThat(completer.repeat(ending, QUICK, true)).isTrue();
    assertThat(completer.repeat(ending, SLOW, true)).as("its first one is on the way").isTrue();
    attempt.get(SLOW).complete(null);

    assertThat(completed).isEmpty();
    assertThat(attempt).containsOnlyKeys(QUICK);
    attempt.get(QUICK).complete(null);
    assertThat(completed).containsExactly(ending);
    assertThat(completer.repeat(ending, QUICK, true)).as("once it has all markers").isFalse();
  }

  @Test
  void a_marker_is_retried_promptly_even_after_a_long_failover() {
    completer.committed(ending);
    attempt.get(QUICK).complete(null);
    for (int i = 0; i < 20; i++) {
      attempt.get(SLOW).completeExceptionally(Errors.NOT_LEADER_OR_FOLLOWER.exception());
    }

    assertThat(delaysMs).hasSize(20).allMatch(delayMs -> delayMs <= 100);
  }

  private final class ImmediateTimer implements Timer {
    @Override
    public void add(TimerTask task) {
      delaysMs.add(task.delayMs);
      task.run();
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
