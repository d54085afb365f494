package io.tidelog.cluster.broker;

import static io.tidelog.cluster.broker.ScriptedBroker.directoryOf;
import static org.apache.kafka.common.DirectoryId.LOST;
import static org.apache.kafka.common.DirectoryId.UNASSIGNED;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.heal.LogLosses;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What broker 1 creates and reports for a partition on brokers 1, 2 and 3. */
class DirectoryAssignmentsTest {
  private static final Uuid TOPIC = new Uuid(7, 8);
  private static final Uuid OWN = directoryOf(1);
  private static final Uuid UNREGISTERED = new Uuid(9, 9);
  private static final int NONE = -1;

  private ScriptedBroker broker;

  @BeforeEach
  void register() throws IOException {
    broker = new ScriptedBroker();
  }

  @AfterEach
  void close() throws IOException {
    broker.close();
  }

  private static List<Uuid> directories(Uuid own) {
    return List.of(own, directoryOf(2), directoryOf(3));
  }

  private static PartitionRecord partition(Uuid topicId, int leader, Uuid own, Integer... isr) {
    return new PartitionRecord()
        .setTopicId(topicId)
        .setPartitionId(0)
        .setReplicas(List.of(1, 2, 3))
        .setDirectories(directories(own))
        .setIsr(List.of(isr))
        .setLeader(leader)
        .setLeaderEpoch(0)
        .setPartitionEpoch(0);
  }

  private static ApiMessage topic(String name, Uuid id) {
    return new TopicRecord().setName(name).setTopicId(id);
  }

  private void create(int leader, Uuid own, Integer... isr) throws IOException {
    broker.publish(topic("t", TOPIC), partition(TOPIC, leader, own, isr));
  }

  private void change(int leader, Uuid own, Integer... isr) throws IOException {
    broker.publish(
        new PartitionChangeRecord()
            .setTopicId(TOPIC)
            .setPartitionId(0)
            .setLeader(leader)
            .setDirectories(directories(own))
            .setIsr(List.of(isr)));
  }

