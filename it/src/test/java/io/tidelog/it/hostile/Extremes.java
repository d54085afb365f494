package io.tidelog.it.hostile;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Values at the edge of what each type of field can hold. */
final class Extremes {
  static final String PREFIX = Nodes.USER + "-";
  private static final int LONGEST = Short.MAX_VALUE;

  /** Large when compiled, slow to match, or deeply nested. */
  static final List<String> PATTERNS =
      List.of(
          "((a{1000}){1000}){1000}",
          "(((((.{9}){9}){9}){9}){9}){9}",
          "(.{0,1000}){1000}",
          "(.*)*(.*)*(.*)*(.*)*(.*)*y",
          "(.*x){500}y",
          "(?i)[\\x{0}-\\x{10ffff}]".repeat(1_000),
          "\\pL{1000}".repeat(3_000),
          "(".repeat(16_000) + ")".repeat(16_000),
          "(?:".repeat(5_000) + "a" + ")*".repeat(5_000),
          ".?".repeat(16_000),
          "a|".repeat(16_000),
          ".*");

  /** The long ones start with the prefix, so that the user's ACLs allow them. */
  static final List<String> STRINGS =
      List.of(
          "",
          "*",
          "..",
          named("x", 249),
          named("x", 1_000),
          named("x", 30_000),
          named("x", LONGEST),
          named("x", LONGEST),
          named("\u20ac", LONGEST),
          named("\u0001", LONGEST),
          PREFIX + "\r\n\0\033[2J{}%s/../\u202e",
          "x".repeat(LONGEST),
          "User:" + "x".repeat(LONGEST - 5),
          "[".repeat(LONGEST),
          IntStream.range(0, 4_000).mapToObj(i -> i + ":1").collect(Collectors.joining(",")),
          "${file:missing:key}",
          "0",
          "-1",
          "2147483647",
          "9223372036854775807",
          "NaN",
          Nodes.BYSTANDER,
          "__consumer_offsets",
          "__cluster_metadata");

  /** A narrower field takes the low bits. */
  static final List<Long> NUMBERS =
      List.of(
          0L,
          1L,
          2L,
          4L,
          8L,
          16L,
          32L,
          -1L,
          -2L,
          -3L,
          127L,
          128L,
          300L,
          32_767L,
          32_768L,
          1_000_000L,
          (long) Integer.MAX_VALUE,
          (long) Integer.MAX_VALUE,
          (long) Integer.MIN_VALUE,
          Long.MAX_VALUE,
          Long.MIN_VALUE);

  static final List<Double> DOUBLES =
      List.of(0.0, -1.0, Double.MIN_VALUE, Double.MAX_VALUE, Double.NaN, Double.POSITIVE_INFINITY);

  /** With 256 MiB of heap, a request may have a little more than 40,000 elements. */
  static final List<Integer> COUNTS =
      List.of(0, 3, 4, 100, 1_000, 1_000, 10_000, 19_000, 39_000, 200_000);

  private static final Map<Integer, MemoryRecords> BATCHES = new ConcurrentHashMap<>();

  private Extremes() {}

  private static String named(String filler, int bytes) {
    return PREFIX + filler.repeat((bytes - PREFIX.length()) / filler.getBytes(UTF_8).length);
  }

  static <T> T pick(SplittableRandom random, List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  /** Some are valid subscriptions, and some claim to hold huge arrays. */
  static ByteBuffer bytes(SplittableRandom random, int maxBytes) {
    if (random.nextInt(4) == 0) {
      List<String> topics = IntStream.range(0, maxBytes / 16).mapToObj(i -> PREFIX + i).toList();
      return ConsumerProtocol.serializeSubscription(new Subscription(topics));
    }
    byte[] bytes = new byte[pick(random, List.of(0, 6, 30_000, maxBytes / 3, maxBytes))];
    Arrays.fill(bytes, pick(random, List.of((byte) 0, (byte) 0x7f, (byte) 0xff)));
    return ByteBuffer.wrap(bytes);
  }

  /** Valid batches. They are slow to build, so they are kept. */
  static MemoryRecords records(SplittableRandom random) {
    return BATCHES.computeIfAbsent(random.nextInt(8), Extremes::batch);
  }

  private static MemoryRecords batch(int kind) {
    Compression zstd = Compression.zstd().build();
    return switch (kind) {
      case 0 -> MemoryRecords.EMPTY;
      case 1 -> repeated(Compression.NONE, 1, new SimpleRecord(new byte[1_000_000]));
      case 2 -> repeated(zstd, 1, new SimpleRecord(new byte[25 << 20]));
      case 3 -> repeated(zstd, 200, new SimpleRecord(new byte[1 << 20]));
      case 4 -> repeated(Compression.lz4().build(), 100_000, new SimpleRecord(new byte[0]));
      case 5 -> repeated(Compression.NONE, 2, new SimpleRecord(Long.MAX_VALUE, new byte[1]));
      case 6 -> repeated(Compression.snappy().build(), 2, new SimpleRecord(0, new byte[1 << 20]));
      default -> {
        Header[] headers = new Header[500_000];
        Arrays.fill(headers, new RecordHeader("", null));
        yield repeated(zstd, 1, new SimpleRecord(0, new byte[0], new byte[0], headers));
      }
    };
  }

  private static MemoryRecords repeated(Compression codec, int count, SimpleRecord record) {
    return MemoryRecords.withRecords(
        codec, Collections.nCopies(count, record).toArray(SimpleRecord[]::new));
  }
}
