package io.tidelog.storage.store;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.Compression;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * A data directory in which compaction was about to put one new segment in the place of three old
 * ones when the power went, in any state in which these can be.
 */
final class HalfSwapped {
  static final Path DATA = Path.of("/data");
  static final Path FOLDER = DATA.resolve("orders-0");
  static final Map<String, String> SETTINGS =
      Map.of("cleanup.policy", "compact", "segment.bytes", "100000", "index.interval.bytes", "150");
  private static final Map<String, String> SMALL =
      Map.of("cleanup.policy", "compact", "segment.bytes", "900", "index.interval.bytes", "150");
  private static final int SEGMENTS = 3;
  private static final int RECORDS_AT = RecordBatch.HEADER_BYTES;

  /** What each key must say. */
  final KeyedModel model = new KeyedModel();

  /** The records that compaction leaves. */
  final List<Lab.Entry> compacted;

  private final Map<Path, byte[]> before;
  private final Map<Path, byte[]> after;
  private final List<Path> old;

  /** What became of the old segments. */
  enum Old {
    IN_PLACE,
    FIRST_SET_ASIDE,
    ALL_SET_ASIDE,
    FIRST_GONE,
    ALL_GONE,
    FIRST_HEADER_DAMAGED,
    LATER_BATCH_DAMAGED,
    FIRST_EMPTIED;

    /** Whether no record of theirs is lost. */
    boolean isComplete() {
      return this == IN_PLACE || this == FIRST_SET_ASIDE || this == ALL_SET_ASIDE;
    }
  }

  /** What became of the new log. */
  enum Fresh {
    WHOLE,
    UNFINISHED,
    CUT_IN_A_BATCH,
    CUT_BETWEEN_BATCHES,
    EMPTIED,
    EMPTY_WITHOUT_INDEXES,
    HEADER_DAMAGED,
    BATCH_DAMAGED,
    FOREIGN
  }

  private HalfSwapped() throws IOException {
    SimDisk disk = new SimDisk(1);
    disk.createDirectories(DATA);
    try (Lab lab = Lab.open(disk, DATA, SMALL)) {
      KeyedWriters writers = new KeyedWriters(model);
      RandomGenerator random = new SplittableRandom(3);
      while (lab.orders().segmentInfos().size() <= SEGMENTS) {
        writers.does(KeyedOp.random(random), lab.orders(), lab.clock);
      }
      for (int producer = 0; producer < 12; producer++) {
        writers.does(new KeyedOp(KeyedOp.Kind.ABORT, producer), lab.orders(), lab.clock);
      }
      lab.orders().advanceStart(1);
    }
    disk.delete(DATA.resolve(CleanShutdownMarker.FILE_NAME));
    new OffsetCheckpoint(disk, DATA, OffsetCheckpoint.Kind.CLEANER) // as an earlier run leaves it
        .write(Map.of(Lab.ORDERS, 0L));
    disk.delete(FOLDER.resolve(SideFile.SEGMENTS.fileName())); // A swap updates it first.
    this.before = contents(disk, DATA);
    this.old =
        before.keySet().stream()
            .filter(file -> file.toString().endsWith(SegmentFiles.LOG))
            .limit(SEGMENTS)
            .toList();
    try (Lab lab = Lab.open(disk, DATA, SETTINGS)) {
      lab.compact();
    }
    this.after = contents(disk, DATA);
    this.compacted = FullScan.of(disk, FOLDER).entries();
  }

  static HalfSwapped make() throws IOException {
    return new HalfSwapped();
  }

  private static Map<Path, byte[]> contents(SimDisk disk, Path directory) throws IOException {
    Map<Path, byte[]> contents = new TreeMap<>();
    for (String name : disk.list(directory)) {
      Path file = directory.resolve(name);
      if (disk.isDirectory(file)) {
        contents.putAll(contents(disk, file));
      } else {
        contents.put(file, new Damage(disk).bytes(file));
      }
    }
    return contents;
  }

