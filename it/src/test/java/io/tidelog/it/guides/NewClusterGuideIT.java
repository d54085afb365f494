package io.tidelog.it.guides;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class NewClusterGuideIT {
  @Test
  void a_new_cluster_survives_the_loss_of_its_first_voter(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    try (Guide guide = new Guide(root)) {
      assertThat(guide.follow("operate/cluster.md", "A new cluster")).contains("\nhello\n");

      guide.assertSurvivesLossOf("node1");
    }
  }
}
