package com.example.jobs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidelog.embedded.EmbeddedTidelog;
import io.tidelog.junit.TidelogTest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

@SpringJUnitConfig(Worker.class)
@TidelogTest(
    topics = "jobs",
    settings = "errors.deadletterqueue.auto.create.topics.enable=true",
    groupConfigs = {
      "workers:share.auto.offset.reset=earliest",
      "workers:errors.deadletterqueue.topic.name=dlq.jobs",
      "workers:errors.deadletterqueue.copy.record.enable=true"
    })
@Timeout(120)
class WorkerTest {
  @Autowired Worker worker;

  private static void send(EmbeddedTidelog broker, String key, String job) throws Exception {
    try (var producer =
        new KafkaProducer<>(
            broker.clientProperties(), new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>("jobs", key, job)).get();
    }
  }

  @Test
  void the_listener_does_a_job(EmbeddedTidelog broker) throws Exception {
    send(broker, "job-1", "resize cat.png");

    assertEquals("resize cat.png", worker.nextDone());
  }

  @Test
  void a_job_that_fails_becomes_a_dead_letter(EmbeddedTidelog broker) throws Exception {
    send(broker, "job-2", " ");

    Map<String, Object> settings = broker.clientProperties();
    settings.put("auto.offset.reset", "earliest");
    settings.put("allow.auto.create.topics", "false");
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(new TopicPartition("dlq.jobs", 0)));
      ConsumerRecords<String, String> letters = ConsumerRecords.empty();
      while (letters.isEmpty()) {
        letters = consumer.poll(Duration.ofSeconds(1));
      }
      assertEquals("job-2", letters.iterator().next().key());
    }
  }
}
