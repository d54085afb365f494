package io.tidelog.storage.store;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.scan.CorruptLogException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The logs that cannot be compacted, and why. A log is retried when the file's size or modification
 * time, the log's directory or its settings change.
 */
final class UncleanableLogs {
  private static final long UNKNOWN = -1;

  private final Surroundings around;
  private final Map<TopicPartition, Entry> entries = new ConcurrentHashMap<>();

  /** The problem, and the state of the log when it was found. */
  private record Entry(Uncleanable what, PartitionLog log, LogSettings settings, State file) {}

  /** The attributes that show whether a file has changed. */
  private record State(long sizeBytes, long modifiedMs) {}

  UncleanableLogs(Surroundings around) {
    this.around = around;
  }

  void add(PartitionLog log, Exception why) {
    boolean isDamage = why instanceof CorruptLogException;
    Path file = isDamage ? ((CorruptLogException) why).file() : log.directory();
    Uncleanable what =
        new Uncleanable(
            log.topicPartition(),
            file,
            isDamage ? ((CorruptLogException) why).position() : UNKNOWN,
            isDamage ? why.getMessage() : log.directory() + ": " + why,
            around.clock().millis());
    entries.put(log.topicPartition(), new Entry(what, log, log.settings(), stateOf(file)));
    around
        .events()
        .happened(
            StoreEvents.Kind.UNCLEANABLE,
            "%s cannot be compacted: %s. Run `tidelog repair` if it is corrupt. Compaction of other partitions continues"
                .formatted(log.topicPartition(), what.reason()));
  }

  private State stateOf(Path file) {
    try {
      return new State(around.disk().sizeBytes(file), around.disk().modifiedMs(file));
    } catch (IOException goneOrNoFile) {
      return new State(UNKNOWN, UNKNOWN);
    }
  }

  /** Returns the problem that blocks a log, unless the log or the file has changed since. */
  Optional<Uncleanable> find(PartitionLog log) {
    Entry entry = entries.get(log.topicPartition());
    if (entry == null) {
      return Optional.empty();
    }
    boolean isAsItWas =
        entry.log == log
            && entry.settings == log.settings()
            && entry.file.equals(stateOf(entry.what.file()));
    if (!isAsItWas) {
      entries.remove(log.topicPartition(), entry);
    }
    return isAsItWas ? Optional.of(entry.what) : Optional.empty();
  }

  void forget(TopicPartition partition) {
    entries.remove(partition);
  }

  Collection<Uncleanable> all() {
    return entries.values().stream().map(Entry::what).toList();
  }
}
