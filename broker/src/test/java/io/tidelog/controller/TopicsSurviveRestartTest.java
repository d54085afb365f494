package io.tidelog.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.metadata.NodeIdentity;
import io.tidelog.metadata.TestTopics;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.testkit.SimDisk;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class TopicsSurviveRestartTest {
  private final SimDisk disk = new SimDisk(1);

  @Test
  void a_restart_shows_topics_partitions_and_configs_again() throws Exception {
    Uuid id;
    try (TestTopics first = TestTopics.start(disk)) {
      Topic topic =
          first.create(
              NewTopic.named("orders")
                  .withPartitions(3)
                  .withConfigs(Map.of("retention.ms", "1234")));
      id = topic.id();
      TestTopics.await(
          first
              .controller()
              .createPartitions(
                  List.of(new MorePartitions("orders", 5, Optional.empty())),
                  Controller.Mode.APPLY));
    }
    try (TestTopics second = TestTopics.start(disk)) {
      Topic topic = second.cache().find("orders").orElseThrow();
      assertThat(topic.id()).isEqualTo(id);
      assertThat(topic.partitionCount()).isEqualTo(5);
      assertThat(topic.partition(4).orElseThrow().log().settings().retentionMs()).isEqualTo(1234);
      assertThat(second.cache().find(id)).contains(topic);
    }
  }

  @Test
  void a_deleted_topic_stays_away_and_its_name_is_free() throws Exception {
    Uuid old;
    try (TestTopics first = TestTopics.start(disk)) {
      Topic topic = first.create(NewTopic.named("orders"));
      old = topic.id();
      first.delete(topic);
      assertThat(first.cache().find("orders")).isEmpty();
      assertThat(first.cache().find(old)).isEmpty();
      assertThat(topic.partitions().get(0).log().isClosed()).isTrue();
    }
    try (TestTopics second = TestTopics.start(disk)) {
      assertThat(second.cache().all()).isEmpty();
      assertThat(second.create(NewTopic.named("orders")).id()).isNotEqualTo(old);
    }
  }

  @Test
  void the_identity_of_the_node_stays() throws Exception {
    NodeIdentity first;
    try (TestTopics topics = TestTopics.start(disk)) {
      first = topics.cache().node();
    }
    try (TestTopics topics = TestTopics.start(disk)) {
      assertThat(topics.cache().node()).isEqualTo(first);
    }
  }

  @Test
  void producer_ids_are_never_given_twice() throws Exception {
    long last;
    try (TestTopics first = TestTopics.start(disk)) {
      assertThat(TestTopics.await(first.controller().nextProducerId())).isEqualTo(0);
      long id = 0;
      for (int i = 0; i < 2500; i++) {
        long next = TestTopics.await(first.controller().nextProducerId());
        assertThat(next).isEqualTo(id + 1);
        id = next;
      }
      last = id;
    }
    try (TestTopics second = TestTopics.start(disk)) {
      assertThat(TestTopics.await(second.controller().nextProducerId())).isGreaterThan(last);
    }
  }

  @Test
  void an_unclean_stop_raises_the_leader_epochs_and_a_clean_one_does_not() throws Exception {
    TestTopics first = TestTopics.start(disk);
    first.create(NewTopic.named("orders").withPartitions(2));
    first.node().close();
    SimDisk crashed = disk.crash(1);
    try (TestTopics second = TestTopics.start(crashed)) {
      assertThat(second.cache().find("orders").orElseThrow().partitions())
          .extracting(Partition::leaderEpoch)
          .containsExactly(1, 1);
    }
    try (TestTopics third = TestTopics.start(crashed)) {
      assertThat(third.cache().find("orders").orElseThrow().partitions())
          .extracting(Partition::leaderEpoch)
          .containsExactly(1, 1);
      assertThat(third.create(NewTopic.named("new")).partitions().get(0).leaderEpoch()).isZero();
    }
  }
}
