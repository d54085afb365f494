package io.tidelog.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TieredStorageTest {
  private static final Map<String, String> TIERED =
      Map.of(
          "remote.storage.enable",
          "true",
          "segment.ms",
          "3600000",
          "local.retention.ms",
          "3600000");

  private static String get(EmbeddedTidelog broker, String path) throws Exception {
    try (InputStream body = URI.create(broker.consoleUrl()).resolve(path).toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void a_backup_shows_in_the_metrics_and_the_console(@TempDir Path store) throws Exception {
    try (EmbeddedTidelog broker =
        EmbeddedTidelog.builder()
            .setting("tidelog.backup.location", store.toUri().toString())
            .start()) {
      broker.restart();
      assertThat(store.resolve("_tidelog/backup/points")).isNotEmptyDirectory();
      assertThat(get(broker, "/metrics"))
          .contains("tidelog_backup_writer 1", "tidelog_backup_age_seconds ");
      assertThat(get(broker, "/api/health/cluster")).contains("restore point");
    }
  }

  @Test
  void advancing_the_clock_moves_records_to_a_directory_where_clients_and_the_console_read_them(
      @TempDir Path parent) throws Exception {
    try (EmbeddedTidelog broker =
        EmbeddedTidelog.builder()
            .dataDirectory(parent.resolve("my data"))
            .tieredStorage()
            .topic("orders", 1, TIERED)
            .start()) {
      try (var producer = Clients.producer(broker, "transactional.id", "shop")) {
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("orders", "cancelled")).get();
        producer.abortTransaction();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("orders", "paid")).get();
        producer.commitTransaction();
      }

      broker.advanceClock(Duration.ofHours(2));

      try (Admin admin = Clients.admin(broker)) {
        assertThat(Clients.offset(admin, "orders", OffsetSpec.earliestLocal())).isEqualTo(4);
      }
      try (Stream<Path> objects = Files.walk(parent.resolve("my data.remote"))) {
        assertThat(objects).anyMatch(path -> path.toString().endsWith(".log"));
      }
      assertThat(Clients.read(broker, "orders")).containsExactly("paid");
      String partition = "/api/topics/orders/partitions/0/";
      assertThat(get(broker, partition + "log"))
          .contains("\"endOffset\":\"4\",\"segments\":1")
          .contains("\"state\":\"REMOTE\"");
      assertThat(get(broker, partition + "lookup?offset=2")).contains("from the remote store");
      assertThat(get(broker, "/api/topics/orders/records?time=1"))
          .containsPattern("cancelled[^\\]]*][^}]*\"aborted\"")
          .containsPattern("paid[^\\]]*][^}]*\"committed\"");
      assertThat(get(broker, "/metrics"))
          .contains("remotecopyrequests_total{topic=\"orders\"} 1\n");
      assertThat(get(broker, "/api/health/cluster")).contains("no upload is stuck");

      broker.restart();
      assertThat(Clients.read(broker, "orders")).containsExactly("paid");
      broker.advanceClock(Duration.ofDays(8));
      assertThat(Clients.read(broker, "orders")).isEmpty();
    }
  }
}
