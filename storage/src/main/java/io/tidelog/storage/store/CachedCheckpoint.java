package io.tidelog.storage.store;

import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * An offset checkpoint that remembers what it has written. Each write lists all logs, so it also
 * serves the logs that ask next. Guarded by its {@link DataDirectory}.
 */
final class CachedCheckpoint {
  private final OffsetCheckpoint file;
  private final Set<TopicPartition> partitions;
  private final Function<TopicPartition, OptionalLong> entries;

  /** Null before the first write and after a failed one. */
  private SortedMap<TopicPartition, Long> written;

  /**
   * @param partitions a live view of the store's partitions
   * @param entries what the file should have for a partition now
   */
  CachedCheckpoint(
      OffsetCheckpoint file,
      Set<TopicPartition> partitions,
      Function<TopicPartition, OptionalLong> entries) {
    this.file = file;
    this.partitions = partitions;
    this.entries = entries;
  }

  void save() throws IOException {
    SortedMap<TopicPartition, Long> offsets = new TreeMap<>();
    partitions.forEach(partition -> update(offsets, partition));
    write(offsets);
  }

  private void update(Map<TopicPartition, Long> offsets, TopicPartition partition) {
    entries
        .apply(partition)
        .ifPresentOrElse(offset -> offsets.put(partition, offset), () -> offsets.remove(partition));
  }

  /** Whether the last write has succeeded, and has another entry than the partition needs now. */
  boolean isStaleFor(TopicPartition partition) {
    if (written == null) {
      return false;
    }
    Long saved = written.get(partition);
    return !entries
        .apply(partition)
        .equals(saved == null ? OptionalLong.empty() : OptionalLong.of(saved));
  }

  /**
   * Returns whether it has written the file.
   *
   * @param changed includes each log for which it {@linkplain #isStaleFor is stale}
   */
  boolean saveIfChanged(Set<PartitionLog> changed) throws IOException {
    if (written == null || !file.exists()) {
      save();
      return true;
    }
    if (changed.stream().noneMatch(log -> isStaleFor(log.topicPartition()))) {
      return false;
    }
    changed.forEach(log -> update(written, log.topicPartition()));
    write(written);
    return true;
  }

  /** Writes the file unless it has an offset in {@code [min, max]} for the partition. */
  void saveUnlessBetween(TopicPartition partition, long min, long max) throws IOException {
    Long offset = written == null ? null : written.getOrDefault(partition, 0L);
    if (offset == null || offset < min || offset > max) {
      save();
    }
  }

  /** Changes one entry without visiting the other logs. */
  void saveEntry(TopicPartition partition, long offset) throws IOException {
    if (written == null) {
      save();
    } else {
      written.put(partition, offset);
      write(written);
    }
  }

  private void write(SortedMap<TopicPartition, Long> offsets) throws IOException {
    written = null;
    file.write(offsets);
    written = offsets;
  }
}
