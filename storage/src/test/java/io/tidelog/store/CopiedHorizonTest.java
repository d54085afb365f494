package io.tidelog.store;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.junit.jupiter.api.Test;

/** A follower can copy a record before its leader compacts, and the tombstone afterwards. */
class CopiedHorizonTest {
  private static final long WRITTEN_MS = START_MS - 5_000;

  @Test
  void a_replica_keeps_a_tombstone_for_the_full_time_after_it_has_removed_the_record()
      throws IOException {
    Map<String, String> configs =
        Map.of("cleanup.policy", "compact", "delete.retention.ms", "1000");
    try (Replica replica = Replica.open(new SimDisk(1), Path.of("/data"), configs)) {
      replica.log.replica().becomeFollower(1);
      replica.log.replica().appendAsFollower(1, batch(0, new byte[1], RecordBatch.NO_TIMESTAMP));
      replica.log.replica().appendAsFollower(1, batch(1, null, START_MS - 1));
      replica.log.rollIfNotEmpty();
      replica.commitAll(1);

      replica.store.compactor().compact(Lab.ORDERS);
      replica.scheduler.runDue();

      RecordBatch first =
          MemoryRecords.readableRecords(Lab.bytesAt(replica.log, 0, 1)).firstBatch();
      assertThat(first.deleteHorizonMs()).hasValue(START_MS + 1000);
      assertThat(first)
          .singleElement()
          .satisfies(
              tombstone -> {
                assertThat(tombstone.offset()).isEqualTo(1);
                assertThat(tombstone.timestamp()).isEqualTo(WRITTEN_MS);
              });
    }
  }

  private static ByteBuffer batch(long offset, byte[] value, long horizonMs) {
    MemoryRecordsBuilder builder =
        new MemoryRecordsBuilder(
            new ByteBufferOutputStream(200),
            RecordBatch.MAGIC_VALUE_V2,
            Compression.NONE,
            TimestampType.CREATE_TIME,
            offset,
            RecordBatch.NO_TIMESTAMP,
            RecordBatch.NO_PRODUCER_ID,
            RecordBatch.NO_PRODUCER_EPOCH,
            RecordBatch.NO_SEQUENCE,
            false,
            false,
            1,
            200,
            horizonMs);
    builder.append(WRITTEN_MS, new byte[1], value);
    return builder.build().buffer();
  }
}
