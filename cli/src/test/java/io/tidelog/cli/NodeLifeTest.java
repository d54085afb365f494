package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.testkit.Loopback;
import io.tidelog.testkit.Ports;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.RaftVoterEndpoint;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands that change nodes, on nodes in this process. Node N listens on 127.0.0.N. */
class NodeLifeTest {
  @TempDir Path directory;
  private int port;
  private volatile int unheardBroker = -1;
  private final Map<Integer, Broker> running = new ConcurrentSkipListMap<>();

  @BeforeEach
  void choosePorts() throws IOException {
    assumeTrue(Loopback.hasAllAddresses(), Loopback.MISSING);
    port = Ports.firstOfFree(2);
  }

  @AfterEach
  void stopAll() {
    running.values().stream()
        .map(node -> onNewThread(node::closeWithoutHandover))
        .toList()
        .forEach(CompletableFuture::join);
  }

  @Test
  @Tag("long")
  void a_grown_node_ends_with_replicated_defaults_and_a_removed_node_is_no_voter()
      throws Exception {
    growToThree();

    assertThat(ok("topics create fresh")).contains("replication factor: 3");
    assertThat(ok("topics create other --json"))
        .containsPattern("\"replicas\":\\[\\d,\\d,\\d],\"isr\":\\[\\d,\\d,\\d]");
    eventually(() -> {
      assertThat(ok("topics describe orders"))
          .contains("replicationFactor=3", "leader=1", "leader=2", "leader=3")
          .containsPattern("replicas=\\[2,\\d,\\d] isr=\\[\\d,\\d,\\d]");
      for (String topic : List.of("fresh", "__transaction_state")) {
        assertThat(ok("configs describe --all --topic " + topic))
            .containsPattern("name=min.insync.replicas \\S+ value=2");
      }
    });

    start(Map.of(4, combined(4, false)));
    // As tidelog serve does when its node is unregistered.
    CompletableFuture<Void> stopped =
        running.get(1).failure().thenCompose(why -> onNewThread(() -> stop(1)));
    ok("cluster remove-node 1 --execute");
    stopped.join();
    assertMembers(List.of(2, 3, 4), List.of(2, 3, 4));

    stop(2);
    produce("orders", "after");
    assertThat(ok("consume orders --exit-at-end").lines()).contains("before", "after");
  }

  @Test
  @Tag("long")
  void a_plan_or_a_rejected_command_changes_nothing() throws Exception {
    startThree(false);
    create("orders", List.of(1, 2, 3));
    ok("configs set --topic orders min.insync.replicas=2");

    assertThat(ok("cluster can-stop 1 --wait 60")).contains("Node 1 can be stopped now.");
    assertThat(refused("cluster can-stop 1 2")).contains("reason=quorum");
    assertThat(run("cluster can-stop 9").exitCode()).isEqualTo(ExitCode.USAGE);
    for (String line : List.of("cluster remove-node 9", "cluster remove-node 9 --execute")) {
      assertThat(outputOf(line, ExitCode.USAGE))
          .contains("no node 9. Its brokers are [1, 2, 3]")
          .doesNotContain("action=");
    }
    assertThat(ok("cluster replace-disk 1")).contains("Nothing was changed. Add --execute");
    assertThat(refused("cluster remove-node 1 --execute")).contains("Add a broker first");
    start(Map.of(4, combined(4, false)));
    assertThat(ok("cluster remove-node 1")).contains("action=remove-voter", "Nothing was changed");

    stop(2);
    assertThat(refused("cluster can-stop 3")).contains("reason=quorum", "reason=min-isr");
    assertThat(run("cluster can-stop 2").err()).contains("Node 2 is already down");
    assertThat(refused("cluster replace-disk 2 --execute")).contains("add --lists-other-voter");
    assertThat(ok("cluster replace-disk 2 --lists-other-voter")).contains("Nothing was changed");
    assertThat(refused("cluster replace-disk 3 --execute")).contains("no majority");
    assertMembers(List.of(1, 2, 3, 4), List.of(1, 2, 3, 4));
    assertThat(ok("topics describe orders")).contains("replicas=[1,2,3]");
  }

