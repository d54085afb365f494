package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;

/** Damages the segments of a {@link DamagedNode}, so that the release writes each side file. */
final class RecordLosses {
  private static final String FIRST_SEGMENT = "00000000000000000000.log";

  private RecordLosses() {}

  static void record(Release release, Facts facts, Path root) throws Exception {
    DamagedNode original = new DamagedNode(root);
    damageFlushedRecords(original);
    DamagedNode files = cutPower(release, original);
    release.compress(files.root(), "power-cut.zip");

    recordState(
        release,
        facts,
        files,
        "losses",
        "repaired-0/lost-offsets-checkpoint",
        "repaired-0/lost-offsets-times",
        "missing-0/missing-offsets-checkpoint",
        "corrupt-0/corrupt-offsets-checkpoint",
        "reused-0/reused-offsets-checkpoint",
        "restarted-0/restarted-offsets-checkpoint",
        "undecided-0/undecided-offsets-checkpoint",
        "undecided-0/crashed-offsets-checkpoint");
    Files.createDirectory(files.backup());
    recordState(
        release,
        facts,
        files,
        "losses-with-backup",
        "missing-0/skipped-offsets-checkpoint",
        "compacted-0/segment-offsets.deleted");
  }

  private static void damageFlushedRecords(DamagedNode files) throws IOException {
    try (Node node = files.start();
        var producer = RecordRelease.producer(node.client(), Map.of())) {
      node.run("topics create missing --config segment.ms=1");
      node.run("topics create compacted --config segment.ms=1 --config cleanup.policy=compact");
      for (int batch = 0; batch < 5; batch++) {
        for (String topic : List.of("repaired", "missing", "corrupt", "compacted")) {
          RecordRelease.send(producer, topic, 3);
        }
      }
    }
    RecordRelease.loseOneBatch(files.data());
    Files.delete(files.data().resolve("missing-0/00000000000000000003.log"));
    Path segment = files.data().resolve("corrupt-0").resolve(FIRST_SEGMENT);
    byte[] bytes = Files.readAllBytes(segment);
    bytes[bytes.length / 2] ^= 1;
    Files.write(segment, bytes);
  }

  /** Returns a copy of the running node that lacks some of what was not flushed. */
  private static DamagedNode cutPower(Release release, DamagedNode files) throws Exception {
    Map<String, Long> keptBytes = new HashMap<>();
    // By default, a power cut cannot take an abort.
    try (Node node = files.start(Map.of("tidelog.transaction.sync.enable", "false"));
        var producer = RecordRelease.producer(node.client(), Map.of());
        var writer = RecordRelease.producer(node.client(), Map.of("transactional.id", "writer"));
        Admin admin = Admin.create(node.client())) {
      assertThatThrownBy(
              () -> ClientView.records(node.client(), new TopicPartition("corrupt", 0), 6, 1))
          .hasMessageContaining("corrupt");
      RecordRelease.send(producer, "restarted", 3);
      RecordRelease.send(producer, "reused", 3);
      keep(files, "reused-0", keptBytes);
      RecordRelease.send(producer, "reused", 3);
      admin
          .alterConsumerGroupOffsets(
              "readers", Map.of(new TopicPartition("reused", 0), new OffsetAndMetadata(6)))
          .all()
          .get();

      writer.initTransactions();
      writer.beginTransaction();
      RecordRelease.send(writer, "undecided", 3);
      writer.commitTransaction();
      awaitState(admin, TransactionState.COMPLETE_COMMIT);
      keep(files, "__transaction_state-0", keptBytes);
      writer.beginTransaction();
      RecordRelease.send(writer, "undecided", 3);
      keep(files, "undecided-0", keptBytes);
      writer.abortTransaction();
      awaitState(admin, TransactionState.COMPLETE_ABORT);
      release.compress(files.root(), "power-cut.zip");
    }
    DamagedNode copy = truncatedCopy(release, "power-cut.zip", keptBytes);
    Files.deleteIfExists(copy.data().resolve("undecided-0/00000000000000000000.txnindex"));
    Utils.delete(copy.data().resolve("restarted-0").toFile());
    return copy;
  }

