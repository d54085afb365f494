package com.example.shop;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.kafka.annotation.KafkaListener;

/** Ships each committed order. */
@SpringBootApplication
public class Shop {
  private final BlockingQueue<String> shipped = new LinkedBlockingQueue<>();

  public static void main(String[] args) {
    SpringApplication.run(Shop.class, args);
  }

  @KafkaListener(topics = "orders")
  void ship(String order) {
    shipped.add(order);
  }

  /** Waits for the next order that the listener has received. */
  String nextShipment() throws InterruptedException {
    return shipped.take();
  }
}
