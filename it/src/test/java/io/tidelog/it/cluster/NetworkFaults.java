package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static io.tidelog.it.cluster.NodeConnection.PATIENT_MS;
import static io.tidelog.it.cluster.WatchedPartition.ACKS_ALL;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/**
 * The program that {@link NetworkFaultsIT} runs in namespaces of its own, because a JVM cannot move
 * its clients into one. It prints how long failovers take, and asserts nothing about that.
 */
final class NetworkFaults {
  /** The only timeout that is not the default, except for a silent host. */
  private static final int LAG_MS = 5000;

  private static final int BRIEF_MS = 500;

  /** Much longer than the failover after a kill. */
  private static final int SILENCE_MS = 4500;

  enum Fault {
    ISOLATED_LEADER,
    LOST_HOST,
    SILENT_HOST,
    MINORITY,
    NO_MAJORITY,
    ONE_LINK,
    ONE_WAY_PACKETS,
    ONE_WAY_CONNECTIONS,
    SLOW_FOLLOWER,
    CUT_OFF_BOOTSTRAP
  }

  private interface Step {
    void run() throws Exception;
  }

  private final Network network;
  private final ProcessCluster cluster;
  private long sinceNanos;

  private NetworkFaults(Network network, ProcessCluster cluster) {
    this.network = network;
    this.cluster = cluster;
  }

  /** The arguments are the caller's network namespace, a directory and a {@link Fault}. */
  public static void main(String[] arguments) {
    new Thread(NetworkFaults::haltWithCaller).start();
    int status = 1;
    try {
      Fault fault = Fault.valueOf(arguments[2]);
      int nodes = fault == Fault.MINORITY ? 4 : 3;
      Network network = new Network(arguments[0], nodes);
      Map<String, String> settings = new HashMap<>(Map.of("min.insync.replicas", "2"));
      settings.put("replica.lag.time.max.ms", Integer.toString(LAG_MS));
      if (fault == Fault.SILENT_HOST) { // A slow machine must not reach either timeout.
        settings.put("replica.lag.time.max.ms", "600000");
        settings.put("broker.session.timeout.ms", "600000");
      }
      ProcessCluster cluster = new ProcessCluster(Path.of(arguments[1]), 3, settings, network);
      cluster.start(Program.TIDELOG, IntStream.rangeClosed(1, nodes).toArray());
      new NetworkFaults(network, cluster).run(fault);
      status = 0;
    } catch (Exception | AssertionError e) {
      e.printStackTrace(System.out);
    } finally {
      Runtime.getRuntime().halt(status); // This is process 1, so the kernel kills the nodes.
    }
  }

