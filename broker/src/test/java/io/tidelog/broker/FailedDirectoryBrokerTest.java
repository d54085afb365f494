package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.metrics.snapshot.DirectoryStats;
import io.tidelog.replica.Topic;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A single node follows the same rule for a failed data directory as a node of a cluster. */
class FailedDirectoryBrokerTest {
  private static final Path FIRST = Path.of("/first");
  private static final Path SECOND = Path.of("/second");

  private final SimDisk disk = new SimDisk(1);

  private TestBroker start() throws IOException {
    return TestBroker.start(
            BrokerSettings.embedded(FIRST).with("log.dirs", FIRST + "," + SECOND),
            SimBroker.around(disk, new SimClock(), SimBroker.background()))
        .harmed();
  }

  private static Errors produce(DataClient client, Topic topic) throws IOException {
    return Errors.forCode(client.produce(topic, 0, Batches.of("v")).errorCode());
  }

  @Test
  void it_serves_the_other_directory_and_stops_when_the_metadata_directory_fails()
      throws IOException {
    try (TestBroker broker = start();
        DataClient client = broker.dataClient()) {
      Topic inSecond = broker.create("a");
      Topic inFirst = broker.create("b");
      BrokerInternals internals = broker.broker().internals();
      CompletableFuture<Path> offline = new CompletableFuture<>();
      internals.store().health().addListener(offline::complete);

      disk.failWhen(call -> call.path().startsWith(SECOND));
      assertThat(produce(client, inSecond)).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
      assertThat(TestBroker.await(offline)).isEqualTo(SECOND);
      assertThat(internals.components().monitor().directories())
          .extracting(DirectoryStats::failure)
          .containsExactly(null, "writes to it fail");
      assertThat(produce(client, broker.create("c"))).isEqualTo(Errors.NONE);

      disk.failWhen(call -> true);
      assertThat(produce(client, inFirst)).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
      assertThat(TestBroker.await(broker.broker().failure()))
          .isEqualTo("/first holds the metadata log, and writes to it fail.");
    }
  }
}
