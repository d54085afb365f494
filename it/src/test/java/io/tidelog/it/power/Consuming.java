package io.tidelog.it.power;

import static io.tidelog.it.cluster.NumberProducer.PARTITIONS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.Queues;
import io.tidelog.it.cluster.CountingLoad;
import io.tidelog.it.cluster.NumberProducer;
import io.tidelog.testkit.kafka.TestClients;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TimeoutException;

/** A read_committed client. Its progress is the timestamp of its newest record from each source. */
abstract class Consuming extends Application {
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);

  /** Few fetches keep the load light. */
  private static final Map<String, Object> FETCHES =
      Map.of("fetch.min.bytes", 1 << 20, "fetch.max.wait.ms", 1000);

  private final int sources;
  private final Map<String, Long> newestTimestamps = new ConcurrentHashMap<>();

  private Consuming(String name, int sources) {
    super(name);
    this.sources = sources;
  }

  @Override
  final BooleanSupplier progressFromNow() {
    long nowMs = System.currentTimeMillis();
    return () ->
        newestTimestamps.values().stream().filter(timestamp -> timestamp > nowMs).count()
            == sources;
  }

  final void processed(String source, long timestamp) {
    newestTimestamps.merge(source, timestamp, Math::max);
  }

  static String partitionOf(ConsumerRecord<?, ?> record) {
    return record.topic() + "-" + record.partition();
  }

  static void assertNotAborted(ConsumerRecord<String, String> record) {
    assertNotAborted(partitionOf(record), record.offset(), record.value());
  }

  private static void assertNotAborted(String partition, long offset, String value) {
    assertThat(Long.parseLong(value))
        .withFailMessage("An aborted record is read from %s at offset %d", partition, offset)
        .isNotEqualTo(NumberProducer.ABORTED);
  }

  private static KafkaConsumer<String, String> consumer(String bootstrap, Map<String, Object> own) {
    Map<String, Object> configs = new HashMap<>(own);
    configs.putAll(FETCHES);
    configs.put("isolation.level", "read_committed");
    configs.put("auto.offset.reset", "earliest");
    configs.put("enable.auto.commit", false);
    return TestClients.consumer(bootstrap, configs);
  }

  /** Java's consumer. A record counts when its offset is committed. */
  static Application javaGroup(String bootstrap, List<String> topics, String protocol) {
    return new Consuming(protocol + "-group", topics.size() * PARTITIONS) {
      @Override
      void run() {
        var consumer = consumer(bootstrap, Map.of("group.id", name, "group.protocol", protocol));
        try {
          onKill(consumer::wakeup);
          consumer.subscribe(topics);
          while (!isKilled()) {
            var records = consumer.poll(POLL);
            records.forEach(Consuming::assertNotAborted);
            if (!records.isEmpty() && commit(consumer)) {
              records.forEach(record -> processed(partitionOf(record), record.timestamp()));
            }
          }
        } finally {
          consumer.close(CloseOptions.timeout(CLOSE_LIMIT));
        }
      }
    };
  }

  /** Returns false after an error that an application survives by polling again. */
  private static boolean commit(KafkaConsumer<?, ?> consumer) {
    try {
      consumer.commitSync();
      return true;
    } catch (CommitFailedException | RebalanceInProgressException | TimeoutException e) {
      return false;
    }
  }

  /** The consumer of librdkafka, which commits in the background. */
  static Application librdkafkaGroup(String bootstrap, List<String> topics, Path root) {
    return new Consuming("librdkafka-group", topics.size() * PARTITIONS) {
      @Override
      void run() throws IOException {
        List<String> command = new ArrayList<>(List.of("kcat", "-b", bootstrap, "-G", name));
        command.addAll(List.of("-E", "-u", "-q", "-f", "%t-%p %o %s %T\\n"));
        command.addAll(List.of("-Xisolation.level=read_committed", "-Xauto.offset.reset=earliest"));
        command.addAll(List.of("-Xauto.commit.interval.ms=500", "-Xsession.timeout.ms=10000"));
        command.add("-Xfetch.min.bytes=1000000");
        command.addAll(topics);
        Process kcat =
            new ProcessBuilder(command)
                .redirectError(
                    ProcessBuilder.Redirect.appendTo(root.resolve(name + ".log").toFile()))
                .start();
        onKill(kcat::destroyForcibly);
        try (BufferedReader output = kcat.inputReader(UTF_8)) {
          for (String line = output.readLine(); line != null; line = output.readLine()) {
            String[] fields = line.split(" ", -1);
            Consuming.assertNotAborted(fields[0], Long.parseLong(fields[1]), fields[2]);
            processed(fields[0], Long.parseLong(fields[3]));
          }
          throw new IOException("kcat has exited");
        } finally {
          kcat.destroyForcibly();
        }
      }
    };
  }

  /** A share consumer. A record counts when it is accepted, and with fsync it never returns. */
  static Application shareGroup(Site site, List<String> topics) throws Exception {
    String group = "share-group";
    String bootstrap = site.cluster.bootstrap();
    Queues.configure(site.cluster.admin(), group, "share.isolation.level=read_committed");
    Set<String> accepted = new HashSet<>();
    return new Consuming(group, topics.size() * PARTITIONS) {
      @Override
      void run() {
        var member = Queues.member(bootstrap, group, topics.get(0), FETCHES);
        try {
          onKill(member::wakeup);
          member.subscribe(topics);
          while (!isKilled()) {
            var records = member.poll(POLL);
            for (var record : records) {
              assertNotAborted(record);
              assertThat(site.hasFsync && accepted.contains(placeOf(record)))
                  .withFailMessage("The accepted record of %s is delivered again", placeOf(record))
                  .isFalse();
              member.acknowledge(record);
            }
            member
                .commitSync()
                .forEach((partition, error) -> {
                  if (error.isEmpty()) {
                    records.records(partition.topicPartition()).forEach(this::onAccepted);
                  }
                });
          }
        } finally {
          member.close(CLOSE_LIMIT);
        }
      }

      private void onAccepted(ConsumerRecord<String, String> record) {
        accepted.add(placeOf(record));
        processed(partitionOf(record), record.timestamp());
      }
    };
  }

  static String placeOf(ConsumerRecord<?, ?> record) {
    return partitionOf(record) + " at offset " + record.offset();
  }

  /**
   * The {@link CountingLoad}, and a consumer of its counts, which have their input's timestamps.
   */
  static Application streams(String bootstrap, Path root) {
    Map<String, Object> configs =
        Map.of(
            "commit.interval.ms", 1000,
            "repartition.purge.interval.ms", 10_000,
            "main.consumer.session.timeout.ms", 10_000,
            "main.consumer.heartbeat.interval.ms", 1000,
            "producer.max.block.ms", 60_000,
            "retry.backoff.ms", 100);
    return new Consuming("streams", CountingLoad.KEYS) {
      @Override
      void run() throws IOException {
        CountingLoad counting = new CountingLoad(bootstrap, root, configs);
        var consumer = consumer(bootstrap, Map.of());
        try (counting) {
          consumer.assign(Audit.partitionsOf(CountingLoad.OUTPUT));
          while (!isKilled()) {
            for (var count : consumer.poll(POLL)) {
              assertThat(count.key())
                  .withFailMessage("An aborted record is counted in %s", placeOf(count))
                  .isNotEqualTo("key" + NumberProducer.ABORTED);
              processed(count.key(), count.timestamp());
            }
          }
        } finally {
          consumer.close(CloseOptions.timeout(CLOSE_LIMIT));
        }
      }
    };
  }
}
