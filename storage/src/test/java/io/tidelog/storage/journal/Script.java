package io.tidelog.storage.journal;

import static io.tidelog.storage.journal.Node.FIRST;
import static io.tidelog.storage.journal.Node.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.Disk;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Takes four logs through all that meets a journal, and keeps their {@link Ledger}. Each change of
 * a log comes while the journal has entries of it.
 */
final class Script {
  static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  static final TopicPartition EVENTS = new TopicPartition("events", 0);
  static final TopicPartition TABLE = new TopicPartition("table", 0);
  static final TopicPartition OTHER = new TopicPartition("other", 0);
  static final List<TopicPartition> ALL = List.of(ORDERS, EVENTS, TABLE, OTHER);

  enum Part {
    LAPS_AND_ROLLS,
    NEW_EPOCH,
    TRUNCATION,
    RESTART,
    COMPACTION,
    RETENTION,
    RECREATION,
    MOVE,
    IDLE_END
  }

  @FunctionalInterface
  interface Step {
    void run() throws IOException;
  }

  final Ledger ledger;

  private final Disk disk;
  private final Node.Role role;

  /** The logs that are left alone, because an operation on them has failed. */
  private final Set<TopicPartition> failed = new HashSet<>();

  private Node node;
  private boolean expectsFailures;
  private Step afterStep = () -> {};
  private int values;

  Script(Disk disk, Node.Role role) {
    this.disk = disk;
    this.role = role;
    this.ledger = new Ledger(role);
  }

  /** Creates the empty logs. */
  static void prepare(Disk disk, Node.Role role) throws IOException {
    Node.format(disk);
    try (Node node = new Node(disk, role)) {
      for (TopicPartition partition : ALL) {
        node.create(partition, Node.TOPIC_ID, partition.equals(OTHER) ? SECOND : FIRST);
      }
    }
  }

  /** Continues with the other logs after a failure, and does not check what the parts reach. */
  Script despiteFailures() {
    expectsFailures = true;
    return this;
  }

  Script afterEachStep(Step check) {
    afterStep = check;
    return this;
  }

  /** Ends with a clean shutdown. */
  void run(Part... parts) throws IOException {
    node = new Node(disk, role);
    try {
      ALL.forEach(partition -> attempt(partition, () -> node.takeRole(node.log(partition))));
      write(3, ALL);
      for (Part part : parts) {
        run(part);
      }
      write(1, ALL);
      node.close();
    } finally {
      noteAcknowledgements(); // Also those in the task that a power cut has ended.
    }
  }

  private void run(Part part) throws IOException {
    switch (part) {
      case LAPS_AND_ROLLS -> {
        write(12, List.of(ORDERS, EVENTS, TABLE)); // From then on, only a lap syncs two of them.
        write(28, List.of(ORDERS));
        expect(node.counts().laps() >= 3, "three laps");
      }
      case NEW_EPOCH -> {
        node.nextEpoch();
        write(2, ALL);
      }
      case TRUNCATION -> {
        change(ORDERS, log -> truncate(log, 2));
        write(1, List.of(EVENTS));
        change(ORDERS, log -> truncate(log, 1));
      }
      case RESTART -> {
        if (role == Node.Role.FOLLOWER) {
          change(ORDERS, log -> restart(log, log.view().active().baseOffset()));
          change(ORDERS, log -> restart(log, log.view().end() + 5));
        }
      }
      case COMPACTION -> change(TABLE, this::compact);
      case RETENTION -> change(EVENTS, this::deleteOldRecords);
      case RECREATION -> {
        for (TopicId id : List.of(Node.TOPIC_ID, Node.TOPIC_ID, new TopicId(3, 4))) {
          change(EVENTS, _ -> recreate(EVENTS, id));
        }
      }
      case MOVE -> {
        change(ORDERS, log -> move(log, SECOND));
        change(ORDERS, log -> move(log, FIRST));
        change(ORDERS, log -> truncate(log, 4));
      }
      case IDLE_END -> {
        write(2, ALL);
        for (int period = 0; period < 2; period++) {
          step(() -> node.scheduler.advanceMs(Node.PERIOD_MS));
        }
        expect(!disk.exists(new JournalFiles(disk, FIRST).path(0)), "an idle journal ends");
        write(3, ALL);
      }
    }
  }

  private void write(int rounds, List<TopicPartition> partitions) throws IOException {
    for (int round = 0; round < rounds; round++) {
      partitions.forEach(this::append);
      step(node.scheduler::runDue);
    }
  }

