package io.tidelog.storage.journal;

import static io.tidelog.storage.journal.JournalRound.BLOCK_BYTES;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Fails unless each round begins at a block, is padded to the next, and overwrites no round that
 * the last durable one needs. A simulated disk tears only sectors, so no crash shows all of that.
 */
final class WriteOnce extends AlteredDisk {
  static final String BROKEN = "a write can reach an acknowledged round";

  private record Block(Path file, long number) {}

  private final Map<Block, JournalRound.Header> rounds = new HashMap<>();
  private final Map<Path, JournalRound.Header> unsynced = new HashMap<>();

  /** By data directory. */
  private final Map<Path, JournalRound.Header> durable = new HashMap<>();

  WriteOnce(Disk disk) {
    super(disk);
  }

  @Override
  void write(DiskFile file, ByteBuffer source, long position) throws IOException {
    if (isJournal(file.path())) {
      require(position % BLOCK_BYTES == 0 && source.remaining() % BLOCK_BYTES == 0, position);
      Optional<JournalRound.Header> next =
          JournalRound.parse(source.slice()).map(JournalRound::header);
      if (next.isPresent() && next.get().sequence() == 0) { // A new journal begins.
        rounds.keySet().removeIf(block -> block.file.startsWith(file.path().getParent()));
      }
      for (long at = position; at < position + source.remaining(); at += BLOCK_BYTES) {
        Block block = new Block(file.path(), at / BLOCK_BYTES);
        JournalRound.Header old = rounds.remove(block);
        require(old == null || old.sequence() < durable.get(file.path().getParent()).oldest(), at);
        next.ifPresent(header -> rounds.put(block, header));
      }
      next.ifPresent(header -> unsynced.put(file.path(), header));
    }
    file.write(source, position);
  }

  @Override
  void sync(DiskFile file) throws IOException {
    file.sync();
    if (unsynced.containsKey(file.path())) {
      durable.put(file.path().getParent(), unsynced.remove(file.path()));
    }
  }

  private static void require(boolean holds, long position) {
    if (!holds) {
      throw new AssertionError(BROKEN + " at byte " + position);
    }
  }
}