  /** The standard input ends when the test's JVM does, also after a kill. */
  private static void haltWithCaller() {
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      e.printStackTrace(System.out);
    }
    Runtime.getRuntime().halt(1);
  }

  private void run(Fault fault) throws Exception {
    switch (fault) {
      case ISOLATED_LEADER -> isolateLeader();
      case LOST_HOST ->
          underLoad(() -> loseHost(standby()), () -> loseHost(cluster.activeController()));
      case SILENT_HOST -> silenceLeader();
      case MINORITY -> underLoad(this::isolateMinority);
      case NO_MAJORITY -> underLoad(this::isolateAll);
      case ONE_LINK -> underLoad(this::cutOneLink);
      case ONE_WAY_PACKETS -> underLoad(this::muteLeader, this::deafenLeader);
      case ONE_WAY_CONNECTIONS -> underLoad(this::blockFromLeader, this::blockToLeader);
      case SLOW_FOLLOWER -> underLoad(this::slowDownFollower);
      case CUT_OFF_BOOTSTRAP -> cutOffBootstrap();
    }
  }

  /** Clients still reach the leader. */
  private void isolateLeader() throws Exception {
    int leader = standby();
    try (HealthWatch health = HealthWatch.start(cluster.bootstrap());
        WatchedPartition watched = ledBy(leader, "isolated")) {
      network.split(List.of(leader), others(leader));
      begin();
      watched.assertCommitsNothing(leader, BRIEF_MS);
      failOver(watched, others(leader));
      watched.assertCommitsNothing(leader, BRIEF_MS);
      health.awaitThroughEach("broker " + leader + " is fenced");
      heal(watched);
      health.awaitWell();
    }
  }

  /** The leader accepts acks=1 while the other nodes hear nothing of it. */
  private void silenceLeader() throws Exception {
    int leader = standby();
    try (WatchedPartition watched = ledBy(leader, "silent");
        NodeConnection node = new NodeConnection(watched.partition(), leader)) {
      network.split(List.of(leader), others(leader));
      assertThat(node.produce(1, PATIENT_MS, "acknowledged")).isEqualTo(Errors.NONE);
      watched.expect("acknowledged");
      assertThat(node.produce(ACKS_ALL, SILENCE_MS, "waits")).isEqualTo(Errors.REQUEST_TIMED_OUT);
      watched.expect("waits");
      heal(watched);
      assertThat(watched.stateOn(leader).leaderEpoch()).isZero();
    }
  }

  /** Nobody reaches the leader, and a producer finds the next one by itself. */
  private void loseHost(int leader) throws Exception {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            cluster.bootstrap(),
            "request.timeout.ms",
            2000,
            "socket.connection.setup.timeout.ms",
            1000);
    String role = leader == cluster.activeController() ? "active" : "standby";
    try (WatchedPartition watched = ledBy(leader, "lost-" + role + "-" + leader);
        KafkaProducer<String, String> producer = TestClients.producer(settings)) {
      String topic = watched.partition().topic();
      producer.send(new ProducerRecord<>(topic, "before")).get();
      watched.expect("before");
      network.split(List.of(leader), others(leader));
      network.split(List.of(leader), List.of(Network.CLIENTS));
      begin();
      var sent = producer.send(new ProducerRecord<>(topic, "after"));
      watched.awaitLeaderAmong(others(leader));
      report(watched, "has a new leader");
      sent.get();
      report(watched, "has acknowledged the producer's record");
      watched.expect("after");
      heal(watched);
    }
  }

  /**
   * The minority has the leader, a follower and the active controller. That would be enough for
   * min.insync.replicas, if the leader or that controller could shrink the ISR alone.
   */
  private void isolateMinority() throws Exception {
    int controller = cluster.activeController();
    List<Integer> minority = List.of(4, controller);
    List<Integer> majority = others(4, controller);
    List<Integer> replicas = new ArrayList<>(minority);
    replicas.addAll(majority);
    try (WatchedPartition watched = new WatchedPartition(cluster, "minority", replicas)) {
      network.split(minority, majority);
      begin();
      watched.assertCommitsNothing(4, 2 * LAG_MS);
      assertThat(watched.partition().bytesOn(controller)).isEqualTo(watched.partition().bytesOn(4));
      assertThat(watched.stateOn(4).isrNodes()).containsExactlyInAnyOrderElementsOf(replicas);
      failOver(watched, majority);
      heal(watched);
    }
  }

  /** Longer than every session. The load shows that the cluster recovers. */
  private void isolateAll() throws Exception {
    int leader = cluster.activeController();
    try (WatchedPartition watched = ledBy(leader, "no-majority");
        NodeConnection node = new NodeConnection(watched.partition(), leader)) {
      for (int id : cluster.ids()) {
        network.dropPackets(others(id), List.of(id));
      }
      assertThat(node.produce(ACKS_ALL, 3 * LAG_MS, "alone")).isEqualTo(Errors.REQUEST_TIMED_OUT);
      assertThat(node.fetch()).doesNotContain("alone");
      network.heal();
    }
  }

  /** The third node still reaches both the leader and the active controller. */
  private void cutOneLink() throws Exception {
    int leader = standby();
    try (WatchedPartition watched = ledBy(leader, "one-link")) {
      network.split(List.of(leader), List.of(cluster.activeController()));
      depose(watched, leader);
    }
  }

  /** The leader, which is also the active controller, receives packets but cannot send any. */
  private void muteLeader() throws Exception {
    int leader = cluster.activeController();
    try (WatchedPartition watched = ledBy(leader, "mute")) {
      network.dropPackets(List.of(leader), others(leader));
      depose(watched, leader);
    }
  }

  private void deafenLeader() throws Exception {
    int leader = cluster.activeController();
    try (WatchedPartition watched = ledBy(leader, "deaf")) {
      network.dropPackets(others(leader), List.of(leader));
      depose(watched, leader);
    }
  }

  /** Followers still fetch, but heartbeats are lost, and the leader never learns of its end. */
  private void blockFromLeader() throws Exception {
    int leader = standby();
    try (WatchedPartition watched = ledBy(leader, "no-heartbeats")) {
      for (int other : others(leader)) {
        blockListeners(List.of(leader), other);
      }
      depose(watched, leader);
    }
  }

  /** Heartbeats still arrive, so the leader stays, and its followers leave the ISR. */
  private void blockToLeader() throws Exception {
    int leader = standby();
    try (WatchedPartition watched = ledBy(leader, "no-followers");
        NodeConnection node = new NodeConnection(watched.partition(), leader)) {
      blockListeners(others(leader), leader);
      begin();
      node.beginProduce(ACKS_ALL, LAG_MS, "appended");
      watched.expect("appended");
      eventually().until(() -> watched.stateOn(leader).isrNodes().equals(List.of(leader)));
      report(watched, "has only its leader in the ISR");
      assertThat(node.endProduce())
          .isIn(Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND, Errors.REQUEST_TIMED_OUT);
      assertThat(node.produce(ACKS_ALL, PATIENT_MS, "rejected"))
          .isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
      assertThat(node.fetch()).doesNotContain("appended");
      heal(watched);
    }
  }

  /** One record takes the follower three times as long as it may lag. */
  private void slowDownFollower() throws Exception {
    int leader = cluster.activeController();
    int slow = others(leader).get(0);
    int kilobitsPerSecond = 400;
    String large = "x".repeat(3 * LAG_MS * kilobitsPerSecond / Byte.SIZE);
    try (WatchedPartition watched = ledBy(leader, "slow")) {
      network.slowDown(slow, kilobitsPerSecond);
      begin();
      for (int i = 0; i < 10; i++) {
        assertThat(watched.write(leader, large)).isEqualTo(Errors.NONE);
      }
      report(watched, "goes on without its slow follower");
      eventually().until(() -> !watched.stateOn(leader).isrNodes().contains(slow));
      assertThat(watched.partition().bytesOn(slow).length)
          .isLessThan(watched.partition().bytesOn(leader).length);
      heal(watched);
      assertThat(watched.stateOn(leader).leaderId()).isEqualTo(leader);
    }
  }

  /**
   * A new producer knows only a node that can open no connection, and has a stale list of topics.
   */
  private void cutOffBootstrap() throws Exception {
    int alone = standby();
    try (WatchedPartition old = ledBy(alone, "old")) {
      for (int other : others(alone)) {
        blockListeners(List.of(alone), other);
      }
      old.awaitLeaderAmong(others(alone));
    }
    // Before the node is fenced, this client could learn of it, and then use only its metadata.
    try (Admin admin =
        Admin.create(Map.of("bootstrap.servers", cluster.address(others(alone).get(0))))) {
      admin.createTopics(List.of(new NewTopic("new", Map.of(0, others(alone))))).all().get();
    }
    try (HealthWatch health = HealthWatch.start(cluster.bootstrap(), Duration.ofSeconds(15));
        Visitors visitors = new Visitors(cluster.address(alone), "new", health)) {
      visitors.awaitFailuresFor(Duration.ofSeconds(25));
      network.heal();
      visitors.awaitSuccess();
      health.awaitWell();
    }
  }

  private void blockListeners(List<Integer> from, int to) throws Exception {
    network.blockPort(from, to, Utils.getPort(cluster.address(to)));
    network.blockPort(from, to, Utils.getPort(cluster.controllerAddress(to)));
  }

  /** For a fault that may let records reach a follower until it has a new leader. */
  private void depose(WatchedPartition watched, int leader) throws Exception {
    begin();
    failOver(watched, others(leader));
    watched.assertCommitsNothing(leader, BRIEF_MS);
    heal(watched);
  }

  private void failOver(WatchedPartition watched, List<Integer> majority) throws IOException {
    watched.writeTo(watched.awaitLeaderAmong(majority));
    report(watched, "takes writes on a new leader");
  }

  private void heal(WatchedPartition watched) throws Exception {
    network.heal();
    begin();
    watched.assertRecovers();
    report(watched, "has recovered after the fault's end");
  }

  /** Runs faults in turn, beside an idempotent producer and an exactly-once copier. */
  private void underLoad(Step... faults) throws Exception {
    List<String> topics = List.of(CopyLoad.INPUT, CopyLoad.OUTPUT);
    List<ClusterPartition> partitions = new ArrayList<>();
    for (String topic : topics) {
      NewTopic wanted = new NewTopic(topic, CopyLoad.PARTITIONS, (short) 3);
      cluster.admin().createTopics(List.of(wanted)).all().get();
      for (int index = 0; index < CopyLoad.PARTITIONS; index++) {
        partitions.add(new ClusterPartition(cluster, topic, index));
      }
    }
    int produced;
    try (HealthWatch health = HealthWatch.start(cluster.bootstrap());
        CopyLoad load = new CopyLoad(cluster.bootstrap())) {
      load.reportTo(health);
      load.awaitProgress();
      for (Step fault : faults) {
        fault.run();
        for (ClusterPartition partition : partitions) {
          eventually().until(() -> partition.describe().isr().size() == 3);
        }
        cluster.admin().electLeaders(ElectionType.PREFERRED, null).partitions().get();
        load.awaitProgress();
      }
      produced = load.finish();
      health.awaitWell();
    }
    List<String> expected = IntStream.range(0, produced).mapToObj(Integer::toString).toList();
    for (ClusterPartition partition : partitions) {
      eventually().untilAsserted(() -> assertThat(partition.values()).isEqualTo(expected));
      int[] replicas = partition.describe().replicas().stream().mapToInt(n -> n.id()).toArray();
      partition.awaitEqualBytes(replicas[0], replicas);
    }
  }

  private WatchedPartition ledBy(int leader, String topic) throws Exception {
    List<Integer> replicas = new ArrayList<>(List.of(leader));
    replicas.addAll(others(leader));
    return new WatchedPartition(cluster, topic, replicas);
  }

  private int standby() throws Exception {
    return others(cluster.activeController()).get(0);
  }

  private List<Integer> others(Integer... ids) {
    return cluster.ids().stream().filter(id -> !List.of(ids).contains(id)).toList();
  }

  private void begin() {
    sinceNanos = System.nanoTime();
  }

  private void report(WatchedPartition watched, String event) {
    System.out.printf(
        "%s %s: %d ms%n",
        watched.partition().id(),
        event,
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sinceNanos));
  }
}
