package io.tidelog.it.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.ReleasedBuild;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.metadata.util.BatchFileWriter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class UpgradeGuideIT {
  private static final String PAGE = "operate/upgrade.md";

  @Test
  void a_released_cluster_is_upgraded_and_goes_back_with_all_that_each_version_stored(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    try (Guide guide = new Guide(root)) {
      guide.install("old/bin/tidelog", ReleasedBuild.jar("d64b2070").toString());
      guide.install("new/bin/tidelog", System.getProperty("java.class.path"));
      guide.run("tidelog init --secure --nodes node1,node2,node3 cluster");
      leaveShareGroupsOff(root);
      guide.run(
          """
          old/bin/tidelog serve cluster/node1/server.properties
          old/bin/tidelog serve cluster/node2/server.properties
          old/bin/tidelog serve cluster/node3/server.properties
          export TIDELOG_COMMAND_CONFIG=cluster/client.properties
          echo old | old/bin/tidelog produce orders
          # A node of a new cluster serves before it has become a voter.
          until [[ $(new/bin/tidelog cluster describe) == *voter=2*voter=3* ]]; do sleep 1; done
          """);

      guide.follow(PAGE, "Upgrade a cluster");
      guide.run(
          """
          echo new | tidelog produce orders
          tidelog groups reset billing --topic orders --to 1 --execute
          tidelog users add alice --password secret
          """);
      guide.assertSurvivesLossOf("node1");
      guide.run("new/bin/tidelog serve cluster/node1/server.properties");

      guide.follow(PAGE, "Turn share groups on");
      assertThat(guide.run("new/bin/tidelog cluster features")).contains("share.version level=2");

      guide.follow(PAGE, "Go back");

      assertThat(guide.run("old/bin/tidelog consume orders --exit-at-end 2>/dev/null"))
          .isEqualTo("old\nnew\n");
      // The timeout includes the time to join the group.
      assertThat(
              guide.run(
                  "old/bin/tidelog consume orders --group billing --exit-at-end --timeout 120 2>/dev/null"))
          .isEqualTo("new\n");
      assertThat(guide.run("old/bin/tidelog users list")).contains("name=alice");
      guide.assertSurvivesLossOf("node2");
    }
  }

  /** As in a cluster that was created without them. */
  private static void leaveShareGroupsOff(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.filter(each -> each.endsWith("bootstrap.checkpoint")).toList()) {
        var records = new ArrayList<>(BootstrapMetadata.fromCheckpointFile(file).records());
        records.removeIf(record ->
            record.message() instanceof FeatureLevelRecord level
                && level.name().equals("share.version"));
        Files.delete(file);
        try (BatchFileWriter writer = BatchFileWriter.open(file)) {
          writer.append(records);
        }
      }
    }
  }
}
