package io.tidelog.library;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.tidelog.storage.checkpoint.StoredOptions.Option;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Applies operations to a log, and knows what a power cut may leave at any moment. What an
 * operation may change is noted before it, and what it promises after it.
 */
final class LibraryModel {
  private static final int CAP_BYTES = 64 << 10;
  private static final int SEGMENT_BYTES = 8 << 10;
  private static final int RECORD_OVERHEAD_BYTES = 90;
  private static final int KEYS = 30;
  private static final long ABSENT = -1;

  enum Kind {
    APPEND(14),
    POLL(8),
    COMMIT(8),
    SEEK(1),
    DELETE_CURSOR(1),
    DELETE_BEFORE(1),
    OPTIONS(1),
    FLUSH(1),
    BACKGROUND(4),
    WAIT(2),
    REOPEN(1),
    SNAPSHOT(1),
    KILL(1),
    POWER_CUT(2);

    final int weight;

    Kind(int weight) {
      this.weight = weight;
    }
  }

  record Operation(Kind kind, int number) {
    static Operation random(RandomGenerator random) {
      List<Kind> kinds = new ArrayList<>();
      for (Kind kind : Kind.values()) {
        kinds.addAll(Collections.nCopies(kind.weight, kind));
      }
      return new Operation(kinds.get(random.nextInt(kinds.size())), random.nextInt(1 << 20));
    }
  }

  private record Written(String key, String value) {}

  private static final class Reader {
    /** The offsets that the file may have after a power cut. */
    final Set<Long> stored = new HashSet<>(Set.of(ABSENT));

    long committed = ABSENT;
    long missedTo;
    long position;
    Cursor open;

    void isDurable() {
      stored.retainAll(Set.of(committed));
    }
  }

  private final SimLibrary library;
  private final List<Written> written = new ArrayList<>();
  private final Map<String, Reader> readers = new TreeMap<>();
  private final Set<LogOptions> options = new HashSet<>(Set.of(LogOptions.defaults()));
  private Log log;
  private int appends;
  private int snapshots;
  private long durableEnd;
  private long minStart;
  private long maxStart;
  private boolean wasCompacted;

  LibraryModel(SimDisk disk) {
    library = new SimLibrary(disk);
  }

  /** Each bit of the number is an option. */
  static LogOptions options(int number) {
    LogOptions options = LogOptions.defaults().segmentBytes(SEGMENT_BYTES).fsync((number & 1) != 0);
    options = (number & 2) == 0 ? options : options.deleteWhenRead();
    options = (number & 4) == 0 ? options : options.compacted();
    if ((number & 8) == 0) {
      return options;
    }
    return (number & 16) == 0 ? options.dropAbove(CAP_BYTES) : options.rejectAbove(CAP_BYTES);
  }

  void run(List<Operation> operations) throws Exception {
    log = library.open().log("log");
    for (Operation operation : operations) {
      apply(operation.kind, operation.number);
      checkStart();
    }
    checkRecords();
    library.close();
    isFlushed();
  }

  private void apply(Kind kind, int number) throws Exception {
    String name = "cursor " + number % 2;
    switch (kind) {
      case APPEND -> append(number);
      case POLL -> poll(name, 1 + number % 11);
      case COMMIT -> commit(name);
      case SEEK -> {
        cursor(name).seek(number % (log.endOffset() + 1));
        readers.get(name).position = number % (log.endOffset() + 1);
      }
      case DELETE_CURSOR -> {
        Reader reader = readers.computeIfAbsent(name, unused -> new Reader());
        mayCommit(reader, ABSENT);
        log.deleteCursor(name);
        reader.isDurable();
      }
      case DELETE_BEFORE -> {
        long offset = number % (log.endOffset() / 2 + 1);
        maxStart = Math.max(maxStart, offset);
        log.deleteBefore(offset);
        minStart = Math.max(minStart, offset);
      }
      case OPTIONS -> setOptions(options(number));
      case FLUSH -> {
        log.flush();
        isFlushed();
      }
      case SNAPSHOT -> snapshot(number);
      case BACKGROUND -> library.background.runDue();
      case WAIT -> library.background.advanceMs(31_000);
      case REOPEN -> {
        library.close();
        isFlushed();
        recover(library.disk);
      }
      case KILL -> {
        library.disk = library.disk.kill(number);
        log = library.open().log("log");
        assertThat(log.endOffset()).isEqualTo(written.size());
        checkRecords();
        for (Cursor cursor : log.cursors()) {
          assertThat(cursor.committed()).isEqualTo(readers.get(cursor.name()).committed);
          readers.get(cursor.name()).position = cursor.committed();
          readers.get(cursor.name()).open = cursor;
        }
      }
      case POWER_CUT -> recover(library.disk.crash(number));
    }
  }

