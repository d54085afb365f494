package io.tidelog.storage.tools.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.Compression;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Repair never takes valid messages of format 0 or 1 for corruption. */
class OldFormatRepairTest {
  private static final Path PARTITION = SmallDirectory.DATA.resolve("orders-0");

  private final SimDisk disk = new SimDisk(1, new SimClock());
  private final List<RepairStep> steps = new ArrayList<>();

  @BeforeEach
  void createPartition() throws IOException {
    disk.createDirectories(PARTITION);
    new PartitionMetadata(disk, PARTITION).write(Lab.ORDERS_ID);
    write(SmallDirectory.DATA.resolve("cleaner-offset-checkpoint"), ascii("0\n0\n"));
  }

  @AfterEach
  void close() throws IOException {
    disk.close();
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private static byte[] oldMessages(int magic, long from, long to) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (long offset = from; offset < to; offset++) {
      ByteBuffer body = ByteBuffer.allocate(32).put((byte) magic).put((byte) 0);
      if (magic == 1) {
        body.putLong(SimClock.START_MS + offset);
      }
      body.putInt(-1).putInt(5).put(ascii("value")).flip();
      CRC32 crc = new CRC32();
      crc.update(body.duplicate());
      ByteBuffer message = ByteBuffer.allocate(16 + body.limit());
      message.putLong(offset).putInt(4 + body.limit()).putInt((int) crc.getValue()).put(body);
      out.writeBytes(message.array());
    }
    return out.toByteArray();
  }

  private static byte[] batches(long from, long to) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (long offset = from; offset < to; offset++) {
      ByteBuffer source = Lab.batch(Compression.NONE, SimClock.START_MS, "k:new");
      ByteBuffer batch = ByteBuffer.allocate(source.remaining()).put(source);
      batch.putLong(RecordBatch.BASE_OFFSET_AT, offset);
      out.writeBytes(batch.putInt(RecordBatch.PARTITION_LEADER_EPOCH_AT, 0).array());
    }
    return out.toByteArray();
  }

  private static byte[] torn(long offset) {
    byte[] batch = batches(offset, offset + 1);
    return Arrays.copyOf(batch, batch.length - 3);
  }

  private static byte[] join(byte[]... parts) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Arrays.stream(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }

  private static Path segment(long baseOffset) {
    return SegmentFiles.path(PARTITION, baseOffset, SegmentFiles.LOG);
  }

  private void write(Path file, byte[] bytes) throws IOException {
    try (DiskFile created = disk.create(file)) {
      created.write(ByteBuffer.wrap(bytes), 0);
    }
  }

  private Repair.Plan apply() throws IOException {
    return SmallDirectory.repair(disk).apply(SmallDirectory.QUARANTINE, steps::add);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void a_torn_tail_is_truncated_and_older_segments_stay(int magic) throws IOException {
    write(segment(0), oldMessages(magic, 0, 50));
    write(segment(50), oldMessages(magic, 50, 100));
    write(segment(100), join(batches(100, 103), torn(103)));

    assertThat(apply().isSound()).isTrue();

    assertThat(steps).extracting(RepairStep::kind).containsExactly(RepairStep.Kind.CUT_TAIL);
    assertThat(SmallDirectory.bytes(disk, segment(0))).isEqualTo(oldMessages(magic, 0, 50));
    assertThat(SmallDirectory.bytes(disk, segment(50))).isEqualTo(oldMessages(magic, 50, 100));
    assertThat(SmallDirectory.bytes(disk, segment(100))).isEqualTo(batches(100, 103));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void a_segment_that_changes_format_loses_only_its_torn_tail(int newBatches) throws IOException {
    byte[] valid = join(oldMessages(1, 0, 50), batches(50, 50L + newBatches));
    write(segment(0), join(valid, torn(50L + newBatches)));

    assertThat(apply().isSound()).isTrue();

    assertThat(SmallDirectory.bytes(disk, segment(0))).isEqualTo(valid);
    assertThat(steps).flatExtracting(RepairStep::lost).isEmpty();
  }

  @Test
  void a_missing_segment_does_not_make_old_messages_count_as_lost() throws IOException {
    write(segment(0), oldMessages(1, 0, 50));
    write(segment(60), batches(60, 62));

    apply();

    assertThat(steps).flatExtracting(RepairStep::lost).containsExactly(new OffsetRange(50, 60));
  }

  @Test
  void valid_old_messages_after_a_corrupt_one_are_not_removed() throws IOException {
    byte[] damaged = oldMessages(1, 0, 50);
    damaged[damaged.length / 2 - 1] ^= 1;
    write(segment(0), damaged);
    write(segment(50), batches(50, 52));

    Repair.Plan left = apply();

    assertThat(left.beyond()).extracting(Finding::kind).contains(FindingKind.BATCH_DAMAGED);
    assertThat(SmallDirectory.bytes(disk, segment(0))).isEqualTo(damaged);
  }
}
