package io.tidelog.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.store.CommittedReader;
import io.tidelog.storage.store.Damage;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.store.Meanwhile;
import io.tidelog.storage.store.WatchedDisk;
import io.tidelog.storage.store.Writers;
import io.tidelog.storage.txn.ProducerSearch;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.ScanGuard;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Producers continue while a segment is scanned. */
class ScansBlockNobodyTest {
  private static final Path DATA = Path.of("/data");

  private final SimDisk disk = new SimDisk(1);
  private final Writers writers = new Writers();

  @BeforeEach
  void write() throws IOException {
    disk.createDirectories(DATA);
    try (Lab lab = Lab.open(disk, DATA, Map.of())) {
      for (int i = 0; i < 100; i++) {
        abortOne(lab.orders());
        Lab.append(lab.orders(), SimClock.START_MS + i, "v".repeat(3_000));
      }
    }
  }

  private void abortOne(PartitionLog log) throws IOException {
    writers.transactional(7, 1, SimClock.START_MS).to(log, 0);
    log.appendMarker(writers.end(7, Outcome.ABORT, TransactionProtocol.V1), 0);
  }

  @ParameterizedTest
  @ValueSource(strings = {".index", ".timeindex", ".txnindex"})
  void an_index_of_the_active_segment_is_rebuilt_with_what_is_appended_meanwhile(String suffix)
      throws Exception {
    Path index = SegmentFiles.path(DATA.resolve("orders-0"), 0, suffix);
    new Damage(disk).invert(index, suffix.equals(".timeindex") ? 11 : 7);
    WatchedDisk watched = new WatchedDisk(disk);
    try (Lab lab = Lab.open(watched, DATA, Map.of())) {
      PartitionLog log = lab.orders();
      assertThat(lab.events).isEmpty();
      Meanwhile producer = new Meanwhile();
      watched.watch((call, bytes) -> {
        if (call.kind() == DiskCall.Kind.READ && bytes == 256 << 10 && !producer.isStarted()) {
          producer.start(() -> abortOne(log), () -> false);
        }
      });
      for (int i = 0; i < 10; i++) {
        log.offsetAtTime(SimClock.START_MS + i, ReadUpTo.LOG_END);
        log.read(i, 1, ReadUpTo.LAST_STABLE_OFFSET).release();
      }
      producer.join();

      assertThat(CommittedReader.all(log)).hasSize(100);
      assertThat(log.view().end()).isEqualTo(302);
      assertThat(lab.events).singleElement().asString().contains(index.toString(), "rebuilt");
    }
  }

  @Test
  void a_search_that_meets_a_wrong_entry_keeps_no_append_waiting() throws Exception {
    Path index = SegmentFiles.path(DATA.resolve("orders-0"), 0, SegmentFiles.TIME_INDEX);
    new Damage(disk).invert(index, 11);
    WatchedDisk watched = new WatchedDisk(disk);
    try (Lab lab = Lab.open(watched, DATA, Map.of())) {
      PartitionLog log = lab.orders();
      Segment active = log.view().active();
      AtomicInteger blockingReads = new AtomicInteger();
      watched.watch((call, bytes) -> {
        if (call.kind() == DiskCall.Kind.READ
            && call.path().equals(active.path(SegmentFiles.LOG))
            && Thread.holdsLock(active)) {
          blockingReads.incrementAndGet();
        }
      });

      for (int i = 1; i < 10; i++) {
        assertThat(log.offsetAtTime(SimClock.START_MS + i, ReadUpTo.LOG_END).offset())
            .isEqualTo(3 * i + 2);
      }

      assertThat(lab.events).singleElement().asString().contains(index.toString(), "rebuilt");
      assertThat(blockingReads).hasValue(0);
    }
  }

  @Test
  void the_guard_finds_a_scan_under_the_lock() throws IOException {
    try (Lab lab = Lab.open(disk, DATA, Map.of()).harmed()) {
      PartitionLog log = lab.orders();
      assertThatThrownBy(() ->
              log.state().exclusively(() -> ProducerSearch.before(log.view(), 7, 100, 1, 1_000)))
          .hasMessageContaining("under an append lock");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"tidelog-loop-1", "tidelog-metadata", "tidelog-node-2-fetcher-0"})
  void the_guard_finds_a_scan_on_a_shared_thread(String name) throws InterruptedException {
    ScanGuard guard = new ScanGuard();
    Thread thread = new Thread(() -> guard.beforeScan(DATA), name);
    thread.start();
    thread.join();
    assertThatThrownBy(guard::requireNoViolation).hasMessageContaining(name);
  }
}