  /** Other operations run between the files of the copy. */
  private void snapshot(int number) throws IOException {
    Path target = Path.of("/snapshot" + snapshots++);
    long endBefore = written.size();
    Map<String, Long> commits = new TreeMap<>();
    log.cursors().forEach(cursor -> commits.put(cursor.name(), cursor.committed()));
    SplittableRandom random = new SplittableRandom(number);
    List<Kind> meanwhile = List.of(Kind.APPEND, Kind.APPEND, Kind.WAIT, Kind.POLL, Kind.COMMIT);
    library.beforeSync =
        file -> {
          if (file.startsWith(target) && random.nextInt(4) == 0) {
            assertThatCode(() ->
                    apply(meanwhile.get(random.nextInt(meanwhile.size())), random.nextInt(1 << 20)))
                .doesNotThrowAnyException();
          }
        };
    library.directory.snapshot(target);
    library.beforeSync = file -> {};
    try (SimLibrary other = new SimLibrary(library.disk)) {
      Log copy = other.open(target).log("log");
      assertThat(copy.startOffset()).isBetween(minStart, log.startOffset());
      assertThat(copy.endOffset()).isEqualTo(endBefore);
      assertThat(copy.options()).isEqualTo(log.options());
      checkRecords(copy, copy.endOffset());
      assertThat(copy.cursors())
          .hasSize(commits.size())
          .allSatisfy(
              cursor -> assertThat(cursor.committed()).isEqualTo(commits.get(cursor.name())));
      assertThat(other.warnings).isEmpty();
    }
  }

  private boolean mayHave(Option option) {
    return options.stream().anyMatch(each -> each.stored().has(option));
  }

  private void setOptions(LogOptions next) throws IOException {
    options.add(next);
    wasCompacted |= mayHave(Option.COMPACTED);
    allowDeletionOfRead();
    library.syncsAtOnce = true;
    library.background.runDue();
    library.directory.log("log", next);
    checkStart();
    options.retainAll(Set.of(next));
  }

  private void append(int number) throws IOException {
    library.syncsAtOnce = log.writable().policy().syncs();
    List<NewRecord> records = new ArrayList<>();
    int offset = written.size();
    for (int i = 0; i <= number % 4; i++) {
      Written record =
          new Written("k" + (number + i) % KEYS, appends++ + "v".repeat(number % 1500));
      records.add(NewRecord.of(record.key, record.value));
      written.add(record);
    }
    try {
      assertThat(log.appendAt(offset, records)).isEqualTo(offset);
      assertThat(!mayHave(Option.REJECT_ABOVE_BYTES) || log.sizeBytes() <= CAP_BYTES).isTrue();
      durableEnd = log.writable().policy().syncs() ? written.size() : durableEnd;
    } catch (LogFullException full) {
      assertThat(mayHave(Option.REJECT_ABOVE_BYTES)).isTrue();
      assertThat(log.sizeBytes()).isGreaterThan(CAP_BYTES - SEGMENT_BYTES);
      written.subList(offset, written.size()).clear();
    }
  }

  private Cursor cursor(String name) throws IOException {
    Reader reader = readers.computeIfAbsent(name, unused -> new Reader());
    if (reader.committed == ABSENT) {
      reader.position = log.startOffset();
      mayCommit(reader, reader.position);
      reader.open = log.cursor(name);
      reader.isDurable();
    }
    return reader.open;
  }

  private void poll(String name, int count) throws Exception {
    Cursor cursor = cursor(name);
    Reader reader = readers.get(name);
    long missedBefore = cursor.missed();
    List<LogRecord> records = cursor.poll(count, Duration.ZERO);
    records.forEach(this::checkRecord);
    List<Long> returned = SimLibrary.offsets(records);
    assertThat(returned).isSorted().allMatch(offset -> offset >= reader.position);
    assertThat(records.size() == count || cursor.position() == log.endOffset()).isTrue();
    long deleted = 0;
    for (long offset = reader.position; offset < cursor.position(); offset++) {
      if (!returned.contains(offset) && isReplaced(offset) && offset < log.startOffset()) {
        reader.missedTo = Math.max(reader.missedTo, offset + 1);
      } else if (!returned.contains(offset) && !isReplaced(offset)) {
        assertThat(offset).as("a skipped offset").isLessThan(log.startOffset());
        deleted += offset >= Math.max(reader.committed, reader.missedTo) ? 1 : 0;
        reader.missedTo = Math.max(reader.missedTo, offset + 1);
      }
    }
    assertThat(cursor.missed() - missedBefore)
        .isBetween(deleted, cursor.position() - reader.position - records.size());
    reader.position = cursor.position();
  }

