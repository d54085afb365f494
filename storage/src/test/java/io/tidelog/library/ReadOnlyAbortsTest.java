package io.tidelog.library;

import static io.tidelog.library.SimLibrary.DATA;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.store.Writers;
import io.tidelog.testkit.CountingDisk;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Transaction n has one record at offset 2n, and only every fourth one commits. */
class ReadOnlyAbortsTest {
  private static final Path INDEX =
      SegmentFiles.path(DATA.resolve("orders-0"), 0, SegmentFiles.TXN_INDEX);

  /** The large index has 24 pages: five steps of a binary search, and two pages of entries. */
  private static final long PAGE_BYTES = 512 * 34;

  private final SimDisk files = new SimDisk(1);
  private final CountingDisk disk = new CountingDisk(files);

  private Log write(int transactions) throws IOException {
    files.keepNoStacks();
    try (Lab lab = Lab.open(files, DATA, Map.of()).harmed()) {
      PartitionLog log = lab.orders();
      Writers writers = new Writers();
      for (int n = 0; n < transactions; n++) {
        writers.transactional(1, 1, lab.clock.millis()).to(log, 0);
        Outcome outcome = n % 4 == 0 ? Outcome.COMMIT : Outcome.ABORT;
        log.appendMarker(writers.end(1, outcome, TransactionProtocol.V1), 0);
      }
    }
    return LogDirectory.openReadOnly(disk, DATA, Isolation.READ_COMMITTED).log("orders");
  }

  @Test
  void after_the_first_read_of_a_segment_a_read_loads_a_few_pages_of_its_index()
      throws IOException {
    Log log = write(16_000);
    disk.countOnly(INDEX::equals);
    assertThat(log.read(0)).isPresent();
    assertThat(disk.take().readBytes()).isGreaterThan(400_000);

    for (int n = 1; n < 16_000; n += 799) {
      assertThat(log.read(2L * n).isPresent()).as("transaction %d", n).isEqualTo(n % 4 == 0);
      assertThat(disk.take().readBytes()).isBetween(1L, 7 * PAGE_BYTES);
    }
    assertThat(log.readFrom(0).stream().map(LogRecord::offset))
        .containsExactlyElementsOf(LongStream.range(0, 4000).map(n -> 8 * n).boxed().toList());
  }

  @Test
  void an_index_that_changes_after_its_check_exposes_no_aborted_record() throws IOException {
    Log log = write(8);
    assertThat(log.read(2)).isEmpty();

    try (DiskFile index = files.open(INDEX)) {
      index.truncate(0);
    }
    assertThat(log.read(2)).isEmpty();
    files.delete(INDEX);
    assertThat(log.read(2)).isEmpty();
    assertThat(log.read(8)).isPresent();
  }
}
