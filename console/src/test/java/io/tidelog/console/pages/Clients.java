package io.tidelog.console.pages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.console.testing.Response;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.testkit.kafka.TestClients;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Fills a broker through Kafka's Java clients, and reads the API's responses. */
record Clients(TestConsole console) {
  static final long T0 = 1_700_000_000_000L;

  void createTopic(String name, int partitions) {
    createTopic(name, partitions, Map.of());
  }

  /** Records with old timestamps must outlive the test. */
  void createTopic(String name, int partitions, Map<String, String> configs) {
    var all = new HashMap<>(configs);
    all.putIfAbsent("retention.ms", "-1");
    join(
        console
            .admin()
            .createTopics(List.of(new NewTopic(name, partitions, (short) 1).configs(all)))
            .all());
  }

  KafkaProducer<String, String> producer(Map<String, Object> settings) {
    Map<String, Object> all = console.clientProperties();
    all.put("retry.backoff.ms", 5);
    all.putAll(settings);
    return TestClients.producer(all);
  }

  /** Sends the records and waits for their acknowledgements. */
  void send(List<ProducerRecord<String, String>> records) {
    var sent = records.stream().map(console.producer()::send).toList();
    console.producer().flush();
    sent.forEach(Clients::join);
  }

  void send(String topic, String key, String value) {
    send(List.of(new ProducerRecord<>(topic, 0, key, value)));
  }

  /** Record n has key kn, value vn, timestamp T0 + n, and goes to partition n modulo the count. */
  void sendNumbered(String topic, int partitions, int count) {
    List<ProducerRecord<String, String>> records = new ArrayList<>();
    for (int n = 0; n < count; n++) {
      records.add(new ProducerRecord<>(topic, n % partitions, T0 + n, "k" + n, "v" + n));
    }
    send(records);
  }

  /**
   * Writes a committed record, an aborted one and an open one to partition 0, at offsets 0, 2 and
   * 4. The caller closes the producer.
   */
  KafkaProducer<String, String> sendTransactions(String topic, String transactionalId) {
    KafkaProducer<String, String> producer =
        producer(Map.of("transactional.id", transactionalId, "transaction.timeout.ms", 600_000));
    producer.initTransactions();
    for (String value : List.of("kept", "dropped", "pending")) {
      producer.beginTransaction();
      join(producer.send(new ProducerRecord<>(topic, 0, "payment", value)));
      if (value.equals("kept")) {
        producer.commitTransaction();
      } else if (value.equals("dropped")) {
        producer.abortTransaction();
      }
    }
    return producer;
  }

  void commit(String group, String topic, int partition, long offset) {
    var offsets = Map.of(new TopicPartition(topic, partition), new OffsetAndMetadata(offset));
    join(console.admin().alterConsumerGroupOffsets(group, offsets).all());
  }

  /** A consumer that has its assignment. The caller closes it. */
  KafkaConsumer<String, String> member(
      String group, String protocol, String clientId, String topic) {
    Map<String, Object> all = console.clientProperties();
    all.putAll(
        Map.of(
            "group.id",
            group,
            "group.protocol",
            protocol,
            "client.id",
            clientId,
            "enable.auto.commit",
            false,
            "fetch.max.wait.ms",
            20,
            "retry.backoff.ms",
            5));
    KafkaConsumer<String, String> consumer = TestClients.consumer(all);
    consumer.subscribe(List.of(topic));
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> consumer.poll(Duration.ofMillis(10)) != null && !consumer.assignment().isEmpty());
    return consumer;
  }

  JsonNode get(String path) {
    return expect(200, console.get(path));
  }

  /** All pages of a query, which has at least one parameter. */
  List<JsonNode> allRecords(String query) {
    List<JsonNode> records = new ArrayList<>();
    JsonNode page = get(query);
    page.get("records").forEach(records::add);
    while (page.get("remaining").asLong() > 0) {
      String cursor = page.get("cursor").asText();
      page = get(query + "&cursor=" + cursor);
      assertThat(page.get("cursor").asText()).as("the cursor advances").isNotEqualTo(cursor);
      page.get("records").forEach(records::add);
    }
    return records;
  }

  static JsonNode expect(int status, Response response) {
    assertThat(response.status()).as(response.text()).isEqualTo(status);
    return status == 204 ? null : response.json();
  }

  static void assertError(Response response, int status, String text) {
    assertThat(expect(status, response).get("error").asText()).contains(text).endsWith(".");
  }

  /** The text at a JSON pointer in each element; empty where it is missing. */
  static List<String> column(Iterable<JsonNode> rows, String pointer) {
    List<String> values = new ArrayList<>();
    rows.forEach(row -> values.add(row.at(pointer).asText()));
    return values;
  }

  static <T> T join(Future<T> future) {
    try {
      return future.get();
    } catch (InterruptedException | ExecutionException e) {
      throw new AssertionError(e);
    }
  }
}
