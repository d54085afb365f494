package io.tidelog.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.LocalDateTime;
import org.junit.jupiter.api.Test;

class StampedLogTest {
  @Test
  void an_event_has_its_time_and_a_stack_trace_has_none() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    StampedLog log = new StampedLog(bytes, () -> LocalDateTime.of(2026, 1, 2, 13, 4));

    log.println("ERROR it failed");
    new IllegalStateException("why").printStackTrace(log);

    assertThat(bytes.toString(StandardCharsets.UTF_8).lines())
        .startsWith(
            "2026-01-02 13:04:00.000 ERROR it failed", "java.lang.IllegalStateException: why");
  }
}
