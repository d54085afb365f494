package io.tidelog.console.bytes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.console.testing.FakeProbes;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.metrics.RemoteProbe;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the console says of compacted and of tiered logs. */
class LogStatesTest {
  @TempDir Path data;

  @Test
  void an_offset_that_compaction_removed_from_its_batch_is_not_said_to_be_in_it() throws Exception {
    var batch =
        MemoryRecords.builder(
            ByteBuffer.allocate(200), Compression.gzip().build(), TimestampType.CREATE_TIME, 0);
    batch.appendWithOffset(0, 1, new byte[] {1}, new byte[] {1});
    batch.appendWithOffset(2, 1, new byte[] {2}, new byte[] {2});
    ByteBuffer bytes = batch.build().buffer();
    Path directory = Files.createDirectories(data.resolve("prices-0"));
    Files.write(
        directory.resolve("00000000000000000000.log"), Arrays.copyOf(bytes.array(), bytes.limit()));

    try (TestConsole console = TestConsole.onDirectory(data)) {
      String lookup = "/api/topics/prices/partitions/0/lookup?offset=";
      assertThat(console.get(lookup + 1).json().get("message").asText())
          .contains("compaction removed the record")
          .doesNotContain("is in the batch");
      assertThat(console.get(lookup + 2).json().get("message").asText())
          .startsWith("Offset 2 is in the batch");
    }
  }

  @Test
  void the_topic_list_marks_compacted_topics_and_the_timeline_uploaded_segments() throws Exception {
    try (TestConsole console = TestConsole.start(data, Map.of())) {
      NewTopic prices =
          new NewTopic("prices", 1, (short) 1).configs(Map.of("cleanup.policy", "compact"));
      console
          .admin()
          .createTopics(List.of(new NewTopic("orders", 1, (short) 1), prices))
          .all()
          .get();
      assertThat(console.get("/api/topics").json().findValuesAsText("compacted"))
          .containsExactly("false", "true");

      var log =
          console
              .broker()
              .internals()
              .node()
              .cache()
              .find("orders")
              .orElseThrow()
              .partitions()
              .get(0)
              .log();
      for (int i = 0; i < 2; i++) {
        console.producer().send(new ProducerRecord<>("orders", "value")).get();
        log.rollIfNotEmpty();
      }
      FakeProbes.in(console).segments.add(new RemoteProbe.Segment(0, 0, 73, 0));

      JsonNode overview = console.get("/api/topics/orders/partitions/0/log").json();
      assertThat(overview.get("timeline").findValuesAsText("state"))
          .containsExactly("UPLOADED", "CLOSED", "ACTIVE");
      assertThat(overview.at("/remote/sizeBytes").asInt()).isEqualTo(73);
    }
  }
}
