package io.tidelog.released;

import static io.tidelog.released.Release.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.utils.Utils;

/** Records a {@link FeatureNode}, and what the release itself serves and restores from it. */
final class RecordFeatures {
  /** The last offset of {@code jobs}. */
  static final long LAST_JOB = 8;

  /** Of the first six jobs. The three later ones were never delivered. */
  private static final List<AcknowledgeType> OUTCOMES =
      List.of(
          AcknowledgeType.ACCEPT,
          AcknowledgeType.ACCEPT,
          AcknowledgeType.RELEASE,
          AcknowledgeType.REJECT,
          AcknowledgeType.ACCEPT,
          AcknowledgeType.RELEASE);

  private RecordFeatures() {}

  static void record(Release release, Facts facts, Path root) throws Exception {
    FeatureNode written = new FeatureNode(root);
    Files.createDirectories(root.resolve("remote"));
    Files.createDirectories(root.resolve("backup"));
    Cli.run(
        "users", "add", "admin", "--data", written.data().toString(), "--password", "admin-secret");
    long oldPoint;
    try (Node node = written.start()) {
      node.run("topics create transactions");
      node.run("topics create dropped");
      node.run(
          "topics create history --config remote.storage.enable=true --config segment.ms=1"
              + " --config local.retention.bytes=1");
      node.run("acls add --user alice --consumer --topic history --group readers");
      written.upload(node);
      send(node, "dropped", 3);
      RecordRelease.transact(node.client(), "history", "dropped");
      oldPoint = lastPoint(written);
      // The last point before a deletion is never thinned out.
      node.run("topics delete dropped");
      lastPoint(written);
    }
    written.becomeCopy();
    facts.once("features-take-over.txt", written.takeOver());
    try (Node node = written.start()) {
      work(node);
      written.upload(node);
      facts.once("features-served.txt", ClientView.data(node.client()));
      lastPoint(written);
    }
    written.withProfiles(() ->
        Cli.run(
            ("profiles set prod --user admin --password admin-secret --registry"
                    + " http://127.0.0.1:8081 --client security.protocol=SASL_PLAINTEXT -b "
                    + FeatureNode.SAVED_ADDRESS)
                .split(" ", -1)));
    Utils.delete(written.data().resolve("remote-log-index-cache").toFile());
    release.compress(root, FeatureNode.ZIP);

    FeatureNode files = FeatureNode.extract(release, Files.createTempDirectory("release"));
    List<Long> points = files.points();
    assertThat(points).contains(oldPoint);
    facts.once("features-old-point.txt", List.of(Long.toString(oldPoint)));
    files.exerciseStopped(facts);
    try (Node node = files.restore(oldPoint)) {
      facts.once("features-restored-old.txt", ClientView.data(node.client()));
    }
    try (Node node = files.restore(points.get(points.size() - 1))) {
      facts.once("features-restored-last.txt", ClientView.data(node.client()));
    }
    try (Node node = files.start();
        var worker = FeatureNode.worker(node)) {
      assertThat(ClientView.data(node.client())).isEqualTo(release.lines("features-served.txt"));
      files.upload(node);
      facts.once("features-deliveries.txt", FeatureNode.deliveries(worker, LAST_JOB));
      FeatureNode.exercise(node, facts);
    }
    files.becomeCopy();
    try (Node node = files.start()) {
      facts.soon(
          "features-copy-findings.txt", new ConsoleApi(node, "admin:admin-secret")::findings);
    }
  }

  private static void work(Node node) {
    node.run("topics create jobs");
    node.run("topics create dlq.jobs --config errors.deadletterqueue.group.enable=true");
    node.run(
        "configs set --group workers share.auto.offset.reset=earliest"
            + " errors.deadletterqueue.topic.name=dlq.jobs"
            + " errors.deadletterqueue.copy.record.enable=true"
            + " tidelog.share.redelivery.delay.ms=60000");
    send(node, "jobs", OUTCOMES.size());
    try (var worker = FeatureNode.worker(node)) {
      worker.subscribe(List.of("jobs"));
      eventually()
          .until(() -> worker.poll(Duration.ofMillis(100)), jobs -> !jobs.isEmpty())
          .forEach(job -> worker.acknowledge(job, OUTCOMES.get((int) job.offset())));
      assertThat(worker.commitSync().values()).allMatch(error -> error.isEmpty());
    }
    eventually().until(() -> ClientView.data(node.client()).toString().contains("__dlq.errors"));
    send(node, "jobs", 3);
  }

  private static void send(Node node, String topic, int records) {
    try (var producer = RecordRelease.producer(node.client(), Map.of())) {
      RecordRelease.send(producer, topic, records);
    }
  }

  /** Waits until the backup has written nothing for several intervals. */
  private static long lastPoint(FeatureNode files) throws Exception {
    List<Long> points = RecordRelease.settled(files::points);
    return points.get(points.size() - 1);
  }
}
