package com.example.orders;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidelog.embedded.EmbeddedTidelog;
import io.tidelog.junit.TidelogTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@TidelogTest(topics = {"orders:3", "payments"})
@Timeout(60)
class OrdersTest {
  EmbeddedTidelog broker;

  @Test
  void a_group_receives_an_order() throws Exception {
    try (var producer = producer()) {
      producer.send(new ProducerRecord<>("orders", "order-1", "2 books")).get();
    }

    Map<String, Object> properties = broker.clientProperties();
    properties.put("group.id", "shipping");
    properties.put("auto.offset.reset", "earliest");
    try (var consumer =
        new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("orders"));
      List<String> values = new ArrayList<>();
      while (values.isEmpty()) {
        consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
      }
      assertEquals(List.of("2 books"), values);
    }
  }

  @Test
  void the_producer_retries_and_writes_once() throws Exception {
    broker.faults().failNext("Produce", 2, "NOT_ENOUGH_REPLICAS");
    try (var producer = producer()) {
      assertEquals(0, producer.send(new ProducerRecord<>("payments", "first")).get().offset());
      assertEquals(1, producer.send(new ProducerRecord<>("payments", "second")).get().offset());
    }
    assertEquals(0, broker.faults().pending());
  }

  @Test
  void the_extension_brings_neither_spring_nor_kafkas_server() {
    assertNull(getClass().getResource("/org/springframework/core/SpringVersion.class"));
    assertNull(getClass().getResource("/org/apache/kafka/image/MetadataImage.class"));
  }

  private KafkaProducer<String, String> producer() {
    return new KafkaProducer<>(
        broker.clientProperties(), new StringSerializer(), new StringSerializer());
  }
}