  /**
   * A power cut takes a COMMIT marker. With transaction version 1 and a producer whose clock is
   * ahead, only the file {@code synced-decisions} proves that the marker was not an abort.
   */
  static void recordLostCommit(Release release, Facts facts, Path root) throws Exception {
    DamagedNode files = new DamagedNode(root);
    try (Node node = files.start();
        Admin admin = Admin.create(node.client())) {
      var downgrade = new FeatureUpdate((short) 1, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
      admin.updateFeatures(Map.of("transaction.version", downgrade)).all().get();
      node.run("topics create decided");
    }
    Map<String, Long> keptBytes = new HashMap<>();
    try (Node node = files.start();
        var writer = RecordRelease.producer(node.client(), Map.of("transactional.id", "writer"));
        Admin admin = Admin.create(node.client())) {
      writer.initTransactions();
      writer.beginTransaction();
      writer.send(new ProducerRecord<>("decided", "key", "aborted")).get();
      writer.abortTransaction();
      writer.beginTransaction();
      long aheadMs = System.currentTimeMillis() + 10_000;
      writer.send(new ProducerRecord<>("decided", 0, aheadMs, "key", "committed")).get();
      keep(files, "decided-0", keptBytes);
      writer.commitTransaction();
      awaitState(admin, TransactionState.COMPLETE_COMMIT);
      release.compress(root, "synced-decisions.zip");
    }
    DamagedNode copy = truncatedCopy(release, "synced-decisions.zip", keptBytes);
    release.compress(copy.root(), "synced-decisions.zip");
    try (Node node = copy.start()) {
      facts.soon("synced-decisions-served.txt", () -> ClientView.data(node.client()));
    }
  }

  private static DamagedNode truncatedCopy(Release release, String zip, Map<String, Long> keptBytes)
      throws IOException {
    DamagedNode copy = new DamagedNode(release.extract(zip, Files.createTempDirectory("release")));
    for (var log : keptBytes.entrySet()) {
      Path segment = copy.data().resolve(log.getKey()).resolve(FIRST_SEGMENT);
      try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
        file.truncate(log.getValue());
      }
    }
    return copy;
  }

  private static void keep(DamagedNode files, String partition, Map<String, Long> keptBytes)
      throws IOException {
    keptBytes.put(partition, Files.size(files.data().resolve(partition).resolve(FIRST_SEGMENT)));
  }

  private static void awaitState(Admin admin, TransactionState state) {
    Release.eventually()
        .until(() -> admin.listTransactions().all().get().iterator().next().state() == state);
  }

  /** Lets the release find the losses. Then records its files, and what it makes of them. */
  private static void recordState(
      Release release, Facts facts, DamagedNode files, String name, String... sideFiles)
      throws Exception {
    try (Node node = files.start();
        var producer = RecordRelease.producer(node.client(), Map.of())) {
      DamagedNode.served(node);
      // With these records, only the side files still show that the logs had been longer.
      for (String topic : List.of("reused", "restarted", "compacted")) {
        RecordRelease.send(producer, topic, 4);
      }
      RecordRelease.settled(() -> DamagedNode.losses(node));
    }
    for (String file : sideFiles) {
      assertThat(Files.readAllLines(files.data().resolve(file))).as(file).hasSizeGreaterThan(2);
    }
    release.compress(files.root(), name + ".zip");
    try (Node node = files.start()) {
      facts.soon(name + "-findings.txt", () -> DamagedNode.losses(node));
      facts.once(name + "-served.txt", DamagedNode.served(node));
      facts.once(name + "-output.txt", Cli.output(DamagedNode.COMMANDS, node));
    }
  }
}
