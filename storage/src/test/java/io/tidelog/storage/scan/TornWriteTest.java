package io.tidelog.storage.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.DiskFile;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** On a batch whose first record holds whole sectors of zeros. */
class TornWriteTest {
  private static final Path LOG = Path.of("/log");

  private final SimDisk disk = new SimDisk(1);

  private static byte[] batch() {
    ByteBuffer batch =
        MemoryRecords.withRecords(
                5L,
                Compression.NONE,
                new SimpleRecord(1, new byte[1100]),
                new SimpleRecord(1, new byte[] {1}))
            .buffer();
    byte[] bytes = new byte[batch.remaining()];
    batch.get(bytes);
    return bytes;
  }

  private LogPart written(byte[] batch, int position) throws IOException {
    try (DiskFile log = disk.exists(LOG) ? disk.open(LOG) : disk.create(LOG)) {
      log.truncate(0);
      log.write(ByteBuffer.wrap(batch), position);
    }
    return new LogPart(position, position + batch.length, 5, LogPart.OPEN);
  }

  @Test
  void no_flipped_bit_is_taken_for_a_torn_write_or_hides_where_the_batch_ends() throws IOException {
    for (int bit = 0; bit < batch().length * Byte.SIZE; bit++) {
      byte[] batch = batch();
      batch[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
      LogPart part = written(batch, 1537 - batch.length); // one zero in the last sector
      assertThat(TornWrite.mayExplain(disk, LOG, part)).as("bit %d", bit).isFalse();
      assertThat(TornWrite.endOffset(disk, LOG, part)).as("bit %d", bit).isEqualTo(7);
    }
  }

  @Test
  void an_overwritten_header_neither_frees_offsets_nor_takes_billions() throws IOException {
    for (int value : new int[] {0x7f, 0xff}) {
      byte[] batch = batch();
      Arrays.fill(batch, 23, 61, (byte) value);
      assertThat(TornWrite.endOffset(disk, LOG, written(batch, 0))).isEqualTo(5 + batch.length);
    }
    byte[] batch = batch();
    Arrays.fill(batch, 0, 16, (byte) 0x55);
    assertThat(TornWrite.endOffset(disk, LOG, written(batch, 0))).isEqualTo(7);
  }

  @Test
  void a_compressed_batch_keeps_more_offsets_than_it_has_bytes() throws IOException {
    SimpleRecord[] records = new SimpleRecord[5000];
    Arrays.fill(records, new SimpleRecord(1, new byte[] {1}));
    ByteBuffer packed = MemoryRecords.withRecords(5L, Compression.zstd().build(), records).buffer();
    byte[] batch = new byte[packed.remaining()];
    packed.get(batch);
    Arrays.fill(batch, 57, 65, (byte) 0x55);
    assertThat(batch).hasSizeLessThan(5000);
    assertThat(TornWrite.endOffset(disk, LOG, written(batch, 0))).isEqualTo(5005);
  }

  @Test
  void each_lost_sector_is_though_it_held_a_single_bit() throws IOException {
    for (int position = 0; position < 512; position++) {
      for (int from = -position; from < batch().length; from += 512) {
        byte[] batch = batch();
        Arrays.fill(batch, Math.max(0, from), Math.min(batch.length, from + 512), (byte) 0);
        if (!Arrays.equals(batch, batch())) {
          assertThat(TornWrite.mayExplain(disk, LOG, written(batch, position)))
              .as("at %d, from byte %d", position, from)
              .isTrue();
        }
      }
    }
  }
}
