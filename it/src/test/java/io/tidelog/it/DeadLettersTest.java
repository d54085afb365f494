package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.embedded.EmbeddedTidelog;
import io.tidelog.testkit.kafka.TestClients;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.runtime.errors.DeadLetterQueueReporter;
import org.apache.kafka.connect.runtime.errors.ProcessingContext;
import org.apache.kafka.connect.runtime.errors.Stage;
import org.apache.kafka.connect.util.ConnectorTaskId;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.support.StaticApplicationContext;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.ListenerExecutionFailedException;
import org.springframework.kafka.retrytopic.DeadLetterPublishingRecovererFactory;
import org.springframework.kafka.retrytopic.DefaultDestinationTopicResolver;
import org.springframework.kafka.retrytopic.DestinationTopic;
import org.springframework.kafka.retrytopic.RetryTopicConfigurationBuilder;
import org.springframework.objenesis.ObjenesisStd;

/** {@code groups replay} on dead letters that the code of Spring Kafka and Kafka Connect writes. */
class DeadLettersTest {
  private static Broker broker;
  private static CliTarget cli;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    broker = Broker.start(BrokerSettings.embedded(data).with("offsets.topic.num.partitions", "1"));
    cli = new CliTarget("Tidelog", "127.0.0.1:" + broker.port());
  }

  @AfterAll
  static void stop() throws Exception {
    broker.close();
  }

  /** A record of partition 1 with a header of its own. */
  private static ConsumerRecord<byte[], byte[]> failed(String topic, String value) {
    ConsumerRecord<byte[], byte[]> record =
        new ConsumerRecord<>(
            topic, 1, 7, "k".getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8));
    record.headers().add("trace", "abc".getBytes(UTF_8));
    return record;
  }

  private static Exception failureOf(String group) {
    return new ListenerExecutionFailedException("failed", group, new IllegalStateException());
  }

  private static KafkaTemplate<byte[], byte[]> template() {
    return new KafkaTemplate<>(() -> cli.producer(Map.of()));
  }

  private static List<ConsumerRecord<byte[], byte[]>> read(String topic, int partition) {
    try (var consumer = cli.consumer(Map.of("fetch.max.wait.ms", 10))) {
      List<TopicPartition> only = List.of(new TopicPartition(topic, partition));
      consumer.assign(only);
      consumer.seekToBeginning(only);
      return TestClients.readToEnd(consumer, only.get(0));
    }
  }

  /** The key, value and headers of each record of partition 1. */
  private static List<String> replayed(String topic) {
    List<String> lines = new ArrayList<>();
    for (ConsumerRecord<byte[], byte[]> record : read(topic, 1)) {
      lines.add(
          "%s %s %s"
              .formatted(
                  text(record.key()),
                  text(record.value()),
                  Stream.of(record.headers().toArray())
                      .map(header -> header.key() + "=" + text(header.value()))
                      .toList()));
    }
    return lines;
  }

  private static String text(byte[] bytes) {
    return bytes == null ? null : new String(bytes, UTF_8);
  }

  @Test
  void springs_dead_letters_return_once_to_their_partition_and_the_rest_is_counted() {
    cli.createTopic("orders", 2);
    cli.createTopic("orders-dlt", 2);
    DeadLetterPublishingRecoverer spring = new DeadLetterPublishingRecoverer(template());
    spring.accept(failed("orders", "first"), failureOf("billing"));
    spring.accept(failed("orders", "foreign"), failureOf("shipping"));
    spring.accept(failed("orders", null), new IllegalStateException("names no group"));
    cli.ok("stray\n", "produce orders-dlt");
    cli.ok(
        "bad\n",
        "produce orders-dlt -H kafka_dlt-original-topic=orders -H kafka_dlt-original-partition=1");
    String replay = "groups replay billing --from-topic orders-dlt";

    assertThat(cli.ok(replay).out())
        .contains("topic=orders partition=1 records=2 skipped=0 status=planned");
    assertThat(replayed("orders")).isEmpty();
    assertThat(cli.ok(replay + " --execute").err())
        .contains("other groups, such as shipping: 1.", "without valid dead-letter headers: 2.");
    assertThat(cli.ok(replay + " --execute").out()).isEmpty();

    assertThat(replayed("orders"))
        .containsExactly(
            "k first [trace=abc, tidelog.replayed.for=billing]",
            "k null [trace=abc, tidelog.replayed.for=billing]");
  }

  @Test
  void a_record_that_passed_springs_retry_topics_returns_to_the_first_topic_without_its_attempts() {
    List<DestinationTopic> chain = new ArrayList<>();
    for (DestinationTopic.Properties step :
        RetryTopicConfigurationBuilder.newInstance()
            .maxAttempts(2)
            .fixedBackOff(1)
            .create(template())
            .getDestinationTopicProperties()) {
      chain.add(new DestinationTopic("mails" + step.suffix(), step));
      cli.createTopic("mails" + step.suffix(), 2);
    }
    DefaultDestinationTopicResolver resolver = new DefaultDestinationTopicResolver();
    resolver.setApplicationContext(new StaticApplicationContext());
    resolver.addDestinationTopics("listener", chain);
    DeadLetterPublishingRecoverer spring =
        new DeadLetterPublishingRecovererFactory(resolver).create("listener");
    spring.accept(failed("mails", "hello"), failureOf("mailer"));
    spring.accept(read(chain.get(1).getDestinationName(), 1).get(0), failureOf("mailer-retry"));

    cli.ok("groups replay mailer --from-topic mails-dlt --execute");

    assertThat(replayed("mails"))
        .containsExactly("k hello [trace=abc, tidelog.replayed.for=mailer]");
  }

  private static void sendLetter(
      Producer<byte[], byte[]> producer, String topic, int partition, String key, String value) {
    ProducerRecord<byte[], byte[]> letter =
        new ProducerRecord<>(
            topic + "-dlt", key == null ? null : key.getBytes(UTF_8), value.getBytes(UTF_8));
    letter.headers().add("kafka_dlt-original-topic", topic.getBytes(UTF_8));
    letter.headers().add("kafka_dlt-original-partition", new byte[] {0, 0, 0, (byte) partition});
    var unused = producer.send(letter);
  }

  private static List<String> keysOf(String topic, int partition) {
    return read(topic, partition).stream().map(record -> text(record.key())).toList();
  }

  @Test
  void records_that_fit_only_compressed_are_replayed_once_and_in_order() {
    cli.createTopic("packed", 1);
    cli.createTopic("packed-dlt", 1);
    byte[] noise = new byte[150_000]; // Longer than the window of gzip.
    new Random(1).nextBytes(noise);
    try (var producer =
        cli.producer(Map.of("compression.type", "zstd", "max.request.size", 5_000_000))) {
      sendLetter(producer, "packed", 0, "first", "small");
      sendLetter(producer, "packed", 0, "gzip", "tea,".repeat(400_000));
      sendLetter(producer, "packed", 0, "zstd", HexFormat.of().formatHex(noise).repeat(10));
      sendLetter(producer, "packed", 0, "last", "small");
    }
    String replay = "groups replay billing --from-topic packed-dlt --execute";

    assertThat(cli.ok(replay).out()).contains("records=4 skipped=0");
    assertThat(cli.ok(replay).out()).isEmpty();
    assertThat(keysOf("packed", 0)).containsExactly("first", "gzip", "zstd", "last");
  }

  @Test
  void a_replay_that_stops_at_a_rejected_record_repeats_none_of_its_neighbours() {
    cli.ok("topics create table --partitions 2 --config cleanup.policy=compact");
    cli.createTopic("table-dlt", 1);
    try (var producer = cli.producer(Map.of())) {
      sendLetter(producer, "table", 0, "before", "v");
      sendLetter(producer, "table", 0, null, "a compacted topic needs a key");
      sendLetter(producer, "table", 1, "beside", "v");
      sendLetter(producer, "table", 0, "after", "v");
    }
    String replay = "groups replay billing --from-topic table-dlt --execute";

    for (int attempt = 0; attempt < 2; attempt++) {
      CliTarget.Result stopped = cli.run("", false, replay);
      assertThat(stopped.err()).contains("the replay stopped", "offset 1 of table-dlt-0");
      assertThat(stopped.err()).doesNotContain("did not finish");
      assertThat(stopped.exitCode()).isOne();
    }
    CliTarget.Result skipping = cli.run("", false, replay + " --skip-rejected");

    assertThat(skipping.err()).contains("Skipped, because", "offset 1 of table-dlt-0");
    assertThat(skipping.exitCode()).isOne();
    assertThat(cli.ok(replay).out()).isEmpty();
    assertThat(keysOf("table", 0)).containsExactlyInAnyOrder("before", "after");
    assertThat(keysOf("table", 1)).containsExactly("beside");
  }

  @Test
  void the_next_replay_says_that_an_unfinished_one_may_have_appended_records(@TempDir Path home)
      throws Exception {
    try (var faulty = EmbeddedTidelog.builder().topic("jobs").topic("jobs-dlt").start()) {
      CliTarget own = new CliTarget("Tidelog", faulty.bootstrapServers());
      try (var producer = own.producer(Map.of())) {
        sendLetter(producer, "jobs", 0, "k", "v");
      }
      String plan = "groups replay billing --from-topic jobs-dlt";
      String note = "did not finish at offset 0 of jobs-dlt-0";
      Path impatient = Files.writeString(home.resolve("client.properties"), "retries=1");
      faulty.faults().failNext("Produce", 100_000, "REQUEST_TIMED_OUT");

      // A kill leaves what is committed while the replay waits for a response.
      var waiting = CompletableFuture.supplyAsync(() -> own.ok(plan + " --execute"));
      await().atMost(Duration.ofMinutes(1)).until(() -> faulty.faults().fired() > 0);
      assertThat(own.ok(plan).err()).contains(note);
      faulty.faults().clear();
      assertThat(waiting.get().err()).doesNotContain("did not finish");

      try (var producer = own.producer(Map.of())) {
        sendLetter(producer, "jobs", 0, "k", "w");
      }
      assertThat(own.ok(plan).err()).doesNotContain("did not finish");
      faulty.faults().failNext("Produce", 2, "REQUEST_TIMED_OUT");
      assertThat(own.run("", false, plan + " --execute --command-config " + impatient).err())
          .contains("the next one may repeat some records");
      assertThat(own.ok(plan + " --execute").err()).contains("did not finish at offset 1");
    }
  }

  /**
   * The reporter's public factory needs a whole worker, so this calls only what writes the headers.
   */
  private static ProducerRecord<byte[], byte[]> ofConnect(
      String connector, ConsumerRecord<byte[], byte[]> record) throws ReflectiveOperationException {
    DeadLetterQueueReporter reporter =
        new ObjenesisStd().newInstance(DeadLetterQueueReporter.class);
    Field task = DeadLetterQueueReporter.class.getDeclaredField("connectorTaskId");
    task.setAccessible(true);
    task.set(reporter, new ConnectorTaskId(connector, 0));
    Method populate =
        DeadLetterQueueReporter.class.getDeclaredMethod(
            "populateContextHeaders", ProducerRecord.class, ProcessingContext.class);
    populate.setAccessible(true);
    ProcessingContext<ConsumerRecord<byte[], byte[]>> context = new ProcessingContext<>(record);
    context.currentContext(Stage.VALUE_CONVERTER, String.class);
    context.error(new IllegalStateException("failed"));
    ProducerRecord<byte[], byte[]> letter =
        new ProducerRecord<>("sink-dlq", null, record.key(), record.value(), record.headers());
    populate.invoke(reporter, letter, context);
    return letter;
  }

  @Test
  void connects_dead_letters_are_replayed_for_the_group_of_their_connector() throws Exception {
    cli.createTopic("events", 2);
    cli.createTopic("sink-dlq", 1);
    try (var producer = cli.producer(Map.of())) {
      producer.send(ofConnect("archive", failed("events", "kept"))).get();
      producer.send(ofConnect("archive", failed("deleted", "homeless"))).get();
      producer.send(ofConnect("search", failed("events", "foreign"))).get();
    }

    CliTarget.Result replay =
        cli.run("", false, "groups replay connect-archive --from-topic sink-dlq --execute --json");

    assertThat(replay.rows("replay", "topic", "records", "skipped"))
        .containsExactly("deleted 0 1", "events 1 0");
    assertThat(replay.err()).contains("such as connect-search: 1.", "use --to-topic");
    assertThat(replay.exitCode()).isOne();
    assertThat(replayed("events"))
        .containsExactly("k kept [trace=abc, tidelog.replayed.for=connect-archive]");
  }

  @Test
  void a_dead_letter_needs_no_partition_and_an_aborted_one_is_not_replayed() throws Exception {
    cli.createTopic("bills", 1);
    cli.createTopic("bills-dlt", 1);
    try (var producer = cli.producer(Map.of("transactional.id", "listener"))) {
      producer.initTransactions();
      for (String value : List.of("aborted", "committed")) {
        ProducerRecord<byte[], byte[]> letter =
            new ProducerRecord<>("bills-dlt", value.getBytes(UTF_8));
        letter.headers().add("kafka_dlt-original-topic", "bills".getBytes(UTF_8));
        producer.beginTransaction();
        producer.send(letter).get();
        if (value.equals("aborted")) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
        }
      }
    }

    // The commit marker is written after the producer has its response.
    CliTarget.eventually(() -> {
      cli.ok("groups replay payer --from-topic bills-dlt --execute");
      assertThat(read("bills", 0)).isNotEmpty();
    });

    assertThat(read("bills", 0))
        .extracting(record -> text(record.value()))
        .containsExactly("committed");
  }
}
