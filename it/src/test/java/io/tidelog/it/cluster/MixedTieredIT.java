package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.it.TieredTopic;
import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.S3Server;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tiered topics in a cluster whose nodes run different programs. */
@Tag("long")
@Timeout(600)
@Tag("cluster")
class MixedTieredIT {
  private static final int KAFKA = 1;
  private static final int TIDELOG = 2;

  @TempDir Path root;

  @Test
  void each_side_uploads_and_the_other_follows_and_leads_with_kafkas_plugin() throws Exception {
    bothWays(TieredTopic.withKafkasPlugin(Files.createDirectory(root.resolve("store"))));
  }

  @Test
  void each_side_uploads_and_the_other_follows_and_leads_on_s3() throws Exception {
    assumeTrue(S3Server.isInstalled(), S3Server.MISSING);
    try (S3Server s3 = S3Server.start(root)) {
      bothWays(TieredTopic.withOurPlugin(s3));
    }
  }

  private void bothWays(Map<String, String> store) throws Exception {
    Map<String, String> settings = new HashMap<>(store);
    settings.put("controller.quorum.election.timeout.ms", "200");
    settings.put("broker.heartbeat.interval.ms", "500");
    settings.put("replica.fetch.wait.max.ms", "100");
    settings.put("replica.fetch.backoff.ms", "100");
    try (ProcessCluster cluster = new ProcessCluster(root, 1, settings)) {
      cluster.start(Program.KAFKA, KAFKA);
      cluster.start(Program.TIDELOG, TIDELOG);
      // Each side is once the leader of the metadata topic, and once its client.
      moveMetadataTo(cluster, KAFKA);
      thereAndBack(cluster, KAFKA, TIDELOG);
      moveMetadataTo(cluster, TIDELOG);
      thereAndBack(cluster, TIDELOG, KAFKA);
    }
  }

  private static void moveMetadataTo(ProcessCluster cluster, int id) throws Exception {
    for (int index = 0; index < 3; index++) {
      ClusterPartition partition = new ClusterPartition(cluster, "__remote_log_metadata", index);
      ClusterPartition.eventually().until(() -> partition.describe() != null);
      partition.moveTo(id);
    }
  }

  private static void thereAndBack(ProcessCluster cluster, int first, int second) throws Exception {
    String name = "from-" + first;
    ClusterPartition partition = ClusterPartition.create(cluster, name, TieredTopic.CONFIGS, first);
    TieredTopic topic = new TieredTopic(name);
    for (int[] move : new int[][] {{first, second}, {second, first}}) {
      topic.writeAndTier(cluster.bootstrap(), "by-" + move[0]);

      // No leader has the first offsets on its disk, so a follower needs the store to catch up.
      partition.moveTo(move[0], move[1]);
      assertThat(partition.segmentsOn(move[1]).get(0).getFileName().toString())
          .isGreaterThan("00000000000000000000.log");

      partition.moveTo(move[1]);
      topic.assertServed(cluster.bootstrap());
    }
  }
}
