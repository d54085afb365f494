package io.tidelog.it.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.it.Prerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * One network namespace for each node, joined by a bridge in this process's namespace, where the
 * clients run. Only for a process that {@link Prerequisite#inOwnNetwork} started: nothing here has
 * a name outside it, so its end removes everything. Not thread-safe.
 *
 * <p>Packets are dropped where they arrive, so the sender gets no error, as on a real network.
 */
final class Network implements ProcessCluster.Hosts {
  /** In place of a node id: this process. */
  static final int CLIENTS = 254;

  /** A process in each node's namespace, which keeps it alive. */
  private final Map<Integer, Process> holders = new TreeMap<>();

  private final List<Integer> slowed = new ArrayList<>();

  /**
   * @param outerNamespace what {@link #namespace} returned in the process that started this one
   */
  Network(String outerNamespace, int nodes) throws IOException, InterruptedException {
    if (ProcessHandle.current().pid() != 1 || namespace().equals(outerNamespace)) {
      throw new IllegalStateException("This process has no namespaces of its own");
    }
    run(CLIENTS, "ip link add switch type bridge");
    configure(CLIENTS, "switch");
    for (int id = 1; id <= nodes; id++) {
      Process holder = new ProcessBuilder("unshare", "--net", "sh", "-c", "echo; exec cat").start();
      if (holder.getInputStream().read() < 0) {
        throw new IOException(new String(holder.getErrorStream().readAllBytes(), UTF_8));
      }
      holders.put(id, holder);
      run(
          CLIENTS,
          "ip link add to%d type veth peer name eth0 netns %d".formatted(id, holder.pid()));
      run(CLIENTS, "ip link set to%d master switch up".formatted(id));
      configure(id, "eth0");
    }
  }

  /** Identifies the network namespace of this process. */
  static String namespace() throws IOException {
    return Files.readSymbolicLink(Path.of("/proc/self/ns/net")).toString();
  }

  private void configure(int id, String link) throws IOException, InterruptedException {
    run(id, "ip link set lo up");
    run(id, "ip address add %s/24 dev %s".formatted(address(id), link));
    run(id, "ip link set %s up".formatted(link));
    run(id, "nft add table ip faults");
    run(id, "nft add chain ip faults input { type filter hook input priority 0 ; }");
  }

  /** From a range that is reserved for tests of networks. */
  @Override
  public String address(int id) {
    return "198.18.0." + id;
  }

  @Override
  public List<String> wrapper(int id) {
    return id == CLIENTS
        ? List.of()
        : List.of("nsenter", "--net", "--target", Long.toString(holders.get(id).pid()));
  }

  /** Drops all packets between two groups. */
  void split(List<Integer> some, List<Integer> others) throws IOException, InterruptedException {
    dropPackets(some, others);
    dropPackets(others, some);
  }

  /** Drops the packets of one direction. */
  void dropPackets(List<Integer> from, List<Integer> to) throws IOException, InterruptedException {
    for (int receiver : to) {
      drop(from, receiver, "");
    }
  }

  /** As a firewall in front of one port: connections in the other direction still work. */
  void blockPort(List<Integer> from, int to, int port) throws IOException, InterruptedException {
    drop(from, to, " tcp dport " + port);
  }

  private void drop(List<Integer> from, int to, String condition)
      throws IOException, InterruptedException {
    for (int sender : from) {
      run(to, "nft add rule ip faults input ip saddr " + address(sender) + condition + " drop");
    }
  }

  /** Limits the rate at which a node receives. */
  void slowDown(int id, int kilobitsPerSecond) throws IOException, InterruptedException {
    run(
        CLIENTS,
        "tc qdisc add dev to%d root tbf rate %dkbit burst 16k latency 100ms"
            .formatted(id, kilobitsPerSecond));
    slowed.add(id);
  }

  /** Ends all faults. */
  void heal() throws IOException, InterruptedException {
    run(CLIENTS, "nft flush chain ip faults input");
    for (int id : holders.keySet()) {
      run(id, "nft flush chain ip faults input");
    }
    for (int id : slowed) {
      run(CLIENTS, "tc qdisc delete dev to%d root".formatted(id));
    }
    slowed.clear();
  }

  private void run(int id, String words) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(wrapper(id));
    command.addAll(List.of(words.split(" ", -1)));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(String.join(" ", command) + " failed: " + output);
    }
  }
}
