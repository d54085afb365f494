package io.tidelog.it.guides;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class BackupGuideIT {
  private static final String PAGE = "operate/backup.md";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  @Test
  void the_continuous_backup_brings_back_a_node_and_a_deleted_topic() throws Exception {
    try (Guide guide = new Guide(root)) {
      Files.writeString(
          guide.file("server.properties"), "log.dirs=data\nlisteners=PLAINTEXT://node1:9092\n");
      guide.run("export BACKUP=file://" + guide.file("store"));
      guide.run("export TIDELOG_BOOTSTRAP_SERVER=node1:9092");
      guide.follow(PAGE, "Turn it on");
      guide.run("echo one | tidelog produce orders");
      guide.run("for i in $(seq 30); do tidelog backup status && break; done");
      guide.follow(PAGE, "Check it");
      guide.run("# Stop node1.\nrm -r data");
      guide.follow(PAGE, "Restore a node");
      guide.run("tidelog topics delete orders");
      guide.follow(PAGE, "Restore a deleted topic");
      assertThat(guide.run("tidelog consume orders-restored --exit-at-end 2>/dev/null"))
          .isEqualTo("one\n");
    }
  }

  @Test
  void a_restored_single_node_is_as_it_was_at_the_backup() throws Exception {
    try (Guide guide = new Guide(root)) {
      Files.writeString(
          guide.file("server.properties"), "log.dirs=data\nlisteners=PLAINTEXT://node1:9092\n");
      guide.run(
          """
          tidelog serve server.properties   # on node1
          export TIDELOG_BOOTSTRAP_SERVER=node1:9092
          """);

      backUpAndRestore(guide, "A single node", "Restore a single node");

      byte[] good = Files.readAllBytes(guide.file("backup.tar.gz"));
      guide.run("printf X | dd of=data/kept-0/00000000000000000000.log bs=1 seek=68 conv=notrunc");
      guide.follow(PAGE, "A single node");
      assertThat(guide.file("backup.tar.gz")).hasBinaryContent(good);
    }
  }

  @Test
  void a_restored_cluster_is_as_it_was_at_the_backup_and_survives_the_loss_of_a_node()
      throws Exception {
    try (Guide guide = new Guide(root)) {
      guide.follow("secure/security.md", "A secured cluster");

      backUpAndRestore(guide, "A cluster", "Restore a cluster");

      guide.assertSurvivesLossOf("node2");
    }
  }

  private static void backUpAndRestore(Guide guide, String backUp, String restore)
      throws Exception {
    guide.run(
        """
        printf 'read\\nunread\\n' | tidelog produce kept
        tidelog groups reset billing --topic kept --to 1 --execute
        """);
    guide.follow(PAGE, backUp);
    guide.run(
        """
        echo later | tidelog produce kept
        tidelog topics create later
        """);

    guide.follow(PAGE, restore);

    assertThat(guide.run("tidelog topics list")).contains("kept").doesNotContain("later");
    assertThat(guide.run("tidelog consume kept --exit-at-end 2>/dev/null"))
        .isEqualTo("read\nunread\n");
    assertThat(
            guide.run(
                "tidelog consume kept --group billing --timeout 60 --exit-at-end 2>/dev/null"))
        .isEqualTo("unread\n");
  }
}
