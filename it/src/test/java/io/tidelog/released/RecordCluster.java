package io.tidelog.released;

import static io.tidelog.released.Release.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.utils.Utils;

/** Records two clusters, each stopped in a state that only the release's own healing produces. */
final class RecordCluster {
  private RecordCluster() {}

  /** Node 3 lacks a segment of {@code healing}, and has that on record. */
  static void healing(Release release, Facts facts, Path root) throws Exception {
    try (ThreeNodes nodes = new ThreeNodes(root)) {
      create(nodes, "orders", 1, 2, 3);
      create(nodes, "transactions", 2, 1);
      create(nodes, "healing", 3, 1);
      write(nodes, "orders", 4);
      write(nodes, "healing", 12);
      RecordRelease.transact(nodes.client(), "healing", "orders");
      nodes.exercise(facts);
      facts.once("healing-served.txt", ClientView.data(nodes.client()));

      nodes.stop(3);
      Path partition = nodes.directory(3).resolve("healing-0");
      try (Stream<Path> files = Files.list(partition)) {
        List<Path> segments =
            files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
        assertThat(segments).hasSizeGreaterThan(2);
        Files.delete(segments.get(1));
      }
      // The only other replica is down, so the range is still missing at the shutdown.
      nodes.stop(1);
      nodes.start(Map.of(), 3);
      nodes.stop(3);
      assertThat(Files.readAllLines(partition.resolve("missing-offsets-checkpoint"))).hasSize(3);
    }
    release.compress(root, "healing.zip");
  }

  /**
   * Node 1 lost its replica of {@code orders} and gave offsets 0 to 14 up. Node 2 has 0 to 11, and
   * both have 15 to 17.
   */
  static void givenUp(Release release, Path root) throws Exception {
    try (ThreeNodes nodes = new ThreeNodes(root)) {
      create(nodes, "orders", 1, 2);
      write(nodes, "orders", 4);
      Files.write(release.file("given-up-served.txt"), ClientView.data(nodes.client()));
      nodes.stop(2);
      write(nodes, "orders", 1);
      nodes.stop(1);
      Path partition = nodes.directory(1).resolve("orders-0");
      Utils.delete(partition.toFile());
      nodes.start(Map.of("replica.lag.time.max.ms", "3000"), 1, 2);
      eventually()
          .until(() ->
              Files.readString(partition.resolve("lost-offsets-checkpoint")).contains("0 15"));
      write(nodes, "orders", 1);
      nodes.electFirstReplica("orders");
    }
    release.compress(root, "given-up.zip");
  }

  private static void create(ThreeNodes nodes, String topic, Integer... replicas) throws Exception {
    NewTopic wanted =
        new NewTopic(topic, Map.of(0, List.of(replicas)))
            .configs(Map.of("internal.segment.bytes", "600"));
    nodes.admin().createTopics(List.of(wanted)).all().get();
    nodes.electFirstReplica(topic);
  }

  /** Writes batches of three records. */
  private static void write(ThreeNodes nodes, String topic, int batches) {
    try (var producer = RecordRelease.producer(nodes.client(), Map.of())) {
      for (int i = 0; i < batches; i++) {
        RecordRelease.send(producer, topic, 3);
      }
    }
  }
}
