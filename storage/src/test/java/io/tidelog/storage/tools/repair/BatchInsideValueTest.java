package io.tidelog.storage.tools.repair;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.recovery.SegmentScan;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.segment.SegmentInspector;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.tools.explain.ByteExplanation;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A record's value may be a valid batch. No reader takes it for a part of the log. */
class BatchInsideValueTest {
  private static final Path DATA = Path.of("/data");
  private static final Path FOLDER = DATA.resolve(Lab.ORDERS.folderName());
  private static final Path LOG = SegmentFiles.path(FOLDER, 0, SegmentFiles.LOG);
  private static final int IN_A_RECORD = RecordBatch.HEADER_BYTES + 8;

  private final SimDisk disk = new SimDisk(1);

  /** The bytes of the outer batch, which has offsets 1 to 3. */
  private int from;

  private int to;

  private void write(byte innerFormat, boolean isLast) throws IOException {
    ByteBuffer inner =
        MemoryRecords.withRecords(innerFormat, 2, Compression.NONE, record(ByteBuffer.allocate(5)))
            .buffer();
    ByteBuffer other = ByteBuffer.wrap(new byte[] {1, 2, 3, 4, 5});
    ByteBuffer outer =
        MemoryRecords.withRecords(Compression.NONE, record(other), record(inner), record(other))
            .buffer();
    try (Lab lab = Lab.open(disk, DATA, Map.of())) {
      Lab.append(lab.orders(), START_MS, "a");
      from = (int) lab.orders().sizeBytes();
      lab.orders().append(outer, 0, AppendSource.CLIENT);
      to = (int) lab.orders().sizeBytes();
      if (!isLast) {
        Lab.append(lab.orders(), START_MS, "c");
      }
    }
  }

  private static SimpleRecord record(ByteBuffer value) {
    return new SimpleRecord(START_MS, null, value);
  }

  private void flip(int position, int bit) throws IOException {
    try (DiskFile file = disk.open(LOG)) {
      ByteBuffer one = ByteBuffer.allocate(1);
      file.read(one, position);
      file.write(one.put(0, (byte) (one.get(0) ^ (1 << bit))).flip(), position);
    }
  }

  private void requireOneRange(String what) throws IOException {
    assertThat(SegmentScan.read(disk, FOLDER, 0, LogPart.OPEN).damage())
        .as("the broker, %s", what)
        .extracting(DamagedStretch::part)
        .singleElement()
        .matches(part -> part.from() == from && part.to() == to);
    try (DiskFile file = disk.openReadOnly(LOG)) {
      LogPart whole = new LogPart(0, (int) file.sizeBytes(), 0, LogPart.OPEN);
      assertThat(new SegmentInspector(file, whole, null).at(from).end()).as(what).isEqualTo(to);
    }
    assertThat(Verifier.verify(disk, DATA, VerifyOptions.batches().withThreads(1)).findings())
        .as("verify, %s", what)
        .filteredOn(finding -> finding.file().equals(LOG))
        .isNotEmpty()
        .noneMatch(finding -> from < finding.position() && finding.position() < to);
    assertThat(ByteExplanation.of(disk, LOG, (from + to) / 2 + 20).damage()).as(what).isPresent();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_flipped_bit_costs_the_outer_batch_for_every_reader(boolean isLast) throws IOException {
    write(RecordBatch.MAGIC, isLast);
    int length = RecordBatch.BATCH_LENGTH_AT;
    for (int at : new int[] {length, length + 3, RecordBatch.MAGIC_AT, IN_A_RECORD}) {
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        flip(from + at, bit);
        requireOneRange("bit %d of byte %d".formatted(bit, at));
        flip(from + at, bit);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"2,false", "2,true", "1,false"})
  void repair_removes_the_outer_batch(byte innerFormat, boolean isLast) throws IOException {
    write(innerFormat, isLast);
    flip(from + IN_A_RECORD, 0);
    requireOneRange("a record");

    Repair.Plan left = SmallDirectory.repair(disk).apply(Path.of("/quarantine"), step -> {});

    assertThat(left.isSound()).as("%s", left).isTrue();
    try (Lab lab = Lab.open(disk, DATA, Map.of()).harmed()) {
      assertThat(lab.orders().sizeBytes()).isEqualTo(isLast ? from : 2L * from);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 10})
  void a_torn_outer_batch_ends_the_log(int missingBytes) throws IOException {
    write(RecordBatch.MAGIC, true);
    to -= missingBytes;
    try (DiskFile file = disk.open(LOG)) {
      file.truncate(to);
    }

    requireOneRange("torn");
  }
}
