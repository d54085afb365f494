package io.tidelog.it.cluster;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;

/**
 * Damages the partition directory of a node that is down. Each method spares the offsets from
 * {@code end} on, and describes what it did, if it found anything to damage.
 */
record ReplicaFiles(Path directory) {
  private static final int LENGTH_AT = 8;
  private static final int LENGTH_END = 12;

  /** The base offset and leader epoch before it are not under the CRC. */
  private static final int MAGIC_AT = 16;

  private static final int LAST_OFFSET_DELTA_AT = 23;
  private static final int HEADER_BYTES = 61;

  private record Batch(Path segment, long baseOffset, int position, int size) {}

  Optional<String> flipBit(long end, SplittableRandom random) throws IOException {
    List<Batch> batches = new ArrayList<>();
    for (Path segment : segments()) {
      ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(segment));
      for (int at = 0; at + HEADER_BYTES <= bytes.limit(); ) {
        int size = LENGTH_END + bytes.getInt(at + LENGTH_AT);
        if (size < HEADER_BYTES || size > bytes.limit() - at) {
          break;
        }
        long baseOffset = bytes.getLong(at);
        if (baseOffset < end && baseOffset + bytes.getInt(at + LAST_OFFSET_DELTA_AT) < end) {
          batches.add(new Batch(segment, baseOffset, at, size));
        }
        at += size;
      }
    }
    if (batches.isEmpty()) {
      return Optional.empty();
    }
    Batch batch = batches.get(random.nextInt(batches.size()));
    int position = batch.position + random.nextInt(MAGIC_AT, batch.size);
    byte[] bytes = Files.readAllBytes(batch.segment);
    bytes[position] ^= (byte) (1 << random.nextInt(Byte.SIZE));
    Files.write(batch.segment, bytes);
    return Optional.of(
        "flipped a bit in the batch at offset %d, byte %d of %s"
            .formatted(batch.baseOffset, position, batch.segment.getFileName()));
  }

  Optional<String> removeSegment(long end, boolean withIndexes, SplittableRandom random)
      throws IOException {
    List<Path> segments = segments();
    int count = segments.size();
    if (end != Long.MAX_VALUE) {
      count = (int) segments.stream().skip(1).filter(next -> baseOffset(next) <= end).count();
    }
    if (count == 0) {
      return Optional.empty();
    }
    Path segment = segments.get(random.nextInt(count));
    String name = segment.getFileName().toString();
    String prefix = withIndexes ? name.replace(".log", ".") : name;
    for (Path file : files()) {
      if (file.getFileName().toString().startsWith(prefix)) {
        Files.delete(file);
      }
    }
    return Optional.of("removed " + prefix + "*");
  }

  Optional<String> removeDirectory() throws IOException {
    Utils.delete(directory.toFile());
    return Optional.of("removed the partition directory");
  }

  private static long baseOffset(Path segment) {
    return Long.parseLong(segment.getFileName().toString().replace(".log", ""));
  }

  private List<Path> segments() throws IOException {
    return files().stream().filter(file -> file.toString().endsWith(".log")).toList();
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }
}
