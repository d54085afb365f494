package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.RunningCommand;
import io.tidelog.testkit.kafka.TestClients;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class ReplayTest {
  @TempDir Path data;

  @Test
  void the_records_of_the_console_are_replayed_exactly_without_aborted_ones_and_markers()
      throws Exception {
    String format = " -e --client isolation.level=read_committed --format text";
    String original;
    try (RecordCommands cli = new RecordCommands(data)) {
      fill(cli.address());
      original = cli.ok("consume source" + format);
    }
    String download = download();

    try (RecordCommands cli = new RecordCommands(data)) {
      CommandRun replay = cli.run(download, "produce copy --json");

      assertThat(replay.err())
          .contains("left out aborted records: 1", "left out transaction markers: 2");
      assertThat(replay.exitCode()).isZero();
      assertThat(original.lines()).hasSize(3);
      assertThat(cli.ok("consume copy" + format)).isEqualTo(original.replace("source", "copy"));
    }
  }

  private static void fill(String address) {
    try (KafkaProducer<byte[], byte[]> producer =
        TestClients.bytesProducer(address, Map.of("transactional.id", "fill"))) {
      producer.initTransactions();
      producer.beginTransaction();
      for (byte[] bytes :
          new byte[][] {{0, 0, 0, 0, 7, -1}, "{\"text\": \"\u00e4\"}\n".getBytes(UTF_8), null}) {
        producer.send(
            new ProducerRecord<>(
                "source", 0, 1_717_156_800L, bytes, bytes, List.of(new RecordHeader("h", bytes))));
      }
      producer.commitTransaction();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("source", new byte[0]));
      producer.flush();
      producer.abortTransaction();
      // Starts only when the markers of the transaction before it are written.
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("other", new byte[0]));
      producer.commitTransaction();
    }
  }

  /** The console's page saves each record of its API on a line. */
  private String download() throws Exception {
    try (RunningCommand console =
        RunningCommand.start("console", "--dir", data.toString(), "--listen", "127.0.0.1:0")) {
      String url = console.nextLine().replaceFirst("The console is at (\\S+) .*", "$1");
      URI records = URI.create(url + "/api/topics/source/records?order=oldest");
      URLConnection connection = records.toURL().openConnection(Proxy.NO_PROXY);
      connection.setRequestProperty(
          "Authorization", console.nextLine().replaceFirst(".* token", "Bearer"));
      try (InputStream in = connection.getInputStream()) {
        StringBuilder lines = new StringBuilder();
        for (JsonNode record : new ObjectMapper().readTree(in).get("records")) {
          lines.append(record).append('\n');
        }
        return lines.toString();
      }
    }
  }
}
