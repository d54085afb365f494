package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.testkit.S3Server;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A tiered topic on a real, small file system and a real S3 server. */
@Tag("long")
class LargerThanTheDiskIT {
  private static final int DISK_MIB = 128;
  private static final int RECORD_BYTES = 16 << 10;
  private static final int RECORDS_PER_MIB = (1 << 20) / RECORD_BYTES;
  private static final int PARTITIONS = 2;
  private static final String TOPIC = "large";

  @TempDir Path directory;

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void a_topic_ten_times_the_disk_is_written_and_read_back_with_256_MiB_of_heap() throws Exception {
    assumeTrue(S3Server.isInstalled(), S3Server.MISSING);
    List<String> why = new ArrayList<>();
    Optional<SmallDisk> made =
        SmallDisk.create(Files.createDirectory(directory.resolve("disk")), DISK_MIB, why);
    assumeTrue(made.isPresent(), "needs a small file system: " + why);
    SmallDisk disk = made.get();
    try (S3Server s3 = S3Server.start(directory)) {
      long diskBytes = Files.getFileStore(disk.root()).getTotalSpace();
      int records = (int) (10 * diskBytes / RECORD_BYTES);
      List<String> settings = new ArrayList<>(List.of("remote.log.manager.task.interval.ms=200"));
      settings.add("log.retention.check.interval.ms=200");
      settings.add("log.segment.delete.delay.ms=0");
      s3.settings("tidelog.remote.", "large").forEach((k, v) -> settings.add(k + "=" + v));
      BrokerProcess.Options options =
          BrokerProcess.Options.of(disk.root().resolve("data"))
              .withJvm("-Xmx256m", "-XX:+ExitOnOutOfMemoryError", "-Daws.disableEc2Metadata=true")
              .with(settings.toArray(String[]::new));
      try (BrokerProcess broker = BrokerProcess.start(options)) {
        produce(broker.bootstrap(), records, disk, diskBytes);
        assertThat(broker.stop()).isZero();
      }
      try (BrokerProcess broker = BrokerProcess.start(options)) {
        consume(broker.bootstrap(), records);
        assertThat(broker.stop()).isZero();
      }
    } finally {
      disk.remove();
    }
  }

  private static byte[] value(long number) {
    byte[] value = new byte[RECORD_BYTES];
    new SplittableRandom(number).nextBytes(value);
    return value;
  }

  /** Writes no faster than the uploads free the disk. */
  private static void produce(String bootstrap, int records, SmallDisk disk, long diskBytes)
      throws Exception {
    Map<String, String> configs =
        Map.of(
            "remote.storage.enable", "true",
            "segment.bytes", "" + diskBytes / 16,
            "local.retention.bytes", "1");
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
        KafkaProducer<byte[], byte[]> producer =
            TestClients.bytesProducer(bootstrap, Map.of("batch.size", 256 << 10))) {
      NewTopic topic = new NewTopic(TOPIC, PARTITIONS, (short) 1).configs(configs);
      admin.createTopics(List.of(topic)).all().get();
      for (int next = 0; next < records; ) {
        await()
            .pollDelay(Duration.ZERO)
            .atMost(Duration.ofMinutes(2))
            .until(() -> disk.freeBytes() > diskBytes / 2);
        List<Future<?>> sent = new ArrayList<>();
        for (int end = Math.min(records, next + 4 * RECORDS_PER_MIB); next < end; next++) {
          sent.add(
              producer.send(new ProducerRecord<>(TOPIC, next % PARTITIONS, null, value(next))));
        }
        for (Future<?> each : sent) {
          each.get();
        }
      }
    }
  }

  private static void consume(String bootstrap, int records) {
    try (KafkaConsumer<byte[], byte[]> consumer =
        TestClients.bytesConsumer(bootstrap, Map.of("auto.offset.reset", "none"))) {
      consumer.assign(List.of(new TopicPartition(TOPIC, 0), new TopicPartition(TOPIC, 1)));
      consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
      long[] next = new long[PARTITIONS];
      while (Arrays.stream(next).sum() < records) {
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
          assertThat(record.offset()).isEqualTo(next[record.partition()]++);
          byte[] expected = value(record.offset() * PARTITIONS + record.partition());
          assertThat(Arrays.mismatch(record.value(), expected)).isEqualTo(-1);
        }
      }
    }
  }
}
