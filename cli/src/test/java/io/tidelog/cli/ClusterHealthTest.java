package io.tidelog.cli;

import static io.tidelog.cli.HealthViews.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.config.Build;
import io.tidelog.console.Console;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Causes the findings of a cluster. Three nodes vote, and node 1 has the console. */
class ClusterHealthTest {
  @TempDir Path directory;
  private int port;
  private final List<Broker> nodes = new ArrayList<>();
  private Console console;
  private boolean isMisconfigured;
  private boolean hasWrongInternalPort;

  private String address(int number) {
    return "127.0.0.1:" + (port + number - 1);
  }

  private BrokerSettings settings(int id, boolean isBroker) {
    Map<String, String> settings = new HashMap<>();
    settings.put("cluster.id", "MkU3OEVBNTcwNTJENDM2Qk");
    settings.put("node.id", "" + id);
    settings.put("process.roles", isBroker ? "broker,controller" : "controller");
    settings.put(
        "listeners",
        (isBroker ? "PLAINTEXT://" + address(id) + "," : "") + "CONTROLLER://" + address(3 + id));
    settings.put("controller.listener.names", "CONTROLLER");
    settings.put(
        "controller.quorum.voters", "1@%s,2@%s,3@%s".formatted(address(4), address(5), address(6)));
    if (isMisconfigured) {
      settings.remove("controller.quorum.voters");
      settings.put("controller.quorum.bootstrap.servers", address(4));
      settings.put("tidelog.cluster.enable", "true");
      // Nobody connects to this listener.
      settings.merge("listeners", ",OUT://" + address(7 + id), String::concat);
      settings.put(
          "advertised.listeners",
          "PLAINTEXT://%s,CONTROLLER://%s,OUT://shared.invalid:%d"
              .formatted(address(id), address(3 + id), Math.min(id, 2)));
      settings.put(
          "listener.security.protocol.map",
          "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,OUT:PLAINTEXT");
    }
    if (hasWrongInternalPort) {
      settings.merge("listeners", ",IN://" + address(7 + id), String::concat);
      settings.put(
          "advertised.listeners",
          "PLAINTEXT://%s,IN://%s".formatted(address(id), address(id == 3 ? 11 : 7 + id)));
      settings.put("inter.broker.listener.name", "IN");
      settings.put(
          "listener.security.protocol.map",
          "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,IN:PLAINTEXT");
    }
    settings.put("log.dirs", directory.resolve("node-" + id).toString());
    settings.put(ConsoleSettings.ADDRESS, address(7));
    return BrokerSettings.of(settings);
  }

  private HealthViews start(int brokers) throws Exception {
    port = Ports.firstOfFree(11);
    ExecutorService starters = Executors.newCachedThreadPool();
    try {
      List<Future<Broker>> starting = new ArrayList<>();
      for (int id = 1; id <= 3; id++) {
        BrokerSettings settings = settings(id, id <= brokers);
        starting.add(starters.submit(() -> Broker.start(settings)));
      }
      for (Future<Broker> node : starting) {
        nodes.add(node.get());
      }
    } finally {
      starters.shutdownNow();
    }
    console = Console.start(nodes.get(0).internals(), new ConsoleSettings(settings(1, true)));
    // The node that hangs later comes first.
    return new HealthViews(console, address(2) + "," + address(1));
  }

  @AfterEach
  void stop() throws IOException {
    if (console != null) {
      console.close();
    }
    for (Broker node : nodes) {
      node.closeWithoutHandover();
    }
  }

  private static NewTopic topic(String name, int minIsr, Integer... replicas) {
    return new NewTopic(name, Map.of(0, List.of(replicas)))
        .configs(Map.of("min.insync.replicas", "" + minIsr));
  }

