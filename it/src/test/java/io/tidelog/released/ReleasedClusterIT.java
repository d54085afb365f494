package io.tidelog.released;

import static io.tidelog.released.Release.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster that the release left in the middle of healing ends with all its records. */
class ReleasedClusterIT {
  private static final Release RELEASE = Release.E6884C6C;

  @TempDir Path directory;

  @Test
  void a_replica_that_was_healing_ends_whole_and_the_cluster_keeps_its_output() throws Exception {
    try (ThreeNodes nodes = new ThreeNodes(RELEASE.extract("healing.zip", directory))) {
      for (String topic : List.of("orders", "transactions", "healing")) {
        nodes.electFirstReplica(topic);
      }

      List<String> expected = RELEASE.lines("healing-served.txt");
      eventually()
          .untilAsserted(() -> assertThat(ClientView.data(nodes.client())).isEqualTo(expected));
      assertThat(nodes.describe("healing").leader().id()).isEqualTo(3);
      nodes.exercise(Facts.keptSince(RELEASE));
    }
    // A consumer could have been sent to another replica, so look at the files too.
    Path data = directory.resolve("data");
    for (String node : List.of("node-1", "node-2", "node-3")) {
      Cli.run("verify", data.resolve(node).toString());
    }
  }
}
