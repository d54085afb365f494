package io.tidelog.storage.journal;

import static io.tidelog.storage.journal.JournalRound.BLOCK_BYTES;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * Writes rounds to the two files of a journal, and syncs each. For one thread at a time.
 *
 * <p>A sync of a file that has grown also commits the file system's own journal. So a file grows by
 * many rounds at once, and later laps overwrite it in place.
 */
@NullMarked
final class JournalWriter implements Closeable {
  private static final int MIN_FILE_BYTES = 64 << 10;
  private static final int MAX_GROWTH_BYTES = 1 << 20;

  /** The files do not grow on a disk with less free space than this, or than a fiftieth. */
  private static final long MIN_FREE_BYTES = 256 << 20;

  private final Disk disk;
  private final Path directory;
  private final long id;
  private final int maxFileBytes;
  private final long minFreeBytes;
  private final DiskFile[] files = new DiskFile[2];
  private final int[] sizes = {BLOCK_BYTES, BLOCK_BYTES};
  private final ByteBuffer round;

  private int file;
  private int position = BLOCK_BYTES;
  private long sequence = 1;

  /** Creates the files. Each takes at most a hundredth of the disk. */
  JournalWriter(JournalFiles names, long id, int maxFileBytes) throws IOException {
    this.disk = names.disk();
    this.directory = names.directory();
    this.id = id;
    long totalBytes = disk.totalBytes(directory);
    this.maxFileBytes =
        Math.clamp(totalBytes / 100, MIN_FILE_BYTES, Math.max(MIN_FILE_BYTES, maxFileBytes));
    this.minFreeBytes = Math.min(MIN_FREE_BYTES, totalBytes / 50);
    int roundBytes = Math.clamp(this.maxFileBytes / 4, BLOCK_BYTES, JournalRound.MAX_BYTES);
    this.round = ByteBuffer.allocateDirect(JournalRound.padded(roundBytes));
    names.create(id);
    try {
      for (int i = 0; i < files.length; i++) {
        files[i] = disk.open(names.path(i));
        files[i].syncOnlyData();
      }
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /** The sequence of the next round. */
  long sequence() {
    return sequence;
  }

  /** How far the current lap has come in its file. */
  int position() {
    return position;
  }

  int maxRoundBytes() {
    return round.capacity();
  }

  /** Whether the current file can take another round. */
  boolean hasRoom() throws IOException {
    return !isFull() && (position < sizes[file] || disk.usableBytes(directory) > minFreeBytes);
  }

  /** Whether another round could exceed the limit of the current file. */
  boolean isFull() {
    return position + round.capacity() > maxFileBytes;
  }

  /** Continues at the start of the other file. */
  void turn() {
    file = 1 - file;
    position = BLOCK_BYTES;
  }

  /** Begins a round, and returns the buffer for its entries. */
  ByteBuffer begin() {
    JournalRound.begin(round);
    return round;
  }

  /**
   * Makes the round durable. After a failure, nothing may be written again.
   *
   * @param oldest the sequence of the first round that a replay needs
   * @param growsAhead whether more rounds are expected, and {@link #hasRoom} has allowed them
   */
  void write(long oldest, boolean growsAhead) throws IOException {
    JournalRound.finish(round, new JournalRound.Header(id, sequence, oldest, sizes[0], sizes[1]));
    int end = position + round.remaining();
    files[file].write(round, position);
    int size = Math.max(sizes[file], end);
    if (end > sizes[file] && growsAhead) {
      ByteBuffer zeros = ByteBuffer.allocate(Math.clamp(maxFileBytes - end, 0, growthAt(end)));
      size += zeros.capacity();
      files[file].write(zeros, end);
    }
    files[file].sync();
    sizes[file] = size;
    position = end;
    sequence++;
  }

  private static int growthAt(int sizeBytes) {
    return Math.min(MAX_GROWTH_BYTES, 4 * Math.min(sizeBytes, MAX_GROWTH_BYTES));
  }

  @Override
  public void close() throws IOException {
    try (DiskFile _ = files[0];
        DiskFile _ = files[1]) {
      // Closes both.
    }
  }
}
