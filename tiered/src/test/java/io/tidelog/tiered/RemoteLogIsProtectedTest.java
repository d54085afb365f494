package io.tidelog.tiered;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Admin requests that do not name a tiered topic must not cost it its remote records. */
class RemoteLogIsProtectedTest {
  @TempDir Path directory;

  @Test
  void from_a_default_of_compaction() throws Exception {
    try (TieredNode node = new TieredNode(directory)) {
      node.create("kept", "remote.log.delete.on.disable", "true");
      node.write("kept", 0, 3);
      node.tierAll("kept");

      node.alter(ConfigResource.Type.BROKER, "", "log.cleanup.policy", "compact");
      node.probe().runNow().get();
      node.restart();
      node.probe().runNow().get();

      assertThat(node.read("kept", 0)).containsExactly(0, 1, 2);
    }
  }
}
