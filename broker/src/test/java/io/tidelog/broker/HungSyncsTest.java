package io.tidelog.broker;

import static io.tidelog.net.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.NioDisk;
import io.tidelog.testkit.WatchedSyncs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The syncs of one data directory hang, and its producers keep sending. */
class HungSyncsTest {
  private static final int PRODUCERS = 20;

  /** So many requests of a connection wait for their sync, and the next is held back. */
  private static final int IN_FLIGHT = 128;

  private static final String LARGE = "x".repeat(40_000);

  @TempDir Path root;
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private volatile Path hung;

  @Test
  void a_producer_of_another_directory_does_not_wait_and_nothing_is_stored_twice()
      throws IOException {
    BrokerSettings settings =
        BrokerSettings.embedded(root.resolve("a"))
            .with("log.dirs", root.resolve("a") + "," + root.resolve("b"))
            .with("tidelog.durability", "fsync")
            .with("num.network.threads", "1")
            .with("queued.max.request.bytes", "" + (256 << 10));
    List<DataClient> producers = new ArrayList<>();
    try (TestBroker broker =
            TestBroker.start(settings, new WatchedSyncs(new NioDisk(), this::beforeSync));
        DataClient unrelated = broker.dataClient()) {
      var topic = broker.create("topic", 2, Map.of());
      unrelated.produce(topic, 0, Batches.of("first"));
      unrelated.produce(topic, 1, Batches.of("first"));
      var bulk = broker.log(topic, 0);
      hung = bulk.directory().getParent();
      assertThat(broker.log(topic, 1).directory().getParent()).isNotEqualTo(hung);
      try {
        for (int i = 0; i < PRODUCERS; i++) {
          DataClient producer = broker.dataClient();
          producers.add(producer);
          for (int request = 0; request < IN_FLIGHT; request++) {
            producer.wire().send(producer.produceRequest(topic, 0, Batches.of("small")));
          }
          long appended = 1 + (i + 1L) * IN_FLIGHT;
          await(() -> bulk.view().end() == appended);
          producer.wire().send(producer.produceRequest(topic, 0, Batches.of(LARGE)));
        }
        for (int offset = 1; offset <= 3; offset++) {
          assertThat(unrelated.produce(topic, 1, Batches.of(LARGE)).baseOffset()).isEqualTo(offset);
        }
        assertThat(producers.getFirst().wire().available()).as("responses before a sync").isZero();
      } finally {
        released.complete(null);
      }
      for (DataClient producer : producers) {
        for (int request = 0; request <= IN_FLIGHT; request++) {
          assertThat(WithHeldWork.produced(producer).errorCode()).isZero();
        }
        producer.close();
      }
      assertThat(bulk.view().end()).isEqualTo(1 + PRODUCERS * (IN_FLIGHT + 1));
    }
  }

  private void beforeSync(Path file) {
    if (hung != null && file.startsWith(hung)) {
      released.join();
    }
  }
}
