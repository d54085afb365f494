package io.tidelog.tiered;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.LiveThreads;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RemotePoolsTest {
  private static final String COPIERS = "remote.log.manager.copier.thread.pool.size";
  private static final String READERS = "remote.log.reader.threads";

  /** A pool starts a thread for each task until it has all of them. */
  @Test
  void the_pools_follow_their_settings_at_runtime(@TempDir Path directory) throws Exception {
    Set<Thread> before = LiveThreads.all();
    try (TieredNode node = new TieredNode(directory, Map.of(COPIERS, "1", READERS, "1"))) {
      node.alter(ConfigResource.Type.BROKER, "", COPIERS, "2", READERS, "2");
      node.create("orders");
      node.write("orders", 0, 4);
      node.tierAll("orders");
      assertThat(node.read("orders", 0)).hasSize(4);

      assertThat(LiveThreads.all())
          .filteredOn(thread -> !before.contains(thread))
          .extracting(Thread::getName)
          .contains("tidelog-remote-copy-1", "tidelog-remote-read-1")
          .doesNotContain("tidelog-remote-copy-2", "tidelog-remote-read-2");
    }
  }
}
