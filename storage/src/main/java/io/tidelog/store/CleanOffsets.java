package io.tidelog.store;

import io.tidelog.checkpoint.MalformedFileException;
import io.tidelog.checkpoint.OffsetCheckpoint;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.log.PartitionLog;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Up to where each log has been compacted, kept in each data directory's {@code
 * cleaner-offset-checkpoint}. If that is lost, compaction begins again: nothing else depends on it.
 */
final class CleanOffsets {
  private final Surroundings around;
  private final List<DataDirectory> directories;
  private final Map<TopicPartition, Long> offsets = new HashMap<>();
  private boolean isStale;

  CleanOffsets(Surroundings around, List<DataDirectory> directories) {
    this.around = around;
    this.directories = directories;
  }

  /**
   * Reads the checkpoints, once all logs are open. Those that lie past their log's end, as after
   * damage, tell nothing.
   */
  synchronized void read() throws IOException {
    Map<DataDirectory, Map<TopicPartition, Long>> found = new HashMap<>();
    for (DataDirectory directory : directories) {
      found.put(directory, read(directory));
    }
    for (DataDirectory directory : directories) {
      for (PartitionLog log : directory.logs()) {
        Long offset = found.get(directory.originOf(log.topicPartition())).get(log.topicPartition());
        if (offset != null && offset <= log.view().end()) {
          offsets.put(log.topicPartition(), offset);
        }
      }
      isStale |= directory.hasAdopted();
    }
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
   * A log is about to be compacted from an offset on. Durable when it returns, so that whoever
   * finds offsets missing in it knows that compaction may have taken them, after a crash too.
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

  /** A log has been compacted up to an offset. Durable when it returns. */
  synchronized void advance(PartitionLog log, long offset) throws IOException {
    Long before = offsets.put(log.topicPartition(), offset);
    if (before == null || before != offset) {
      save();
    }
  }

  /** A log is about to be cut: what is appended there has not been compacted. */
  synchronized void cut(PartitionLog log, long end) throws IOException {
    Long before = offsets.get(log.topicPartition());
    if (before != null && before > end) {
      offsets.put(log.topicPartition(), end);
      save();
    }
  }

  /**
   * Partitions that are gone: another one of the name begins anew. Durable after {@link
   * #saveIfStale}.
   */
  synchronized void forget(Collection<TopicPartition> partitions) {
    isStale |= offsets.keySet().removeAll(partitions);
  }

  /** Rewrites the files if they list partitions that were deleted or moved. */
  synchronized void saveIfStale() throws IOException {
    if (isStale) {
      save();
      isStale = false;
    }
  }

  /** Writes all files, as after a move from one directory to another. */
  synchronized void save() throws IOException {
    for (DataDirectory directory : DataDirectory.online(directories)) {
      Map<TopicPartition, Long> here = new TreeMap<>();
      for (PartitionLog log : directory.logs()) {
        Long offset = offsets.get(log.topicPartition());
        if (offset != null) {
          here.put(log.topicPartition(), offset);
        }
      }
      if (!here.isEmpty() || hasFile(directory)) {
        file(directory).write(here);
      }
    }
  }
}
