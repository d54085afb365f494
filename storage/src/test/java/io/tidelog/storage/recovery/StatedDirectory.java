package io.tidelog.storage.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.Compression;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.store.Damage;
import io.tidelog.storage.store.Lab;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A data directory whose side files have something to tell: of a partition that is whole, of some
 * from which records were deleted, within the first log, with it, and all, and of one that never
 * had any.
 */
final class StatedDirectory {
  static final Path DATA = Path.of("/data");

  /** Where a repair puts its copies. */
  static final Path KEPT = Path.of("/kept");

  static final int RECORDS = 10;
  static final Map<String, String> SETTINGS = Map.of("segment.bytes", "300", "retention.ms", "-1");

  /** So many records were there when the checkpoints of an earlier time were written. */
  static final int EARLIER = 6;

  private static final int PER_EPOCH = 3;
  private static final Path MARKER = DATA.resolve(".kafka_cleanshutdown");

  private final Map<Path, byte[]> files;
  private final Map<Path, byte[]> earlier = new TreeMap<>();

  /** The partitions, each with the offsets that its readers may see. */
  enum Stated {
    WHOLE(0, RECORDS),
    WITHIN(5, RECORDS),
    DROPPED(4, RECORDS),
    DELETED(RECORDS, RECORDS),
    EMPTY(0, 0);

    final long start;
    final long end;

    Stated(long start, long end) {
      this.start = start;
      this.end = end;
    }

    TopicPartition partition() {
      return new TopicPartition(name().toLowerCase(java.util.Locale.ROOT), 0);
    }

    Path folder() {
      return DATA.resolve(partition().folderName());
    }
  }

  /** How the directory was left. */
  enum Stop {
    CLEAN,
    /** Right after the checkpoints were written. */
    CRASH,
    /** With recovery points and high watermarks of an earlier time. */
    LATER_CRASH
  }

  private StatedDirectory() throws IOException {
    SimDisk disk = new SimDisk(1);
    disk.createDirectories(DATA);
    try (StatedStore opened = StatedStore.open(disk)) {
      for (Stated each : Stated.values()) {
        opened.store().create(each.partition(), Lab.ORDERS_ID, LogSettings.of(SETTINGS));
      }
      write(opened, 0, EARLIER);
      for (PartitionLog log : opened.store().partitions()) {
        log.flush();
      }
      opened.store().saveCheckpoints();
      for (Kind kind : new Kind[] {Kind.RECOVERY_POINT, Kind.HIGH_WATERMARK}) {
        Path file = DATA.resolve(kind.fileName());
        earlier.put(file, new Damage(disk).bytes(file));
      }
      write(opened, EARLIER, RECORDS);
      opened.log(Stated.WITHIN).advanceStart(Stated.WITHIN.start);
      opened.log(Stated.DROPPED).dropSegmentsBelow(Stated.DROPPED.start);
      opened.log(Stated.DELETED).advanceStart(Stated.DELETED.start);
    }
    files = filesIn(disk, DATA);
  }

  static StatedDirectory make() throws IOException {
    return new StatedDirectory();
  }

  private static void write(StatedStore opened, int from, int to) throws IOException {
    for (Stated each : Stated.values()) {
      for (int i = from; i < Math.min(to, each.end); i++) {
        ByteBuffer batch = Lab.batch(Compression.NONE, SimClock.START_MS, value(i));
        opened.log(each).append(batch, i / PER_EPOCH, AppendSource.CLIENT);
      }
    }
  }

  static String value(long offset) {
    return "value " + offset;
  }

  /** All that lies in logs, or parts of them that were put aside. */
  static Map<Stated, String> logsOn(Disk disk) throws IOException {
    Map<Path, byte[]> files = filesIn(disk, DATA);
    if (disk.exists(KEPT)) {
      files.putAll(filesIn(disk, KEPT));
    }
    Map<Stated, String> logs = new EnumMap<>(Stated.class);
    for (Stated each : Stated.values()) {
      String folder = each.partition().folderName();
      logs.put(
          each,
          files.entrySet().stream()
              .filter(file -> file.getKey().toString().contains(folder))
              .filter(file -> file.getKey().toString().contains(".log"))
              .map(file -> new String(file.getValue(), StandardCharsets.ISO_8859_1))
              .collect(Collectors.joining("\n")));
    }
    return logs;
  }

  private static Map<Path, byte[]> filesIn(Disk disk, Path folder) throws IOException {
    Map<Path, byte[]> found = new TreeMap<>();
    for (String name : disk.list(folder)) {
      Path path = folder.resolve(name);
      if (disk.isDirectory(path)) {
        found.putAll(filesIn(disk, path));
      } else {
        found.put(path, new Damage(disk).bytes(path));
      }
    }
    return found;
  }

  /** Its files after a clean stop. */
  Map<Path, byte[]> files() {
    return files;
  }

  /** A disk with it, left in this way. */
  SimDisk diskAfter(Stop stop) throws IOException {
    SimDisk disk = new SimDisk(1, new SimClock());
    Map<Path, byte[]> all = new TreeMap<>(files);
    if (stop == Stop.LATER_CRASH) {
      all.putAll(earlier);
    }
    if (stop != Stop.CLEAN) {
      all.remove(MARKER);
    }
    for (Map.Entry<Path, byte[]> file : all.entrySet()) {
      disk.createDirectories(file.getKey().getParent());
      try (DiskFile created = disk.create(file.getKey())) {
        created.write(ByteBuffer.wrap(file.getValue()), 0);
      }
    }
    return disk;
  }
}
