package io.tidelog.released;

import io.tidelog.cli.testapi.TestDirectories;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The recorded single node with the test API, and the requests that are run against it. */
final class TestApiNode implements AutoCloseable {
  private static final List<String> REQUESTS =
      Stream.of(
              "POST /faults {'api': 'Produce', 'error': 'NOT_ENOUGH_REPLICAS', 'count': 2, 'topic': 'orders'}",
              "POST /faults {'api': 'Heartbeat', 'delayMs': 10, 'group': 'readers'}",
              "POST /faults {'api': 'Fetch', 'drop': true, 'clientId': 'reader'}",
              "POST /faults {'api': 'NoSuchApi', 'drop': true}",
              "GET /state",
              "POST /connections/close",
              "POST /disk/fill",
              "POST /disk/free",
              "POST /clock/advance {'ms': 1000}",
              "POST /faults/clear",
              "POST /reset")
          .map(request -> request.replace('\'', '"'))
          .toList();

  private static final List<String> COMMANDS =
      List.of(
          "fail Produce NOT_ENOUGH_REPLICAS --topic orders --count 2",
          "delay Heartbeat 1s --group readers",
          "drop Fetch --client-id reader",
          "faults",
          "disconnect",
          "fill-disk",
          "free-disk",
          "advance 1s",
          "clear",
          "reset");

  private final String url;
  private final Node node;
  private final ConsoleApi api;
  private final Map<String, Object> client;

  TestApiNode(Path data) throws IOException {
    String address = "127.0.0.1:" + Ports.free();
    url = "http://" + address;
    node =
        new Node(
            Release.settings(data).with("tidelog.test.api.address", address).explicit(), Map.of());
    api = new ConsoleApi(node, "", url, "GET /state");
    client = node.client();
  }

  static void record(Release release, Facts facts, Path data) throws Exception {
    try (TestApiNode node = new TestApiNode(data);
        var producer = RecordRelease.producer(node.client, Map.of())) {
      RecordRelease.send(producer, "orders", 12);
      RecordRelease.transact(node.client, "orders", "orders");
      facts.soon("test-api-served.txt", node::served);
    }
    release.compress(data, "test-api.zip");
    new TestDirectories(List.of(data)).requestReset();
    release.compress(data, "test-api-resetting.zip");
    try (TestApiNode node = new TestApiNode(data)) {
      facts.once("test-api-reset.txt", node.served());
      node.exercise(facts);
    }
  }

  List<String> served() throws Exception {
    return ClientView.data(client);
  }

  /** Runs the requests and commands, which end with a reset. */
  void exercise(Facts facts) throws Exception {
    List<String> lines = new ArrayList<>();
    for (String request : REQUESTS) {
      // With its body, because several requests have one route.
      api.fields(List.of(request))
          .forEach(line -> lines.add(request + line.substring(line.indexOf(" -> "))));
    }
    facts.once("test-api-routes.txt", lines);
    String option = " --url " + url;
    List<String> commands = COMMANDS.stream().map(verb -> "test " + verb + option).toList();
    facts.once(
        "test-api-output.txt",
        Cli.output(commands, Path.of("")).stream().map(line -> line.replace(option, "")).toList());
  }

  @Override
  public void close() {
    node.close();
  }
}
