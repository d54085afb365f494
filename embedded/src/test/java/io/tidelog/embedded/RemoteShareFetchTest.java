package io.tidelog.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class RemoteShareFetchTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @Test
  void a_share_group_reads_redelivers_and_dead_letters_records_that_only_the_store_has()
      throws Exception {
    Map<String, String> tiered =
        Map.of(
            "remote.storage.enable",
            "true",
            "segment.ms",
            "3600000",
            "local.retention.ms",
            "3600000");
    try (EmbeddedTidelog broker =
        EmbeddedTidelog.builder()
            .tieredStorage()
            .topic("jobs", 1, tiered)
            .topic("dlq.jobs", 1, Map.of("errors.deadletterqueue.group.enable", "true"))
            .start()) {
      broker.configureGroup(
          "workers",
          Map.of(
              "share.auto.offset.reset", "by_duration:P1D",
              "share.isolation.level", "read_committed",
              "errors.deadletterqueue.topic.name", "dlq.jobs",
              "errors.deadletterqueue.copy.record.enable", "true"));
      try (var producer = Clients.producer(broker, "transactional.id", "shop")) {
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("jobs", "aborted")).get();
        producer.abortTransaction();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("jobs", "remote")).get();
        producer.commitTransaction();
      }
      broker.advanceClock(Duration.ofHours(2));
      try (Admin admin = Clients.admin(broker)) {
        assertThat(Clients.offset(admin, "jobs", OffsetSpec.earliestLocal())).isEqualTo(4);
      }
      Clients.write(broker, "jobs", "local");

      Map<String, Object> settings = broker.clientProperties();
      settings.putAll(Map.of("group.id", "workers", "share.acknowledgement.mode", "explicit"));
      List<String> seen = new ArrayList<>();
      try (var member =
          new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
        member.subscribe(List.of("jobs"));
        for (int polls = 0; polls < 3 && seen.size() < 3; polls++) {
          for (ConsumerRecord<String, String> job : member.poll(PATIENCE)) {
            short count = job.deliveryCount().orElseThrow();
            seen.add(job.value() + " " + count);
            AcknowledgeType failure = count == 1 ? AcknowledgeType.RELEASE : AcknowledgeType.REJECT;
            member.acknowledge(job, job.value().equals("local") ? AcknowledgeType.ACCEPT : failure);
          }
          member.commitSync();
        }
      }
      assertThat(seen).containsExactlyInAnyOrder("remote 1", "remote 2", "local 1");
      try (var letters = Clients.consumer(broker)) {
        letters.assign(List.of(new TopicPartition("dlq.jobs", 0)));
        letters.seekToBeginning(letters.assignment());
        assertThat(letters.poll(PATIENCE))
            .extracting(ConsumerRecord::value)
            .containsExactly("remote");
      }
    }
  }
}
