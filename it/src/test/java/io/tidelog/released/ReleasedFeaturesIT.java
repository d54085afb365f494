package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Share state, remote segments, a backup and a profile of the release stay in use. */
class ReleasedFeaturesIT {
  private static final TopicPartition HISTORY = new TopicPartition("history", 0);

  @TempDir Path directory;

  @ParameterizedTest
  @MethodSource("sampledReleases")
  void the_node_is_served_and_continued_and_its_old_and_new_points_are_restored(Release release)
      throws Exception {
    FeatureNode files = FeatureNode.extract(release, directory);
    List<Long> recorded = files.points();
    assertThat(files.localStartOffset()).as("offsets that only the store has").isPositive();
    List<String> history;
    try (Node node = files.start();
        var worker = FeatureNode.worker(node)) {
      assertThat(ClientView.data(node.client())).isEqualTo(release.lines("features-served.txt"));

      files.upload(node);
      history = ClientView.records(node.client(), HISTORY, 0, 27);
      assertThat(history).hasSize(27);
      assertThat(release.lines("features-served.txt")).containsSequence(history.subList(0, 18));

      assertThat(FeatureNode.deliveries(worker, RecordFeatures.LAST_JOB))
          .isEqualTo(release.lines("features-deliveries.txt"));
      FeatureNode.exercise(node, Facts.kept());

      FeatureNode.replace(
          files.profile(),
          FeatureNode.SAVED_ADDRESS.replace(":", "\\:"),
          node.address().replace(":", "\\:"));
      assertThat(files.withProfiles(() -> Cli.run("topics", "list", "--profile", "prod")))
          .contains("history", "jobs");

      // The second of these points was begun after the upload.
      for (int i = 0; i < 2; i++) {
        long before = last(files.points());
        node.run("topics create later-" + i);
        Release.eventually().until(() -> last(files.points()) > before);
      }
    }

    long newest = last(files.points());
    assertThat(newest).isGreaterThan(last(recorded));
    try (Node node = files.restore(newest)) {
      assertThat(ClientView.records(node.client(), HISTORY, 0, 27)).isEqualTo(history);
    }
    try (Node node =
        files.restore(Long.parseLong(release.lines("features-old-point.txt").get(0)))) {
      assertThat(ClientView.data(node.client()))
          .isEqualTo(release.lines("features-restored-old.txt"));
    }
  }

  @ParameterizedTest
  @MethodSource("sampledReleases")
  void the_tools_read_the_files_and_the_last_point_restores_the_share_group(Release release)
      throws Exception {
    FeatureNode files = FeatureNode.extract(release, directory);
    files.exerciseStopped(Facts.keptSince(release));

    try (Node node = files.restore(last(files.points()));
        var worker = FeatureNode.worker(node)) {
      assertThat(ClientView.data(node.client()))
          .isEqualTo(release.lines("features-restored-last.txt"));
      assertThat(FeatureNode.deliveries(worker, RecordFeatures.LAST_JOB))
          .isEqualTo(release.lines("features-deliveries.txt"));
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void a_restored_directory_knows_that_its_original_had_no_retention(Release release)
      throws Exception {
    FeatureNode files = FeatureNode.extract(release, directory);
    String restored = directory.resolve("restored").toString();
    Cli.run("restore", files.backup(), "--data", restored, "--without-secrets", "--execute");

    assertThat(Cli.run("explain", "retention", "--dir", restored, "jobs-0"))
        .contains("retention.ms is -1");
  }

  @ParameterizedTest
  @MethodSource("sampledOwners")
  void a_copy_of_the_owner_is_rejected_until_it_takes_the_stores_over(Release release)
      throws Exception {
    Facts facts = Facts.keptSince(release);
    FeatureNode files = FeatureNode.extract(release, directory);
    List<Long> recorded = files.points();
    files.becomeCopy();
    try (Node node = files.start()) {
      facts.soon(
          "features-copy-findings.txt", new ConsoleApi(node, "admin:admin-secret")::findings);
    }
    assertThat(files.points()).isEqualTo(recorded);

    facts.once("features-take-over.txt", files.takeOver());
    try (Node node = files.start()) {
      files.upload(node);
      Release.eventually().until(() -> last(files.points()) > last(recorded));
    }
  }

  static List<Release> releases() {
    return Release.BF7BE024.andLatest();
  }

  static List<Release> sampledReleases() {
    return Release.BF7BE024.orLatest();
  }

  static List<Release> sampledOwners() {
    return Release.CFA99913.orLatest();
  }

  private static long last(List<Long> points) {
    return points.get(points.size() - 1);
  }
}