  /** Writes the directory in such a state to an empty disk. */
  void write(SimDisk disk, Old others, Fresh fresh) throws IOException {
    disk.createDirectories(FOLDER);
    for (Map.Entry<Path, byte[]> file : before.entrySet()) {
      write(disk, file.getKey(), file.getValue());
    }
    Damage damage = new Damage(disk);
    Path first = old.get(0);
    switch (others) {
      case IN_PLACE -> {}
      case FIRST_SET_ASIDE -> setAside(disk, old.subList(0, 1));
      case ALL_SET_ASIDE -> setAside(disk, old);
      case FIRST_GONE -> remove(disk, old.subList(0, 1));
      case ALL_GONE -> remove(disk, old);
      case FIRST_HEADER_DAMAGED -> damage.invert(first, RecordBatch.MAGIC_AT);
      case LATER_BATCH_DAMAGED -> damage.invert(old.get(1), RECORDS_AT + 3);
      case FIRST_EMPTIED -> damage.cut(first, 0);
    }
    for (String suffix : SegmentFiles.DATA_SUFFIXES) {
      Path file = beside(first, suffix);
      if (after.containsKey(file)) {
        write(disk, beside(first, suffix + SegmentFiles.SWAP), after.get(file));
      }
    }
    harm(disk, fresh);
  }

  private void harm(SimDisk disk, Fresh fresh) throws IOException {
    Damage damage = new Damage(disk);
    Path log = swapped(SegmentFiles.LOG);
    List<Integer> batches = batches(damage.bytes(log));
    int middle = batches.get(batches.size() / 2);
    switch (fresh) {
      case WHOLE -> {}
      case UNFINISHED ->
          disk.rename(
              swapped(SegmentFiles.TIME_INDEX),
              beside(old.get(0), SegmentFiles.TIME_INDEX + SegmentFiles.CLEANED));
      case CUT_IN_A_BATCH -> damage.cut(log, middle + 20);
      case CUT_BETWEEN_BATCHES -> damage.cut(log, middle);
      case EMPTIED -> damage.cut(log, 0);
      case EMPTY_WITHOUT_INDEXES -> {
        damage.cut(log, 0);
        disk.delete(swapped(SegmentFiles.OFFSET_INDEX));
        disk.delete(swapped(SegmentFiles.TIME_INDEX));
      }
      case HEADER_DAMAGED -> damage.invert(log, RecordBatch.MAGIC_AT);
      case BATCH_DAMAGED -> damage.invert(log, middle + RECORDS_AT + 3);
      case FOREIGN -> {
        damage.cut(log, 0);
        damage.write(log, 0, Lab.batch(Compression.NONE, 1, "foreign").array());
      }
    }
  }

  /** Where the new log is damaged then. */
  int damageAt(Fresh fresh) {
    List<Integer> batches = batches(after.get(old.get(0)));
    return switch (fresh) {
      case WHOLE, UNFINISHED -> throw new IllegalArgumentException("it is not");
      case CUT_IN_A_BATCH, CUT_BETWEEN_BATCHES, BATCH_DAMAGED -> batches.get(batches.size() / 2);
      case EMPTIED, EMPTY_WITHOUT_INDEXES, HEADER_DAMAGED -> 0;
      case FOREIGN -> Lab.batch(Compression.NONE, 1, "foreign").limit();
    };
  }

  /** Where the batches of a log start. */
  private static List<Integer> batches(byte[] log) {
    List<Integer> starts = new ArrayList<>();
    for (int at = 0; at < log.length; ) {
      starts.add(at);
      at += RecordBatch.at(ByteBuffer.wrap(log), at).sizeBytes();
    }
    return starts;
  }

  /** A file of the new segment. */
  Path swapped(String suffix) {
    return beside(old.get(0), suffix + SegmentFiles.SWAP);
  }

  private static Path beside(Path log, String suffix) {
    return Path.of(log.toString().replace(SegmentFiles.LOG, suffix));
  }

  private static void write(SimDisk disk, Path file, byte[] bytes) throws IOException {
    try (DiskFile created = disk.create(file)) {
      created.write(ByteBuffer.wrap(bytes), 0);
    }
  }

  private static void setAside(SimDisk disk, List<Path> logs) throws IOException {
    for (Path log : logs) {
      for (String suffix : SegmentFiles.DATA_SUFFIXES) {
        if (disk.exists(beside(log, suffix))) {
          disk.rename(beside(log, suffix), beside(log, suffix + SegmentFiles.DELETED));
        }
      }
    }
  }

  private static void remove(SimDisk disk, List<Path> logs) throws IOException {
    for (Path log : logs) {
      for (String suffix : SegmentFiles.DATA_SUFFIXES) {
        if (disk.exists(beside(log, suffix))) {
          disk.delete(beside(log, suffix));
        }
      }
    }
  }
}
