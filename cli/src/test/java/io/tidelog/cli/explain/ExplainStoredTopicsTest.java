package io.tidelog.cli.explain;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.disk.NioDisk;
import io.tidelog.storage.checkpoint.LossTimes;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A broker's directory with a topic that is not compacted and has one record per segment. */
@Timeout(120)
class ExplainStoredTopicsTest {
  private static final String BUFFER = "log.cleaner.dedupe.buffer.size";

  @TempDir Path root;
  private Path data;

  @BeforeEach
  void produce() throws Exception {
    data = root.resolve("data");
    try (Broker broker = Broker.start(BrokerSettings.embedded(data))) {
      Map<String, Object> client = Map.of("bootstrap.servers", "127.0.0.1:" + broker.port());
      try (Admin admin = Admin.create(client);
          var producer = TestClients.producer(client)) {
        NewTopic topic =
            new NewTopic("t", 1, (short) 1).configs(Map.of("segment.bytes", "1048576"));
        admin.createTopics(List.of(topic)).all().get();
        for (String key : List.of("a", "b", "c", "a", "z")) {
          producer.send(new ProducerRecord<>("t", key, "v".repeat(600_000))).get();
        }
      }
    }
  }

  private String explain(String... args) {
    CommandRun run =
        CommandRun.of(
            Stream.concat(Stream.of("explain"), Arrays.stream(args)).toArray(String[]::new));
    assertThat(run.exitCode()).as(run.err()).isEqualTo(ExitCode.OK);
    return run.lines().get(0);
  }

  private void deleteSegment1() throws IOException {
    for (String suffix : List.of(".log", ".index", ".timeindex")) {
      Files.deleteIfExists(data.resolve("t-0/00000000000000000001" + suffix));
    }
  }

  @Test
  void an_offset_that_repair_gave_up_is_lost_at_the_time_of_the_repair() throws IOException {
    deleteSegment1();
    assertThat(explain("offset", "t-0", "1", "--dir=" + data))
        .contains("is=gap", "so the record was lost", "Run `tidelog verify`.");

    CommandRun repair = CommandRun.of("repair", "--apply", data.toString());
    Instant time =
        new LossTimes(new NioDisk(), data.resolve("t-0"))
            .timeOf(1)
            .orElseThrow(() -> new AssertionError(repair.out()));

    assertThat(explain("offset", "t-0", "1", "--dir=" + data))
        .contains("is=gap", " lost lostAt=" + time)
        .contains("The record was lost: `tidelog repair` recorded the loss of offset 1 at 2")
        .doesNotContainIgnoringCase("compaction");
    assertThat(explain("offset", "t-0", "2", "--dir=" + data)).doesNotContain("lost");
  }

  @Test
  void a_loss_without_a_stored_time_is_dated_by_its_checkpoint() throws IOException {
    deleteSegment1();
    Path checkpoint = Files.writeString(data.resolve("t-0/lost-offsets-checkpoint"), "0\n1\n1 2\n");
    Files.setLastModifiedTime(checkpoint, FileTime.from(Instant.parse("2024-05-31T12:00:00Z")));

    assertThat(explain("offset", "t-0", "1", "--dir=" + data))
        .endsWith("offset 1 at or before 2024-05-31T12:00:00Z.");
  }

  @Test
  void compaction_uses_the_dedupe_buffer_of_the_file_the_option_or_the_broker() throws Exception {
    String full = "(72 bytes per cleaner thread) is full at offset 2";
    Path config =
        Files.write(
            root.resolve("server.properties"), (BUFFER + "=72\n").getBytes(StandardCharsets.UTF_8));

    assertThat(explain("compaction", "t-0", "--dir=" + data)).contains("allKeysHeld");
    assertThat(explain("compaction", "t-0", "--dir=" + data, "--config=" + config))
        .contains(full)
        .doesNotContain("allKeysHeld");
    assertThat(explain("compaction", "t-0", "--dir=" + data, "--setting=" + BUFFER + "=72"))
        .contains(full);
    try (Broker broker = Broker.start(BrokerSettings.embedded(data).with(BUFFER, "72"))) {
      assertThat(explain("compaction", "t-0", "--bootstrap=127.0.0.1:" + broker.port()))
          .contains(full);
    }
  }

  @Test
  void the_log_start_offset_is_the_one_that_startup_chooses() throws IOException {
    Files.writeString(data.resolve("log-start-offset-checkpoint"), "0\n1\nt 0 999999\n");

    assertThat(explain("offset", "t-0", "0", "--dir=" + data))
        .contains("is=record startOffset=0 ", " endOffset=5 ");
  }
}
