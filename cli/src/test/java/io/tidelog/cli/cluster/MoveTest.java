package io.tidelog.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Test;

class MoveTest {
  private static final Node OLD = new Node(1, "127.0.0.1", 1);
  private static final Node NEW = new Node(2, "127.0.0.1", 2);

  private final Move move = new Move(List.of(1), List.of(1, 2));

  @Test
  void metadata_from_before_a_cancellation_does_not_show_a_complete_move() {
    TopicPartitionInfo copying = new TopicPartitionInfo(0, OLD, List.of(OLD, NEW), List.of(OLD));

    assertThat(move.hasTarget(copying)).isTrue();
    assertThat(move.isComplete(copying)).isFalse();
  }

  @Test
  void a_move_is_complete_when_its_new_replicas_are_in_sync() {
    assertThat(move.isComplete(new TopicPartitionInfo(0, NEW, List.of(OLD, NEW), List.of(NEW))))
        .isTrue();
  }
}
