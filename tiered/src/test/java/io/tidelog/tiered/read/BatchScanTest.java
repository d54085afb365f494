package io.tidelog.tiered.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.scan.CorruptLogException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The CRC does not cover a batch's base offset, so only its neighbours show that it is corrupt. */
class BatchScanTest {
  private static final int BATCHES = 5;
  private static final long START = 100;

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 7})
  void a_read_from_any_index_entry_returns_the_original_batches_or_an_error(int records)
      throws IOException {
    ByteBuffer log = ByteBuffer.allocate(1 << 12);
    for (long i = 0; i < BATCHES; i++) {
      SimpleRecord[] batch = new SimpleRecord[records];
      Arrays.fill(batch, new SimpleRecord(i, new byte[1]));
      log.put(MemoryRecords.withRecords(START + i * records, Compression.NONE, batch).buffer());
    }
    int batchBytes = log.flip().limit() / BATCHES;
    var id = RemoteLogSegmentId.generateNew(new TopicIdPartition(new Uuid(1, 2), 0, "t"));
    var segment =
        new RemoteLogSegmentMetadata(
            id,
            START,
            START + (long) BATCHES * records - 1,
            0,
            1,
            0,
            log.limit(),
            Map.of(0, START));
    for (int corrupt = 0; corrupt < BATCHES; corrupt++) {
      for (int shift = -20; shift <= 20; shift++) {
        byte[] stored = log.array().clone();
        ByteBuffer.wrap(stored)
            .putLong(corrupt * batchBytes, log.getLong(corrupt * batchBytes) + shift);
        BatchScan.Source source =
            (any, target, at) -> target.put(stored, (int) at, target.remaining());
        for (int record = 0; record < BATCHES * records; record++) {
          int wanted = record / records;
          // An index entry has the last offset of its batch, and the reader takes one below the
          // offset.
          for (long indexed = 0; indexed < Math.max(1, wanted); indexed++) {
            String what =
                "batch %d shifted by %d, record %d from batch %d"
                    .formatted(corrupt, shift, record, indexed);
            try {
              ByteBuffer read =
                  new BatchScan(
                          segment,
                          source,
                          (any, at, batch) -> batch.lastOffset(),
                          indexed * batchBytes,
                          START)
                      .read(START + record, Long.MAX_VALUE, log.limit(), true)
                      .bytes();
              assertThat(read)
                  .as(what)
                  .isEqualTo(
                      log.slice(wanted * batchBytes, Math.max(batchBytes, read.remaining())));
            } catch (CorruptLogException reported) {
              assertThat(shift != 0 && corrupt == wanted).as(what).isTrue();
            }
          }
        }
      }
    }
  }
}
