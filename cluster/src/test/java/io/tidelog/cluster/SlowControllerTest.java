package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cluster.raft.MetadataSource;
import io.tidelog.controller.ClusterControl;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.server.policy.CreateTopicPolicy;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SlowControllerTest {
  private static final CompletableFuture<Void> HELD = new CompletableFuture<>();
  private static final CompletableFuture<Void> RELEASED = new CompletableFuture<>();

  @TempDir Path root;

  /** Holds the controller's thread, as a heartbeat that moves many partitions does. */
  public static final class HoldingPolicy implements CreateTopicPolicy {
    @Override
    public void configure(Map<String, ?> settings) {}

    @Override
    public void validate(RequestMetadata request) {
      HELD.complete(null);
      RELEASED.join();
    }

    @Override
    public void close() {}
  }

  @Test
  void a_controlled_shutdown_waits_for_a_slow_controller_while_there_is_a_quorum()
      throws Exception {
    Map<String, String> settings =
        Map.of(
            "create.topic.policy.class.name",
            HoldingPolicy.class.getName(),
            "broker.session.timeout.ms",
            "60000");
    try (TestCluster cluster = TestCluster.start(root, 3, settings)) {
      int active = cluster.admin().describeMetadataQuorum().quorumInfo().get().leaderId();
      int leaving = active % 3 + 1;
      int staying = leaving % 3 + 1;
      FutureTask<Void> shutdown =
          new FutureTask<>(() -> {
            cluster.stop(leaving);
            return null;
          });
      try {
        cluster.admin().createTopics(List.of(new NewTopic("slow", 1, (short) 3)));
        HELD.get();
        new Thread(shutdown).start();

        IdleNodeTest.awaitRaftRequests(cluster, staying, 13);

        assertThat(shutdown).isNotDone();
      } finally {
        RELEASED.complete(null);
      }
      shutdown.get();

      MetadataSource raft = raftOf(cluster, active);
      assertThat(raft.heardFromQuorumWithin(1000)).isTrue();
      cluster.stopAbruptly(staying);
      eventually().until(() -> !raft.heardFromQuorumWithin(1000));
    }
  }

  private static MetadataSource raftOf(TestCluster cluster, int id) throws Exception {
    ClusterControl control = cluster.broker(id).internals().node().cluster().orElseThrow();
    Field raft = control.getClass().getDeclaredField("raft");
    raft.setAccessible(true);
    return (MetadataSource) raft.get(control);
  }
}
