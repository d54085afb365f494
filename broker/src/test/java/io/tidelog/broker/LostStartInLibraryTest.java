package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.library.LogDirectory;
import io.tidelog.replica.Topic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The read-only library learns from a broker's metadata whether a missing start is a loss. */
class LostStartInLibraryTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"compact, 0", "'compact,delete', 1", ", 1"})
  void only_the_policy_of_the_current_topic_counts(String policy, long start) throws IOException {
    writeAndLoseTheFirstSegment(policy);

    try (LogDirectory logs = LogDirectory.openReadOnly(directory)) {
      assertThat(logs.log("orders").startOffset()).isEqualTo(start);
    }
  }

  @Test
  void an_unreadable_policy_does_not_hide_the_missing_start() throws IOException {
    writeAndLoseTheFirstSegment("compact");
    Files.writeString(directory.resolve("orders-0/log-options"), "corrupt");

    try (LogDirectory logs = LogDirectory.openReadOnly(directory)) {
      assertThat(logs.log("orders").startOffset()).isZero();
    }
  }

  private void writeAndLoseTheFirstSegment(String policy) throws IOException {
    Map<String, String> configs = new HashMap<>(Map.of("internal.segment.bytes", "1500"));
    configs.compute("cleanup.policy", (_, _) -> policy);
    try (TestBroker broker = TestBroker.start(BrokerSettings.embedded(directory));
        DataClient client = broker.dataClient()) {
      broker.delete(broker.create("orders", 1, Map.of("cleanup.policy", "compact")));
      Topic topic = broker.create("orders", 1, configs);
      for (byte key = 0; key < 3; key++) {
        SimpleRecord record =
            new SimpleRecord(System.currentTimeMillis(), new byte[] {key}, new byte[1000]);
        client.produce(topic, 0, MemoryRecords.withRecords(Compression.NONE, record));
      }
    }
    Files.delete(directory.resolve("orders-0/00000000000000000000.log"));
  }
}
