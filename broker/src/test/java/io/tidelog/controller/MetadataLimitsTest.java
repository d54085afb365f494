package io.tidelog.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.tidelog.config.Limits;
import io.tidelog.metadata.TestTopics;
import io.tidelog.replica.Topic;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.junit.jupiter.api.Test;

class MetadataLimitsTest {
  private static final String PARTITIONS = "tidelog.max.partitions";
  private static final String BYTES = "tidelog.max.metadata.bytes";

  private final SimDisk disk = new SimDisk(1);

  private static NewTopic topic(String name, int partitions) {
    return NewTopic.named(name).withPartitions(partitions);
  }

  @Test
  void the_topics_of_a_request_are_created_as_far_as_they_fit() throws IOException {
    try (TestTopics topics = TestTopics.start(disk, Map.of(PARTITIONS, "5"))) {
      List<NewTopic> request = List.of(topic("a", 3), topic("b", 3), topic("c", 2));
      for (Controller.Mode mode : List.of(Controller.Mode.VALIDATE_ONLY, Controller.Mode.APPLY)) {
        assertThat(TestTopics.await(topics.controller().createTopics(request, mode)))
            .extracting(Outcome::isRejected)
            .containsExactly(false, true, false);
      }
      topics.delete(topics.cache().find("a").orElseThrow());
      topics.create(topic("b", 3));
      assertThat(topics.cache().limits().partitions().used()).isEqualTo(5);
    }
  }

  @Test
  void a_directory_above_the_limits_opens_whole_and_can_shrink() throws IOException {
    Map<String, String> configs = Map.of("retention.ms", "1000");
    long bytes;
    try (TestTopics topics = TestTopics.start(disk)) {
      topics.create(topic("old", 8).withConfigs(configs));
      bytes = topics.cache().limits().metadataBytes().used();
    }
    try (TestTopics topics =
        TestTopics.start(
            disk, Map.of(PARTITIONS, "5", BYTES, "1", "offsets.topic.num.partitions", "1"))) {
      Limits limits = topics.cache().limits();
      Topic old = topics.cache().find("old").orElseThrow();
      assertThat(old.partitionCount()).isEqualTo(8);
      assertThat(limits.metadataBytes().used()).isPositive().isEqualTo(bytes);
      assertThatThrownBy(() -> topics.create(topic("new", 1))).hasMessageContaining(PARTITIONS);
      TestTopics.await(topics.autoCreator().findOrCreate("__consumer_offsets"));

      long withOld = limits.metadataBytes().used();
      topics.delete(old);
      assertThat(limits.metadataBytes().used()).isEqualTo(withOld - bytes);
      assertThatThrownBy(() -> topics.create(topic("new", 1).withConfigs(configs)))
          .isInstanceOf(PolicyViolationException.class)
          .hasMessageContaining(BYTES);
      assertThat(disk.exists(TestTopics.DATA.resolve("new-0"))).isFalse();
      topics.create(topic("new", 1));
    }
  }

  @Test
  void names_collide_however_many_separators_they_have() throws IOException {
    try (TestTopics topics = TestTopics.start(disk)) {
      for (int separators : new int[] {1, 8, 9, 100}) {
        topics.create(topic("a" + "_".repeat(separators), 1));
        assertThatThrownBy(() -> topics.create(topic("a" + ".".repeat(separators), 1)))
            .isInstanceOf(InvalidTopicException.class);
      }
    }
  }

  /** Allocation stands in for time: a pass over all topics copies them or their names. */
  @Test
  void a_new_topic_costs_no_more_beside_many_topics_than_beside_few() throws IOException {
    try (TestTopics topics = TestTopics.start(disk)) {
      allocatedPerTopic(topics, "warm");
      long besideFew = allocatedPerTopic(topics, "few");
      List<NewTopic> many = new ArrayList<>();
      for (int i = 0; i < 600; i++) {
        many.add(topic("many.t_" + i, 1));
      }
      TestTopics.await(topics.controller().createTopics(many, Controller.Mode.APPLY));
      assertThat(allocatedPerTopic(topics, "late")).isLessThan(besideFew * 5 / 4);
    }
  }

  private static long allocatedPerTopic(TestTopics topics, String prefix) {
    long before = allocatedByController(topics);
    for (int i = 0; i < 50; i++) {
      topics.create(topic(prefix + ".t_" + i, 1));
    }
    return (allocatedByController(topics) - before) / 50;
  }

  private static long allocatedByController(TestTopics topics) {
    ThreadMXBean memory = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long[] bytes = new long[1];
    TestTopics.await(
        topics
            .controller()
            .createTopics(
                List.of(topic("probe", 1)),
                Controller.Mode.VALIDATE_ONLY,
                (name, partitions) -> bytes[0] = memory.getCurrentThreadAllocatedBytes()));
    return bytes[0];
  }
}
