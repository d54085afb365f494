package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A walk looks at the next header, which must not make it read a large batch again. */
class LargeBatchCostTest {
  private static final Path DATA = Path.of("/data");
  private static final Map<String, String> SETTINGS = Map.of("cleanup.policy", "compact");

  private final WatchedDisk disk = new WatchedDisk(new SimDisk(1));
  private final AtomicLong read = new AtomicLong();

  @BeforeEach
  void write() throws IOException {
    disk.createDirectories(DATA);
    Writers writers = new Writers();
    try (Lab lab = Lab.open(disk, DATA, SETTINGS)) {
      lab.orders().appendMarker(writers.end(1, Outcome.COMMIT, TransactionProtocol.V1), 0);
      for (int i = 0; i < 40; i++) {
        Lab.append(lab.orders(), SimClock.START_MS + i, i + ":" + "v".repeat(300_000));
      }
    }
    disk.watch((call, bytes) -> read.addAndGet(call.kind() == DiskCall.Kind.READ ? bytes : 0));
  }

  @Test
  void compaction_reads_each_batch_once_for_its_keys_and_once_to_copy_it() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, SETTINGS)) {
      long size = lab.orders().sizeBytes();
      lab.orders().rollIfNotEmpty();
      read.set(0);
      lab.compact();
      assertThat(read.get()).isBetween(2 * size, 5 * size / 2);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1_000, 16_000, 140_000, 300_000, 1_000_000})
  void the_first_reader_after_a_restart_checks_each_byte_once(int batchBytes) throws IOException {
    Path other = Path.of("/other");
    Map<String, String> settings = Map.of("segment.bytes", "4000000");
    disk.createDirectories(other);
    try (Lab lab = Lab.open(disk, other, settings)) {
      while (lab.orders().sizeBytes() < 6_000_000) {
        Lab.append(lab.orders(), SimClock.START_MS, "v".repeat(batchBytes));
      }
    }
    try (Lab lab = Lab.open(disk, other, settings)) {
      long size = lab.orders().sizeBytes();
      read.set(0);
      assertThat(Lab.entries(lab.orders(), 1 << 20)).hasSize((int) lab.orders().view().end());
      long sent = size;
      long opening = batchBytes; // The check of the sealed segment's indexes reads its last batch.
      assertThat(read.get() - sent).isBetween(size * 9 / 10, size * 103 / 100 + opening);
    }
  }

  @Test
  void a_truncation_reads_only_headers_also_after_a_marker() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, SETTINGS)) {
      read.set(0);
      lab.orders().truncateTo(40);
      assertThat(read.get()).isLessThan(lab.orders().sizeBytes() / 4);
    }
  }
}
