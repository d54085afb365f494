package io.tidelog.bench.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.bench.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Drops the packets from one node to another. All nodes have the same address, so each runs with a
 * group id of its own, by which a rule of nftables knows its sockets. This needs root.
 */
final class Links {
  private static final int FIRST_GROUP = 60_000;
  private static final Pattern INTERNAL_PORT = Pattern.compile("INTERNAL://[0-9.]+:(\\d+)");

  private Links() {}

  /** Fails unless this process has a new network namespace, so no rule affects other programs. */
  static Links inOwnNetwork() throws IOException {
    if (!execute("ip", "link", "show", "up").isBlank()) {
      throw new IOException("this needs a new network namespace, which ./dev bench creates");
    }
    execute("ip", "link", "set", "lo", "up");
    return new Links();
  }

  /** Gives the command of a node its group. */
  static void identify(ProcessBuilder command, int node) {
    String group = "--regid=" + (FIRST_GROUP + node);
    command.command().addAll(0, List.of("setpriv", group, "--keep-groups"));
  }

  /** The follower no longer reaches the leader's listener for replication. */
  void cut(int follower, RunningServer leader) throws IOException {
    Path settings = leader.data().resolveSibling("server.properties");
    Matcher port = INTERNAL_PORT.matcher(Files.readString(settings));
    if (!port.find()) {
      throw new IOException(settings + " has no listener for replication");
    }
    String rule =
        "meta skgid %d tcp dport %s drop".formatted(FIRST_GROUP + follower, port.group(1));
    execute(
        "nft",
        "table ip %s { chain out { type filter hook output priority 0; %s; }; }"
            .formatted(tableOf(leader), rule));
  }

  void restore(RunningServer leader) throws IOException {
    execute("nft", "delete table ip " + tableOf(leader));
  }

  private static String tableOf(RunningServer leader) {
    return "cut" + leader.port();
  }

  private static String execute(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException(String.join(" ", command) + " failed: " + output);
    }
    return output;
  }
}
