package com.example.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidelog.embedded.EmbeddedTidelog;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class OutboxTest {
  private final List<String> stored = new ArrayList<>();
  private final Set<String> forwarded = new LinkedHashSet<>();
  private Process outbox;

  @TempDir Path data;

  @Test
  @Timeout(300)
  void every_stored_line_arrives_in_order_through_outages_and_kills() throws Exception {
    try (EmbeddedTidelog kafka = EmbeddedTidelog.builder().topic("lines", 1).start();
        var consumer =
            new KafkaConsumer<>(
                kafka.clientProperties(), new StringDeserializer(), new StringDeserializer())) {
      String servers = kafka.bootstrapServers();
      consumer.assign(List.of(new TopicPartition("lines", 0)));
      consumer.seek(new TopicPartition("lines", 0), 0);
      start(servers);
      store();
      receive(consumer);

      kafka.crash();
      store();
      kafka.restart();
      receive(consumer);

      store();
      outbox.destroyForcibly().waitFor(); // It may have sent lines without a commit.
      kafka.stop();
      start(servers);
      store();
      outbox.destroyForcibly().waitFor();
      start(servers);
      store();
      outbox.getOutputStream().close();
      kafka.restart();

      assertEquals(0, outbox.waitFor());
      receive(consumer);
      assertEquals(stored, List.copyOf(forwarded));
    }
  }

  @AfterEach
  void stop() {
    if (outbox != null) {
      outbox.destroyForcibly();
    }
  }

  private void start(String servers) throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath = System.getProperty("java.class.path");
    outbox =
        new ProcessBuilder(
                java, "-cp", classPath, Outbox.class.getName(), data.toString(), servers, "lines")
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
  }

  private void store() throws IOException {
    Writer input = outbox.outputWriter(UTF_8);
    BufferedReader output = outbox.inputReader(UTF_8);
    for (int i = 0; i < 100; i++) {
      String line = "line " + stored.size();
      input.append(line).append('\n').flush();
      assertEquals("stored " + line, output.readLine());
      stored.add(line);
    }
  }

  private void receive(KafkaConsumer<String, String> consumer) {
    while (forwarded.size() < stored.size()) {
      consumer.poll(Duration.ofSeconds(1)).forEach(record -> forwarded.add(record.value()));
    }
  }
}
