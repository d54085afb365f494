package io.tidelog.bench.load;

import io.tidelog.bench.wire.Payload;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A client that gives a broker heavy work. Each of its requests covers all of its partitions. */
public enum Neighbour {
  /** Uncompressed batches of 0.8 MB. */
  PLAIN(1, 5),
  /** gzip batches that decompress to 1.9 MB. */
  GZIP1M(1, 5),
  /** The batches of {@link #PLAIN}, for a topic that recompresses them with gzip. */
  REPACK(1, 5),
  /** A few kilobytes of zstd per request that decompress to 1 GB. */
  ZSTD_SPARSE(5, 1),
  /** One record per partition, for a topic with flush.messages=1. */
  FLUSH1(200, 5),
  /** Reads the batches of {@link #PLAIN} from files that are not in the page cache. */
  COLD(50, 1);

  static final int RECORDS_PER_BATCH = 1000;

  private static final int VALUE_BYTES = 800;

  final int partitions;

  /** Requests in flight. */
  final int depth;

  Neighbour(int partitions, int depth) {
    this.partitions = partitions;
    this.depth = depth;
  }

  /** The case with this name on the command line. */
  public static Optional<Neighbour> named(String name) {
    return Arrays.stream(values()).filter(each -> each.toString().equals(name)).findFirst();
  }

  Map<String, String> topicConfigs() {
    return switch (this) {
      case REPACK -> Map.of("compression.type", "gzip");
      case FLUSH1 -> Map.of("flush.messages", "1");
      default -> Map.of();
    };
  }

  MemoryRecords batch() {
    return switch (this) {
      case PLAIN, REPACK, COLD ->
          new Payload(RECORDS_PER_BATCH, VALUE_BYTES, Compression.NONE).batch();
      case GZIP1M -> new Payload(2400, VALUE_BYTES, Compression.gzip().build()).generatedBatch();
      case FLUSH1 -> new Payload(1, 1, Compression.NONE).batch();
      case ZSTD_SPARSE -> {
        SimpleRecord[] zeros = new SimpleRecord[200];
        Arrays.fill(zeros, new SimpleRecord(System.currentTimeMillis(), new byte[1_000_000]));
        yield MemoryRecords.withRecords(Compression.zstd().build(), zeros);
      }
    };
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