  /** Ten scans, before each of which these followers fetch. */
  private List<Uuid> scansWithFetchesOf(int... followers) {
    List<Uuid> sent = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      for (int id : followers) {
        broker.partition("t").onFollowerFetch(id, ScriptedBroker.EPOCH, 0, 0);
      }
      sent.addAll(broker.scan());
    }
    return sent;
  }

  @Test
  void a_replica_that_an_earlier_run_reported_as_offline_comes_online() throws IOException {
    create(2, LOST, 2, 3);
    broker.start();

    assertThat(broker.scan()).containsExactly(OWN);
    change(2, OWN, 2, 3);
    assertThat(broker.scan()).isEmpty();
  }

  @Test
  void a_closed_replica_is_reported_again_if_it_rejoins_the_isr() throws IOException {
    create(2, OWN, 1, 2, 3);
    broker.start();
    broker.partition("t").log().abandon();

    assertThat(broker.scan()).containsExactly(LOST);
    change(2, LOST, 2, 3);
    assertThat(broker.scan()).isEmpty();
    change(2, LOST, 1, 2, 3);
    assertThat(broker.scan()).containsExactly(LOST);
  }

  // ---- Full disks

  @Test
  void a_full_leader_hands_over_only_while_its_successor_fetches() throws IOException {
    create(1, OWN, 1, 2, 3);
    broker.start();
    assertThat(scansWithFetchesOf(2, 3)).isEmpty();

    broker.disk.limitSpace(0);
    assertThat(scansWithFetchesOf(3)).isEmpty();
    assertThat(scansWithFetchesOf(2)).containsOnly(LOST);
  }

  @Test
  void a_full_leader_stays_if_the_other_replicas_are_full_or_out_of_sync() throws IOException {
    broker.publish(
        topic("t", TOPIC),
        partition(TOPIC, 1, OWN, 1, 2).setDirectories(List.of(OWN, LOST, directoryOf(3))));
    broker.start();
    broker.disk.limitSpace(0);

    assertThat(scansWithFetchesOf(2, 3)).isEmpty();
  }

  @Test
  void a_full_replica_comes_online_and_asks_for_one_election_if_nobody_leads() throws IOException {
    create(2, OWN, 1, 2);
    broker.start();
    broker.disk.limitSpace(0);
    assertThat(scansWithFetchesOf()).containsOnly(LOST);
    change(2, LOST, 2);
    assertThat(broker.scan()).isEmpty();

    change(NONE, LOST, 2);
    assertThat(broker.scan()).containsExactly(OWN);
    change(NONE, OWN, 2);
    assertThat(scansWithFetchesOf()).containsExactly(OWN);
  }

  @Test
  void a_replica_of_an_internal_topic_stays_online_and_uses_the_reserve() throws IOException {
    broker.publish(topic("__consumer_offsets", TOPIC), partition(TOPIC, 2, OWN, 1, 2));
    broker.start();
    broker.disk.limitSpace(1000);

    assertThat(scansWithFetchesOf()).isEmpty();
  }

  // ---- A directory that startup cannot read

  @Test
  void a_replica_in_an_offline_directory_is_not_created_elsewhere() throws IOException {
    create(2, UNREGISTERED, 2, 3);
    broker.startWithDeadDirectory();

    assertThat(scansWithFetchesOf()).isEmpty();
    assertThat(broker.partition("t").isLocal()).isFalse();
  }

  @Test
  void a_replica_without_a_known_directory_is_offline_until_another_one_leads() throws IOException {
    create(NONE, UNASSIGNED, 1);
    broker.startWithDeadDirectory();

    assertThat(broker.scan()).containsExactly(LOST);
    change(NONE, LOST, 1);
    assertThat(broker.partition("t").isLocal()).isFalse();

    change(2, LOST, 2);
    assertThat(broker.partition("t").isLocal()).isTrue();
    assertThat(broker.scan()).containsExactly(OWN);
  }

  @Test
  void an_empty_replica_of_a_replaced_directory_is_offline_until_another_one_leads()
      throws IOException {
    create(NONE, UNREGISTERED, 1);
    broker.start();

    assertThat(scansWithFetchesOf()).isEmpty();
    change(2, UNREGISTERED, 2);
    assertThat(broker.scan()).containsExactly(OWN);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_sole_replica_is_recorded_as_lost_if_its_directory_was_replaced(boolean isReplaced)
      throws IOException {
    broker.publish(
        topic("t", TOPIC),
        partition(TOPIC, NONE, OWN, 1)
            .setReplicas(List.of(1))
            .setDirectories(List.of(isReplaced ? UNREGISTERED : OWN)));
    broker.start();

    assertThat(LogLosses.of(broker.partition("t").log()).hasRestarted()).isEqualTo(isReplaced);
  }

  // ---- One bad topic

  @Test
  void a_topic_is_served_although_the_engine_rejects_one_of_its_configs() throws IOException {
    broker.start();
    broker.publish(
        topic("t", TOPIC),
        partition(TOPIC, 1, OWN, 1, 2, 3),
        new ConfigRecord()
            .setResourceType(ConfigResource.Type.TOPIC.id())
            .setResourceName("t")
            .setName("retention.bytes")
            .setValue("-2"));

    assertThat(broker.partition("t").isStillLeader()).isTrue();
    assertThat(broker.partition("t").settings().retentionBytes()).isEqualTo(-1);
  }

  @Test
  void a_replica_that_cannot_be_created_is_offline_and_holds_up_no_other() throws IOException {
    Uuid other = new Uuid(7, 9);
    broker.start();
    broker.disk.failWhen(call -> call.path().startsWith(ScriptedBroker.DATA.resolve("t-0")));
    broker.publish(
        topic("t", TOPIC),
        partition(TOPIC, 1, OWN, 1),
        topic("other", other),
        partition(other, 1, OWN, 1));

    assertThat(broker.partition("other").isStillLeader()).isTrue();
    assertThat(broker.scan()).containsExactly(LOST);

    change(NONE, LOST, 1);
    broker.disk.heal();
    assertThat(broker.scan()).containsExactly(OWN);
  }
}
