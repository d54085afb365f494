package io.tidelog.storage.journal;

import static io.tidelog.storage.journal.Node.FIRST;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.Node.Role;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.WatchedDisk;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.DiskCall.Kind;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Counts the disk calls of a store whose journal has the default size. */
class JournalCostTest {
  private static final int DEFAULT_FILE_BYTES = 256 << 20;
  private static final int PARTITIONS = 100;
  private static final Set<Kind> SYNCS =
      EnumSet.of(Kind.SYNC, Kind.SYNC_DIRECTORY, Kind.SYNC_FILE_SYSTEM);

  private final List<DiskCall> calls = new ArrayList<>();

  private interface Load {
    void run(Node node) throws IOException;
  }

  private Node open(Role role, int fileBytes) throws IOException {
    SimDisk disk = JournalCrashTest.prepared(role, 1);
    WatchedDisk watched = new WatchedDisk(disk);
    watched.watch((call, _) -> calls.add(call));
    calls.clear();
    return new Node(watched, role, fileBytes, 1);
  }

  private static List<PartitionLog> createMany(Node node) throws IOException {
    List<PartitionLog> logs = new ArrayList<>();
    for (int i = 0; i < PARTITIONS; i++) {
      logs.add(node.create(new TopicPartition("keyed", i), Node.TOPIC_ID, FIRST));
    }
    return logs;
  }

  private static void writeToEach(Node node, List<PartitionLog> logs, int bytes)
      throws IOException {
    for (PartitionLog log : logs) {
      node.append(log, "x".repeat(bytes));
    }
    node.scheduler.runDue();
    assertThat(logs).allMatch(log -> log.syncs().durableEnd() == log.view().end());
  }

  private List<DiskCall> syncs() {
    return calls.stream().filter(call -> SYNCS.contains(call.kind())).toList();
  }

  @ParameterizedTest
  @EnumSource
  void making_100_written_partitions_durable_takes_one_sync(Role role) throws IOException {
    try (Node node = open(role, DEFAULT_FILE_BYTES)) {
      List<PartitionLog> logs = createMany(node);
      for (int i = 0; i < 4; i++) { // The journal starts when small flushes are frequent.
        writeToEach(node, logs, 100);
      }

      for (int i = 0; i < 5; i++) {
        calls.clear();
        writeToEach(node, logs, 100);
        assertThat(syncs()).singleElement().matches(call -> AlteredDisk.isJournal(call.path()));
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void a_node_that_has_become_idle_costs_what_it_does_without_a_journal(Role role)
      throws IOException {
    requireNoCost(
        role,
        Node.SMALL_FILE_BYTES,
        node -> {
          node.takeRole(node.log(Script.ORDERS));
          for (int i = 0; i < 5; i++) {
            writeToEach(node, List.of(node.log(Script.ORDERS)), 100);
          }
          node.scheduler.advanceMs(3 * Node.PERIOD_MS);
          calls.clear();
          node.scheduler.advanceMs(10 * Node.PERIOD_MS);
        });
  }

  @ParameterizedTest
  @EnumSource
  void one_partition_with_large_batches_costs_what_it_does_without_a_journal(Role role)
      throws IOException {
    requireNoCost(
        role,
        1 << 20, // Sixteen small flushes would start it.
        node -> {
          PartitionLog log = node.create(new TopicPartition("large", 0), Node.TOPIC_ID, FIRST);
          for (int i = 0; i < 20; i++) {
            writeToEach(node, List.of(log), 70_000);
          }
        });
  }

  @ParameterizedTest
  @EnumSource
  void startup_and_an_idle_hour_cost_what_they_do_without_a_journal(Role role) throws IOException {
    requireNoCost(role, DEFAULT_FILE_BYTES, node -> node.scheduler.advanceMs(3_600_000));
  }

  /** Up to the end of the shutdown. */
  private void requireNoCost(Role role, int fileBytes, Load load) throws IOException {
    List<DiskCall> without = callsOf(role, 0, load);

    assertThat(callsOf(role, fileBytes, load))
        .containsExactlyElementsOf(without)
        .noneMatch(call -> call.path().toString().contains(JournalFiles.PREFIX));
  }

  private List<DiskCall> callsOf(Role role, int fileBytes, Load load) throws IOException {
    try (Node node = open(role, fileBytes)) {
      load.run(node);
    }
    return List.copyOf(calls);
  }
}
