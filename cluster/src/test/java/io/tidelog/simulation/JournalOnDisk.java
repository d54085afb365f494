package io.tidelog.simulation;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.tidelog.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/** The entries in the journal of one data directory, found without any code of the broker. */
final class JournalOnDisk {
  static final List<String> NAMES = List.of("sync-journal.a", "sync-journal.b");
  static final int BLOCK_BYTES = 4096;

  private static final int MAGIC = 0x544C4A31;
  private static final int HEADER_BYTES = 44;

  /** The rounds that a replay needs, by sequence. Empty if there is no valid journal. */
  final NavigableMap<Long, Round> rounds = new TreeMap<>();

  /** The partitions whose earlier entries one of those rounds voids. */
  final List<String> voided = new ArrayList<>();

  private final List<Piece> pieces = new ArrayList<>();

  record Round(Path file, int position, long oldest, ByteBuffer entries) {}

  private record Piece(Path segment, int position, ByteBuffer batches) {}

  static boolean existsIn(Disk disk, Path directory) {
    return NAMES.stream().allMatch(name -> disk.exists(directory.resolve(name)));
  }

  JournalOnDisk(Disk disk, Path directory) throws IOException {
    if (!existsIn(disk, directory)) {
      return;
    }
    for (String name : NAMES) {
      scan(directory.resolve(name), disk.readFirst(directory.resolve(name), Integer.MAX_VALUE));
    }
    if (rounds.isEmpty()) {
      return;
    }
    long oldest = rounds.lastEntry().getValue().oldest;
    long needed = rounds.lastKey() - oldest + 1;
    rounds.headMap(oldest).clear();
    if (rounds.size() < needed) {
      rounds.clear();
    }
    rounds.values().forEach(round -> read(directory, round.entries.duplicate()));
  }

  private void scan(Path file, ByteBuffer bytes) {
    for (int at = 0; at + HEADER_BYTES <= bytes.limit(); at += BLOCK_BYTES) {
      int length = bytes.getInt(at + 8);
      if (bytes.getInt(at) == MAGIC && length >= HEADER_BYTES && length <= bytes.limit() - at) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.slice(at + 8, length - 8));
        if ((int) crc.getValue() == bytes.getInt(at + 4)) {
          ByteBuffer entries = bytes.slice(at + HEADER_BYTES, length - HEADER_BYTES);
          rounds.put(bytes.getLong(at + 20), new Round(file, at, bytes.getLong(at + 28), entries));
        }
      }
    }
  }

  private void read(Path directory, ByteBuffer in) {
    while (in.hasRemaining()) {
      byte[] topic = new byte[Byte.toUnsignedInt(in.get())];
      in.get(topic);
      String partition = new String(topic, US_ASCII) + "-" + in.getInt();
      Path folder = directory.resolve(partition);
      byte[] batches = new byte[in.getInt()];
      if (batches.length == 0) {
        voided.add(partition);
        pieces.removeIf(piece -> piece.segment.startsWith(folder));
      } else {
        in.position(in.position() + 2 * Long.BYTES); // the topic id
        String baseOffset = Long.toString(in.getLong());
        Path segment = folder.resolve("0".repeat(20 - baseOffset.length()) + baseOffset + ".log");
        pieces.add(new Piece(segment, in.getInt(), ByteBuffer.wrap(batches)));
        in.get(batches);
      }
    }
  }

  /** The bytes of a segment together with the entries that continue them. */
  ByteBuffer completed(Path segment, ByteBuffer bytes) {
    ByteBuffer all = bytes;
    for (Piece piece : pieces) {
      if (piece.segment.equals(segment) && piece.position <= all.limit()) {
        int size = piece.batches.limit();
        all =
            ByteBuffer.allocate(Math.max(all.limit(), piece.position + size))
                .put(0, all, 0, all.limit())
                .put(piece.position, piece.batches, 0, size);
      }
    }
    return all;
  }
}
