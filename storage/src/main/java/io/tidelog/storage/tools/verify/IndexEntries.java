package io.tidelog.storage.tools.verify;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.segment.IndexWalk;
import java.io.IOException;
import java.nio.file.Path;

/**
 * A cursor over the entries of an index. An invalid entry is reported and ends the iteration,
 * because what follows is meaningless and may be arbitrarily large.
 */
final class IndexEntries {
  static final int OFFSET_ENTRY_BYTES = 8;
  static final int TIME_ENTRY_BYTES = 12;

  private final IndexWalk walk;
  private final Path path;
  private final int entryBytes;
  private final FindingKind kind;
  private final FindingList findings;
  private boolean hasEntry;
  private int count;
  private boolean isCutShort;

  private IndexEntries(IndexWalk walk, Path path, FindingKind kind, FindingList findings) {
    this.walk = walk;
    this.path = path;
    this.entryBytes = kind == FindingKind.INDEX_WRONG ? OFFSET_ENTRY_BYTES : TIME_ENTRY_BYTES;
    this.kind = kind;
    this.findings = findings;
  }

  /** Opens the entries of an offset index. */
  static IndexEntries ofOffsets(DiskFile file, long baseOffset, FindingList findings)
      throws IOException {
    IndexWalk walk = IndexWalk.offsets(file, baseOffset);
    return new IndexEntries(walk, file.path(), FindingKind.INDEX_WRONG, findings).begun(file);
  }

  /** Opens the entries of a time index. */
  static IndexEntries ofTimes(DiskFile file, long baseOffset, FindingList findings)
      throws IOException {
    IndexWalk walk = IndexWalk.times(file, baseOffset);
    return new IndexEntries(walk, file.path(), FindingKind.TIME_INDEX_WRONG, findings).begun(file);
  }

  private IndexEntries begun(DiskFile file) throws IOException {
    if (file.sizeBytes() > Integer.MAX_VALUE) {
      isCutShort = true;
      findings.add(tooLarge(kind, file));
    } else {
      advance();
    }
    return this;
  }

  /** A segment is at most 2 GiB, so its index cannot be larger. */
  static Finding tooLarge(FindingKind kind, DiskFile file) throws IOException {
    return Finding.of(
        kind, file.path(), 0, file.sizeBytes() + " bytes", "at most " + Integer.MAX_VALUE);
  }

  /** Moves to the next entry, or ends at an invalid one. */
  void advance() throws IOException {
    try {
      hasEntry = walk.next();
      if (hasEntry) {
        count++;
      } else {
        requireWholeEntries();
      }
    } catch (CorruptLogException unsound) {
      end();
      findings.add(kind, unsound);
    }
  }

  /** Stops the iteration early. */
  void end() {
    hasEntry = false;
    isCutShort = true;
  }

  /** Whether the iteration stopped early, so that more entries may exist. */
  boolean isCutShort() {
    return isCutShort;
  }

  /** Zeros after the last entry are unused space, whose size must also be whole entries. */
  private void requireWholeEntries() {
    long cut = walk.unusedBytes() % entryBytes;
    if (cut != 0) {
      findings.add(
          Finding.of(
              kind,
              path,
              walk.position(),
              (walk.position() + walk.unusedBytes()) + " bytes",
              "a multiple of " + entryBytes));
    }
  }

  boolean hasEntry() {
    return hasEntry;
  }

  /** The number of entries so far. */
  int count() {
    return count;
  }

  Path path() {
    return path;
  }

  int entryBytes() {
    return entryBytes;
  }

  /** The file position of the current entry, or of the end. */
  long position() {
    return walk.position();
  }

  long index() {
    return walk.position() / entryBytes;
  }

  long offset() {
    return walk.offset();
  }

  int logPosition() {
    return walk.logPosition();
  }

  long timestamp() {
    return walk.timestamp();
  }
}
