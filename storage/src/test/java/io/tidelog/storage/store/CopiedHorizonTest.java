package io.tidelog.storage.store;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.replica.LogReplica;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.junit.jupiter.api.Test;

/** A follower can copy a record before its leader compacts, and the tombstone afterwards. */
class CopiedHorizonTest {
  private static final long WRITTEN_MS = START_MS - 5_000;
  private static final Map<String, String> CONFIGS =
      Map.of("cleanup.policy", "compact", "delete.retention.ms", "1000");

  @Test
  void a_replica_keeps_a_tombstone_for_the_full_time_after_it_has_removed_the_record()
      throws IOException {
    try (Replica replica = Replica.open(new SimDisk(1), Path.of("/data"), CONFIGS)) {
      LogReplica.of(replica.log).becomeFollower(1);
      LogReplica.of(replica.log)
          .appendAsFollower(1, batch(0, new byte[1], RecordBatch.NO_TIMESTAMP));
      LogReplica.of(replica.log).appendAsFollower(1, batch(1, null, START_MS - 1));
      replica.log.rollIfNotEmpty();
      replica.commitAll(1);

      replica.store.compactor().compact(Lab.ORDERS);
      replica.scheduler.runDue();

      RecordBatch first =
          MemoryRecords.readableRecords(Lab.bytesAt(replica.log, 0, 1)).firstBatch();
      assertThat(first.deleteHorizonMs()).hasValue(START_MS + 1000);
      assertThat(first)
          .singleElement()
          .satisfies(tombstone -> {
            assertThat(tombstone.offset()).isEqualTo(1);
            assertThat(tombstone.timestamp()).isEqualTo(WRITTEN_MS);
          });
    }
  }

  @Test
  void the_same_holds_for_the_marker_of_aborted_records() throws IOException {
    try (Replica replica = Replica.open(new SimDisk(1), Path.of("/data"), CONFIGS)) {
      LogReplica.of(replica.log).becomeFollower(1);
      MemoryRecordsBuilder aborted = builder(0, 7, false, RecordBatch.NO_TIMESTAMP);
      aborted.append(WRITTEN_MS, new byte[1], new byte[1]);
      LogReplica.of(replica.log).appendAsFollower(1, aborted.build().buffer());
      MemoryRecordsBuilder marker = builder(1, 7, true, START_MS - 1);
      marker.appendEndTxnMarker(WRITTEN_MS, new EndTransactionMarker(ControlRecordType.ABORT, 0));
      LogReplica.of(replica.log).appendAsFollower(1, marker.build().buffer());
      replica.log.rollIfNotEmpty();
      replica.commitAll(1);

      replica.store.compactor().compact(Lab.ORDERS);
      replica.scheduler.runDue();

      RecordBatch kept = MemoryRecords.readableRecords(Lab.bytesAt(replica.log, 1, 1)).firstBatch();
      assertThat(kept.deleteHorizonMs()).hasValue(START_MS + 1000);
    }
  }

  private static ByteBuffer batch(long offset, byte[] value, long horizonMs) {
    MemoryRecordsBuilder builder = builder(offset, RecordBatch.NO_PRODUCER_ID, false, horizonMs);
    builder.append(WRITTEN_MS, new byte[1], value);
    return builder.build().buffer();
  }

  private static MemoryRecordsBuilder builder(
      long offset, long producerId, boolean isMarker, long horizonMs) {
    boolean isTransactional = producerId >= 0;
    return new MemoryRecordsBuilder(
        new ByteBufferOutputStream(200),
        RecordBatch.MAGIC_VALUE_V2,
        Compression.NONE,
        TimestampType.CREATE_TIME,
        offset,
        RecordBatch.NO_TIMESTAMP,
        producerId,
        isTransactional ? 0 : RecordBatch.NO_PRODUCER_EPOCH,
        isTransactional && !isMarker ? 0 : RecordBatch.NO_SEQUENCE,
        isTransactional,
        isMarker,
        1,
        200,
        horizonMs);
  }
}
