package io.tidelog.broker;

import static io.tidelog.net.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding;
import io.tidelog.health.Reporter;
import io.tidelog.replica.Topic;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FutureTimestampTest {
  private static final long DAY_MS = 86_400_000;

  @Test
  void health_names_only_a_segment_that_stops_retention_and_only_while_it_does(
      @TempDir Path directory) throws IOException {
    try (TestBroker broker = TestBroker.start(BrokerSettings.embedded(directory), Instant::now)) {
      long nowMs = System.currentTimeMillis();
      long micros = 1000 * nowMs;
      Topic wrong = write(broker, "wrong", micros, Map.of());
      write(broker, "scheduled", nowMs + DAY_MS, Map.of());
      write(broker, "kept", micros, Map.of("retention.ms", "-1"));
      write(broker, "compacted", micros, Map.of("cleanup.policy", "compact"));
      write(broker, "by-append", micros, Map.of("tidelog.retention.clock", "append"));

      assertThat(problemsAfterRetention(broker))
          .singleElement()
          .satisfies(problem -> {
            assertThat(problem.topic()).isEqualTo("wrong");
            assertThat(problem.detail())
                .contains("wrong-0 stops at segment 0", "" + micros, "1 more partition");
          });

      for (int partition = 0; partition < 2; partition++) {
        broker.log(wrong, partition).rollIfNotEmpty();
        broker.log(wrong, partition).advanceStart(1);
      }
      assertThat(problemsAfterRetention(broker)).isEmpty();
    }
  }

  private static Topic write(
      TestBroker broker, String name, long timestampMs, Map<String, String> own)
      throws IOException {
    Map<String, String> configs = new HashMap<>(Map.of("retention.ms", "" + 7 * DAY_MS));
    configs.put("message.timestamp.after.max.ms", "" + Long.MAX_VALUE);
    configs.putAll(own);
    Topic topic = broker.create(name, 2, configs);
    try (DataClient client = broker.dataClient()) {
      for (int partition = 0; partition < 2; partition++) {
        var record = new SimpleRecord(timestampMs, new byte[1], new byte[1]);
        client.produce(topic, partition, MemoryRecords.withRecords(Compression.NONE, record));
        var log = broker.log(topic, partition);
        await(() -> log.view().highWatermark() == 1);
      }
    }
    return topic;
  }

  private static List<Problem> problemsAfterRetention(TestBroker broker) {
    BrokerInternals parts = broker.broker().internals();
    parts.node().store().enforceRetention();
    return new Reporter(parts.node(), parts.transactions(), parts.around())
        .report(List.of()).features().problems().stream()
            .filter(problem -> problem.kind() == Finding.Kind.FUTURE_TIMESTAMP)
            .toList();
  }
}
