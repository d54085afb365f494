package io.tidelog.cli;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.terminal.ExitCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Two nodes in one JVM, so that a training run loads the classes of leaders and of followers. */
final class RehearsalCluster {
  private static final String HOST = "127.0.0.1";

  /** The launcher waits for this run, and a node waits for its quorum without a limit. */
  private static final long TIMEOUT_MS = 120_000;

  private RehearsalCluster() {}

  /**
   * Starts node 2 in the background. The JVM ends if that fails.
   *
   * @param options of {@code tidelog serve}, with {@code --data}
   * @return the command line that runs node 1
   */
  static String[] startPeer(List<String> options) {
    int[] ports = freePorts();
    Map<String, String> peer = settings(2, ports);
    peer.put("log.dirs", options.get(options.indexOf("--data") + 1) + "-2");
    peer.put("group.initial.rebalance.delay.ms", "0");
    Thread thread = new Thread(() -> run(peer), "rehearsal-peer");
    thread.setDaemon(true);
    thread.start();
    CompletableFuture.delayedExecutor(TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .execute(() -> fail("The training run did not end in time"));

    List<String> command = new ArrayList<>(List.of("serve"));
    command.addAll(options);
    settings(1, ports)
        .forEach((name, value) -> command.addAll(List.of("--set", name + "=" + value)));
    return command.toArray(String[]::new);
  }

  private static void run(Map<String, String> settings) {
    try {
      Broker.start(BrokerSettings.of(settings));
    } catch (IOException | RuntimeException e) {
      fail("The second node of the training run failed: " + e);
    }
  }

  private static void fail(String message) {
    System.err.println(message);
    Runtime.getRuntime().halt(ExitCode.FAILED);
  }

  private static Map<String, String> settings(int id, int[] ports) {
    Map<String, String> settings = new HashMap<>();
    settings.put("cluster.id", "cmVoZWFyc2FsLWNsdXN0ZQ");
    settings.put("node.id", Integer.toString(id));
    settings.put("process.roles", "broker,controller");
    settings.put(
        "listeners",
        "PLAINTEXT://%1$s:%2$s,CONTROLLER://%1$s:%3$s"
            .formatted(HOST, ports[id + 1], ports[id - 1]));
    settings.put("controller.listener.names", "CONTROLLER");
    settings.put(
        "controller.quorum.voters", "1@%1$s:%2$s,2@%1$s:%3$s".formatted(HOST, ports[0], ports[1]));
    settings.put("controller.quorum.election.timeout.ms", "300");
    settings.put("default.replication.factor", "2");
    settings.put("offsets.topic.replication.factor", "2");
    settings.put("offsets.topic.num.partitions", "2");
    return settings;
  }

  /** Those of the two controllers, then those of the two brokers. */
  private static int[] freePorts() {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket a = new ServerSocket(0, 1, loopback);
        ServerSocket b = new ServerSocket(0, 1, loopback);
        ServerSocket c = new ServerSocket(0, 1, loopback);
        ServerSocket d = new ServerSocket(0, 1, loopback)) {
      return new int[] {a.getLocalPort(), b.getLocalPort(), c.getLocalPort(), d.getLocalPort()};
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
