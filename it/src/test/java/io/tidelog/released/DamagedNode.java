package io.tidelog.released;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import org.apache.kafka.common.TopicPartition;

/** The recorded single node that has lost records. Each topic is named after its kind of loss. */
record DamagedNode(Path root) {
  static final List<String> COMMANDS =
      List.of(
          "health",
          "cluster give-up missing --partition 0",
          "cluster accept-reused",
          "transactions list");

  Path data() {
    return root.resolve("data");
  }

  Path backup() {
    return root.resolve("backup");
  }

  /** Starts the node, with a backup if that directory exists. */
  Node start() throws IOException {
    return start(Map.of());
  }

  Node start(Map<String, String> more) throws IOException {
    Map<String, String> settings = new HashMap<>(Release.settings(data()).explicit());
    settings.put("transaction.state.log.num.partitions", "1");
    settings.put("log.cleaner.min.compaction.lag.ms", SecuredNode.CENTURY_MS);
    if (Files.exists(backup())) {
      settings.put("tidelog.backup.location", "file://" + backup());
      settings.put("tidelog.backup.interval.ms", "200");
      settings.put("tidelog.backup.retention.ms", SecuredNode.CENTURY_MS);
    }
    settings.putAll(more);
    return new Node(settings, Map.of());
  }

  /** The findings of health, and the ranges that an operator could give up. */
  static List<String> losses(Node node) throws IOException, InterruptedException {
    SortedSet<String> lines = new ConsoleApi(node, "").findings();
    for (String topic : List.of("missing", "corrupt", "reused", "restarted")) {
      for (String line :
          node.run("cluster give-up --json --partition 0 " + topic).lines().toList()) {
        JsonNode range = new ObjectMapper().readTree(line);
        lines.add(
            "%s lacks %s to %s"
                .formatted(topic, range.get("firstOffset"), range.get("lastOffset")));
      }
    }
    return List.copyOf(lines);
  }

  /** All that clients can read. Offsets 6 to 8 of {@code corrupt} would stop a consumer. */
  static List<String> served(Node node) throws Exception {
    List<String> lines = ClientView.dataWithout(node.client(), "corrupt");
    TopicPartition corrupt = new TopicPartition("corrupt", 0);
    lines.addAll(ClientView.records(node.client(), corrupt, 0, 6));
    lines.addAll(ClientView.records(node.client(), corrupt, 9, 6));
    return lines;
  }
}
