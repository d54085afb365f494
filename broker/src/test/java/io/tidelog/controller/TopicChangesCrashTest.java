package io.tidelog.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.config.ConfigLookup;
import io.tidelog.config.ServerSettings;
import io.tidelog.metadata.StartupValidator;
import io.tidelog.metadata.TestTopics;
import io.tidelog.replica.Topic;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.SimDisk;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class TopicChangesCrashTest {

  @Test
  void what_was_answered_before_a_power_cut_holds_after_it() throws Exception {
    long cuts =
        CrashSweep.<String>of(TopicChangesCrashTest::change)
            .startingWith(disk -> TestTopics.start(disk).close())
            .seeds(3)
            .afterEachCut(TopicChangesCrashTest::check);
    assertThat(cuts).isGreaterThan(30);
  }

  /** Nobody was told of them yet: that they are torn is no damage. */
  @Test
  void changes_that_a_power_cut_tears_on_their_way_to_the_disk_need_no_repair() throws Exception {
    long cuts =
        CrashSweep.<Integer>of(TopicChangesCrashTest::alterTogether)
            .startingWith(disk -> {
              try (TestTopics topics = TestTopics.start(disk)) {
                topics.create(NewTopic.named("orders"));
              }
            })
            .seeds(30)
            .sideBySide()
            .afterEachCut(TopicChangesCrashTest::checkWithoutRepair);
    assertThat(cuts).isGreaterThan(10);
  }

  /** All but the first wait for it, and go on together. */
  private static void alterTogether(SimDisk disk, Consumer<Integer> acknowledge) throws Exception {
    try (TestTopics topics = TestTopics.start(disk)) {
      CompletableFuture<Void> gate = new CompletableFuture<>();
      topics.cache().addListener((delta, image) -> gate.join());
      List<CompletableFuture<?>> changes = new ArrayList<>();
      for (int i = 1; i <= 20; i++) {
        Map<String, String> next = Map.of("retention.ms", "" + i);
        changes.add(
            topics
                .controller()
                .alterConfigs(
                    Map.of(ConfigLookup.topic("orders"), now -> next), Controller.Mode.APPLY));
      }
      gate.complete(null);
      for (int i = 1; i <= changes.size(); i++) {
        TestTopics.await(changes.get(i - 1));
        acknowledge.accept(i);
      }
    }
  }

  private static void checkWithoutRepair(SimDisk disk, List<Integer> altered) throws Exception {
    List<Path> directories = List.of(TestTopics.DATA);
    long retentionMs =
        new StartupValidator(disk, directories, new ServerSettings(Map.of()))
            .admit(OptionalInt.empty())
            .apply(new TopicPartition("orders", 0))
            .retentionMs();
    if (!altered.isEmpty()) {
      assertThat(retentionMs).isGreaterThanOrEqualTo(altered.get(altered.size() - 1));
    }
  }

  private static void change(SimDisk disk, Consumer<String> acknowledge) throws Exception {
    try (TestTopics topics = TestTopics.start(disk)) {
      Topic orders = topics.create(NewTopic.named("orders").withPartitions(2));
      acknowledge.accept("created orders");
      TestTopics.await(
          topics
              .controller()
              .createPartitions(
                  List.of(new MorePartitions("orders", 3, Optional.empty())),
                  Controller.Mode.APPLY));
      acknowledge.accept("grew orders");
      topics.create(NewTopic.named("other").withConfigs(Map.of("tidelog.durability", "fsync")));
      acknowledge.accept("created other");
      acknowledge.accept("deleting orders");
      topics.delete(orders);
      acknowledge.accept("deleted orders");
      topics.create(NewTopic.named("orders"));
      acknowledge.accept("created orders anew");
    }
  }

  private static void check(SimDisk disk, List<String> acknowledged) throws Exception {
    try (TestTopics topics = TestTopics.start(disk)) {
      Optional<Topic> orders = topics.cache().find("orders");
      if (acknowledged.contains("created orders anew")) {
        assertThat(orders.orElseThrow().partitionCount()).isEqualTo(1);
      } else if (acknowledged.contains("deleted orders")) {
        assertThat(orders.map(Topic::partitionCount).orElse(1)).isEqualTo(1);
      } else if (!acknowledged.contains("deleting orders")) {
        int least = acknowledged.contains("grew orders") ? 3 : 2;
        if (acknowledged.contains("created orders")) {
          assertThat(orders.orElseThrow().partitionCount()).isGreaterThanOrEqualTo(least);
        }
      }
      if (acknowledged.contains("created other")) {
        assertThat(topics.cache().find("other")).isPresent();
      }
      everyTopicIsServed(topics);
      thereIsLifeAfterIt(topics);
    }
  }

  private static void everyTopicIsServed(TestTopics topics) {
    topics
        .cache()
        .image()
        .topics()
        .topicsByName()
        .forEach((name, image) ->
            assertThat(topics.cache().find(name).orElseThrow().partitionCount())
                .isEqualTo(image.partitions().size()));
    for (Topic topic : topics.cache().all()) {
      topic.partitions().forEach(partition -> assertThat(partition.log().isClosed()).isFalse());
    }
  }

  private static void thereIsLifeAfterIt(TestTopics topics) {
    for (Topic topic : topics.cache().all()) {
      topics.delete(topic);
    }
    assertThat(topics.create(NewTopic.named("orders").withPartitions(4)).partitionCount())
        .isEqualTo(4);
    assertThat(topics.create(NewTopic.named("other")).partitionCount()).isEqualTo(1);
  }
}
