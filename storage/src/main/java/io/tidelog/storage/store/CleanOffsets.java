package io.tidelog.storage.store;

import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Tracks how far each log has been compacted, in each data directory's {@code
 * cleaner-offset-checkpoint}. If that file is lost, compaction starts over.
 */
final class CleanOffsets {
  /** The lines of the checkpoint that one compaction pays for. */
  private static final int LINES_PER_ADVANCE = 64;

  private final Surroundings around;
  private final List<DataDirectory> directories;
  private final Map<TopicPartition, Long> offsets = new HashMap<>();
  private boolean isStale;
  private int unsavedAdvances;

  CleanOffsets(Surroundings around, List<DataDirectory> directories) {
    this.around = around;
    this.directories = directories;
  }

  /**
   * Reads the checkpoints after all logs are open. Resets an entry beyond its log's end, which
   * corruption can cause, because it would look valid once the log has grown.
   */
  synchronized void read() throws IOException {
    Map<DataDirectory, Map<TopicPartition, Long>> found = new HashMap<>();
    for (DataDirectory directory : directories) {
      found.put(directory, read(directory));
    }
    for (DataDirectory directory : directories) {
      for (PartitionLog log : directory.logs()) {
        Long offset = found.get(directory.originOf(log.topicPartition())).get(log.topicPartition());
        if (offset != null) {
          boolean isPastEnd = offset > log.view().end();
          offsets.put(log.topicPartition(), isPastEnd ? log.view().start() : offset);
          isStale |= isPastEnd;
        } else if (wasListed(log.topicPartition())) {
          offsets.put(log.topicPartition(), log.view().start());
          isStale = true;
        }
      }
      isStale |= directory.hasAdopted();
    }
  }

  /**
   * Whether any checkpoint had the partition at startup. After a move, its entry stays in the old
   * directory until the next write.
   */
  boolean wasListed(TopicPartition partition) {
    return directories.stream().anyMatch(directory -> directory.hadCompacted(partition));
  }

  private Map<TopicPartition, Long> read(DataDirectory directory) throws IOException {
    try {
      return file(directory).read();
    } catch (MalformedFileException e) {
      around
          .events()
          .happened(
              StoreEvents.Kind.REPAIRED,
              e.getMessage()
                  + " Compaction of each log in this directory restarts at its log start offset.");
      return Map.of();
    }
  }

  private OffsetCheckpoint file(DataDirectory directory) {
    return new OffsetCheckpoint(around.disk(), directory.path(), OffsetCheckpoint.Kind.CLEANER);
  }

  private boolean hasFile(DataDirectory directory) {
    return around.disk().exists(directory.path().resolve(OffsetCheckpoint.Kind.CLEANER.fileName()));
  }

  synchronized OptionalLong of(TopicPartition partition) {
    Long offset = offsets.get(partition);
    return offset == null ? OptionalLong.empty() : OptionalLong.of(offset);
  }

  /**
   * Durably records that compaction of a log starts at this offset. Even after a crash, the entry
   * shows that gaps in the log may be due to compaction.
   */
  synchronized void begin(PartitionLog log, long offset) throws IOException {
    if (offsets.putIfAbsent(log.topicPartition(), offset) == null) {
      try {
        save();
      } catch (IOException e) {
        offsets.remove(log.topicPartition());
        throw e;
      }
    }
  }

  /**
   * Records that a log has been compacted up to this offset. Many logs share a write, because a
   * crash before it only repeats their compaction.
   */
  synchronized void advance(PartitionLog log, long offset) throws IOException {
    Long before = offsets.put(log.topicPartition(), offset);
    if (before != null && before < offset) {
      unsavedAdvances++;
    }
    if (before == null
        || before > offset
        || unsavedAdvances * LINES_PER_ADVANCE >= offsets.size()) {
      save();
    }
  }

  /** Lowers the offset before a truncation, because later appends will not be compacted yet. */
  synchronized void cut(PartitionLog log, long end) throws IOException {
    Long before = offsets.get(log.topicPartition());
    if (before != null && before > end) {
      offsets.put(log.topicPartition(), end);
      log.markChanged();
      save();
    }
  }

  /**
   * Removes deleted partitions, so that new ones with their names start over. The change is durable
   * after {@link #saveIfStale}.
   */
  synchronized void forget(Collection<TopicPartition> partitions) {
    isStale |= offsets.keySet().removeAll(partitions);
  }

  /** Rewrites the files if they are behind, or list partitions that were deleted or moved. */
  synchronized void saveIfStale() throws IOException {
    if (isStale || unsavedAdvances > 0) {
      save();
      isStale = false;
    }
  }

  /** Writes all files, as after a move from one directory to another. */
  synchronized void save() throws IOException {
    for (DataDirectory directory : DataDirectory.online(directories)) {
      Map<TopicPartition, Long> here = new TreeMap<>(offsets);
      here.keySet().removeIf(partition -> !directory.holds(partition));
      if (!here.isEmpty() || hasFile(directory)) {
        file(directory).write(here);
      }
    }
    unsavedAdvances = 0;
  }
}
