package io.tidelog.backup.write;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.Run;
import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/**
 * Collects the runs of all partitions in one pack at a time, on the heap. A run is stored after the
 * next successful {@link #flush}. For one thread.
 */
final class Packer {
  private static final int PACK_BYTES = 16 << 20;

  private final Archive archive;
  private final Supplier<String> names;
  private final CRC32C crc = new CRC32C();
  private byte[] bytes = new byte[0];
  private int size;
  private String name;

  /** An upload that failed may still arrive, so the next attempt must have the same bytes. */
  private boolean isSealed;

  private Run newest;

  Packer(Archive archive, Supplier<String> names) {
    this.archive = archive;
    this.names = names;
  }

  /** Adds bytes as a run of their own. */
  Run add(ByteBuffer more, long base, long end, long last, int level) throws IOException {
    makeSpace(more.remaining());
    crc.reset();
    return append(more, size, base, end, last, level);
  }

  /** Adds batches to the runs of a log. They extend its last run if nothing has followed that. */
  void extend(List<Run> runs, RecordBatch first, RecordBatch last) throws IOException {
    ByteBuffer more =
        first
            .buffer()
            .slice(first.position(), last.position() + last.sizeBytes() - first.position());
    makeSpace(more.remaining());
    if (!runs.isEmpty() && runs.get(runs.size() - 1).equals(newest)) {
      runs.set(
          runs.size() - 1,
          append(
              more,
              newest.position(),
              newest.base(),
              last.nextOffset(),
              Run.fingerprint(last),
              newest.level()));
    } else {
      runs.add(add(more, first.baseOffset(), last.nextOffset(), Run.fingerprint(last), 0));
    }
  }

  private void makeSpace(int more) throws IOException {
    if (isSealed || size + more > PACK_BYTES) {
      flush();
    }
    if (size == 0) {
      name = names.get();
    }
    if (size + more > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(size + more, Math.min(PACK_BYTES, 2 * bytes.length)));
    }
  }

  private Run append(ByteBuffer more, int position, long base, long end, long last, int level) {
    more.get(more.position(), bytes, size, more.remaining());
    size += more.remaining();
    crc.update(more.duplicate());
    newest = new Run(name, position, size - position, (int) crc.getValue(), base, end, last, level);
    return newest;
  }

  /** Flushes, and frees the buffer, which a single burst would otherwise hold for ever. */
  void finish() throws IOException {
    flush();
    bytes = new byte[0];
  }

  int capacityBytes() {
    return bytes.length;
  }

  void flush() throws IOException {
    if (size > 0) {
      isSealed = true;
      archive.putPack(name, bytes, size);
    }
    isSealed = false;
    size = 0;
    newest = null;
  }
}
