package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.replica.Topic;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The guard in every {@link TestBroker} fails a test whose event loop blocks on the disk. */
class LoopGuardTest extends WithHeldWork {
  @FunctionalInterface
  private interface Mistake {
    void make(PartitionLog log) throws IOException;
  }

  @Test
  void an_fsync_on_a_loop_fails_the_test() throws IOException {
    Topic topic = broker.create("topic");
    client.produce(topic, 0, Batches.of("v"));
    requireDetected(topic, PartitionLog::flush, "on tidelog-loop-0");
  }

  @Test
  void a_read_of_cold_records_on_a_loop_fails_the_test() throws IOException {
    Topic topic = broker.create("topic");
    for (int i = 0; i < 10; i++) {
      client.produce(topic, 0, Batches.sized(1, 10_000));
    }
    broker.log(topic, 0).rollIfNotEmpty(); // Startup reads the active segment.
    stop();
    start();
    requireDetected(topic, log -> log.read(3, 100, ReadUpTo.LOG_END).release(), "cold read");
  }

  private void requireDetected(Topic topic, Mistake mistake, String message) throws IOException {
    PartitionLog log = broker.log(broker.topics().find(topic.id()).orElseThrow(), 0);
    beforeRequest =
        request -> {
          try {
            mistake.make(log);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        };
    client.listOffsets(topic, 0, -1);

    assertThatThrownBy(this::stop).isInstanceOf(AssertionError.class).hasMessageContaining(message);
    start();
  }

  @Test
  void the_manual_lists_exactly_the_calls_that_the_guard_allows() throws IOException {
    String page = Files.readString(Path.of("../docs/internals/fairness.md"));
    List<String> listed =
        page.substring(page.indexOf("## Disk calls on a loop"))
            .lines()
            .filter(line -> line.startsWith("| `"))
            .flatMap(row -> Pattern.compile("`(\\w+)`").matcher(row.split("\\|", -1)[1]).results())
            .map(match -> match.group(1))
            .toList();

    assertThat(listed).hasSameElementsAs(LoopGuard.ALLOWED);
  }
}
