package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.broker.node.ClusterMember;
import io.tidelog.cluster.fetch.FetcherDriver;
import io.tidelog.cluster.net.Connector;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.utils.Time;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class QuorumClockTest {
  @Test
  void the_controller_commits_after_the_wall_clock_is_set_back(@TempDir Path root)
      throws Exception {
    CorrectedTime time = new CorrectedTime();
    BrokerHooks hooks =
        new BrokerHooks() {
          @Override
          public Optional<ClusterMember.Provider> clusterProvider() {
            return Optional.of(
                host -> new KraftNode(host, time, Connector.SOCKETS, FetcherDriver.THREADS));
          }
        };
    BrokerSettings settings = BrokerSettings.of(new TestCluster(root, 1, Map.of()).settingsOf(1));
    try (Broker broker = Broker.start(settings, hooks);
        Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.port()))) {
      long before = quorumTimeMs(admin);
      time.aheadMs = 0;

      admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();

      assertThat(quorumTimeMs(admin)).isGreaterThanOrEqualTo(before);
    }
  }

  /** The time by which the Raft client ends its timeouts. */
  private static long quorumTimeMs(Admin admin) throws Exception {
    return admin
        .describeMetadataQuorum()
        .quorumInfo()
        .get()
        .voters()
        .get(0)
        .lastFetchTimestamp()
        .orElseThrow();
  }

  private static final class CorrectedTime implements Time {
    volatile long aheadMs = 8 * 3_600_000L;

    @Override
    public long milliseconds() {
      return SYSTEM.milliseconds() + aheadMs;
    }

    @Override
    public long nanoseconds() {
      return SYSTEM.nanoseconds();
    }

    @Override
    public void sleep(long ms) {
      SYSTEM.sleep(ms);
    }
  }
}
