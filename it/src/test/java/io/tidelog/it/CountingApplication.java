package io.tidelog.it;

import static io.tidelog.it.CloneTool.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;

/** Counts the numbers 1, 2, 3 and so on exactly once, so each count must equal its number. */
public final class CountingApplication {
  private static final List<String> KEYS = List.of("a", "b", "c", "d", "e");
  private static final int NUMBERS_AT_ONCE = 200;

  private final Map<String, Object> login;
  private int written;

  public CountingApplication(Map<String, Object> login) {
    this.login = login;
  }

  private Map<String, Object> loginWith(Map<String, Object> more) {
    Map<String, Object> configs = new HashMap<>(login);
    configs.putAll(more);
    return configs;
  }

  public KafkaStreams application(String bootstrap, String protocol, Path state) {
    StreamsBuilder builder = new StreamsBuilder();
    builder.<String, String>stream("numbers")
        .repartition()
        .groupByKey()
        .aggregate(
            () -> "0=0",
            (key, number, last) -> (Integer.parseInt(last.split("=", -1)[0]) + 1) + "=" + number)
        .toStream()
        .to("counts");
    Map<String, Object> configs = new HashMap<>(login);
    configs.put("bootstrap.servers", bootstrap);
    configs.put("application.id", "counter");
    configs.put("processing.guarantee", "exactly_once_v2");
    configs.put("group.protocol", protocol);
    configs.put("state.dir", state.toString());
    configs.put("statestore.cache.max.bytes", 0);
    configs.put("repartition.purge.interval.ms", 100);
    configs.put("default.key.serde", Serdes.StringSerde.class);
    configs.put("default.value.serde", Serdes.StringSerde.class);
    if (protocol.equals("classic")) {
      configs.put("main.consumer.session.timeout.ms", 10_000);
    }
    return new KafkaStreams(builder.build(), new StreamsConfig(configs));
  }

  public void write(String bootstrap) throws Exception {
    List<Future<?>> sent = new ArrayList<>();
    try (var producer =
        TestClients.producer(
            bootstrap, loginWith(Map.of("max.in.flight.requests.per.connection", 1)))) {
      for (int i = 0; i < NUMBERS_AT_ONCE; i++) {
        written++;
        KEYS.forEach(key ->
            sent.add(
                producer.send(new ProducerRecord<>("numbers", key, Integer.toString(written)))));
      }
    }
    for (Future<?> result : sent) {
      result.get();
    }
  }

  public void assertCountedOnce(String bootstrap) {
    Map<String, List<String>> counts = new HashMap<>();
    KEYS.forEach(key -> counts.put(key, new ArrayList<>()));
    try (var consumer =
        TestClients.consumer(
            bootstrap,
            loginWith(
                Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest")))) {
      consumer.assign(List.of(new TopicPartition("counts", 0), new TopicPartition("counts", 1)));
      patiently()
          .until(() -> {
            consumer
                .poll(Duration.ofMillis(200))
                .forEach(record -> counts.get(record.key()).add(record.value()));
            return counts.values().stream()
                .allMatch(
                    values -> values.stream().anyMatch(value -> value.endsWith("=" + written)));
          });
    }
    assertThat(counts.values())
        .containsOnly(
            IntStream.rangeClosed(1, written).mapToObj(number -> number + "=" + number).toList());
  }
}
