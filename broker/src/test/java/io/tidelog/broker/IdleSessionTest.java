package io.tidelog.broker;

import static io.tidelog.broker.ScriptedCluster.change;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replica.Topic;
import io.tidelog.replication.FollowerProgress;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A follower's session skips its idle partitions, and their leaders still follow the follower. */
class IdleSessionTest {
  private static final int FOREVER_MS = 600_000;
  private static final long MAX_LAG_MS = 30_000;

  private ScriptedCluster cluster;
  private Topic idle;
  private Topic other;
  private DataClient producer;
  private SessionClient follower;

  @BeforeEach
  void start() throws IOException {
    cluster = new ScriptedCluster(Map.of());
    idle = cluster.create("idle", 1, 2);
    other = cluster.create("other", 1, 2);
    producer = cluster.client().acks(1);
    follower = cluster.follower(2).name(idle, at(0)).name(other, at(0));
    follower.fetch();
    follower.fetch();
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  private static FetchPartition at(long offset) {
    return SessionClient.at(0, offset).setLogStartOffset(0).setCurrentLeaderEpoch(0);
  }

  private FollowerProgress progress() {
    return cluster.current(idle).followers().get(0);
  }

  private void fetchFor(long ms) throws IOException {
    for (long passed = 0; passed < ms; passed += MAX_LAG_MS / 2) {
      cluster.advanceMs(MAX_LAG_MS / 2);
      follower.fetch();
    }
  }

  @Test
  void a_follower_lags_from_its_last_fetch_although_that_did_not_name_the_partition()
      throws Exception {
    long beganMs = progress().lastCaughtUpMs();
    fetchFor(10 * MAX_LAG_MS);
    assertThat(progress().lastCaughtUpMs()).isEqualTo(beganMs + 10 * MAX_LAG_MS);

    producer.produce(idle, 0, Batches.of("a"));
    cluster.advanceMs(MAX_LAG_MS);
    assertThat(cluster.hasProposal()).isFalse();

    cluster.advanceMs(1);
    assertThat(cluster.nextProposal().isr()).containsExactly(1);
  }

  @Test
  void fetches_do_not_count_for_a_partition_whose_records_the_follower_does_not_take()
      throws Exception {
    producer.produce(idle, 0, Batches.of("a"));
    fetchFor(MAX_LAG_MS + 1);
    assertThat(cluster.nextProposal().isr()).containsExactly(1);
  }

  @Test
  void the_next_fetch_corrects_a_late_one_of_an_old_connection() throws Exception {
    producer.produce(idle, 0, Batches.of("a"));
    follower.name(idle, at(1));
    fetchFor(2 * MAX_LAG_MS);
    cluster.follower(2).name(idle, at(0)).fetch();
    assertThat(progress().endOffset()).isZero();

    follower.fetch();

    assertThat(progress().endOffset()).isOne();
  }

  @Test
  void it_does_so_also_if_the_late_one_arrives_while_the_session_waits() throws Exception {
    producer.produce(idle, 0, Batches.of("a"));
    follower.name(idle, at(1));
    fetchFor(2 * MAX_LAG_MS);
    cluster.dispatch(follower.waiting(FOREVER_MS, 1)::send);
    cluster.follower(2).name(idle, at(0)).fetch();
    producer.produce(other, 0, Batches.of("ends the wait"));
    follower.receive();

    follower.waiting(0, 1).fetch();

    assertThat(progress().endOffset()).isOne();
  }

  @Test
  void fetches_do_not_count_for_a_forgotten_partition() throws Exception {
    long lastFetchMs = progress().lastFetchMs();
    follower.forget(idle, 0);
    fetchFor(MAX_LAG_MS);
    assertThat(progress().lastFetchMs()).isEqualTo(lastFetchMs);
  }

  @Test
  void denied_fetches_do_not_count() throws Exception {
    long lastFetchMs = progress().lastFetchMs();
    cluster.deny(Permission.CLUSTER_ACTION);
    fetchFor(MAX_LAG_MS);
    assertThat(progress().lastFetchMs()).isEqualTo(lastFetchMs);
  }

  @Test
  void a_follower_that_was_removed_from_the_isr_returns_with_its_next_fetch() throws Exception {
    cluster.publish(change(idle).setIsr(List.of(1)));
    follower.fetch();
    assertThat(cluster.nextProposal().isr()).containsExactly(1, 2);
  }

  @Test
  void a_new_high_watermark_waits_for_the_next_response() throws Exception {
    producer.produce(idle, 0, Batches.of("a"));
    follower.fetch();
    AtomicLong nanos = cluster.stopLoopClock();
    cluster.dispatch(() -> follower.waiting(FOREVER_MS, 1).name(idle, at(1)).send());

    nanos.addAndGet(1_000_000_000);
    producer.fetch(idle, 0, 0); // The loop has then run what is due.
    producer.produce(other, 0, Batches.of("b"));

    List<PartitionData> response = SessionClient.partitions(follower.receive());
    assertThat(response).extracting(PartitionData::highWatermark).containsExactly(0L, 1L);
    assertThat(Batches.values(response.get(0))).containsExactly("b");
  }

  /** As the next leader it would be below the minimum, and could never commit the record itself. */
  @Test
  void a_follower_learns_a_high_watermark_at_once_if_the_isr_has_no_replica_to_spare()
      throws Exception {
    Topic tight = cluster.create("tight", 1, 2, 3);
    cluster.configure(ConfigResource.Type.TOPIC, "tight", "min.insync.replicas", "3");
    producer.produce(tight, 0, Batches.of("a"));
    follower.name(tight, at(1)).fetch();
    cluster.dispatch(() -> follower.waiting(FOREVER_MS, 1).send());

    cluster.follower(3).name(tight, at(1)).fetch();

    assertThat(SessionClient.partitions(follower.receive()).get(0).highWatermark()).isEqualTo(1);
  }

  @Test
  void a_session_that_was_away_for_many_changes_misses_no_later_one() throws Exception {
    for (int i = 0; i < 100; i++) {
      producer.produce(idle, 0, Batches.of("a"));
    }
    follower.name(idle, at(100)).fetch();
    assertThat(SessionClient.partitions(follower.fetch())).isEmpty();

    cluster.dispatch(() -> follower.waiting(FOREVER_MS, 1).send());
    producer.produce(idle, 0, Batches.of("b"));

    assertThat(Batches.values(SessionClient.partitions(follower.receive()).get(0)))
        .containsExactly("b");
  }
}
