package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.NioDisk;
import io.tidelog.testkit.WatchedSyncs;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A group coordinator whose writes wait for its followers. */
class StalledCoordinatorTest {
  private static final Map<String, String> SETTINGS =
      Map.of(
          "tidelog.durability", "fsync",
          "offsets.commit.timeout.ms", "2000",
          "group.initial.rebalance.delay.ms", "0",
          "replica.lag.time.max.ms", "600000",
          "broker.heartbeat.interval.ms", "200",
          "broker.session.timeout.ms", "5000");

  private volatile CompletableFuture<Void> released = CompletableFuture.completedFuture(null);

  private void beforeSync(Path file) {
    if (file.toString().matches(".*__consumer_offsets-0.\\d+\\.log")) {
      released.join();
    }
  }

  @Test
  void it_keeps_its_members_until_it_is_cut_off_and_then_sends_them_away(@TempDir Path root)
      throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3, SETTINGS)) {
      cluster.useDisk(2, new WatchedSyncs(new NioDisk(), this::beforeSync));
      cluster.start(1, 2, 3);
      var offsets = new NewTopic("__consumer_offsets", Map.of(0, List.of(1, 2, 3)));
      var topic = new NewTopic("topic", Map.of(0, List.of(1)));
      cluster.admin().createTopics(List.of(offsets, topic)).all().get();
      try (RawClient client = RawClient.connect("127.0.0.1:" + cluster.broker(1).port())) {
        eventually().until(() -> client.errorOf(commit(), 8) == Errors.NONE);
        HeartbeatRequestData heartbeat = join(client);
        released = new CompletableFuture<>();
        try {
          assertThat(errorsOfTwoCommitsAnd(heartbeat, client))
              .containsExactly(
                  Errors.COORDINATOR_LOAD_IN_PROGRESS,
                  Errors.COORDINATOR_LOAD_IN_PROGRESS,
                  Errors.NONE);
        } finally {
          released.complete(null);
        }
        eventually().until(() -> client.errorOf(commit(), 8) == Errors.NONE);

        cluster.stopAbruptly(2);
        cluster.stopAbruptly(3);
        eventually()
            .untilAsserted(() ->
                assertThat(errorsOfTwoCommitsAnd(heartbeat, client))
                    .containsOnly(Errors.COORDINATOR_NOT_AVAILABLE));
      }
    }
  }

  private static List<Errors> errorsOfTwoCommitsAnd(
      HeartbeatRequestData heartbeat, RawClient client) throws IOException {
    client.send(commit(), 8);
    client.send(commit(), 8);
    client.send(heartbeat, 4);
    return List.of(nextError(client), nextError(client), nextError(client));
  }

  private static Errors nextError(RawClient client) throws IOException {
    return client.receive().errorCounts().keySet().iterator().next();
  }

  private static HeartbeatRequestData join(RawClient client) throws IOException {
    var join =
        new JoinGroupRequestData()
            .setGroupId("group")
            .setProtocolType("test")
            .setSessionTimeoutMs(120_000)
            .setRebalanceTimeoutMs(120_000);
    join.protocols().add(new JoinGroupRequestProtocol().setName("any"));
    var joined = ((JoinGroupResponse) client.call(join, 3)).data();
    var sync =
        new SyncGroupRequestData()
            .setGroupId("group")
            .setMemberId(joined.memberId())
            .setGenerationId(joined.generationId());
    assertThat(client.errorOf(sync, 3)).isEqualTo(Errors.NONE);
    return new HeartbeatRequestData()
        .setGroupId("group")
        .setMemberId(joined.memberId())
        .setGenerationId(joined.generationId());
  }

  private static OffsetCommitRequestData commit() {
    var topic =
        new OffsetCommitRequestTopic()
            .setName("topic")
            .setPartitions(List.of(new OffsetCommitRequestPartition()));
    return new OffsetCommitRequestData().setGroupId("other").setTopics(List.of(topic));
  }
}
