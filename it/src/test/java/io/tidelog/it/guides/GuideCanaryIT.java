package io.tidelog.it.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A wrong guide fails its test. */
class GuideCanaryIT {
  private static final String PAGE =
      """
      ## Right
      ```sh
      # A comment is no heading.
      mkdir place && cd place
      WORD=carried
      ```
      ```properties
      false
      ```
      ### Later
      1. A step:
         ```sh
         echo "$WORD to ${PWD##*/}"
         ```
      ## Wrong
      ```sh
      false | cat
      touch reached
      ```
      ## Prose
      Nothing to run.
      """;

  @TempDir Path root;

  @Test
  void a_failed_command_or_a_section_without_commands_fails() throws Exception {
    String page = Files.writeString(root.resolve("page.md"), PAGE).toString();
    try (Guide guide = new Guide(root)) {
      assertThat(guide.follow(page, "Right")).isEmpty();
      assertThat(guide.follow(page, "Later")).isEqualTo("carried to place\n");

      assertThatThrownBy(() -> guide.follow(page, "Wrong")).hasMessageContaining("Exit code 1");
      assertThat(guide.file("place/reached")).doesNotExist();
      assertThatThrownBy(() -> guide.follow(page, "Prose")).hasMessageContaining("\"Prose\"");
      assertThatThrownBy(() -> guide.follow(page, "Renamed")).hasMessageContaining("\"Renamed\"");
    }
  }

  @Test
  void a_node_that_does_not_start_fails() throws Exception {
    try (Guide guide = new Guide(root)) {
      assertThatThrownBy(() -> guide.run("tidelog serve node1.properties"))
          .hasMessageContainingAll("node1 has exited", "unreadable-settings-file");
    }
  }

  @Test
  @Tag("long")
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void a_cluster_whose_topics_get_one_replica_fails() throws Exception {
    String commands =
        Page.commands(Path.of("../docs/operate/cluster.md"), "A new cluster")
            .replace("server.properties", "server.properties --set default.replication.factor=1");
    try (Guide guide = new Guide(root)) {
      // The commands after startup would notice it first.
      guide.run(commands.substring(0, commands.indexOf("export ")));

      assertThatThrownBy(() -> guide.assertSurvivesLossOf("node3", Duration.ofSeconds(10)))
          .hasMessageContaining("A partition took no record after the kill");
    }
  }
}
