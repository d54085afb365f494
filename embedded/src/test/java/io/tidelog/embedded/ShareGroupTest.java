package io.tidelog.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ShareGroupTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private static KafkaShareConsumer<String, String> member(EmbeddedTidelog broker) {
    Map<String, Object> settings = broker.clientProperties();
    settings.putAll(
        Map.of(
            "group.id",
            "workers",
            "share.acknowledgement.mode",
            "explicit",
            "fetch.max.wait.ms",
            "20"));
    var member =
        new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    member.subscribe(List.of("jobs"));
    return member;
  }

  private static ConsumerRecord<String, String> take(KafkaShareConsumer<String, String> member) {
    return member.poll(PATIENCE).iterator().next();
  }

  private static String inFlight(EmbeddedTidelog broker) throws Exception {
    try (InputStream body =
        URI.create(broker.consoleUrl())
            .resolve("/api/group/in-flight?id=workers")
            .toURL()
            .openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void advancing_the_clock_ends_a_lock_and_a_retry_delay_and_writes_the_dead_letter()
      throws Exception {
    try (EmbeddedTidelog broker =
        EmbeddedTidelog.builder()
            .topic("jobs")
            .topic("dlq.jobs", 1, Map.of("errors.deadletterqueue.group.enable", "true"))
            .setting("group.share.max.record.lock.duration.ms", "3600000")
            .start()) {
      broker.configureGroup(
          "workers",
          Map.of(
              "share.auto.offset.reset", "earliest",
              "share.record.lock.duration.ms", "600000",
              "share.delivery.count.limit", "2",
              "tidelog.share.redelivery.delay.ms", "3600000",
              "tidelog.share.redelivery.delay.max.ms", "3600000",
              "errors.deadletterqueue.topic.name", "dlq.jobs",
              "errors.deadletterqueue.copy.record.enable", "true"));
      Clients.write(broker, "jobs", "resize");
      try (var first = member(broker)) {
        take(first);
        assertThat(inFlight(broker)).contains("\"state\":\"ACQUIRED\"");

        broker.advanceClock(Duration.ofMinutes(11));
        assertThat(inFlight(broker)).contains("\"state\":\"DELAYED\"");
      }
      broker.advanceClock(Duration.ofHours(1));
      try (var second = member(broker)) {
        assertThat(take(second).deliveryCount()).contains((short) 2);

        broker.advanceClock(Duration.ofMinutes(11));
        assertThat(Clients.read(broker, "dlq.jobs")).containsExactly("resize");
      }
      assertThatThrownBy(
              () -> broker.configureGroup("workers", Map.of("share.auto.offset.reset", "soon")))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("share.auto.offset.reset");
    }
  }

  @Test
  @Tag("long")
  void a_cluster_of_two_has_share_groups_and_its_console_asks_the_other_leader() throws Exception {
    try (EmbeddedTidelog cluster = EmbeddedTidelog.builder().nodes(2).topic("jobs").start()) {
      cluster.configureGroup("workers", Map.of("share.auto.offset.reset", "earliest"));
      Clients.write(cluster, "jobs", "resize");
      try (var member = member(cluster)) {
        ConsumerRecord<String, String> job = take(member);

        assertThat(inFlight(cluster.node(1))).contains("\"state\":\"ACQUIRED\"");
        assertThat(inFlight(cluster.node(2))).contains("\"state\":\"ACQUIRED\"");
        member.acknowledge(job, AcknowledgeType.ACCEPT);
        member.commitSync();
        assertThat(inFlight(cluster.node(2))).doesNotContain("ACQUIRED");
      }
    }
  }
}
