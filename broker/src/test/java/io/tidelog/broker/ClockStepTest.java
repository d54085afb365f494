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
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClockStepTest {
  private volatile Duration ahead = Duration.ZERO;

  @Test
  void a_single_node_deletes_only_what_has_expired_without_the_step(@TempDir Path directory)
      throws IOException {
    try (TestBroker broker =
            TestBroker.start(BrokerSettings.embedded(directory), () -> Instant.now().plus(ahead));
        DataClient client = broker.dataClient()) {
      Topic fresh = broker.create("fresh");
      Topic old = broker.create("old");
      long nowMs = System.currentTimeMillis();
      client.produce(fresh, 0, Batches.at(Compression.NONE, nowMs));
      client.produce(old, 0, Batches.at(Compression.NONE, nowMs - Duration.ofDays(8).toMillis()));
      await(() -> broker.log(old, 0).view().highWatermark() == 1);
      await(() -> broker.log(fresh, 0).view().highWatermark() == 1);

      ahead = Duration.ofDays(8);
      broker.broker().internals().node().store().enforceRetention();

      assertThat(broker.log(old, 0).view().start()).isEqualTo(1);
      assertThat(broker.log(fresh, 0).view().start()).isZero();
      assertThat(problems(broker)).contains(Finding.Kind.RETENTION_WAITS);
      ahead = Duration.ZERO;
      assertThat(problems(broker)).doesNotContain(Finding.Kind.RETENTION_WAITS);
    }
  }

  @Test
  void a_restart_does_not_end_the_wait(@TempDir Path directory) throws IOException {
    try (TestBroker broker = TestBroker.start(BrokerSettings.embedded(directory), Instant::now);
        DataClient client = broker.dataClient()) {
      client.produce(broker.create("fresh"), 0, Batches.idempotent(7, 0, 0, "a"));
    }
    for (int minutes : new int[] {0, 30, 61}) {
      ahead = Duration.ofDays(400).plusMinutes(minutes);
      try (TestBroker broker =
          TestBroker.start(BrokerSettings.embedded(directory), () -> Instant.now().plus(ahead))) {
        broker.broker().internals().node().store().enforceRetention();

        Topic topic = broker.topics().find("fresh").orElseThrow();
        boolean waits = minutes < 60;
        assertThat(broker.log(topic, 0).view().start()).isEqualTo(waits ? 0 : 1);
        assertThat(broker.log(topic, 0).transactions().activeProducers()).hasSize(waits ? 1 : 0);
        assertThat(problems(broker).contains(Finding.Kind.RETENTION_WAITS)).isEqualTo(waits);
      }
    }
  }

  private static List<Finding.Kind> problems(TestBroker broker) {
    BrokerInternals parts = broker.broker().internals();
    return new Reporter(parts.node(), parts.transactions(), parts.around())
        .report(List.of()).features().problems().stream().map(Problem::kind).toList();
  }
}
