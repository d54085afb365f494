package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The {@code .summary} files of a release keep their meaning. */
class ReleasedSummariesIT {
  @TempDir Path directory;

  static List<Release> releases() {
    return Release.V0_7.andLatest();
  }

  /** A build that reads them differently would still serve the records, after a scan. */
  @ParameterizedTest
  @MethodSource("releases")
  void clients_see_what_the_release_served_and_no_summary_is_replaced(Release release)
      throws Exception {
    Path data = release.extract("summaries.zip", directory);
    Map<Path, String> recorded = summaries(data);
    assertThat(recorded).hasSize(6);
    Cli.run("verify", "--deep", data.toString());

    assertServed(release, data);

    assertThat(summaries(data)).isEqualTo(recorded);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void the_outdated_summaries_that_a_kill_left_hide_no_record(Release release) throws Exception {
    assertServed(release, release.extract("summaries-killed.zip", directory));
  }

  @ParameterizedTest
  @MethodSource("releases")
  void no_summary_confirms_an_index_that_has_lost_its_last_entry(Release release) throws Exception {
    Path data = release.extract("summaries.zip", directory);
    for (Path index : files(data.resolve("times-0"), ".timeindex")) {
      dropLastBytes(index, 12);
    }
    for (Path index : files(data.resolve("aborts-0"), ".txnindex")) {
      dropLastBytes(index, 34);
    }

    assertServed(release, data);
  }

  private static void assertServed(Release release, Path data) throws Exception {
    try (Broker broker = Broker.start(Release.settings(data))) {
      assertThat(SummarizedNode.served(broker)).isEqualTo(release.lines("summaries-served.txt"));
    }
  }

  private static Map<Path, String> summaries(Path data) throws IOException {
    Map<Path, String> contents = new TreeMap<>();
    for (Path file : files(data, ".summary")) {
      contents.put(data.relativize(file), HexFormat.of().formatHex(Files.readAllBytes(file)));
    }
    return contents;
  }

  private static List<Path> files(Path root, String suffix) throws IOException {
    try (Stream<Path> all = Files.walk(root)) {
      List<Path> files = all.filter(file -> file.toString().endsWith(suffix)).toList();
      assertThat(files).as("the %s files in %s", suffix, root).isNotEmpty();
      return files;
    }
  }

  private static void dropLastBytes(Path file, int count) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    Files.write(file, Arrays.copyOf(bytes, bytes.length - count));
  }
}
