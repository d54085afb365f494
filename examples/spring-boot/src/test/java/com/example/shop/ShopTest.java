package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.embedded.EmbeddedTidelog;
import io.tidelog.junit.TidelogTest;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.KafkaTemplate;

@SpringBootTest
@TidelogTest(topics = "orders")
@Timeout(120)
class ShopTest {
  @Autowired Shop shop;
  @Autowired KafkaTemplate<String, String> template;

  @Test
  void an_aborted_order_is_not_shipped() throws Exception {
    assertThatThrownBy(
            () ->
                template.executeInTransaction(
                    kafka -> {
                      kafka.send("orders", "cancelled").join();
                      throw new IllegalStateException("Payment declined");
                    }))
        .hasMessage("Payment declined");
    template.executeInTransaction(kafka -> kafka.send("orders", "paid"));

    assertThat(shop.nextShipment()).isEqualTo("paid");
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
  void an_order_arrives_in_any_codec(String codec) throws Exception {
    // With overrides, the template makes a producer factory of its own.
    var compressing =
        new KafkaTemplate<>(
            template.getProducerFactory(), Map.<String, Object>of("compression.type", codec));
    compressing.setTransactionIdPrefix(codec + "-");
    try {
      compressing.executeInTransaction(kafka -> kafka.send("orders", codec));
    } finally {
      compressing.destroy();
    }

    assertThat(shop.nextShipment()).isEqualTo(codec);
  }

  @Test
  void the_group_commits_its_offset(EmbeddedTidelog broker) throws Exception {
    long offset =
        template
            .executeInTransaction(kafka -> kafka.send("orders", "2 books"))
            .get()
            .getRecordMetadata()
            .offset();
    assertThat(shop.nextShipment()).isEqualTo("2 books");

    try (Admin admin = Admin.create(broker.clientProperties())) {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> committed(admin), committed -> committed > offset);
    }
  }

  private static long committed(Admin admin) throws Exception {
    OffsetAndMetadata committed =
        admin
            .listConsumerGroupOffsets("shipping")
            .partitionsToOffsetAndMetadata()
            .get()
            .get(new TopicPartition("orders", 0));
    return committed == null ? -1 : committed.offset();
  }
}
