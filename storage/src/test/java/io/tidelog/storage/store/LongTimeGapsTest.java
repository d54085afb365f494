package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.Disk;
import io.tidelog.disk.NioDisk;
import io.tidelog.record.Compression;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.retention.Retention;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Timestamps that seldom rise leave long gaps in a time index, which searches skip. */
@Tag("simulated")
class LongTimeGapsTest {
  private static final Path DATA = Path.of("/data");
  private static final Path PARTITION = DATA.resolve("orders-0");
  private static final Map<String, String> SETTINGS = Map.of("segment.bytes", "700000");
  private static final long FIRST_MS = SimClock.START_MS - 100_000;
  private static final String VALUE = "v".repeat(3_000);

  /** By offset. */
  private final List<Long> timestamps = new ArrayList<>();

  private void append(PartitionLog log, long timestampMs, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      Lab.append(log, timestampMs, VALUE);
      timestamps.add(timestampMs);
    }
  }

  private void requireRightSearches(PartitionLog log, String what) throws IOException {
    int start = (int) log.view().start();
    List<Long> left = timestamps.subList(start, timestamps.size());
    assertThat(log.offsetOfMaxTimestamp().offset())
        .as(what)
        .isEqualTo(left.isEmpty() ? -1 : start + left.indexOf(Collections.max(left)));
    for (long wanted : left.stream().flatMap(ms -> Stream.of(ms, ms + 1)).distinct().toList()) {
      int first =
          IntStream.range(start, timestamps.size())
              .filter(i -> timestamps.get(i) >= wanted)
              .findFirst()
              .orElse(-1);
      assertThat(log.offsetAtTime(wanted, ReadUpTo.LOG_END).offset())
          .as("%s, at %d", what, wanted)
          .isEqualTo(first);
    }
  }

  @Test
  void searches_are_right_through_restarts_truncations_and_damage() throws IOException {
    for (int seed : Sample.oneIn(10).of(400).toArray()) {
      SplittableRandom random = new SplittableRandom(seed);
      boolean harmsIndexes = random.nextBoolean();
      SimDisk disk = new SimDisk(seed);
      disk.createDirectories(DATA);
      timestamps.clear();
      for (int run = 0; run < 6; run++) {
        try (Lab lab = Lab.open(disk, DATA, SETTINGS).harmed()) {
          for (int step = 0; step < 4; step++) {
            change(lab.orders(), random);
          }
          if (run % 2 == 1) {
            requireRightSearches(lab.orders(), "seed " + seed + ", run " + run);
          }
          assertThat(harmsIndexes || lab.events.isEmpty())
              .as("seed %d: %s", seed, lab.events)
              .isTrue();
        }
        harm(disk, ".summary", random);
        if (harmsIndexes && run % 2 == 1) {
          harm(disk, ".timeindex", random);
        }
      }
    }
  }

  private void change(PartitionLog log, SplittableRandom random) throws IOException {
    long start = log.view().start();
    long end = log.view().end();
    switch (random.nextInt(8)) {
      case 0 -> {
        log.truncateTo(Math.max(start, end - random.nextInt(60)));
        timestamps.subList((int) log.view().end(), timestamps.size()).clear();
      }
      case 1 -> log.advanceStart(Math.min(end, start + random.nextInt(40)));
      default -> {
        append(log, FIRST_MS + 2L * random.nextInt(12), random.nextInt(1, 4));
        append(log, FIRST_MS + 2L * random.nextInt(3), random.nextInt(60));
      }
    }
  }

  private static void harm(SimDisk disk, String suffix, SplittableRandom random)
      throws IOException {
    Damage damage = new Damage(disk);
    for (String name : disk.list(PARTITION)) {
      Path file = PARTITION.resolve(name);
      if (name.endsWith(suffix) && disk.sizeBytes(file) > 0) {
        byte[] bytes = damage.bytes(file);
        int entry = random.nextInt(bytes.length) / 12 * 12;
        int at = Math.min(bytes.length - 1, entry + (random.nextBoolean() ? 7 : 11));
        switch (random.nextInt(5)) {
          case 0 -> damage.cut(file, entry);
          case 1 -> damage.write(file, at, (byte) (bytes[at] ^ (1 << random.nextInt(7))));
          default -> {}
        }
      }
    }
  }

  @Test
  void a_summary_counts_for_nothing_after_kafka_has_appended(@TempDir Path data)
      throws IOException {
    Disk disk = new NioDisk();
    Path partition = data.resolve("orders-0");
    try (Lab lab = Lab.open(disk, data, SETTINGS)) {
      append(lab.orders(), FIRST_MS, 50);
    }
    try (KafkaLog kafka = KafkaLog.openClean(partition, Lab.ORDERS_ID, Map.of())) {
      for (int i = 0; i < 50; i++) {
        timestamps.add(FIRST_MS + (i == 5 ? 9 : 0));
        kafka.append(Lab.batch(Compression.NONE, timestamps.get(50 + i), VALUE), 0);
      }
    }
    Files.writeString(data.resolve("recovery-point-offset-checkpoint"), "0\n1\norders 0 100\n");
    assertThat(SegmentFiles.path(partition, 0, SegmentFiles.SUMMARY)).exists();
    new Damage(disk).cut(SegmentFiles.path(partition, 0, SegmentFiles.TIME_INDEX), 12);
    try (Lab lab = Lab.open(disk, data, SETTINGS)) {
      requireRightSearches(lab.orders(), "after Kafka");
      assertThat(lab.events).singleElement().asString().contains(".timeindex", "rebuilt");
    }
  }

  @Test
  void the_timestamp_zero_is_found_although_its_entry_looks_like_padding() throws IOException {
    SimDisk disk = new SimDisk(1);
    disk.createDirectories(DATA);
    for (int run = 0; run < 3; run++) {
      try (Lab lab = Lab.open(disk, DATA, SETTINGS)) {
        requireRightSearches(lab.orders(), "run " + run);
        append(lab.orders(), 0, 50);
        assertThat(lab.events).isEmpty();
      }
    }
  }

  @Test
  void retention_keeps_a_segment_whose_index_has_lost_its_only_recent_timestamp()
      throws IOException {
    SimDisk disk = new SimDisk(1);
    disk.createDirectories(DATA);
    try (Lab lab = Lab.open(disk, DATA, SETTINGS)) {
      append(lab.orders(), FIRST_MS, 40);
      append(lab.orders(), SimClock.START_MS, 1);
      append(lab.orders(), FIRST_MS, 40);
    }
    new Damage(disk).cut(SegmentFiles.path(PARTITION, 0, SegmentFiles.TIME_INDEX), 12);
    try (Lab lab = Lab.open(disk, DATA, Map.of("retention.ms", "50000"))) {
      PartitionLog log = lab.orders();
      assertThat(
              Retention.deletable(
                  log.segmentInfos(), log.view().offsets(), log.settings(), SimClock.START_MS))
          .isEmpty();
      log.dropSegmentsBelow(log.view().end());
      assertThat(disk.list(PARTITION)).noneMatch(name -> name.endsWith(SegmentFiles.SUMMARY));
    }
  }
}
