package io.tidelog.it.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the programs of docs/develop/connect.md until each has read the record that it wrote. They
 * get a free port, and a group each, so that they can run at the same time.
 */
final class ConnectPage {
  private static final Path PAGE = Path.of("../docs/develop/connect.md");

  /** Returns the command that runs the program in this file. */
  interface Launcher {
    List<String> prepare(Guide guide, Path file) throws Exception;
  }

  record Client(String heading, String language, String file, Launcher launcher) {}

  private ConnectPage() {}

  static void runWithoutLogin(Path root, Client... clients) throws Exception {
    int port = Ports.free();
    try (Guide guide = new Guide(root)) {
      guide.run("export TIDELOG_BOOTSTRAP_SERVER=localhost:" + port);
      guide.run(
          Page.commands(PAGE, "Connect an application")
              .replaceFirst("serve .*", "serve --listen 127.0.0.1:" + port + " # on node1"));
      run(guide, port, false, clients);
    }
  }

  static void runWithLogin(Path root, Client... clients) throws Exception {
    int port = Ports.free();
    try (Guide guide = new Guide(root)) {
      guide.run(
          """
          tidelog init --secure --port %d .
          tidelog serve server.properties # on node1
          export TIDELOG_COMMAND_CONFIG=client.properties
          echo secret >alice.password
          """
              .formatted(port));
      String groups =
          Stream.of(clients)
              .map(one -> "--group " + one.language())
              .collect(Collectors.joining(" "));
      guide.run(Page.commands(PAGE, "With a login").replace("--group billing", groups));
      run(guide, port, true, clients);
    }
  }

  private static void run(Guide guide, int port, boolean logsIn, Client... clients)
      throws Exception {
    Map<Client, Process> running = new HashMap<>();
    try {
      for (Client client : clients) {
        Path file = Files.writeString(guide.file(client.file()), program(client, port, logsIn));
        ProcessBuilder builder =
            new ProcessBuilder(client.launcher().prepare(guide, file))
                .directory(file.getParent().toFile())
                .redirectErrorStream(true)
                .redirectOutput(guide.file(client.file() + ".log").toFile());
        builder.environment().put("KAFKA_PASSWORD", "secret");
        running.put(client, builder.start());
      }
      for (Client client : clients) {
        Path log = guide.file(client.file() + ".log");
        await()
            .atMost(Duration.ofMinutes(2))
            .failFast("The program has exited. See " + log, () -> !running.get(client).isAlive())
            .untilAsserted(() ->
                assertThat(Files.readAllLines(log)).contains("hello from " + client.heading()));
      }
    } finally {
      running.values().forEach(process -> process.destroyForcibly().onExit().join());
    }
  }

  private static String program(Client client, int port, boolean logsIn) throws IOException {
    List<String> blocks = Page.blocks(PAGE, client.heading(), client.language());
    assertThat(blocks).as("the program and the login for %s", client.heading()).hasSize(2);
    // Any other address may belong to a broker that is not this test's.
    assertThat(blocks.get(0)).containsOnlyOnce("localhost:9092");
    String login = logsIn ? Matcher.quoteReplacement(blocks.get(1)) : "";
    return blocks
        .get(0)
        .replaceFirst("(//|#) The login goes here\\.", login)
        .replace("localhost:9092", "localhost:" + port)
        .replace("billing", client.language());
  }

  /** A file of conda-forge's Python client. Debian's librdkafka is too old for SCRAM. */
  static String ofNewPython(String name) {
    Path file = Path.of("target/python/" + name).toAbsolutePath();
    assumeTrue(
        Files.exists(file),
        "needs the Python client from conda-forge, which ./dev test installs with micromamba");
    return file.toString();
  }
}
