package io.tidelog.storage.checkpoint;

import io.tidelog.disk.Disk;
import io.tidelog.storage.ids.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * One offset for each partition of a data directory.
 *
 * <pre>
 *  line     field                     meaning
 *     1     version                   0
 *     2     count                     how many lines follow
 *  3, 4, …  topic partition offset    separated by one space; offset from 0
 * </pre>
 *
 * <p>If a partition is listed twice, the later line wins.
 */
public final class OffsetCheckpoint {

  /** The kind of offset, which determines the file. */
  public enum Kind {
    /** Everything below it is on disk and valid, so crash recovery checks only what follows. */
    RECOVERY_POINT("recovery-point-offset-checkpoint"),
    /** The log start offset, if it is above the first segment's base offset. */
    LOG_START("log-start-offset-checkpoint"),
    HIGH_WATERMARK("replication-offset-checkpoint"),
    /** Compaction has been done below it. */
    CLEANER("cleaner-offset-checkpoint");

    private final String fileName;

    Kind(String fileName) {
      this.fileName = fileName;
    }

    public String fileName() {
      return fileName;
    }
  }

  private final CheckpointLines<Map.Entry<TopicPartition, Long>> lines;

  public OffsetCheckpoint(Disk disk, Path dataDirectory, Kind kind) {
    Path file = dataDirectory.resolve(kind.fileName);
    this.lines =
        new CheckpointLines<>(
            new StateFile(disk, file, CheckpointLines.maxBytes()), new EntryFormat());
  }

  /**
   * The offsets in file order; none if the file is missing.
   *
   * @throws MalformedFileException if the file breaks its format
   */
  public Map<TopicPartition, Long> read() throws IOException {
    Map<TopicPartition, Long> offsets = new LinkedHashMap<>();
    lines.read().forEach(entry -> offsets.put(entry.getKey(), entry.getValue()));
    return offsets;
  }

  /**
   * The offsets of a corrupt file that are still readable, in file order.
   *
   * @param here selects the partitions to return
   */
  public Map<TopicPartition, Long> readSound(Predicate<TopicPartition> here) throws IOException {
    Map<TopicPartition, Long> offsets = new LinkedHashMap<>();
    lines
        .readSound(entry -> here.test(entry.getKey()))
        .forEach(entry -> offsets.put(entry.getKey(), entry.getValue()));
    return offsets;
  }

  /**
   * Rejects an empty file. Kafka creates the file empty, and writes it within a minute and at each
   * shutdown.
   *
   * @throws MalformedFileException if the file exists and is empty
   */
  public void requireWritten() throws IOException {
    lines.requireNotEmpty();
  }

  /** Whether there is such a file. */
  public boolean exists() {
    return lines.exists();
  }

  /** Replaces the file, durably. */
  public void write(Map<TopicPartition, Long> offsets) throws IOException {
    lines.write(offsets.entrySet());
  }

  private static final class EntryFormat
      implements CheckpointLines.Format<Map.Entry<TopicPartition, Long>> {
    @Override
    public void append(StringBuilder line, Map.Entry<TopicPartition, Long> entry) {
      TopicPartition partition = entry.getKey();
      line.append(partition.topic()).append(' ').append(partition.partition());
      line.append(' ').append(entry.getValue().longValue());
    }

    @Override
    public Map.Entry<TopicPartition, Long> parse(String[] fields) {
      CheckpointLines.requireFields(fields, 3);
      return Map.entry(
          new TopicPartition(fields[0], CheckpointLines.number(fields[1])),
          CheckpointLines.offset(fields[2]));
    }

    @Override
    public String expected() {
      return "topic, partition and offset";
    }

    @Override
    public String advice() {
      return "Restore the file, or move it away so that startup derives the offsets from the segments.";
    }
  }
}
