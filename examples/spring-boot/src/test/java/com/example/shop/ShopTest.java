package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.embedded.EmbeddedTidelog;
import io.tidelog.junit.TidelogTest;
import java.util.Map;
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
  void an_aborted_order_is_not_shipped(EmbeddedTidelog broker) {
    assertThatThrownBy(() ->
            template.executeInTransaction(kafka -> {
              kafka.send("orders", "cancelled").join();
              throw new IllegalStateException("Payment declined");
            }))
        .hasMessage("Payment declined");
    template.executeInTransaction(kafka -> kafka.send("orders", "paid"));

    broker.awaitCaughtUp("shipping");
    assertThat(shop.takeShipments()).containsExactly("paid");
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
  void an_order_arrives_in_any_codec(String codec, EmbeddedTidelog broker) {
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

    broker.awaitCaughtUp("shipping");
    assertThat(shop.takeShipments()).containsExactly(codec);
  }

  @Test
  void the_listener_ships_an_order(EmbeddedTidelog broker) {
    broker.send("orders", "order-1", "2 books");

    broker.awaitCaughtUp("shipping");
    assertThat(shop.takeShipments()).containsExactly("2 books");
  }
}
