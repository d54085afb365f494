package com.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.BindException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.kafka.test.utils.KafkaTestUtils;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

@Tag("fixed-port")
@SpringJUnitConfig(Object.class)
@DirtiesContext
@EmbeddedKafka(
    adminTimeout = 60,
    brokerProperties = {"listeners=PLAINTEXT://localhost:${free.port}", "port=${free.port}"})
class FixedPortTest {
  @Test
  void the_broker_listens_on_the_given_port(@Value("localhost:${free.port}") String address) {
    try (var producer = new KafkaProducer<>(KafkaTestUtils.producerProps(address))) {
      assertThat(producer.partitionsFor("events")).hasSize(2);
    }
  }

  @SpringJUnitConfig(Object.class)
  @EmbeddedKafka(brokerProperties = "listeners=PLAINTEXT://localhost:${free.port}")
  static class SamePort {}

  @Test
  void a_second_broker_on_that_port_fails() {
    var second = new TestContextManager(SamePort.class).getTestContext();
    assertThatThrownBy(second::getApplicationContext).hasRootCauseInstanceOf(BindException.class);
  }
}
