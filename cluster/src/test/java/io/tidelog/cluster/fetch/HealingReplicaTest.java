package io.tidelog.cluster.fetch;

import static io.tidelog.cluster.fetch.HealingReplica.SETTLE_MS;
import static io.tidelog.cluster.fetch.HealingReplica.State.LAST_COPY;
import static io.tidelog.cluster.fetch.HealingReplica.State.OFFLINE;
import static io.tidelog.cluster.fetch.HealingReplica.State.WAITING;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.producer.OffsetRange;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.metadata.PartitionRegistration;
import org.junit.jupiter.api.Test;

/** The decisions of node 1, one of the replicas 1, 2 and 3. */
class HealingReplicaTest {
  private static final long WAIT_MS = 30_000;

  private final HealingReplica replica = new HealingReplica(1, WAIT_MS);
  private List<OffsetRange> lost = List.of(new OffsetRange(10, 20));
  private int down = -1;

  /** Each leader has its own epoch. */
  private HealingReplica.State at(long nowMs, int leader, List<Integer> isr, Integer... offline) {
    List<Uuid> directories =
        Stream.of(1, 2, 3)
            .map(id -> List.of(offline).contains(id) ? DirectoryId.LOST : new Uuid(1, id))
            .toList();
    PartitionRecord record =
        new PartitionRecord()
            .setReplicas(List.of(1, 2, 3))
            .setDirectories(directories)
            .setIsr(isr)
            .setLeader(leader)
            .setLeaderEpoch(10 + leader);
    return replica.update(new PartitionRegistration(record), lost, true, id -> id != down, nowMs);
  }

  @Test
  void a_leader_goes_offline_and_stays_so_while_it_fetches() {
    assertThat(at(0, 1, List.of(1, 2))).isEqualTo(OFFLINE);
    assertThat(at(1, 2, List.of(2), 1)).isEqualTo(OFFLINE);
    assertThat(at(10 * WAIT_MS, 2, List.of(2), 1)).isEqualTo(OFFLINE);
  }

  @Test
  void a_leader_alone_waits_for_another_replica_before_it_is_the_last_copy() {
    assertThat(at(0, 1, List.of(1))).isEqualTo(WAITING);
    assertThat(at(WAIT_MS - 1, 1, List.of(1, 2), 2)).isEqualTo(WAITING);
    assertThat(at(WAIT_MS, 1, List.of(1, 2), 2)).isEqualTo(LAST_COPY);

    assertThat(at(WAIT_MS + 1, 1, List.of(1, 2))).isEqualTo(LAST_COPY);
    assertThat(at(WAIT_MS + 2, 1, List.of(1, 2, 3))).isEqualTo(OFFLINE);
  }

  @Test
  void a_leader_gives_up_nothing_while_the_broker_of_another_replica_is_down() {
    down = 3;
    assertThat(at(0, 1, List.of(1))).isEqualTo(WAITING);
    assertThat(at(10 * WAIT_MS, 1, List.of(1))).isEqualTo(WAITING);

    down = -1;
    assertThat(at(11 * WAIT_MS, 1, List.of(1))).isEqualTo(WAITING);
    assertThat(at(12 * WAIT_MS, 1, List.of(1))).isEqualTo(LAST_COPY);
  }

  @Test
  void a_replica_is_online_while_the_partition_has_no_leader() {
    at(0, 2, List.of(1, 2));

    assertThat(at(1, -1, List.of(), 1, 2)).isEqualTo(WAITING);
    assertThat(at(10 * WAIT_MS, -1, List.of(), 2)).isEqualTo(WAITING);
  }

  @Test
  void a_replica_gives_up_once_no_leader_had_the_range_until_it_loses_another() {
    at(0, 2, List.of(1, 2, 3), 1);
    assertThat(at(SETTLE_MS, 3, List.of(1, 2, 3), 1, 2)).isEqualTo(OFFLINE);
    assertThat(at(2 * SETTLE_MS, 3, List.of(1, 2, 3), 1, 2)).isEqualTo(LAST_COPY);
    assertThat(at(3 * SETTLE_MS, 1, List.of(1, 2, 3))).isEqualTo(LAST_COPY);

    lost = List.of(new OffsetRange(10, 20), new OffsetRange(50, 51));

    assertThat(at(3 * SETTLE_MS, 1, List.of(1, 2, 3))).isEqualTo(OFFLINE);
  }
}