  @Test
  void nodes_that_list_one_voter_or_advertise_one_address_get_warnings() throws Exception {
    isMisconfigured = true;
    HealthViews views = start(3);

    assertThat(views.show(ExitCode.OK, "address-shared", "second-quorum-possible"))
        .contains(
            "broker 3: its listener OUT advertises shared.invalid:2, as does that of broker 2")
        .contains("controller.quorum.bootstrap.servers lists only " + address(4));
  }

  @Test
  void a_follower_that_cannot_reach_its_leader_is_named_while_the_isr_is_complete()
      throws Exception {
    hasWrongInternalPort = true;
    HealthViews views = start(3);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", address(1)))) {
      admin.createTopics(List.of(topic("orders", 2, 3, 1, 2))).all().get();
    }

    HealthViews.eventually(() ->
        assertThat(views.run("health").out())
            .contains("finding=replication-failing")
            .contains("broker 1: fetching from broker 3 at " + address(11))
            .doesNotContain("under-", "replica-slow"));

    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", address(3), "acks", "0"),
            new StringSerializer(),
            new StringSerializer())) {
      producer.send(new ProducerRecord<>("orders", "v")).get();
    }
    HealthViews.eventually(() ->
        assertThat(views.run("health").out())
            .contains("finding=replica-slow", "broker 3: orders-0 waits for broker 1"));
  }

  @Test
  void a_cluster_that_loses_one_node_and_then_its_quorum_says_so() throws Exception {
    HealthViews views = start(3);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", address(1)))) {
      admin
          .createTopics(
              List.of(topic("orders", 2, 1, 2, 3), topic("__consumer_offsets", 2, 1, 2, 3)))
          .all()
          .get();
      assertThat(views.show(ExitCode.OK))
          .contains("with current metadata", "3 of 3 voters", "survives 1 more failure");
      assertThat(views.get("/metrics")).contains("tidelog_quorum_survivable_failures 1\n");

      admin.createTopics(List.of(topic("lonely", 1, 3), topic("strict", 3, 1, 2, 3))).all().get();
      a_topic_with_one_replica_is_a_warning(views);

      nodes.get(2).close();
      a_dead_node_is_named_and_fails_the_partitions_that_need_it(views);

      admin.deleteTopics(List.of("lonely", "strict")).all().get();
      views.show(ExitCode.OK, "broker-down", "voter-down", "quorum-at-risk", "under-replicated");

      a_move_that_adds_the_second_replica_is_only_a_warning(views, admin);
    }
    nodes.get(1).closeWithoutHandover();
    try (ServerSocket hanging = new ServerSocket(port + 1, 500, InetAddress.getLoopbackAddress())) {
      assertThat(hanging.isBound()).isTrue();
      without_a_quorum_the_other_checks_work_and_the_silent_nodes_are_named(views);
    }
  }

  private static void a_topic_with_one_replica_is_a_warning(HealthViews views) {
    assertThat(views.show(ExitCode.OK, "too-few-replicas"))
        .contains(
            "loss of a broker: lonely\"", "cluster rebalance --replication-factor 3 --execute");
  }

  private static void a_dead_node_is_named_and_fails_the_partitions_that_need_it(HealthViews views)
      throws IOException {
    String printed =
        views.show(
            ExitCode.FAILED,
            "broker-down",
            "voter-down",
            "quorum-at-risk",
            "offline-partitions",
            "under-min-isr",
            "under-replicated",
            "too-few-replicas");

    assertThat(printed)
        .contains(
            "broker 3 does not respond",
            "tidelog cluster remove-node 3",
            "2 of 3 voters are up; the quorum survives no further failure",
            "1 without a leader that responds: lonely-0",
            "1 below min.insync.replicas: strict-0",
            "2 under-replicated: orders-0, __consumer_offsets-0");
    assertThat(views.api().at("/nodes/2").toString())
        .isEqualTo(
            "{\"id\":3,\"state\":\"down\",\"isBroker\":true,\"isVoter\":true,\"version\":null}");
    assertThat(views.api().at("/nodes/1/version").asText()).isEqualTo(Build.VERSION);
    assertThat(printed)
        .contains(
            "{\"node\":2,\"version\":\"" + Build.VERSION + "\"},{\"node\":3,\"version\":null}");
    assertThat(
            printed
                .lines()
                .filter(line ->
                    line.contains("\"finding\"") && !line.contains("\"cause\":\"broker-down\"")))
        .satisfiesExactly(
            line -> assertThat(line).contains("broker-down"),
            line -> assertThat(line).contains("too-few-replicas"));
    eventually(() -> {
      assertThat(views.onTerminal("health").out())
          .containsPattern("2 +running +" + Build.VERSION + "\\R3 +down +unknown")
          .containsPattern("(?m)^  -> partitions +failed +1 without a leader")
          .doesNotContainPattern("(?m)^(quorum|partitions|voter-down)")
          .containsOnlyOnce("remove-node");
      assertThat(views.run("health").out()).doesNotContain("cause=", Build.VERSION);
    });
    assertThat(views.get("/metrics"))
        .contains("tidelog_health_node_down{node=\"3\"} 1", "survivable_failures 0\n");
    eventually(() -> {
      CommandRun described = views.run("cluster", "describe");
      assertThat(described.out()).contains("survives=0", "voter=3 state=down", "state=leader");
      assertThat(described.exitCode()).isEqualTo(ExitCode.OK);
    });
  }

  /** Broker 3 is down, so the move does not end. */
  private static void a_move_that_adds_the_second_replica_is_only_a_warning(
      HealthViews views, Admin admin) throws Exception {
    admin.createTopics(List.of(topic("moving", 2, 1))).all().get();
    var move = Optional.of(new NewPartitionReassignment(List.of(1, 3)));
    admin.alterPartitionReassignments(Map.of(new TopicPartition("moving", 0), move)).all().get();

    String printed =
        views.show(
            ExitCode.OK,
            "broker-down",
            "voter-down",
            "quorum-at-risk",
            "under-replicated",
            "too-few-replicas");

    assertThat(printed).contains("the loss of a broker: moving");
    admin.deleteTopics(List.of("moving")).all().get();
  }

  private static void without_a_quorum_the_other_checks_work_and_the_silent_nodes_are_named(
      HealthViews views) {
    String printed = views.show(ExitCode.FAILED, "broker-down", "no-controller", "under-min-isr");

    assertThat(printed)
        .contains(
            "broker 2 does not respond (no response in time)",
            "broker 3 does not respond (Cannot connect",
            "no active controller; it takes 2 of voters 1, 2, 3; no response from nodes 2, 3",
            "\"detail\":\"broker 1, ",
            "no report from brokers 2, 3")
        .doesNotContain("remove-node");
    CommandRun described = views.run("cluster", "describe");
    assertThat(described.out())
        .contains("voter=2 state=down", "directory broker=1", "feature=metadata.version")
        .containsPattern("broker=2 .*state=down replicas=([1-9]\\d*) outOfSync=\\1 ");
    assertThat(described.err()).contains("no active controller", "broker 2 does not respond");
    assertThat(described.exitCode()).isEqualTo(ExitCode.FAILED);
  }

  @Test
  @Tag("long")
  void one_broker_is_too_few_for_the_defaults_and_a_stopped_voter_is_named() throws Exception {
    HealthViews views = start(1);
    assertThat(views.show(ExitCode.FAILED, "no-offsets-topic", "too-few-brokers"))
        .contains(
            "Consumer groups fail", "offsets.topic.replication.factor=1", "Transactions fail");
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", address(1)))) {
      admin
          .createTopics(
              List.of(topic("__consumer_offsets", 1, 1), topic("__transaction_state", 1, 1)))
          .all()
          .get();
    }
    views.show(ExitCode.OK);

    nodes.get(2).close();

    assertThat(views.show(ExitCode.OK, "voter-down", "quorum-at-risk")).contains("voter 3");

    nodes.get(1).close();

    views.show(ExitCode.FAILED, "no-controller");
  }
}
