package io.tidelog.storage.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.Lab;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/** What the logs of a {@link Node} must have after a crash, and what they must not have. */
final class Ledger {
  static final String LOST = "an acknowledged record is lost";
  static final String REVIVED = "a removed record is revived";
  static final String DOUBTED = "a doubt is reported without damage";

  private final Node.Role role;
  private final Map<TopicPartition, Account> accounts = new TreeMap<>();

  /** The records of one partition. Each value is written once. */
  static final class Account {
    /** By offset: appended, and not removed. */
    final NavigableMap<Long, String> records = new TreeMap<>();

    /** Those whose removal has begun and has not returned. They may be there or not. */
    private final Map<Long, String> leaving = new HashMap<>();

    /**
     * From the start of its deletion until it is created again. A crash may leave such a log half
     * removed or half created, and then it is doubtful with or without a journal.
     */
    boolean isDeleted;

    private long acknowledgedEnd;

    void acknowledge(long end) {
      long written = records.isEmpty() ? 0 : records.lastKey() + 1;
      acknowledgedEnd = Math.max(acknowledgedEnd, Math.min(end, written));
    }

    void beginRemoval(LongPredicate isRemoved) {
      for (long offset : List.copyOf(records.keySet())) {
        if (isRemoved.test(offset)) {
          leaving.put(offset, records.remove(offset));
        }
      }
      acknowledgedEnd = Math.min(acknowledgedEnd, records.isEmpty() ? 0 : records.lastKey() + 1);
    }

    /** A removed record must not come back, unless the log has kept it. */
    void endRemoval(Map<Long, String> kept) {
      leaving.keySet().retainAll(kept.keySet());
      records.putAll(leaving);
      leaving.clear();
    }
  }

  Ledger(Node.Role role) {
    this.role = role;
  }

  Account of(TopicPartition partition) {
    return accounts.computeIfAbsent(partition, _ -> new Account());
  }

  static Map<Long, String> read(PartitionLog log) throws IOException {
    Map<Long, String> found = new TreeMap<>();
    for (Lab.Entry entry : Lab.entries(log, 1 << 16)) {
      found.put(entry.offset(), entry.key() + ":" + entry.value());
    }
    return found;
  }

  /** Starts a store on the disk, compares its logs, and shuts it down. */
  void check(Disk disk) throws IOException {
    try (Node node = new Node(disk, role)) {
      for (Map.Entry<TopicPartition, Account> account : accounts.entrySet()) {
        Optional<PartitionLog> log = node.store.find(account.getKey());
        compare(account.getKey(), log.isPresent() ? read(log.get()) : Map.of(), node.events);
      }
      for (PartitionLog log : node.store.partitions()) {
        boolean isDeleted = of(log.topicPartition()).isDeleted;
        require(!Node.isDoubtful(log) || isDeleted, DOUBTED, log, node.events);
      }
      boolean mayKeepJournal = node.store.partitions().stream().anyMatch(Node::isDoubtful);
      for (Path directory : Node.DIRECTORIES) {
        List<String> left = Node.journalFiles(disk, directory);
        require(left.isEmpty() || mayKeepJournal, DOUBTED, left, node.events);
        assertThat(MetaProperties.read(disk, directory).orElseThrow().journalId()).isEmpty();
      }
    }
  }

  private void compare(TopicPartition partition, Map<Long, String> found, List<String> events) {
    Account account = of(partition);
    account
        .records
        .headMap(account.acknowledgedEnd)
        .forEach((offset, value) ->
            require(value.equals(found.get(offset)), LOST, partition + " at " + offset, events));
    found.forEach((offset, value) ->
        require(
            value.equals(account.records.get(offset)) || value.equals(account.leaving.get(offset)),
            REVIVED,
            partition + " at " + offset,
            events));
  }

  private static void require(boolean holds, String problem, Object where, List<String> events) {
    if (!holds) {
      throw new AssertionError(problem + ": " + where + "; startup reported " + events);
    }
  }

  @Override
  public String toString() {
    Map<TopicPartition, Long> ends = new TreeMap<>();
    accounts.forEach((partition, account) -> ends.put(partition, account.acknowledgedEnd));
    return ends.toString();
  }
}
