package io.tidelog.simulation;

import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;

/**
 * The valid batches in the files of one replica, found without any code of the broker. They include
 * those that only the journal has, until a broker has replayed it.
 */
final class ReplicaFiles {
  private static final int HEADER_BYTES = DefaultRecordBatch.RECORD_BATCH_OVERHEAD;

  /** Null if the replica has no directory. */
  final Path directory;

  final List<Path> segments = new ArrayList<>();
  final List<Stored> batches = new ArrayList<>();

  /** Whether a segment has bytes that belong to no valid batch. */
  boolean hasCorruption;

  /** Whether one of those is a batch with a flipped base offset or leader epoch. */
  boolean hasFlippedHeader;

  private final History partition;

  /** The fields of a batch that its CRC does not cover, and the CRC. */
  record Header(long baseOffset, int leaderEpoch, long crc) {
    static Header of(RecordBatch batch) {
      return new Header(batch.baseOffset(), batch.partitionLeaderEpoch(), batch.checksum());
    }
  }

  /** A batch with a valid CRC. */
  record Stored(Path segment, int position, RecordBatch batch) {
    int end() {
      return position + batch.sizeInBytes();
    }

    /** A lost sector may end within a batch's base offset, which the CRC does not cover. */
    boolean isTornFrom(Stored written) {
      return segment.equals(written.segment)
          && position == written.position
          && batch.checksum() == written.batch.checksum()
          && batch.baseOffset() != written.batch.baseOffset();
    }
  }

  /** Reads a snapshot, so that a failing disk can be read and counts no call. */
  static ReplicaFiles of(NodeDisks disks, History partition) {
    return read(disks, partition, 0, true);
  }

  /** Reads only the segments from the one with an offset on. */
  static ReplicaFiles from(Machine machine, History partition, long offset) {
    return read(machine.disks, partition, offset, machine.hasDiskTrouble());
  }

  /** Reads the segments from the one with an offset on, from disks that no broker uses. */
  static ReplicaFiles from(NodeDisks idle, History partition, long offset) {
    return read(idle, partition, offset, false);
  }

  private static ReplicaFiles read(
      NodeDisks disks, History partition, long from, boolean isSnapshot) {
    try {
      return new ReplicaFiles(disks, partition, from, isSnapshot);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ReplicaFiles(NodeDisks disks, History partition, long from, boolean isSnapshot)
      throws IOException {
    this.partition = partition;
    directory =
        NodeDisks.DATA.stream()
            .map(each -> each.resolve(partition.toString()))
            .filter(disks::isDirectory)
            .findFirst()
            .orElse(null);
    if (directory == null) {
      return;
    }
    SimDisk disk = isSnapshot ? disks.of(directory).snapshot() : disks.of(directory);
    for (String name : disk.list(directory)) {
      if (name.endsWith(".log")) {
        if (from > 0 && Long.parseLong(name.substring(0, name.indexOf('.'))) <= from) {
          segments.clear();
        }
        segments.add(directory.resolve(name));
      }
    }
    JournalOnDisk journal =
        disks.isReplayed ? null : new JournalOnDisk(disk, directory.getParent());
    for (Path segment : segments) {
      ByteBuffer bytes = disk.readFirst(segment, Integer.MAX_VALUE);
      scan(segment, journal == null ? bytes : journal.completed(segment, bytes));
    }
  }

  private void scan(Path segment, ByteBuffer bytes) {
    int position = 0;
    while (position < bytes.limit()) {
      RecordBatch batch = validBatchAt(bytes, position);
      if (batch == null || partition.flipped.contains(Header.of(batch))) {
        hasCorruption = true;
        hasFlippedHeader |= batch != null;
        position++;
      } else {
        batches.add(new Stored(segment, position, batch));
        position += batch.sizeInBytes();
      }
    }
  }

  private static RecordBatch validBatchAt(ByteBuffer bytes, int position) {
    int left = bytes.limit() - position;
    if (left < HEADER_BYTES
        || bytes.get(position + Records.MAGIC_OFFSET) != RecordBatch.MAGIC_VALUE_V2) {
      return null;
    }
    long size = (long) bytes.getInt(position + Records.SIZE_OFFSET) + Records.LOG_OVERHEAD;
    if (size < HEADER_BYTES || size > left) {
      return null;
    }
    RecordBatch batch =
        MemoryRecords.readableRecords(bytes.slice(position, (int) size)).firstBatch();
    return batch.isValid() ? batch : null;
  }

  static Set<History.Place> placesOf(List<Stored> batches) {
    Set<History.Place> places = new LinkedHashSet<>();
    for (Stored stored : batches) {
      for (org.apache.kafka.common.record.internal.Record record : stored.batch) {
        places.add(new History.Place(record.offset(), stored.batch.partitionLeaderEpoch()));
      }
    }
    return places;
  }

  /** The offset after the last valid batch. */
  long end() {
    return batches.isEmpty() ? 0 : batches.get(batches.size() - 1).batch.nextOffset();
  }

  /** Whether the batches have every offset from this one to their end. */
  boolean isDenseFrom(long start) {
    long next = start;
    for (Stored stored : batches) {
      if (stored.batch.baseOffset() > next) {
        return false;
      }
      next = Math.max(next, stored.batch.nextOffset());
    }
    return true;
  }
}
