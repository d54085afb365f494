package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.Disk;
import io.tidelog.disk.NioDisk;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.LiveSegments;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.TxnIndex;
import io.tidelog.storage.tier.LogTier;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** After a restart, a reader may begin anywhere in segments of which it reads only a small part. */
@Tag("simulated")
class FirstCommittedReadTest {
  private static final Path DATA = Path.of("/data");
  private static final Path PARTITION = DATA.resolve("orders-0");
  private static final Map<String, String> SETTINGS =
      Map.of("segment.bytes", "300000", "cleanup.policy", "compact");
  private static final int ENTRY_BYTES = 34;

  private final TreeMap<Long, String> committed = new TreeMap<>();

  /** Four producers with short transactions, and one whose transactions span many reads. */
  private void write(PartitionLog log, SplittableRandom random, int steps) throws IOException {
    Writers writers = Writers.withKeys();
    Map<Long, Map<Long, String>> open = new TreeMap<>();
    for (int i = 0; i < steps || !open.isEmpty(); i++) {
      long producer = random.nextInt(300) == 0 ? 9 : random.nextInt(4);
      if (open.containsKey(producer) && random.nextInt(3) > 0) {
        Outcome outcome = random.nextBoolean() ? Outcome.COMMIT : Outcome.ABORT;
        log.appendMarker(writers.end(producer, outcome, TransactionProtocol.V1), 0);
        Map<Long, String> records = open.remove(producer);
        committed.putAll(outcome == Outcome.COMMIT ? records : Map.of());
      } else if (i < steps) {
        Writers.Sent sent = writers.transactional(producer, 1, SimClock.START_MS);
        open.computeIfAbsent(producer, none -> new TreeMap<>())
            .put(sent.to(log, 0).baseOffset(), sent.values().get(0));
      }
    }
  }

  private SimDisk written(SplittableRandom random) throws IOException {
    SimDisk disk = new SimDisk(1);
    disk.createDirectories(DATA);
    try (Lab lab = Lab.open(disk, DATA, SETTINGS)) {
      write(lab.orders(), random, 9_000);
      lab.orders().rollIfNotEmpty();
    }
    return disk;
  }

  private void requireCommittedAt(PartitionLog log, long offset, String what) throws IOException {
    CommittedReader.Got got =
        CommittedReader.honest().fetch(log, offset, 600, ReadUpTo.LAST_STABLE_OFFSET);
    assertThat(got.records())
        .as("%s, read at %d", what, offset)
        .isEqualTo(committed.subMap(offset, got.next()));
  }

