package io.tidelog.broker;

import static io.tidelog.net.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.testkit.SimClock;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProducerExpiryTest {
  @Test
  void idle_producers_are_looked_for_at_the_configured_interval(@TempDir Path directory)
      throws IOException {
    SimClock clock = new SimClock();
    BrokerSettings settings =
        BrokerSettings.embedded(directory)
            .with("producer.id.expiration.ms", "1000")
            .with("producer.id.expiration.check.interval.ms", "10");
    try (TestBroker broker = TestBroker.start(settings, clock)) {
      PartitionLog log = broker.log(broker.create("orders"), 0);
      SimpleRecord record = new SimpleRecord(clock.millis(), new byte[1]);
      log.append(
          MemoryRecords.withIdempotentRecords(Compression.NONE, 7, (short) 0, 0, record).buffer(),
          0,
          AppendSource.CLIENT);
      assertThat(log.transactions().activeProducers()).hasSize(1);

      clock.advanceMs(2000);

      await(() -> log.transactions().activeProducers().isEmpty());
    }
  }
}
