package io.tidelog.it.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** The page shows the output on a terminal. These tests read the same facts from a pipe. */
@Tag("long")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class LogGuideIT {
  private static final String PAGE = "internals/how-the-log-works.md";
  private static final String SERVE = "tidelog serve --listen node1:9092";
  private static final String FIRST_SEGMENT = "data/orders-0/00000000000000000000";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  @Test
  void the_commands_show_each_step_of_a_record_on_one_node() throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/fincore")), "fincore is not installed");
    try (Guide guide = new Guide(root)) {
      guide.run(SERVE + "\nexport TIDELOG_BOOTSTRAP_SERVER=node1:9092");
      guide.follow(PAGE, "How the log works");

      assertThat(guide.follow(PAGE, "1. The batch and its CRC"))
          .contains("field=header, crc", "CRC matches");
      assertThat(guide.follow(PAGE, "2. The append").lines())
          .filteredOn(line -> line.endsWith(".log"))
          .hasSize(3);
      assertThat(guide.follow(PAGE, "3. The sparse indexes"))
          .contains(FIRST_SEGMENT + ".log indexEntry=", "order-%094d".formatted(4711));

      assertThat(guide.follow(PAGE, "Their size")).contains(".index", ".timeindex");
      long indexBytes =
          Files.size(guide.file(FIRST_SEGMENT + ".index"))
              + Files.size(guide.file(FIRST_SEGMENT + ".timeindex"));
      assertThat(indexBytes).isBetween(1L, Files.size(guide.file(FIRST_SEGMENT + ".log")) / 200);

      assertThat(guide.follow(PAGE, "4. The page cache and zero-copy reads"))
          .contains("PAGES", FIRST_SEGMENT + ".log");
      assertThat(guide.follow(PAGE, "6. Retention")).containsOnlyOnce("reason=size");

      guide.follow(PAGE, "7. Compaction");
      await()
          .atMost(Duration.ofMinutes(2))
          .pollInSameThread()
          .untilAsserted(() ->
              assertThat(guide.follow(PAGE, "What remains"))
                  .isEqualTo("1 milk 1\n2 tea 4\n3 milk 2\n"));

      guide.follow(PAGE, "8. Recovery");
      guide.kill("node1");
      assertThat(guide.follow(PAGE, "Imitate a power cut")).contains("NOTE torn-tail");
      guide.run(SERVE);
      assertThat(guide.log("node1"))
          .contains("These logs now end earlier: orders-0 at offset 100000");
      assertThat(guide.run("tidelog consume orders --from 4711 --count 1"))
          .isEqualTo("order-%094d\n".formatted(4711));

      assertThat(guide.follow(PAGE, "10. The files of a partition"))
          .contains("lastSequence=", "startOffset=0");
      guide.follow(PAGE, "11. The files of a data directory");
      String page = Files.readString(Path.of("../docs", PAGE));
      assertThat(guide.run("ls -A data data/*-0").lines())
          .filteredOn(name -> !name.matches("|.*:|[a-z]+-0"))
          .contains("meta.properties", "partition.metadata")
          .allSatisfy(name ->
              assertThat(page)
                  .contains("`" + name.replaceFirst("^\\d+(\\.\\w+(?=\\.deleted))?", "") + "`"));
    }
  }

  @Test
  void the_commands_show_three_replicas_in_sync() throws Exception {
    try (Guide guide = new Guide(root)) {
      guide.follow("operate/cluster.md", "A new cluster");

      assertThat(guide.follow(PAGE, "5. Replication")).containsPattern("isr=\\[\\d,\\d,\\d]");
    }
  }
}
