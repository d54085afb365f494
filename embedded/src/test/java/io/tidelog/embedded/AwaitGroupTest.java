package io.tidelog.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.testkit.kafka.TestClients;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AwaitGroupTest {
  private static final Duration POLL = Duration.ofMillis(10);

  /** A member of the group billing that starts at the end, and commits only when told to. */
  private static KafkaConsumer<String, String> member(Map<String, Object> settings, String topic) {
    settings.putAll(
        Map.of(
            "group.id", "billing",
            "enable.auto.commit", "false",
            "fetch.max.wait.ms", "20",
            "retry.backoff.ms", "5"));
    settings.put("auto.offset.reset", "latest");
    var member = TestClients.consumer(settings);
    member.subscribe(List.of(topic));
    return member;
  }

  private static void pollDuring(Runnable wait, Runnable poll) {
    CompletableFuture<Void> waiting = CompletableFuture.runAsync(wait);
    while (!waiting.isDone()) {
      poll.run();
    }
    waiting.join();
  }

  private static void commit(EmbeddedTidelog broker, String topic, int partition, long offset)
      throws Exception {
    try (Admin admin = Clients.admin(broker)) {
      var offsets = Map.of(new TopicPartition(topic, partition), new OffsetAndMetadata(offset));
      admin.alterConsumerGroupOffsets("billing", offsets).all().get();
    }
  }

  private static AbstractThrowableAssert<?, ?> assertBehind(EmbeddedTidelog broker) {
    return assertThatThrownBy(() -> broker.awaitCaughtUp("billing", Duration.ZERO))
        .isInstanceOf(AssertionError.class);
  }

  /** Uses each method once, on the topic orders. */
  private static void sendAndConsume(EmbeddedTidelog broker, Map<String, Object> settings) {
    int before = broker.records("orders").size();
    try (var member = member(settings, "orders")) {
      pollDuring(() -> broker.awaitAssignment("billing"), () -> member.poll(POLL));
      List<String> keys = List.of("a", "b", "c", "d", "e", "f");
      keys.forEach(key -> broker.send("orders", key, "v"));
      assertThat(broker.awaitRecords("orders", before + keys.size())).hasSize(before + keys.size());
      List<String> received = new ArrayList<>();
      while (received.size() < keys.size()) {
        member.poll(POLL).forEach(record -> received.add(record.key()));
      }
      assertThat(received).containsExactlyInAnyOrderElementsOf(keys);
      assertBehind(broker);
      member.commitSync();
      broker.awaitCaughtUp("billing");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void a_group_gets_every_record_after_its_assignment_and_catches_up(String protocol) {
    try (var broker = EmbeddedTidelog.builder().topic("orders", 3).start()) {
      broker.send("orders", "skipped");
      broker.advanceClock(Duration.ofDays(1));
      Map<String, Object> settings = broker.clientProperties();
      settings.put("group.protocol", protocol);

      sendAndConsume(broker, settings);

      broker.restart();
      broker.awaitCaughtUp("billing");
    }
  }

  @Test
  void an_assignment_counts_only_with_a_position_and_with_all_members() {
    try (var broker = EmbeddedTidelog.builder().topic("orders").start();
        var member = member(broker.clientProperties(), "orders")) {
      broker.faults().failNext("ListOffsets", 10_000, "LEADER_NOT_AVAILABLE");
      while (member.assignment().isEmpty()) {
        member.poll(POLL);
      }
      assertThatThrownBy(() -> broker.awaitAssignment("billing", 1, Duration.ZERO))
          .hasMessageContaining("No member has fetched orders-0 yet.");

      broker.faults().clear();
      pollDuring(() -> broker.awaitAssignment("billing"), () -> member.poll(POLL));

      assertThatThrownBy(() -> broker.awaitAssignment("billing", 2, Duration.ZERO))
          .hasMessageContaining("It has 1 member, expected 2.")
          .hasMessageNotContaining("keeping up");
      assertBehind(broker)
          .hasMessageContainingAll("It has not committed an offset.", "(commit.interval.ms)");
    }
  }

  @Test
  void markers_and_aborted_records_need_no_commit_but_an_open_transaction_waits() throws Exception {
    try (var broker = EmbeddedTidelog.builder().topic("orders", 2).start();
        var producer = Clients.producer(broker, "transactional.id", "shop")) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", 0, "k", "paid"));
      producer.commitTransaction();
      commit(broker, "orders", 0, 0);
      assertBehind(broker)
          .hasMessageContaining("It has committed offset 0 of orders-0")
          .hasMessageContaining("\nThe group has no members.\n  - ")
          .hasMessageContaining("\n  Next: ");
      commit(broker, "orders", 0, 1);
      broker.awaitCaughtUp("billing");

      for (int partition = 0; partition < 2; partition++) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("orders", partition, "k", "cancelled")).get();
        assertBehind(broker).hasMessageContaining("orders-" + partition);
        producer.abortTransaction();
        broker.awaitCaughtUp("billing");
      }
    }
  }

  @Test
  void a_record_in_a_partition_without_a_commit_is_unread() throws Exception {
    try (var broker = EmbeddedTidelog.builder().topic("orders", 2).start()) {
      commit(broker, "orders", 1, 0);
      broker.awaitCaughtUp("billing");

      broker.send("orders", "unread");

      assertBehind(broker).hasMessageContaining("It has not committed an offset in orders-0.");
    }
  }

  @Test
  void records_before_the_offset_at_which_a_member_began_need_no_commit() {
    try (var broker = EmbeddedTidelog.builder().topic("orders", 2).start();
        var member = member(broker.clientProperties(), "orders")) {
      broker.send("orders", "of an earlier test");
      pollDuring(() -> broker.awaitAssignment("billing"), () -> member.poll(POLL));
      member.commitSync(Map.of(new TopicPartition("orders", 1), new OffsetAndMetadata(0)));
      pollDuring(() -> broker.awaitCaughtUp("billing"), () -> member.poll(POLL));

      broker.send("orders", "fetched, but not committed");
      assertThat(member.poll(Duration.ofMinutes(1))).hasSize(1);

      assertBehind(broker).hasMessageContaining("It has not committed an offset in orders-0.");
    }
  }

  @Test
  void the_offsets_of_an_earlier_subscription_do_not_count() throws Exception {
    try (var broker = EmbeddedTidelog.builder().topic("orders").topic("old").start()) {
      commit(broker, "old", 0, 0);
      broker.send("old", "unread");

      sendAndConsume(broker, broker.clientProperties());
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "classic name",
        "classic pattern",
        "consumer name",
        "consumer pattern",
        "consumer regex"
      })
  void a_subscribed_topic_that_a_send_creates_is_waited_for(String how) {
    try (var broker = EmbeddedTidelog.builder().topic("orders").start()) {
      Map<String, Object> settings = broker.clientProperties();
      settings.putAll(
          Map.of("group.protocol", how.split(" ", -1)[0], "allow.auto.create.topics", false));
      try (var member = member(settings, "orders")) {
        member.unsubscribe();
        if (how.endsWith("name")) {
          member.subscribe(List.of("orders", "orders-eu"));
        } else if (how.endsWith("pattern")) {
          member.subscribe(Pattern.compile("orders.*"));
        } else {
          member.subscribe(new SubscriptionPattern("orders.*"));
        }
        pollDuring(() -> broker.awaitAssignment("billing"), () -> member.poll(POLL));
        member.commitSync();
        broker.awaitCaughtUp("billing");

        broker.send("orders-eu", "unread");

        assertBehind(broker)
            .hasMessageContaining("orders-eu")
            .hasMessageNotContaining("keeping up");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void a_pattern_waits_for_a_new_topic_with_records_unless_its_topics_are_named(String protocol)
      throws Exception {
    try (var broker = EmbeddedTidelog.builder().topic("orders").topic("audit").start();
        var producer = Clients.producer(broker, "client.id", "shared")) {
      Map<String, Object> settings = broker.clientProperties();
      settings.putAll(Map.of("client.id", "shared", "group.protocol", protocol));
      try (var member = member(settings, "orders")) {
        member.unsubscribe();
        member.subscribe(Pattern.compile("orders.*"));
        pollDuring(() -> broker.awaitAssignment("billing"), () -> member.poll(POLL));
        member.commitSync();
        broker.send("audit", "for another application");
        broker.createTopic("empty", 1);
        broker.awaitCaughtUp("billing", Duration.ZERO);

        producer.send(new ProducerRecord<>("other", "input or output")).get();

        assertBehind(broker)
            .hasMessageContainingAll(
                "may subscribe to the topic other", "the topics that it reads: [orders]");
        broker.awaitCaughtUp("billing", List.of("orders"), Duration.ZERO);
        assertThatThrownBy(() -> broker.awaitCaughtUp("billing", List.of("other"), Duration.ZERO))
            .hasMessageContainingAll("does not read the topic other", "may subscribe");
        assertThatThrownBy(() -> broker.awaitCaughtUp("billing", List.of("ordres"), Duration.ZERO))
            .hasMessageContaining("did you mean orders?");
        member.listTopics();
        broker.awaitCaughtUp("billing");
      }
    }
  }

  /** As librdkafka does, which subscribes only to the topics that exist. */
  @Test
  void a_topic_that_a_member_has_asked_for_in_vain_is_waited_for() {
    try (var broker =
            EmbeddedTidelog.builder()
                .topic("orders")
                .setting("auto.create.topics.enable", "false")
                .start();
        var member = member(broker.clientProperties(), "orders")) {
      pollDuring(() -> broker.awaitAssignment("billing"), () -> member.poll(POLL));
      member.commitSync();
      assertThat(member.partitionsFor("orders-eu")).isEmpty();
      broker.createTopic("orders-eu", 1);
      broker.createTopic("audit", 1);

      broker.send("audit", "for another application");
      broker.awaitCaughtUp("billing", Duration.ZERO);

      broker.send("orders-eu", "1 pen");
      assertBehind(broker).hasMessageContaining("may subscribe to the topic orders-eu");
      assertThatThrownBy(() -> broker.awaitRecords("orders", 1, Duration.ZERO))
          .hasMessageContaining("may subscribe to the topic orders-eu")
          .hasMessageNotContaining("may subscribe to the topic audit");
    }
  }

  @Test
  void a_timeout_names_each_error_the_skipped_records_and_the_topics_that_nobody_reads() {
    var builder = EmbeddedTidelog.builder().topic("orders");
    try (var broker = builder.topic("invoices", 1, Map.of("cleanup.policy", "compact")).start();
        var producer = Clients.producer(broker, "client.id", "service");
        var member = member(broker.clientProperties(), "orders")) {
      broker.send("orders", "too early");
      broker.send("ordres", "misspelled");
      pollDuring(() -> broker.awaitAssignment("billing"), () -> member.poll(POLL));
      assertThatThrownBy(() -> producer.send(new ProducerRecord<>("invoices", "no key")).get());
      assertThatThrownBy(() -> producer.send(new ProducerRecord<>("in valid", "v")).get());

      assertThatThrownBy(() -> broker.awaitRecords("invoices", 1, Duration.ZERO))
          .hasMessageContainingAll(
              "client \"service\"",
              "INVALID_RECORD from Produce for topic invoices",
              "INVALID_TOPIC_EXCEPTION",
              "The topic ordres has records, and no client has read it.",
              "The group billing has 1 member, and reads orders.",
              "It began to fetch orders-0 at offset 1.")
          .hasMessageNotContainingAny("topic orders has records", "keeping up", "embedded_node");
    }
  }

  @Test
  void a_misspelled_group_gets_the_names_that_exist_and_is_not_created() throws Exception {
    try (var broker = EmbeddedTidelog.builder().topic("orders").start()) {
      assertBehind(broker).hasMessageContaining("does not exist. There are no groups.");
      commit(broker, "orders", 0, 0);
      String names = "biling does not exist; did you mean billing? The groups are: billing.";

      assertThatThrownBy(() -> broker.awaitCaughtUp("biling", POLL)).hasMessageContaining(names);
      assertThatThrownBy(() -> broker.awaitAssignment("biling", POLL)).hasMessageContaining(names);
    }
  }

  @Test
  void a_share_group_has_caught_up_when_it_has_finished_its_records() {
    try (var broker = EmbeddedTidelog.builder().topic("jobs", 2).start()) {
      Map<String, Object> settings = broker.clientProperties();
      settings.putAll(
          Map.of(
              "group.id", "billing",
              "share.acknowledgement.mode", "explicit",
              "fetch.max.wait.ms", "20"));
      try (var member =
          new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
        member.subscribe(List.of("jobs"));
        pollDuring(() -> broker.awaitAssignment("billing"), () -> member.poll(POLL));

        broker.send("jobs", "resize");
        var job = member.poll(Duration.ofMinutes(1)).iterator().next();
        assertBehind(broker).hasMessageContaining("Its lag in jobs-0 is 1.");
        member.acknowledge(job, AcknowledgeType.ACCEPT);
        member.commitSync();

        broker.awaitCaughtUp("billing");
      }
    }
  }

  private static EmbeddedTidelog.Builder secured() {
    return EmbeddedTidelog.builder()
        .tls()
        .user("nobody", "secret")
        .user("alice", "secret")
        .allow("*", "Read", "Topic", "orders")
        .allow("alice", "Read", "Group", "billing")
        .deny("*", "Write", "Topic", "*")
        .topic("orders", 3);
  }

  @Test
  void no_acl_is_needed_and_a_timeout_names_a_denied_consumer() {
    try (var broker = secured().start()) {
      try (var denied = member(broker.clientProperties("nobody"), "orders")) {
        assertThatThrownBy(() -> denied.committed(Set.of(new TopicPartition("orders", 0))))
            .isInstanceOf(GroupAuthorizationException.class);
        assertBehind(broker).hasMessageContaining("GROUP_AUTHORIZATION_FAILED");
      }

      sendAndConsume(broker, broker.clientProperties("alice"));
    }
  }

  @Test
  @Tag("long")
  void three_nodes_work_also_while_one_is_stopped() {
    try (var cluster = EmbeddedTidelog.builder().nodes(3).topic("orders", 3).start()) {
      sendAndConsume(cluster, cluster.clientProperties());
      cluster.node(1).stop();
      sendAndConsume(cluster, cluster.clientProperties());
      assertThat(cluster.node(2).send("new", "a")).isEqualTo(cluster.records("new").get(0));
    }
  }

  @Test
  @Tag("long")
  void three_nodes_with_tls_logins_and_acls_work_after_each_has_crashed() {
    try (var cluster = secured().nodes(3).start()) {
      sendAndConsume(cluster, cluster.clientProperties("alice"));
      for (int id = 1; id <= 3; id++) {
        cluster.node(id).crash();
        cluster.awaitCaughtUp("billing");
        sendAndConsume(cluster, cluster.clientProperties("alice"));
        cluster.restart();
      }
      cluster.restart();
      assertThat(cluster.records("orders")).hasSize(24);
      cluster.awaitCaughtUp("billing");
    }
  }
}
