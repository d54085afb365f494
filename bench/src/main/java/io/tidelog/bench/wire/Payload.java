package io.tidelog.bench.wire;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Batches to produce, the same ones in every run. The values of a compressed batch are consecutive
 * pieces of {@link RealText}, since a codec's speed depends on the data. Other values are
 * generated.
 *
 * @param records how many records a batch has
 * @param valueBytes bytes of each value
 * @param compression of the batch
 */
public record Payload(int records, int valueBytes, Compression compression) {
  private static final String ALPHABET =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

  /** One record. */
  public static final Payload ONE_KIB = plain(1, 1024);

  /** 16 records, 16 KiB. */
  public static final Payload KIB_16 = plain(16, 1012);

  /** 1,000 records, 1 MiB less what the largest batch must leave for its header. */
  public static final Payload MIB_1 = plain(1000, 1036);

  private static Payload plain(int records, int valueBytes) {
    return new Payload(records, valueBytes, Compression.NONE);
  }

  /** 64 KiB of records, compressed. */
  public static Payload packed(Compression compression) {
    return new Payload(64, 1024, compression);
  }

  /** 600 records of 100 bytes. */
  public static Payload small(Compression compression) {
    return new Payload(600, 100, compression);
  }

  /** The values of a batch, for a client that builds its own batches. */
  public List<byte[]> values() {
    return values(text());
  }

  /** A batch without a producer id. */
  public MemoryRecords batch() {
    return batch(RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH);
  }

  /** The same with generated values, for a compressed batch that is larger than the real text. */
  public MemoryRecords generatedBatch() {
    return batch(RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, null);
  }

  /** A batch of an idempotent producer; its first sequence number is 0. */
  public MemoryRecords batch(long producerId, short epoch) {
    return batch(producerId, epoch, text());
  }

  /** Null for generated values. */
  private byte[] text() {
    return compression.type() == CompressionType.NONE ? null : RealText.first(records * valueBytes);
  }

  private List<byte[]> values(byte[] text) {
    Random random = new Random(1);
    List<byte[]> values = new ArrayList<>();
    for (int start = 0; values.size() < records; start += valueBytes) {
      values.add(
          text == null ? value(random) : Arrays.copyOfRange(text, start, start + valueBytes));
    }
    return values;
  }

  private MemoryRecords batch(long producerId, short epoch, byte[] text) {
    long nowMs = System.currentTimeMillis();
    SimpleRecord[] values =
        values(text).stream()
            .map(value -> new SimpleRecord(nowMs, value))
            .toArray(SimpleRecord[]::new);
    return producerId == RecordBatch.NO_PRODUCER_ID
        ? MemoryRecords.withRecords(compression, values)
        : MemoryRecords.withIdempotentRecords(compression, producerId, epoch, 0, values);
  }

  /** A generated value: half random letters and digits, half a repeated phrase. */
  public byte[] value(Random random) {
    ByteBuffer value = ByteBuffer.allocate(valueBytes);
    while (value.position() < valueBytes / 2) {
      value.put((byte) ALPHABET.charAt(random.nextInt(ALPHABET.length())));
    }
    byte[] filler = "the same again, ".getBytes(StandardCharsets.US_ASCII);
    while (value.hasRemaining()) {
      value.put(filler, 0, Math.min(filler.length, value.remaining()));
    }
    return value.array();
  }
}
