package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static io.tidelog.it.cluster.FaultRound.NODES;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Rounds of overlapping faults on four processes, three of which are voters. After each round:
 *
 * <ol>
 *   <li>the consumer that ran through it has skipped no acknowledged record, and got no other;
 *   <li>every partition takes writes and serves every acknowledged record, within a time limit;
 *   <li>every replica, made leader, serves those records and the same latest values;
 *   <li>health has explained each long wait of a client, and has no finding left.
 * </ol>
 *
 * The third check reads every replica whole, so the next round begins with three valid copies. A
 * seed repeats the choices but not the timing. {@code ./dev cluster faults} sets the properties.
 */
@Tag("long")
@Tag("cluster")
class OverlappingFaultsIT {
  private static final int MINUTES = Integer.getInteger("faults.minutes", 2);
  private static final long SEED = Long.getLong("faults.seed", 1);
  private static final int REPLICAS = 3;
  private static final int STEPS_PER_ROUND = 14;
  private static final int MAX_STEP_MS = 6_000;
  private static final Duration RECOVERY_LIMIT = Duration.ofSeconds(120);

  private static final Map<String, String> SETTINGS =
      Map.of(
          "min.insync.replicas", "2",
          "auto.leader.rebalance.enable", "false",
          "replica.lag.time.max.ms", "10000",
          "log.cleaner.backoff.ms", "2000",
          "offsets.topic.num.partitions", "1",
          "transaction.state.log.num.partitions", "1");

  private final List<String> history = new CopyOnWriteArrayList<>();
  private ProcessCluster cluster;
  private HealthWatch health;

  @Test
  @Timeout(value = 7, unit = TimeUnit.DAYS) // Each wait has a limit of its own.
  void no_acknowledged_record_is_lost_and_all_replicas_agree(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) {
    note("seed " + SEED + ", files in " + root);
    try (ProcessCluster nodes = new ProcessCluster(root, REPLICAS, SETTINGS)) {
      cluster = nodes;
      startNodes();
      try (HealthWatch watch = HealthWatch.start(cluster.bootstrap());
          LedgerLoad load = new LedgerLoad(cluster.bootstrap(), SEED, watch)) {
        health = watch;
        runRounds(load);
      }
    } catch (Exception | AssertionError e) {
      throw new AssertionError(
          "%s%nRepeat with: ./dev cluster faults %d %d%nThe nodes' logs and directories are in %s%n%s"
              .formatted(e, MINUTES, SEED, root, String.join("\n", history)),
          e);
    }
  }

  private void startNodes() throws Exception {
    for (int id : NODES) {
      FaultRound.launch(cluster, id);
    }
    for (int id : NODES) {
      cluster.awaitReady(id);
    }
    List<Integer> order = new ArrayList<>(NODES);
    for (LoadTopic topic : LoadTopic.values()) {
      if (!topic.isInternal()) {
        Integer[] replicas = order.subList(0, REPLICAS).toArray(Integer[]::new);
        ClusterPartition.create(cluster, topic.topic, topic.configs(), replicas);
        Collections.rotate(order, 1);
      }
    }
  }

  private void runRounds(LedgerLoad load) throws Exception {
    SplittableRandom seeds = new SplittableRandom(SEED);
    load.start();
    load.runFor(Duration.ofSeconds(10));
    Map<LoadTopic, Copies> copies = check(load);
    long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(MINUTES);
    int round = 0;
    do {
      note("round " + ++round);
      SplittableRandom random = seeds.split();
      FaultRound faults = new FaultRound(cluster, copies, random.split(), this::note);
      load.start();
      for (int step = 0; step < STEPS_PER_ROUND; step++) {
        load.runFor(Duration.ofMillis(random.nextInt(MAX_STEP_MS)));
        faults.step();
      }
      faults.end();
      note("the faults have ended");
      copies = check(load);
    } while (deadline - System.nanoTime() > 0);
    note(
        "%d rounds passed, with %d acknowledged records"
            .formatted(round, load.ledgers().values().stream().mapToInt(Ledger::size).sum()));
  }

