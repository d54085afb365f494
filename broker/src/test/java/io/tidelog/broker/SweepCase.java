package io.tidelog.broker;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/**
 * One damage to one file.
 *
 * @param how it is damaged
 * @param file which one
 * @param at the byte that is changed, or the length that is left
 * @param stop what the directory says of the last stop
 */
record SweepCase(How how, Path file, int at, Stop stop) {

  /** What is done to the file. */
  enum How {
    FLIP,
    CUT,
    DELETE,
    ZERO,
    APPEND_ENTRY
  }

  /** What was there before the start. */
  enum Stop {
    CLEAN,
    /** The clean-shutdown marker is gone. */
    UNCLEAN,
    /** The same, and no log is known to be durable: as long as it has not rolled. */
    UNSYNCED,
    /** After a clean stop the directory was repaired. */
    REPAIRED,
    /** It was repaired where no log was known to be durable. */
    UNSYNCED_REPAIRED
  }

  void doTo(SimDisk disk) throws IOException {
    if (isUnsynced()) {
      OffsetCheckpoint points =
          new OffsetCheckpoint(disk, SweptDirectory.DATA, OffsetCheckpoint.Kind.RECOVERY_POINT);
      Map<TopicPartition, Long> none = new TreeMap<>(points.read());
      none.replaceAll((partition, offset) -> 0L);
      points.write(none);
    }
    switch (how) {
      case FLIP -> change(disk, 1);
      case CUT -> {
        try (DiskFile opened = disk.open(file)) {
          opened.truncate(at);
        }
      }
      case DELETE -> disk.delete(file);
      case ZERO -> write(disk, ByteBuffer.allocate((int) disk.sizeBytes(file)), 0);
      case APPEND_ENTRY ->
          write(
              disk,
              ByteBuffer.allocate(8).putInt(1_000).putInt(1_000_000).flip(),
              disk.sizeBytes(file));
    }
    if (isAfterCrash() && disk.exists(SweptDirectory.MARKER)) {
      disk.delete(SweptDirectory.MARKER);
    }
    if (isRepaired()) {
      new Repair(disk, SweptDirectory.DATA, VerifyOptions.batches().withThreads(1))
          .apply(SweptDirectory.DATA.resolveSibling("quarantine"), step -> {});
    }
  }

  private void change(SimDisk disk, int bits) throws IOException {
    try (DiskFile opened = disk.open(file)) {
      ByteBuffer one = ByteBuffer.allocate(1);
      opened.read(one, at);
      one.put(0, (byte) (one.get(0) ^ (bits << (at % 8)))).flip();
      opened.write(one.rewind().limit(1), at);
    }
  }

  private void write(SimDisk disk, ByteBuffer bytes, long position) throws IOException {
    try (DiskFile opened = disk.open(file)) {
      opened.write(bytes, position);
    }
  }

  /** The kind of file: what its name ends with. */
  static String kind(Path file) {
    String name = file.getFileName().toString();
    String folder = file.getParent().getFileName().toString();
    String owner = folder.startsWith("__cluster_metadata") ? "metadata " : "";
    int dot = name.lastIndexOf('.');
    return owner + (dot > 0 && Character.isDigit(name.charAt(0)) ? name.substring(dot) : name);
  }

  boolean isAfterCrash() {
    return stop == Stop.UNCLEAN || isUnsynced();
  }

  boolean isUnsynced() {
    return stop == Stop.UNSYNCED || stop == Stop.UNSYNCED_REPAIRED;
  }

  /** Whether a repair has told what is lost, so that the start need not. */
  boolean isRepaired() {
    return stop == Stop.REPAIRED || stop == Stop.UNSYNCED_REPAIRED;
  }

  /** Whether it is to one of the two files that tell where a log begins. */
  boolean isOfStarts() {
    return file.endsWith(OffsetCheckpoint.Kind.LOG_START.fileName())
        || file.endsWith(LeaderEpochCheckpoint.FILE_NAME);
  }

  String topic() {
    String folder = file.getParent().getFileName().toString();
    int dash = folder.lastIndexOf('-');
    return dash < 0 ? "" : folder.substring(0, dash);
  }

  @Override
  public String toString() {
    return "%s %s at %d, %s stop".formatted(how, SweptDirectory.DATA.relativize(file), at, stop);
  }
}
