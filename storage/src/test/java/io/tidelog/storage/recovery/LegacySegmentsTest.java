package io.tidelog.storage.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.store.Damage;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A log whose first segment holds offsets 0 to 3 in message format 0 or 1. */
class LegacySegmentsTest {
  private static final Path DATA = Path.of("/data");
  private static final Path FOLDER = DATA.resolve("orders-0");
  private static final Path LOG = SegmentFiles.path(FOLDER, 0, SegmentFiles.LOG);
  private static final int MESSAGE_BYTES = 50;

  private final SimDisk disk = new SimDisk(1);
  private final Damage damage = new Damage(disk);

  private void write(int magic) throws IOException {
    try (Lab lab = Lab.open(disk, DATA, Map.of("segment.bytes", "300", "retention.ms", "-1"))) {
      for (int i = 0; i < 10; i++) {
        Lab.append(lab.orders(), SimClock.START_MS + i, "value " + i);
      }
    }
    damage.cut(LOG, 0);
    for (int offset = 0; offset < 4; offset++) {
      damage.append(LOG, message(magic, offset));
    }
    damage.append(
        SegmentFiles.path(FOLDER, 0, SegmentFiles.OFFSET_INDEX),
        ByteBuffer.allocate(8).putInt(2).putInt(2 * MESSAGE_BYTES).array());
    if (magic == 0) {
      disk.delete(SegmentFiles.path(FOLDER, 0, SegmentFiles.TIME_INDEX));
    }
  }

  private static byte[] message(int magic, long offset) {
    ByteBuffer bytes = ByteBuffer.allocate(MESSAGE_BYTES);
    bytes.putLong(offset).putInt(MESSAGE_BYTES - 12).putInt(0).put((byte) magic).put((byte) 0);
    if (magic == 1) {
      bytes.putLong(SimClock.START_MS + offset);
    }
    bytes.putInt(-1).putInt(bytes.remaining() - Integer.BYTES);
    CRC32 crc = new CRC32();
    crc.update(bytes.array(), 16, MESSAGE_BYTES - 16);
    return bytes.putInt(12, (int) crc.getValue()).array();
  }

  private List<Finding> findings() throws IOException {
    return Verifier.verify(disk, DATA, VerifyOptions.batches()).findings();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void valid_messages_and_their_indexes_get_one_note(int magic) throws IOException {
    write(magic);

    assertThat(findings()).extracting(Finding::kind).containsExactly(FindingKind.OLD_FORMAT);
    SegmentScan scan = PartitionDirectory.list(disk, FOLDER).scan(0);
    assertThat(scan.damage()).isEmpty();
    assertThat(scan.runs()).containsExactly(new SegmentScan.Run(0, 4 * MESSAGE_BYTES, 0, 4, true));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void a_corrupt_message_costs_only_its_own_offset(int magic) throws IOException {
    write(magic);
    damage.invert(LOG, 2 * MESSAGE_BYTES - 1);

    assertThat(findings())
        .filteredOn(finding -> finding.kind() != FindingKind.OLD_FORMAT)
        .singleElement()
        .satisfies(finding -> assertThat(finding.kind()).isEqualTo(FindingKind.BATCH_DAMAGED))
        .satisfies(finding -> assertThat(finding.toString()).endsWith("(offset 1)"));
    SegmentScan scan = PartitionDirectory.list(disk, FOLDER).scan(0);
    assertThat(scan.damage())
        .extracting(range -> range.part())
        .containsExactly(new LogPart(MESSAGE_BYTES, 2 * MESSAGE_BYTES, 1, 2));
    assertThat(scan.nextOffset()).isEqualTo(4);
  }
}
