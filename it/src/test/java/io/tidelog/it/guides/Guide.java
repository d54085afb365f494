package io.tidelog.it.guides;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.Loopback;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A reader who types the commands of the manual into bash, on the hosts node1 to node9. Those names
 * resolve to loopback addresses that only this guide uses, so a page keeps its names and ports.
 *
 * <p>Variables and the working directory carry over, and the first command that fails ends the
 * test. Two kinds of lines stand for what a reader does in other terminals:
 *
 * <ul>
 *   <li>{@code tidelog serve} runs in the background, as the first node that its line names. The
 *       next other command waits until all nodes are ready.
 *   <li>A comment that starts with {@code # Stop} sends SIGTERM to the nodes that it names.
 * </ul>
 */
final class Guide implements AutoCloseable {
  private static final Path MANUAL = Path.of("..", "docs");
  private static final Pattern SERVE = Pattern.compile("\\S*tidelog serve\\b.*");
  private static final Pattern NODE = Pattern.compile("\\bnode[1-9]\\b");
  private static final String READY = "Tidelog is ready";
  private static final String REMOVED = "no longer registered";
  private static final int PORT = 9092;
  private static final Duration LIMIT = Duration.ofMinutes(5);

  private record Node(Process process, Path log) {}

  private final Path root;
  private final ServerSocket reservation = reserveAddresses();
  private final Map<String, Node> nodes = new TreeMap<>();
  private final List<Process> started = new ArrayList<>();

  /** Starts nothing. The directory keeps the nodes' logs and a transcript. */
  Guide(Path root) throws IOException {
    this.root = root.toAbsolutePath();
    StringBuilder hosts = new StringBuilder();
    hosts.append("127.0.0.1 localhost ").append(InetAddress.getLocalHost().getHostName());
    for (int id = 1; id <= 9; id++) {
      hosts.append('\n').append(address("node" + id)).append(" node").append(id);
    }
    Files.writeString(root.resolve("hosts"), hosts.append('\n'));
    Files.writeString(root.resolve("state"), "");
    Files.createDirectories(file(""));
    install("../bin/tidelog", System.getProperty("java.class.path"));
  }

  /** Holds a port of 127.A.B.254, so that no other guide takes 127.A.B.*. */
  private static ServerSocket reserveAddresses() throws IOException {
    assumeTrue(Loopback.hasAllAddresses(), Loopback.MISSING);
    for (int attempt = 1; ; attempt++) {
      int network = ThreadLocalRandom.current().nextInt(0x1000, 0xF000);
      byte[] address = {127, (byte) (network >> 8), (byte) network, (byte) 254};
      try {
        return new ServerSocket(PORT, 1, InetAddress.getByAddress(address));
      } catch (BindException e) {
        if (attempt == 10) {
          throw new IOException("The guides need port " + PORT + " on 127.0.0.0/8", e);
        }
      }
    }
  }

  /** The IP address of a host such as node1. The names resolve only in child processes. */
  String address(String node) {
    return reservation.getInetAddress().getHostAddress().replaceFirst("254$", node.substring(4));
  }

  /** A path in the directory in which the commands start. */
  Path file(String name) {
    return root.resolve("work").resolve(name).normalize();
  }

  /** Writes a launcher for the program on this class path. */
  void install(String path, String classPath) throws IOException {
    Path launcher = file(path);
    Files.createDirectories(launcher.getParent());
    // The default address may belong to a broker that is not this test's.
    Files.writeString(
        launcher,
        """
        #!/usr/bin/env bash
        [ -n "$TIDELOG_COMMAND_CONFIG" ] ||
          export TIDELOG_BOOTSTRAP_SERVER="${TIDELOG_BOOTSTRAP_SERVER:-the-guide-names-no-broker:9092}"
        exec %s "$@"
        """
            .formatted(java(classPath, "io.tidelog.cli.Tidelog")));
    Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
  }

  private String java(String classPath, String mainClass) {
    return ChildJvm.commandOn(
            classPath,
            "-Xmx256m",
            "--sun-misc-unsafe-memory-access=allow",
            "--enable-native-access=ALL-UNNAMED",
            "-Djdk.net.hosts.file=" + root.resolve("hosts"),
            mainClass)
        .stream()
        .map(word -> "'" + word.replace("'", "'\\''") + "'")
        .collect(Collectors.joining(" "));
  }

  /**
   * Runs the commands of a section, and returns what they printed.
   *
   * @param page relative to the manual's directory
   */
  String follow(String page, String heading) throws IOException, InterruptedException {
    return run(Page.commands(MANUAL.resolve(page), heading));
  }

  /** Runs commands as if a page had them, and returns what they printed. */
  String run(String commands) throws IOException, InterruptedException {
    StringBuilder output = new StringBuilder();
    StringBuilder pending = new StringBuilder();
    for (String line : commands.lines().toList()) {
      boolean isStop = line.startsWith("# Stop ");
      if (!isStop && !SERVE.matcher(line).matches()) {
        pending.append(line).append('\n');
        continue;
      }
      output.append(execute(pending.toString()));
      pending.setLength(0);
      List<String> named = NODE.matcher(line).results().map(MatchResult::group).toList();
      assertThat(named).as("the nodes that this line names: %s", line).isNotEmpty();
      note(line + "\n");
      if (isStop) {
        stop(named);
      } else {
        serve(named.get(0), line);
      }
    }
    output.append(execute(pending.toString()));
    awaitReady();
    return output.toString();
  }

  private String execute(String commands) throws IOException, InterruptedException {
    if (commands.lines().allMatch(line -> line.isBlank() || line.startsWith("#"))) {
      return "";
    }
    awaitReady();
    Path output = root.resolve("output");
    Process shell = bash(commands + "\n{ export -p; printf 'cd %q\\n' \"$PWD\"; } >\"$0\"", output);
    boolean hasEnded = shell.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS);
    String printed = read(output);
    note(commands + printed);
    assertThat(hasEnded && shell.exitValue() == 0)
        .withFailMessage(
            "These commands %s:%n%s%nThey printed:%n%s%nThe logs are in %s",
            hasEnded ? "failed" : "did not end", commands, printed, root)
        .isTrue();
    return printed;
  }

  /** {@code $0} is the file with the variables and the directory of the previous commands. */
  private Process bash(String script, Path output) throws IOException {
    String prologue =
        "source \"$0\"; set -aeuo pipefail; trap 'echo \"Exit code $?: $BASH_COMMAND\"' ERR\n";
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-c", prologue + script, root.resolve("state").toString())
            .directory(file("").toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.environment().clear();
    builder.environment().put("PATH", root.resolve("bin") + ":" + System.getenv("PATH"));
    Process process = builder.start();
    started.add(process);
    process.getOutputStream().close();
    return process;
  }

  private void serve(String name, String line) throws IOException {
    assertThat(nodes).as("the running nodes before: %s", line).doesNotContainKey(name);
    Path log = root.resolve(name + "-" + started.size() + ".log");
    nodes.put(name, new Node(bash("exec " + line, log), log));
  }

  private void awaitReady() throws IOException {
    await()
        .atMost(LIMIT)
        .pollDelay(Duration.ZERO)
        .pollInSameThread()
        .untilAsserted(() -> {
          if (nodes.values().stream().allMatch(node -> node.process().isAlive())) {
            for (String name : nodes.keySet()) {
              assertThat(log(name)).as("the log of %s", name).contains(READY);
            }
          }
        });
    for (String name : nodes.keySet()) {
      assertThat(node(name).process().isAlive())
          .withFailMessage("%s has exited:%n%s", name, log(name))
          .isTrue();
    }
  }

  /** A removed node stops itself with an error. Any other must run, and shut down cleanly. */
  private void stop(List<String> names) throws IOException, InterruptedException {
    names.forEach(name -> node(name).process().destroy());
    for (String name : names) {
      Process process = node(name).process();
      boolean hasEnded = process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS);
      assertThat(hasEnded && (process.exitValue() == 0 || log(name).contains(REMOVED)))
          .withFailMessage("%s did not shut down cleanly:%n%s", name, log(name))
          .isTrue();
    }
    names.forEach(nodes::remove);
  }

  /** SIGKILL. */
  void kill(String name) throws InterruptedException {
    node(name).process().destroyForcibly().waitFor();
    nodes.remove(name);
  }

  /** What a running node has printed since it started. */
  String log(String name) throws IOException {
    return read(node(name).log());
  }

  /**
   * Creates a topic with the default replication, kills this node, and writes to every partition
   * with {@code acks=all}. It logs in as the guide's commands do.
   */
  void assertSurvivesLossOf(String name) throws IOException, InterruptedException {
    assertSurvivesLossOf(name, Duration.ofMinutes(2));
  }

  void assertSurvivesLossOf(String name, Duration patience)
      throws IOException, InterruptedException {
    String brokers =
        nodes.keySet().stream().map(node -> node + ":" + PORT).collect(Collectors.joining(","));
    execute(
        "%s %s %d %d"
            .formatted(
                java(System.getProperty("java.class.path"), NodeLoss.class.getName()),
                brokers,
                node(name).process().pid(),
                patience.toMillis()));
    assertThat(node(name).process().waitFor()).as("the exit code after SIGKILL").isEqualTo(137);
    nodes.remove(name);
  }

  private Node node(String name) {
    assertThat(nodes).as("the running nodes").containsKey(name);
    return nodes.get(name);
  }

  private void note(String text) throws IOException {
    Files.writeString(root.resolve("transcript"), text, CREATE, APPEND);
  }

  /** The file may end in the middle of a character. */
  private static String read(Path file) throws IOException {
    return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
  }

  @Override
  public void close() throws IOException {
    for (Process process : started) {
      if (process.isAlive()) {
        List<ProcessHandle> descendants = process.descendants().toList();
        process.destroyForcibly().onExit().join();
        descendants.forEach(ProcessHandle::destroyForcibly);
      }
    }
    reservation.close();
  }
}
