package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A recorded node in {@code source}, and what {@code backup create} made of it. The store {@code
 * running} has a busy and a quiet point of version 3, and {@code stopped} has a point of the files.
 */
record CopiedNode(Path root) {
  static final String ZIP = "copy.zip";

  private static final String CREATE =
      "backup create DATA/running --topic [a-z]+ --exclude omitted";

  void record(Release release, Facts facts) throws Exception {
    Files.createDirectories(root.resolve("running"));
    Files.createDirectories(root.resolve("stopped"));
    try (Node node = start("source");
        var producer = RecordRelease.producer(node.client(), Map.of("compression.type", "zstd"));
        var open = RecordRelease.producer(node.client(), Map.of("transactional.id", "open"))) {
      node.run("topics create orders --partitions 2");
      node.run(
          "topics create compacted --config cleanup.policy=compact --config min.compaction.lag.ms="
              + SecuredNode.CENTURY_MS);
      for (String topic : List.of("orders", "compacted", "omitted", "dropped")) {
        RecordRelease.send(producer, topic, 12);
      }
      RecordRelease.transact(node.client(), "orders", "compacted");
      open.initTransactions();
      open.beginTransaction();
      RecordRelease.send(open, "transactions", 2);
      addPoint(node);
      open.commitTransaction();
      node.run("topics delete dropped");
      RecordRelease.settled(() -> ClientView.data(node.client()));
      addPoint(node);
    }
    run("backup create DATA/stopped --data DATA/source");
    release.compress(root, ZIP);

    facts.once("copy-running-1.txt", restored("running", 1));
    facts.once("copy-running-2.txt", restored("running", 2));
    facts.once("copy-stopped-1.txt", restored("stopped", 1));
    try (Node node = start("source")) {
      exercise(node, facts);
    }
  }

  Node start(String directory) throws IOException {
    return new Node(Release.settings(root.resolve(directory)).explicit(), Map.of());
  }

  private void addPoint(Node source) {
    run(CREATE + " -b " + source.address());
  }

  /** What clients see of a restored point. */
  List<String> restored(String store, int point) throws Exception {
    String target = store + "-" + point;
    run(
        "restore DATA/%s --point %d --data DATA/%s --accept-split-transactions --execute"
            .formatted(store, point, target));
    try (Node node = start(target)) {
      return ClientView.data(node.client());
    }
  }

  /** Runs the commands, and adds point 3, which has three more records in {@code orders}. */
  void exercise(Node source, Facts facts) throws IOException {
    String broker = " -b " + source.address();
    String verify = "backup verify DATA/running" + broker;
    assertThat(run(verify)).contains("status=equal");
    try (var producer = RecordRelease.producer(source.client(), Map.of())) {
      RecordRelease.send(producer, "orders", 3);
    }
    List<String> commands =
        List.of(
            "backup list DATA/running",
            "backup verify DATA/running --all",
            "restore DATA/running --point 1 --data DATA/planned",
            "restore DATA/running --point 1 --data DATA/planned --trial",
            "restore DATA/running --data DATA/planned",
            verify,
            CREATE + " --final" + broker,
            "clone DATA/NAME" + broker);
    facts.once(
        "copy-output.txt",
        Cli.output(commands, root).stream().map(line -> line.replace(broker, " BROKER")).toList());
  }

  private String run(String command) {
    return Cli.run(
        Stream.of(command.split(" ", -1))
            .map(word -> word.replace("DATA", root.toString()))
            .toArray(String[]::new));
  }
}
