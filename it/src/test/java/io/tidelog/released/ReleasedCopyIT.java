package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The stores that a release's {@code backup create} wrote are restored and continued. */
class ReleasedCopyIT {
  private static final Release RELEASE = Release.V0_5;

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"running, 1", "running, 2", "stopped, 1"})
  void a_point_restores_what_the_release_restored(String store, int point) throws Exception {
    CopiedNode files = new CopiedNode(RELEASE.extract(CopiedNode.ZIP, directory));

    assertThat(files.restored(store, point))
        .isEqualTo(RELEASE.lines("copy-%s-%d.txt".formatted(store, point)));
  }

  @Test
  void the_store_is_verified_and_continued_and_the_commands_keep_their_output() throws Exception {
    CopiedNode files = new CopiedNode(RELEASE.extract(CopiedNode.ZIP, directory));
    List<String> orders;
    try (Node source = files.start("source")) {
      files.exercise(source, Facts.keptSince(RELEASE));
      orders = ClientView.records(source.client(), new TopicPartition("orders", 0), 0, 15);
    }

    assertThat(orders).hasSize(15);
    assertThat(files.restored("running", 3))
        .containsSequence(orders)
        .containsSubsequence(
            RELEASE.lines("copy-running-2.txt").stream()
                .filter(line -> !line.startsWith("orders-0 "))
                .toList());
  }
}