  private void commit(String name) throws IOException {
    Cursor cursor = cursor(name);
    Reader reader = readers.get(name);
    long before = reader.committed;
    mayCommit(reader, reader.position);
    cursor.commit();
    if (reader.committed != before) {
      durableEnd = Math.max(durableEnd, reader.committed);
      if (log.writable().policy().syncs() || reader.committed < before) {
        reader.isDurable();
      }
    }
  }

  private void mayCommit(Reader reader, long offset) {
    reader.stored.add(offset);
    reader.committed = offset;
    allowDeletionOfRead();
  }

  private void allowDeletionOfRead() {
    if (mayHave(Option.DELETE_WHEN_READ)) {
      readers.values().stream()
          .mapToLong(reader -> reader.committed)
          .filter(offset -> offset != ABSENT)
          .min()
          .ifPresent(lowest -> maxStart = Math.max(maxStart, lowest));
    }
  }

  private void isFlushed() {
    durableEnd = written.size();
    readers.values().forEach(Reader::isDurable);
  }

  /** Opens what a shutdown or a power cut has left, and checks it. */
  void recover(SimDisk disk) throws IOException {
    library.disk = disk;
    library.syncsAtOnce = true;
    log = library.open().log("log");
    assertThat(library.warnings)
        .as("a cursor beyond the log")
        .noneMatch(w -> w.contains("but the"));
    assertThat(log.options()).isIn(options);
    checkStart();
    options.retainAll(Set.of(log.options()));
    assertThat(log.endOffset()).isBetween(durableEnd, (long) written.size());
    written.subList((int) log.endOffset(), written.size()).clear();
    maxStart = log.startOffset();
    checkRecords();
    Map<String, Long> found = new TreeMap<>();
    log.cursors().forEach(cursor -> found.put(cursor.name(), cursor.committed()));
    assertThat(readers.keySet()).containsAll(found.keySet());
    log.cursors().forEach(cursor -> readers.get(cursor.name()).open = cursor);
    readers.forEach((name, reader) -> {
      reader.committed = found.getOrDefault(name, ABSENT);
      reader.position = reader.committed;
      assertThat(reader.committed).as(name).isIn(reader.stored);
      reader.isDurable();
    });
    allowDeletionOfRead();
  }

  /** A copy for one outcome of a power cut. */
  LibraryModel copy() {
    LibraryModel copy = new LibraryModel(library.disk);
    copy.written.addAll(written);
    readers.forEach((name, reader) -> {
      Reader same = new Reader();
      same.stored.clear();
      same.stored.addAll(reader.stored);
      copy.readers.put(name, same);
    });
    copy.options.clear();
    copy.options.addAll(options);
    copy.appends = appends;
    copy.durableEnd = durableEnd;
    copy.minStart = minStart;
    copy.maxStart = maxStart;
    copy.wasCompacted = wasCompacted;
    return copy;
  }

  void close() throws IOException {
    library.close();
  }

  /** Only a size cap deletes records that nobody has read or deleted, and it keeps enough. */
  private void checkStart() {
    long start = log.startOffset();
    assertThat(start).isGreaterThanOrEqualTo(minStart);
    if (start > maxStart) {
      assertThat(mayHave(Option.DROP_ABOVE_BYTES)).as("deleted to %d", start).isTrue();
      long keptBytes =
          written.stream()
              .skip(start)
              .mapToLong(r -> r.value.length() + RECORD_OVERHEAD_BYTES)
              .sum();
      assertThat(keptBytes).isGreaterThanOrEqualTo(CAP_BYTES - 2 * SEGMENT_BYTES);
      maxStart = start;
    }
    minStart = start;
  }

  private void checkRecords() throws IOException {
    checkRecords(log, written.size());
    try (LogDirectory files =
        LogDirectory.openReadOnly(library.disk, SimLibrary.DATA, Isolation.READ_COMMITTED)) {
      assertThat(SimLibrary.offsets(files.log("log").readFrom(0)))
          .isEqualTo(SimLibrary.offsets(log.readFrom(0)));
    }
  }

  private void checkRecords(Log log, long end) {
    Set<Long> found = new HashSet<>();
    for (LogRecord record : log.readFrom(0)) {
      checkRecord(record);
      found.add(record.offset());
    }
    for (long offset = log.startOffset(); offset < end; offset++) {
      assertThat(found.contains(offset) || isReplaced(offset, end))
          .as("offset %d", offset)
          .isTrue();
    }
  }

  private void checkRecord(LogRecord record) {
    assertThat(new Written(record.keyAsString(), record.valueAsString()))
        .isEqualTo(written.get((int) record.offset()));
  }

  private boolean isReplaced(long offset) {
    return isReplaced(offset, written.size());
  }

  private boolean isReplaced(long offset, long end) {
    String key = written.get((int) offset).key;
    return wasCompacted
        && written.stream().limit(end).skip(offset + 1).anyMatch(r -> r.key.equals(key));
  }
}