  private Map<LoadTopic, Copies> check(LedgerLoad load) throws Exception {
    load.finish(RECOVERY_LIMIT);
    note("all partitions take writes, and the consumer has caught up");
    eventually()
        .untilAsserted(() ->
            assertThat(cluster.admin().listPartitionReassignments().reassignments().get())
                .isEmpty());
    Map<LoadTopic, List<Integer>> replicas = new EnumMap<>(LoadTopic.class);
    for (LoadTopic topic : LoadTopic.values()) {
      replicas.put(topic, awaitReplicas(topic));
    }
    Map<LoadTopic, Copies> copies = new EnumMap<>(LoadTopic.class);
    Set<String> transactions = new HashSet<>();
    for (int turn = 0; turn < REPLICAS; turn++) {
      replicas.values().forEach(ids -> Collections.rotate(ids, 1));
      note("lead by the first of " + replicas);
      elect(replicas);
      transactions.add(awaitLastTransaction());
      assertThat(transactions).as("the transaction on each coordinator").hasSize(1);
      assertThat(committedOffset()).as("the group's offset").isEqualTo(load.committedOffset());
      try (LedgerReader reader = new LedgerReader(cluster.bootstrap(), replicas.keySet())) {
        reader.readToEnd(load.ledgers(), RECOVERY_LIMIT);
        load.ledgers()
            .forEach((topic, ledger) -> {
              String name =
                  "A consumer of " + topic.id() + " on node " + replicas.get(topic).get(0);
              load.assertServed(name, topic, reader);
              ledger.assertLatestValues(name, reader.records(topic));
            });
        replicas.forEach((topic, ids) ->
            copies.computeIfAbsent(
                topic, first -> new Copies(List.copyOf(ids), reader.position(topic))));
      }
    }
    health.awaitWell();
    return copies;
  }

  /** Waits until all nodes show the same three replicas, all of them in sync. */
  private List<Integer> awaitReplicas(LoadTopic topic) throws Exception {
    ClusterPartition partition = topic.in(cluster);
    eventually()
        .untilAsserted(() -> {
          Set<List<Integer>> shown = new HashSet<>();
          for (int id : NODES) {
            var state = NodeConnection.stateOn(partition, id);
            assertThat(state.isrNodes()).as("the ISR of %s", topic.id()).hasSize(REPLICAS);
            shown.add(state.replicaNodes());
          }
          assertThat(shown).as("the replicas of %s", topic.id()).hasSize(1);
        });
    return new ArrayList<>(partition.describe().replicas().stream().map(Node::id).toList());
  }

  /** All nodes must know the leader, or a consumer might read from the previous one. */
  private void elect(Map<LoadTopic, List<Integer>> replicas) throws Exception {
    for (LoadTopic topic : replicas.keySet()) {
      eventually()
          .untilAsserted(() ->
              topic.in(cluster).beginReassignment(replicas.get(topic).toArray(Integer[]::new)));
    }
    eventually()
        .untilAsserted(() -> {
          cluster.admin().electLeaders(ElectionType.PREFERRED, null).partitions().get();
          for (LoadTopic topic : replicas.keySet()) {
            for (int id : NODES) {
              assertThat(NodeConnection.stateOn(topic.in(cluster), id).leaderId())
                  .as("the leader of %s on node %d", topic.id(), id)
                  .isEqualTo(replicas.get(topic).get(0));
            }
          }
        });
  }

  private String awaitLastTransaction() {
    TransactionDescription last =
        eventually()
            .until(
                () ->
                    cluster
                        .admin()
                        .describeTransactions(List.of(LedgerLoad.ID))
                        .description(LedgerLoad.ID)
                        .get(),
                found ->
                    found.state() == TransactionState.COMPLETE_COMMIT
                        || found.state() == TransactionState.COMPLETE_ABORT);
    return last.state() + " of producer " + last.producerId() + " in epoch " + last.producerEpoch();
  }

  private long committedOffset() throws Exception {
    return cluster
        .admin()
        .listConsumerGroupOffsets(
            LedgerLoad.ID,
            new ListConsumerGroupOffsetsOptions()
                .requireStable(true)
                .timeoutMs((int) RECOVERY_LIMIT.toMillis()))
        .partitionsToOffsetAndMetadata()
        .get()
        .get(LoadTopic.PLAIN_1.id())
        .offset();
  }

  private void note(String event) {
    String line = Instant.now().truncatedTo(ChronoUnit.MILLIS) + " " + event;
    history.add(line);
    System.out.println(line);
  }
}
