package io.tidelog.storage.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.SoundBatches;
import io.tidelog.storage.scan.TornWrite;
import io.tidelog.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Saves a copy of what recovery truncates, as {@code <base offset>.log.<position>.cut} in the
 * partition directory. A torn last batch needs no copy, so ordinary crash recovery leaves none.
 */
final class CutCopy {
  private static final String SUFFIX = ".cut";
  private static final int PIECE_BYTES = 1 << 16;

  private final Disk disk;

  CutCopy(Disk disk) {
    this.disk = disk;
  }

  /** The clause that a log line ends with to name the copies; empty if there are none. */
  static String describe(List<Path> copies) {
    return copies.isEmpty() ? "" : "; the removed data is kept in " + copies;
  }

  /** Copies the bytes after a position, if there are any. */
  List<Path> ofRest(Segment segment, int from) throws IOException {
    return from < segment.sizeBytes()
        ? List.of(of(segment.path(SegmentFiles.LOG), from))
        : List.of();
  }

  /** Like {@link #ofRest}, but makes no copy of a torn append. */
  List<Path> unlessTornAppend(Segment segment, int from) throws IOException {
    return isTornAppend(segment, from) ? List.of() : ofRest(segment, from);
  }

  /** Copies the bytes of a segment file from a position on, whatever its suffix. */
  Path of(Path file, int from) throws IOException {
    try (DiskFile log = disk.openReadOnly(file)) {
      return copy(log, from);
    }
  }

  /**
   * Whether the bytes from a position on look like a torn last append: zeros, or the beginning of a
   * batch. A complete batch with only a wrong length does not count.
   */
  private boolean isTornAppend(Segment segment, int from) throws IOException {
    try (DiskFile log = disk.openReadOnly(segment.path(SegmentFiles.LOG))) {
      return TornWrite.endsEarly(log, from) || isZeroFrom(log, from);
    }
  }

  private static boolean isZeroFrom(DiskFile log, int from) throws IOException {
    ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
    for (int at = from; log.read(piece.clear(), at) > 0; at += piece.limit()) {
      piece.flip();
      for (int i = 0; i < piece.limit(); i++) {
        if (piece.get(i) != 0) {
          return false;
        }
      }
    }
    return true;
  }

  /** Copies the {@code .log} files of the segments that hold a valid batch. */
  List<Path> ofSegments(List<Segment> segments) throws IOException {
    List<Path> copies = new ArrayList<>();
    for (Segment segment : segments) {
      if (holdsSoundBatch(segment)) {
        copies.add(of(segment.path(SegmentFiles.LOG), 0));
      }
    }
    return copies;
  }

  /** Renames the {@code .log} files that hold a valid batch to {@code .cut} files. */
  List<Path> insteadOf(List<Segment> segments) throws IOException {
    List<Path> kept = new ArrayList<>();
    for (Segment segment : segments) {
      if (holdsSoundBatch(segment)) {
        kept.add(insteadOf(segment.path(SegmentFiles.LOG)));
      }
    }
    return kept;
  }

  /** Renames a segment file to a {@code .cut} file. */
  Path insteadOf(Path log) throws IOException {
    Path to = freePath(log, 0);
    disk.rename(log, to);
    return to;
  }

  private boolean holdsSoundBatch(Segment segment) throws IOException {
    try (DiskFile log = disk.openReadOnly(segment.path(SegmentFiles.LOG))) {
      return SoundBatches.isAnyIn(log, 0, segment.sizeBytes());
    }
  }

  private Path freePath(Path log, int from) throws IOException {
    Path path = log.resolveSibling(log.getFileName() + "." + from + SUFFIX);
    for (int other = 2; disk.exists(path); other++) { // An earlier copy may hold other bytes.
      path = log.resolveSibling(log.getFileName() + "." + from + "-" + other + SUFFIX);
    }
    return path;
  }

  private Path copy(DiskFile log, int from) throws IOException {
    Path to = freePath(log.path(), from);
    try (DiskFile copy = disk.create(to)) {
      ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
      for (int at = from; log.read(piece.clear(), at) > 0; at += piece.limit()) {
        copy.write(piece.flip(), at - (long) from);
      }
      copy.sync();
    }
    disk.syncDirectory(to.getParent());
    return to;
  }
}