  /** The records have one size, so that a revived one fits in the place of any other. */
  private void append(TopicPartition partition) {
    attempt(
        partition,
        () -> {
          PartitionLog log = node.log(partition);
          String value = "k" + values % 2 + ":" + (10_000 + values++) + "x".repeat(300);
          ledger.of(partition).records.put(log.view().end(), value);
          node.append(log, value);
        });
  }

  private interface Change {
    void apply(PartitionLog log) throws IOException;
  }

  private void change(TopicPartition partition, Change change) throws IOException {
    long tails = tails();
    for (int i = 0; i < 6 && tails() < tails + 3; i++) { // A roll or a new epoch takes a flush.
      write(1, List.of(partition));
    }
    expect(tails() == tails + 3, "the journal has entries of " + partition);
    step(() -> attempt(partition, () -> change.apply(node.log(partition))));
    step(node.scheduler::runDue);
  }

  private long tails() {
    return node.store.journals().counts().values().stream().mapToLong(JournalCounts::tails).sum();
  }

  private void truncate(PartitionLog log, int records) throws IOException {
    long offset = Math.max(log.view().start(), log.view().end() - records);
    accountOf(log).beginRemoval(each -> each >= offset);
    node.truncate(log, offset);
    accountOf(log).endRemoval(Map.of());
  }

  private void restart(PartitionLog log, long offset) throws IOException {
    accountOf(log).beginRemoval(_ -> true);
    node.restart(log, offset);
    accountOf(log).endRemoval(Map.of());
  }

  private void compact(PartitionLog log) throws IOException {
    node.commit(log);
    log.rollIfNotEmpty();
    node.scheduler.runDue();
    noteAcknowledgements();
    Ledger.Account account = accountOf(log);
    Map<String, Long> latest =
        account.records.entrySet().stream()
            .collect(
                Collectors.toMap(
                    record -> record.getValue().substring(0, 2), Map.Entry::getKey, Math::max));
    account.beginRemoval(offset -> !latest.containsValue(offset));
    node.store.compactor().compact(log.topicPartition());
    node.scheduler.runDue();
    if (!expectsFailures) { // A swap that has failed may be completed or undone at startup.
      account.endRemoval(Ledger.read(log));
      expect(account.records.size() == latest.size(), "compaction removes records");
    }
  }

  private void deleteOldRecords(PartitionLog log) throws IOException {
    log.rollIfNotEmpty();
    append(log.topicPartition());
    node.scheduler.runDue();
    node.commit(log);
    long start = Math.min(log.view().highWatermark(), log.view().active().baseOffset());
    accountOf(log).beginRemoval(offset -> offset < start);
    log.advanceStart(start);
    accountOf(log).endRemoval(Map.of());
    node.store.enforceRetention(log);
    node.scheduler.advanceMs(1000);
    expect(log.view().segmentCount() == 1, "retention deletes segments");
  }

  private void recreate(TopicPartition partition, TopicId id) throws IOException {
    ledger.of(partition).beginRemoval(_ -> true);
    ledger.of(partition).isDeleted = true;
    node.store.delete(partition);
    ledger.of(partition).endRemoval(Map.of());
    node.create(partition, id, FIRST);
    ledger.of(partition).isDeleted = false;
  }

  /** With appends between the steps of the move. */
  private void move(PartitionLog log, Path directory) {
    node.store.move(log.topicPartition(), directory, () -> {});
    for (int i = 0; i < 3; i++) {
      node.scheduler.runNext();
      append(log.topicPartition());
    }
    node.scheduler.runDue();
    expect(log.directory().startsWith(directory), "the log has moved");
  }

  private Ledger.Account accountOf(PartitionLog log) {
    return ledger.of(log.topicPartition());
  }

  private void step(Step step) throws IOException {
    step.run();
    noteAcknowledgements();
    afterStep.run();
  }

  private void noteAcknowledgements() {
    node.store.partitions().forEach(log -> accountOf(log).acknowledge(node.acknowledgedEnd(log)));
  }

  private void attempt(TopicPartition partition, Step step) {
    if (failed.contains(partition) || (expectsFailures && node.store.find(partition).isEmpty())) {
      return;
    }
    try {
      step.run();
    } catch (IOException | LogClosedException e) {
      if (!expectsFailures) {
        throw new IllegalStateException(e);
      }
      failed.add(partition);
    }
  }

  private void expect(boolean holds, String what) {
    assertThat(holds || expectsFailures)
        .as("%s; the store reported %s", what, node.events)
        .isTrue();
  }
}