  @ParameterizedTest
  @CsvSource({"1, false", "2, true"})
  void no_index_exposes_or_hides_a_record_or_misleads_compaction(long seed, boolean isCompacted)
      throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    SimDisk written = written(random);
    if (isCompacted) {
      try (Lab lab = Lab.open(written, DATA, SETTINGS)) {
        lab.compact();
      }
    }
    List<String> indexes =
        written.list(PARTITION).stream()
            .filter(name -> name.endsWith(".txnindex"))
            .sorted()
            .toList();
    for (int round : Sample.oneIn(40).of(600).toArray()) {
      SplittableRandom dice = new SplittableRandom(seed * 1000 + round);
      String what = "seed " + seed + ", round " + round;
      SimDisk disk = written.restart(seed);
      Damage damage = new Damage(disk);
      Path index = PARTITION.resolve(indexes.get(dice.nextInt(indexes.size())));
      ByteBuffer bytes = ByteBuffer.wrap(damage.bytes(index));
      int at = dice.nextInt(bytes.limit() / ENTRY_BYTES) * ENTRY_BYTES;
      int field = at + 2 + Long.BYTES * dice.nextInt(4);
      long wrong = bytes.getLong(field) ^ (1L << dice.nextInt(13));
      switch (dice.nextInt(8)) {
        case 0 -> disk.delete(index);
        case 1 -> damage.cut(index, at);
        case 2 -> damage.write(index, at, new byte[3 * ENTRY_BYTES]);
        default ->
            damage.write(index, field, ByteBuffer.allocate(Long.BYTES).putLong(wrong).array());
      }
      try (Lab lab = Lab.open(disk, DATA, SETTINGS).harmed()) {
        long end = lab.orders().view().end();
        if (dice.nextInt(8) == 0) {
          lab.compact();
          assertThat(lab.orders().sizeBytes()).isLessThan(650_000);
        }
        for (int i = 0; i < 12; i++) {
          long near = dice.nextBoolean() ? bytes.getLong(at + 10) : wrong;
          requireCommittedAt(lab.orders(), Math.floorMod(near + dice.nextInt(-12, 12), end), what);
        }
        assertThat(CommittedReader.all(lab.orders())).as(what).isEqualTo(committed);
        assertThat(lab.events)
            .as(what)
            .filteredOn(event -> event.startsWith("REPAIRED"))
            .hasSizeLessThan(2);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void the_gaps_of_compaction_excuse_no_entry_that_covers_committed_records(boolean rollsBetween)
      throws IOException {
    Map<String, String> settings = Map.of("cleanup.policy", "compact", "segment.bytes", "400");
    SimDisk written = new SimDisk(1);
    written.createDirectories(DATA);
    Writers writers = Writers.withKeys();
    Path index;
    try (Lab lab = Lab.open(written, DATA, settings)) {
      PartitionLog log = lab.orders();
      writers.transactional(1, 1, SimClock.START_MS).to(log, 0);
      log.appendMarker(writers.end(1, Outcome.COMMIT, TransactionProtocol.V2), 0);
      if (rollsBetween) {
        Lab.append(log, SimClock.START_MS, "key:" + "v".repeat(150));
      }
      writers.transactional(1, 1, SimClock.START_MS).to(log, 0);
      writers.transactional(3, 1, SimClock.START_MS).to(log, 0);
      log.appendMarker(writers.end(1, Outcome.ABORT, TransactionProtocol.V2), 0);
      index = LiveSegments.of(log).get(rollsBetween ? 1 : 0).aborted().path();
      log.appendMarker(writers.end(3, Outcome.COMMIT, TransactionProtocol.V2), 0);
      log.rollIfNotEmpty();
      lab.compact();
      committed.putAll(CommittedReader.all(log));
      assertThat(committed).containsValues("r0", "r2").doesNotContainValue("r1");
    }
    for (int at = 9; at < ENTRY_BYTES; at += Long.BYTES) {
      for (int value = 0; value < 8; value++) {
        SimDisk disk = written.restart(2);
        new Damage(disk).write(index, at, (byte) value);
        try (Lab lab = Lab.open(disk, DATA, settings).harmed()) {
          assertThat(CommittedReader.all(lab.orders()))
              .as("%d at %d", value, at)
              .isEqualTo(committed);
        }
      }
    }
  }

  @Test
  void no_value_in_the_index_of_a_compacted_log_misleads_a_first_read_at_any_offset()
      throws IOException {
    SimDisk written = new SimDisk(1);
    written.createDirectories(DATA);
    Writers writers = Writers.withKeys();
    long end;
    try (Lab lab = Lab.open(written, DATA, SETTINGS)) {
      PartitionLog log = lab.orders();
      for (Outcome outcome : List.of(Outcome.COMMIT, Outcome.ABORT, Outcome.COMMIT)) {
        writers.transactional(1, 1, SimClock.START_MS).to(log, 0);
        Lab.append(log, SimClock.START_MS, "key:superseded");
        log.appendMarker(writers.end(1, outcome, TransactionProtocol.V1), 0);
      }
      end = Lab.append(log, SimClock.START_MS, "key:last").baseOffset() + 1;
      log.rollIfNotEmpty();
      lab.compact();
      committed.putAll(CommittedReader.all(log));
      assertThat(committed.values()).containsExactly("r0", "r2", "last");
    }
    Path index = SegmentFiles.path(PARTITION, 0, SegmentFiles.TXN_INDEX);
    for (int at = 9; at < ENTRY_BYTES; at += Long.BYTES) {
      for (int value = 0; value < end; value++) {
        for (int offset = 0; offset < end; offset++) {
          SimDisk disk = written.restart(2);
          new Damage(disk).write(index, at, (byte) value);
          try (Lab lab = Lab.open(disk, DATA, SETTINGS).harmed()) {
            requireCommittedAt(lab.orders(), offset, value + " at " + at);
          }
        }
      }
    }
  }

  @Test
  void a_healthy_log_is_never_read_whole_or_reported_however_often_it_is_compacted()
      throws IOException {
    SplittableRandom random = new SplittableRandom(3);
    SimDisk disk = written(random);
    for (int pass = 0; pass < 4; pass++) {
      try (Lab lab = Lab.open(disk, DATA, SETTINGS)) {
        PartitionLog log = lab.orders();
        for (int i = 0; i < 100; i++) {
          requireCommittedAt(log, random.nextLong(log.view().end()), "pass " + pass);
        }
        assertThat(LiveSegments.of(log)).noneMatch(segment -> segment.aborted().isChecked());
        committed.put(Lab.append(log, SimClock.START_MS, pass + ":more").baseOffset(), "more");
        log.rollIfNotEmpty();
        LogTier.of(log).check(log.view(), 1); // The full check, as before an upload.
        lab.compact();
        assertThat(lab.events).noneMatch(event -> event.startsWith("REPAIRED"));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"restart", "crash", "truncation", "no index", "no summary"})
  void a_long_transaction_is_scanned_only_if_no_summary_confirms_its_index(String history)
      throws IOException {
    Map<String, String> settings = Map.of("segment.bytes", "2000000");
    SimDisk disk = new SimDisk(1);
    disk.createDirectories(DATA);
    Writers writers = new Writers();
    Lab first = Lab.open(disk, DATA, settings);
    while (first.orders().sizeBytes() < 5_000_000) {
      writers.transactional(1, 100, SimClock.START_MS).to(first.orders(), 0);
    }
    if (!history.equals("crash")) {
      first.close();
    }
    disk = disk.restart(2);
    Segment last;
    try (Lab lab = Lab.open(disk, DATA, settings)) {
      PartitionLog log = lab.orders();
      log.appendMarker(writers.end(1, Outcome.ABORT, TransactionProtocol.V1), 0);
      long second = writers.transactional(2, 1, SimClock.START_MS).to(log, 0).baseOffset();
      log.appendMarker(writers.end(2, Outcome.ABORT, TransactionProtocol.V1), 0);
      log.truncateTo(history.equals("truncation") ? second : Long.MAX_VALUE);
      last = LiveSegments.of(log).get(2);
    }
    if (history.startsWith("no ")) {
      disk.delete(
          last.path(history.equals("no index") ? SegmentFiles.TXN_INDEX : SegmentFiles.SUMMARY));
    }
    WatchedDisk watched = new WatchedDisk(disk);
    try (Lab lab = Lab.open(watched, DATA, settings)) {
      AtomicLong read = new AtomicLong();
      watched.watch((call, bytes) -> read.addAndGet(bytes));
      requireCommittedAt(lab.orders(), 0, history);
      assertThat(read.getAndSet(0) > 400_000).isEqualTo(history.startsWith("no "));
      requireCommittedAt(lab.orders(), 1_000, history);
      assertThat(read.get()).isLessThan(50_000);
      assertThat(lab.events).hasSize(history.equals("no index") ? 1 : 0);
    }
  }

  @Test
  void the_index_of_a_kafka_follower_is_used_as_it_is(@TempDir Path data) throws IOException {
    SimDisk leader = new SimDisk(1);
    leader.createDirectories(DATA);
    Disk disk = new NioDisk();
    try (Lab lab = Lab.open(disk, data, SETTINGS)) {
      lab.orders();
    }
    try (Lab lab = Lab.open(leader, DATA, SETTINGS);
        KafkaLog follower = KafkaLog.openClean(data.resolve("orders-0"), Lab.ORDERS_ID, Map.of())) {
      write(lab.orders(), new SplittableRandom(4), 3_000);
      follower.appendFetched(Lab.bytesAt(lab.orders(), 0, Integer.MAX_VALUE));
      Files.writeString(
          data.resolve("recovery-point-offset-checkpoint"),
          "0\n1\norders 0 " + follower.end() + "\n");
    }
    try (Lab lab = Lab.open(disk, data, SETTINGS)) {
      for (long offset = 0; offset < lab.orders().view().end(); offset++) {
        requireCommittedAt(lab.orders(), offset, "follower");
      }
      TxnIndex index = LiveSegments.of(lab.orders()).get(0).aborted();
      assertThat(index.all()).anyMatch(entry -> entry.lastStableOffset() > entry.lastOffset() + 1);
      assertThat(index.isChecked()).isFalse();
      assertThat(lab.events).isEmpty();
    }
    try (Lab lab = Lab.open(disk, data, SETTINGS)) { // An upload must suit earlier releases.
      lab.orders().rollIfNotEmpty();
      LogTier.of(lab.orders()).check(lab.orders().view(), 0);
      assertThat(LiveSegments.of(lab.orders()).get(0).aborted().all())
          .allMatch(entry -> entry.equals(entry.asOfItsMarker()));
      assertThat(lab.events).isEmpty();
    }
  }
}
