package io.tidelog.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class StampedLogTest {
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final StampedLog log =
      new StampedLog(bytes, InstantSource.fixed(Instant.parse("2026-01-02T13:04:00.007Z")));

  private List<String> lines() {
    return bytes.toString(StandardCharsets.UTF_8).lines().toList();
  }

  @Test
  void an_event_has_its_time_and_a_stack_trace_has_none() {
    log.println("ERROR io.tidelog.Some - it failed");
    new IllegalStateException("why").printStackTrace(log);

    assertThat(lines())
        .startsWith(
            "2026-01-02 13:04:00.007Z ERROR it failed", "java.lang.IllegalStateException: why");
  }

  @Test
  void text_from_a_client_cannot_start_a_line_or_control_the_terminal() {
    log.println("INFO a.B - group g\nERROR forged\r\u001b[2J" + (char) 0x202e);
    log.println((Object) "java.lang.Exception: g\nERROR forged");

    assertThat(lines())
        .containsExactly(
            "2026-01-02 13:04:00.007Z INFO group g\\nERROR forged\\u000d\\u001b[2J\\u202e",
            "java.lang.Exception: g\\nERROR forged");
  }

  @Test
  void a_json_event_is_one_line_with_its_stack_trace() throws IOException {
    log.useJson();

    log.println("ERROR a.B - \"g\"\n} - failed");
    new IllegalStateException("why", new IOException("cause")).printStackTrace(log);
    log.flush();

    assertThat(lines()).hasSize(1);
    JsonNode event = new ObjectMapper().readTree(lines().get(0));
    assertThat(event.get("time").asText()).isEqualTo("2026-01-02T13:04:00.007Z");
    assertThat(event.get("level").asText()).isEqualTo("ERROR");
    assertThat(event.get("logger").asText()).isEqualTo("a.B");
    assertThat(event.get("message").asText()).isEqualTo("\"g\"\n} - failed");
    assertThat(event.get("exception").asText())
        .startsWith("java.lang.IllegalStateException: why\n\tat ")
        .contains("Caused by: java.io.IOException: cause");
  }

  @Test
  void an_uncaught_exception_is_json_too() throws IOException {
    log.useJson();

    log.print("Exception in thread \"t\" ");
    new IllegalStateException("why").printStackTrace(log);

    assertThat(lines()).hasSizeGreaterThan(2);
    for (String line : lines()) {
      assertThat(new ObjectMapper().readTree(line).get("logger").asText()).isEqualTo("stderr");
    }
  }

  @Test
  void events_of_kafkas_classes_are_limited_in_length_and_rate() {
    AtomicLong seconds = new AtomicLong();
    StampedLog limited = new StampedLog(bytes, () -> Instant.ofEpochSecond(seconds.get()));
    String name = "g".repeat(3_000);
    for (int i = 0; i < 600; i++) {
      limited.println("ERROR org.apache.kafka.Some - " + name);
      limited.println((Object) name);
      limited.flush();
    }
    limited.println("ERROR io.tidelog.Some - " + name);
    limited.println("DEBUG org.apache.kafka.Some - " + name);
    seconds.set(10);
    limited.println("ERROR org.apache.kafka.Some - again");

    assertThat(lines()).hasSize(2 * 500 + 3);
    assertThat(lines().stream().filter(line -> line.endsWith(name))).hasSize(2);
    assertThat(lines())
        .last()
        .asString()
        .endsWith("again (100 messages of this logger were suppressed)");
  }
}
