package io.tidelog.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class MoveWatchTest {
  private static final Map<TopicPartition, Move> MOVES =
      Map.of(new TopicPartition("t", 0), new Move(List.of(1, 2), List.of(2, 3)));

  private final List<String> notes = new ArrayList<>();
  private long nowNs;
  private final MoveWatch watch = new MoveWatch(100, () -> nowNs, notes::add);

  private void checkAt(int seconds, Integer... running) {
    nowNs = TimeUnit.SECONDS.toNanos(seconds);
    watch.check(MOVES, List.of(running));
  }

  @Test
  void a_slow_move_is_reported_each_minute_and_needs_only_one_old_replica() {
    for (int seconds = 0; seconds < 150; seconds += 10) {
      checkAt(seconds, 2, 3);
    }

    assertThat(notes)
        .hasSize(2)
        .containsOnly("Waiting for the new replicas of t-0 to join the ISR.");
  }

  @Test
  void the_wait_for_a_broker_starts_over_when_it_has_returned() {
    checkAt(0, 1, 2);
    checkAt(50, 1, 2, 3);
    checkAt(60, 1, 2);
    checkAt(159, 1, 2);

    assertThat(notes).hasSize(2).allMatch(note -> note.contains("broker 3"));
    assertThatThrownBy(() -> checkAt(160, 1, 2)).hasMessageContaining("Broker 3 is not running");
  }

  @Test
  void a_move_without_a_running_source_fails() {
    checkAt(0, 3);

    assertThatThrownBy(() -> checkAt(100, 3)).hasMessageContaining("Broker 1 is not running");
  }
}