  @Test
  @Tag("long")
  void the_shutdown_of_a_whole_cluster_does_not_wait_for_stopped_nodes() throws Exception {
    startThree(false);
    String line = "cluster can-stop 1 --no-wait-for-stopped --wait 86400";
    ok(line);

    stop(3);
    assertThat(refused(line)).contains("cannot be stopped safely");
    stop(2);
    assertThat(refused(line)).contains("cannot be stopped safely");
  }

  private void growToThree() throws Exception {
    Path file = directory.resolve("single.properties");
    Files.writeString(
        file,
        "listeners=PLAINTEXT://%s\nlog.dirs=%s\ntransaction.state.log.num.partitions=1\n"
            .formatted(address(1), directory.resolve("data-1")));
    start(Map.of(1, ClusterGrowCommand.read(file.toString(), null, null, Map.of())));
    ok("topics create orders --partitions 3");
    produce("orders", "before");
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", address(1)))) {
      admin.fenceProducers(List.of("payments")).all().get();
    }
    assertThat(refused("cluster can-stop 1 --wait 600")).contains("reason=only-replica");
    ok("cluster can-stop 1 --accept-downtime");
    stop(1);

    Path out = directory.resolve("cluster");
    String grow =
        "cluster grow %s --controller %s --add-nodes 127.0.0.2,127.0.0.3 --out %s"
            .formatted(file, controller(1), out);
    assertThat(CommandRun.of(grow.split(" ", -1)).out()).contains("nodeId=3 host=127.0.0.3");
    assertThat(out).doesNotExist();
    for (int run = 0; run < 2; run++) {
      assertThat(CommandRun.of((grow + " --execute").split(" ", -1)).err())
          .contains(
              "add-node 2 3 --replication-factor 3 --bootstrap-server "
                  + address(1)
                  + " --execute");
    }
    Map<Integer, BrokerSettings> nodes = new HashMap<>();
    for (int id = 1; id <= 3; id++) {
      String written = out.resolve("127.0.0." + id).resolve("server.properties").toString();
      nodes.put(id, ClusterGrowCommand.read(written, null, null, Map.of()));
    }
    start(nodes);
    assertWritableDuringAnInterruptedCopy();
    assertThat(ok("cluster add-node 2 3 --replication-factor 3 --throttle 1G --execute"))
        .contains("voters [1, 2, 3] survives 1 failure")
        .doesNotContain("still get one replica");
  }

  private void assertWritableDuringAnInterruptedCopy() throws Exception {
    create("large", List.of(1));
    // At 1 KiB/s, the move would take an hour.
    produce("large", ("x".repeat(99_999) + "\n").repeat(40));
    String addNode = "cluster add-node 2 3 --replication-factor 3 --throttle 1K --execute";
    CompletableFuture<Void> adding = onNewThread(() -> refused(addNode));
    eventually(() -> assertThat(ok("cluster cancel-moves")).contains("topic=large"));

    assertThat(ok("configs describe --all --topic large"))
        .containsPattern("name=min.insync.replicas \\S+ value=2");
    produce("large", "during");
    eventually(() ->
        assertThat(run("health").out())
            .contains("too-few-replicas")
            .doesNotContain("under-min-isr"));
    ok("cluster cancel-moves --execute");
    adding.join();
  }

  @Test
  @Tag("long")
  void a_disk_is_replaced_and_a_dead_node_removed_without_losing_a_record() throws Exception {
    startThree(false);
    create("orders", List.of(2, 1, 3));
    create("single", List.of(2));
    assertThat(refused("cluster add-node 4"))
        .contains("[4] have not joined", "brokers are [1, 2, 3]");

    assertThat(ok("cluster replace-disk 2 --execute"))
        .contains("move topic=single", "Stop it now")
        .doesNotContain("move topic=orders");
    stop(2);
    assertThat(refused("cluster remove-node 3 --execute")).contains("no majority");
    assertThat(refused("cluster replace-disk 2 --finish --broker-wait 1 --execute"))
        .contains("Node 2 is not running");
    Utils.delete(directory.resolve("data-2").toFile());
    start(Map.of(2, combined(2, false)));
    assertThat(ok("cluster replace-disk 2 --finish --execute")).contains("The disk is replaced");
    eventually(() -> assertThat(ok("topics describe orders")).contains("leader=2"));
    ok("cluster can-stop 3 --accept-downtime --wait 60");

    start(Map.of(4, combined(4, false)));
    create("stranded", List.of(3));
    ok("cluster drain 3 --execute");
    create("lost", List.of(3));
    stop(3);
    eventually(() -> assertThat(refused("cluster remove-node 3")).contains("no leader for lost-0"));
    ok("topics delete lost");
    eventually(() -> ok("cluster remove-node 3"));
    ok("cluster remove-node 3 --execute");
    assertMembers(List.of(1, 2, 4), List.of(1, 2, 4));
    for (String topic : List.of("orders", "single", "stranded")) {
      assertThat(ok("consume " + topic + " --exit-at-end")).startsWith("first\n");
    }
  }

  @Test
  @Tag("long")
  void a_voter_leaves_a_static_quorum_only_if_the_quorum_may_become_dynamic() throws Exception {
    startThree(true);
    create("orders", List.of(3));

    assertThat(refused("cluster remove-node 3 --execute")).contains("--make-quorum-dynamic");
    assertThat(ok("topics describe orders")).contains("replicas=[3]");

    assertThat(
            refused(
                "cluster remove-node 3 --make-quorum-dynamic --wait-for-stop --broker-wait 10 --execute"))
        .contains("Node 3 is still running");
    assertMembers(List.of(1, 2, 3), List.of(1, 2));
    stop(3);
    ok("cluster remove-node 3 --wait-for-stop --execute");
    assertMembers(List.of(1, 2), List.of(1, 2));

    // The files still list three static voters.
    stop(2);
    start(Map.of(2, combined(2, true)));
    assertMembers(List.of(1, 2), List.of(1, 2));
  }

  @Test
  @Tag("long")
  void leaders_return_to_preferred_replicas_and_an_unclean_election_needs_a_topic()
      throws Exception {
    startThree(false);
    Map<String, String> brokerOnly = new HashMap<>(combined(4, false).explicit());
    brokerOnly.put("process.roles", "broker");
    brokerOnly.put("listeners", "PLAINTEXT://" + address(4));
    brokerOnly.remove("controller.quorum.auto.join.enable");
    start(Map.of(4, BrokerSettings.of(brokerOnly)));
    create("orders", List.of(4, 3));

    stop(4);
    eventually(() -> assertThat(ok("cluster elect-leaders --execute")).contains("not in sync"));
    start(Map.of(4, BrokerSettings.of(brokerOnly)));
    eventually(() ->
        assertThat(ok("cluster elect-leaders"))
            .contains("partition=0 leader=3 newLeader=4 status=planned"));
    assertThat(ok("cluster elect-leaders --topic orders --execute")).contains("status=done");
    eventually(() -> assertThat(ok("topics describe orders")).contains("leader=4"));

    stop(3);
    produce("orders", "only on 4");
    assertThat(refused("cluster can-stop 4 --accept-downtime")).contains("reason=last-in-sync");
    stop(4);
    start(Map.of(3, combined(3, false)));
    assertThat(run("cluster elect-leaders --unclean --execute").exitCode())
        .isEqualTo(ExitCode.USAGE);
    eventually(() ->
        assertThat(ok("cluster elect-leaders --unclean --topic orders"))
            .contains("newLeader=3 completeReplicas=[4] status=planned", "loses every record"));
    assertThat(ok("topics describe orders")).contains("leader=none");
    ok("cluster elect-leaders --unclean --topic orders --execute");
    eventually(() -> assertThat(ok("consume orders --exit-at-end")).isEqualTo("first\n"));
  }

  @Test
  @Tag("long")
  void a_dedicated_controller_comes_and_goes_and_nothing_is_safe_without_a_quorum()
      throws Exception {
    startThree(false);
    Map<String, String> dedicated = new HashMap<>(combined(4, false).explicit());
    dedicated.put("process.roles", "controller");
    dedicated.put("listeners", "CONTROLLER://" + controller(4));
    start(Map.of(4, BrokerSettings.of(dedicated)));
    assertThat(ok("cluster add-node 4 --execute"))
        .contains("voters [1, 2, 3, 4]", "," + controller(4) + " in every node's file");
    ok("cluster can-stop 1 --wait 60");

    // At once, while a report may still count it as up.
    stop(4);
    assertThat(refused("cluster can-stop 1")).contains("reason=quorum", "voters [4]");

    start(Map.of(4, BrokerSettings.of(dedicated)));
    ok("cluster can-stop 1 --wait 60");
    assertThat(ok("cluster remove-node 4 --execute")).contains("Stop it, and run this command");
    assertMembers(List.of(1, 2, 3), List.of(1, 2, 3));
    stop(4);
    ok("cluster remove-node 4 --execute");
    try (Admin admin = Admin.create(Map.of("bootstrap.controllers", controller(1)))) {
      eventually(() -> assertThat(admin.describeCluster().nodes().get()).hasSize(3));
    }

    stop(3);
    stop(2);
    // The last leader of the quorum may take a moment to resign.
    assertThat(refused("cluster can-stop 1 --accept-downtime"))
        .containsAnyOf("reason=quorum", "reason=unknown");
    refused("cluster remove-node 3 --execute");
  }

  private BrokerSettings combinedWith(int id, String name, String value) {
    return combined(id, false).with(name, value);
  }

  @Test
  @Tag("long")
  void a_disk_is_replaced_only_if_the_node_finds_the_quorum_and_votes_again() throws Exception {
    startThree(false);
    stop(1);
    start(Map.of(1, combinedWith(1, "controller.quorum.bootstrap.servers", controller(1))));
    eventually(
        () -> assertThat(refused("cluster replace-disk 1")).contains("lists no other voter"));

    start(Map.of(4, combinedWith(4, "controller.quorum.auto.join.enable", "false")));
    assertThat(refused("cluster replace-disk 4 --finish --broker-wait 1 --execute"))
        .contains("has not joined the quorum");
  }

  @Test
  @Tag("long")
  void a_voter_that_adds_itself_again_before_it_stops_is_removed_again() throws Exception {
    startThree(false);
    start(Map.of(4, combined(4, false)));
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", address(1)))) {
      Uuid directoryId =
          admin.describeMetadataQuorum().quorumInfo().get().voters().stream()
              .filter(voter -> voter.replicaId() == 4)
              .findFirst()
              .orElseThrow()
              .replicaDirectoryId();
      CompletableFuture<Void> removal =
          onNewThread(() -> ok("cluster remove-node 4 --wait-for-stop --execute"));
      assertMembers(List.of(1, 2, 3, 4), List.of(1, 2, 3));

      // As Kafka's auto-join does.
      var endpoints = Set.of(new RaftVoterEndpoint("CONTROLLER", "127.0.0.4", port + 1));
      admin.addRaftVoter(4, directoryId, endpoints).all().get();
      stop(4);
      removal.join();
    }
    assertMembers(List.of(1, 2, 3), List.of(1, 2, 3));
  }

  @Test
  @Tag("long")
  void a_rebalance_fails_if_its_moves_are_cancelled() throws Exception {
    startThree(false);
    create("orders", List.of(1));
    // At 1 KiB/s, the move would take an hour.
    produce("orders", ("x".repeat(99_999) + "\n").repeat(40));
    CompletableFuture<Void> rebalance =
        onNewThread(() ->
            assertThat(refused("cluster rebalance --replication-factor 2 --throttle 1K --execute"))
                .contains("orders-0 were cancelled"));

    eventually(() -> assertThat(ok("cluster cancel-moves --execute")).contains("status=done"));
    rebalance.join();
  }

  @Test
  @Tag("long")
  void nothing_is_safe_by_the_metadata_of_a_broker_that_is_cut_off_from_the_quorum()
      throws Exception {
    try (ServerSocket relay = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      Queue<Socket> links = new ConcurrentLinkedQueue<>();
      CompletableFuture<Void> relaying = onNewThread(() -> relayToController(relay, links));
      startBehind(relay);

      Utils.closeQuietly(relay, "the relay");
      relaying.exceptionally(closed -> null).join();
      links.forEach(link -> Utils.closeQuietly(link, "a link"));

      assertThat(CommandRun.of("cluster", "can-stop", "2", "--bootstrap", address(3)).out())
          .contains("cannot reach the quorum", "cannot be stopped");
      assertThat(CommandRun.of("cluster", "can-stop", "2", "--bootstrap", address(1)).out())
          .contains("cannot be stopped");
    }
  }

  @Test
  @Tag("long")
  @SuppressWarnings("FutureReturnValueIgnored") // The relay ends when its socket is closed.
  void a_broker_whose_heartbeats_fail_counts_as_down_before_it_is_fenced() throws Exception {
    try (ServerSocket relay = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      onNewThread(() -> relayToController(relay, new ConcurrentLinkedQueue<>()));
      startBehind(relay);

      unheardBroker = 3;

      eventually(() -> assertThat(refused("cluster can-stop 2")).contains("reason=last-in-sync"));
      assertThat(run("cluster can-stop 2").err()).contains("Node 3 is already down, or cut off");
      assertThat(ok("topics describe orders")).contains("isr=[2,3]");
      ok("cluster can-stop 3 --wait 60");

      unheardBroker = -1;
      ok("cluster can-stop 2 --wait 60");
    }
  }

  /** Starts controller 1 and the brokers 2 and 3, of which 3 reaches it only through the relay. */
  private void startBehind(ServerSocket relay) throws Exception {
    Map<String, String> first = new HashMap<>(combined(1, true).explicit());
    first.put("tidelog.cluster.enable", "true");
    first.put("controller.quorum.voters", "1@" + controller(1));
    // A broker learns this address from the controller's responses, and may reconnect to it.
    Map<String, String> relayed = new HashMap<>(first);
    relayed.put("broker.session.timeout.ms", "600000");
    relayed.put(
        "advertised.listeners",
        "PLAINTEXT://" + address(1) + ",CONTROLLER://127.0.0.1:" + relay.getLocalPort());
    start(Map.of(1, BrokerSettings.of(relayed)));
    for (int id : List.of(2, 3)) {
      Map<String, String> broker = new HashMap<>(first);
      broker.put("node.id", "" + id);
      broker.put("process.roles", "broker");
      broker.put("listeners", "PLAINTEXT://" + address(id));
      broker.put("log.dirs", directory.resolve("data-" + id).toString());
      if (id == 3) {
        broker.put("controller.quorum.voters", "1@127.0.0.1:" + relay.getLocalPort());
      }
      start(Map.of(id, BrokerSettings.of(broker)));
    }
    create("orders", List.of(2, 3));
    ok("cluster can-stop 2 --wait 60");
  }

  private void copyRequests(Socket near, Socket far) throws IOException {
    DataInputStream in = new DataInputStream(near.getInputStream());
    while (true) {
      int size = in.readInt();
      ByteBuffer frame = ByteBuffer.allocate(4 + size).putInt(size);
      in.readFully(frame.array(), 4, size);
      boolean isHeartbeat = RequestHeader.parse(frame).apiKey() == ApiKeys.BROKER_HEARTBEAT;
      if (!isHeartbeat || frame.getInt() != unheardBroker) {
        far.getOutputStream().write(frame.array());
      }
    }
  }

  /** Ends with an exception when the relay is closed. */
  @SuppressWarnings("FutureReturnValueIgnored") // Each copy ends when its socket is closed.
  private void relayToController(ServerSocket relay, Queue<Socket> links) throws IOException {
    while (true) {
      Socket near = relay.accept();
      Socket far = new Socket("127.0.0.1", port + 1);
      links.addAll(List.of(near, far));
      onNewThread(() -> copyRequests(near, far));
      onNewThread(() -> far.getInputStream().transferTo(near.getOutputStream()));
    }
  }

  private String address(int id) {
    return "127.0.0." + id + ":" + port;
  }

  private String controller(int id) {
    return "127.0.0." + id + ":" + (port + 1);
  }

  /** A node of a cluster whose first controllers are 1, 2 and 3. */
  private BrokerSettings combined(int id, boolean isStatic) {
    Map<String, String> settings = new HashMap<>();
    running.values().stream()
        .findFirst()
        .ifPresentOrElse(
            node -> settings.put("cluster.id", node.clusterId()),
            () -> settings.put("cluster.id", "MkU3OEVBNTcwNTJENDM2Qk"));
    settings.put("node.id", "" + id);
    settings.put("process.roles", "broker,controller");
    settings.put("listeners", "PLAINTEXT://" + address(id) + ",CONTROLLER://" + controller(id));
    settings.put("controller.listener.names", "CONTROLLER");
    settings.put("controller.quorum.auto.join.enable", "" + !isStatic);
    settings.put(
        isStatic ? "controller.quorum.voters" : "controller.quorum.bootstrap.servers",
        IntStream.rangeClosed(1, 3)
            .mapToObj(voter -> (isStatic ? voter + "@" : "") + controller(voter))
            .collect(Collectors.joining(",")));
    settings.put("default.replication.factor", "3");
    settings.put("auto.leader.rebalance.enable", "false");
    settings.put("log.dirs", directory.resolve("data-" + id).toString());
    return BrokerSettings.of(settings);
  }

  private void startThree(boolean isStatic) {
    start(Map.of(1, combined(1, isStatic), 2, combined(2, isStatic), 3, combined(3, isStatic)));
    assertMembers(List.of(1, 2, 3), List.of(1, 2, 3));
  }

  private void start(Map<Integer, BrokerSettings> nodes) {
    nodes.keySet().stream()
        .map(id -> onNewThread(() -> running.put(id, Broker.start(nodes.get(id)))))
        .toList()
        .forEach(CompletableFuture::join);
  }

  private void stop(int id) throws IOException {
    running.remove(id).close();
  }

  private interface Work {
    void run() throws IOException;
  }

  private static CompletableFuture<Void> onNewThread(Work work) {
    return CompletableFuture.runAsync(
        () -> {
          try {
            work.run();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        },
        task -> new Thread(task).start());
  }

  private String bootstrap() {
    return running.keySet().stream().map(this::address).collect(Collectors.joining(","));
  }

  private void create(String topic, List<Integer> replicas) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap()))) {
      admin.createTopics(List.of(new NewTopic(topic, Map.of(0, replicas)))).all().get();
    }
    eventually(() ->
        assertThat(running.values())
            .allMatch(node -> node.internals().node().cache().find(topic).isPresent()));
    produce(topic, "first");
  }

  private void assertMembers(List<Integer> brokers, List<Integer> voters) {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap()))) {
      DescribeClusterOptions all = new DescribeClusterOptions().includeFencedBrokers(true);
      eventually(() -> {
        assertThat(admin.describeCluster(all).nodes().get())
            .map(Node::id)
            .containsExactlyInAnyOrderElementsOf(brokers);
        assertThat(admin.describeMetadataQuorum().quorumInfo().get().voters())
            .map(QuorumInfo.ReplicaState::replicaId)
            .containsExactlyInAnyOrderElementsOf(voters);
      });
    }
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(Duration.ofMinutes(1)).pollDelay(Duration.ZERO).untilAsserted(assertion);
  }

  private void produce(String topic, String line) {
    byte[] input = (line + "\n").getBytes(StandardCharsets.UTF_8);
    CommandRun run = CommandRun.withInput(input, "produce", topic, "--bootstrap", bootstrap());
    assertThat(run.exitCode()).as(run.err()).isZero();
  }

  private CommandRun run(String line) {
    List<String> words = new ArrayList<>(List.of(line.split(" ", -1)));
    words.addAll(List.of("--bootstrap", bootstrap()));
    return CommandRun.of(words.toArray(String[]::new));
  }

  private String outputOf(String line, int exitCode) {
    CommandRun run = run(line);
    assertThat(run.exitCode()).as("%s%n%s%s", line, run.out(), run.err()).isEqualTo(exitCode);
    return run.out() + run.err();
  }

  private String ok(String line) {
    return outputOf(line, ExitCode.OK);
  }

  private String refused(String line) {
    return outputOf(line, ExitCode.FAILED);
  }
}
