package io.tidelog.storage.scan;

import java.nio.file.Path;

/**
 * A corrupt range: bytes of a {@code .log} file that hold no valid batch.
 *
 * @param file the file
 * @param part the bytes from the end of the last valid batch to the next valid batch or the end of
 *     the scan, and the offsets lost with them, which may be none. The end offset is {@link
 *     LogPart#OPEN} if no valid batch follows and the log's end is unknown.
 * @param finding what is there instead of a batch, as a sentence fragment
 */
public record DamagedStretch(Path file, LogPart part, String finding) {

  /** Whether an offset is lost here. */
  public boolean holds(long offset) {
    return offset >= part.firstOffset() && offset < part.endOffset();
  }

  /** Returns a copy with a known end offset. */
  public DamagedStretch endingAt(long endOffset) {
    return new DamagedStretch(
        file, new LogPart(part.from(), part.to(), part.firstOffset(), endOffset), finding);
  }

  /** Says where the range is, what was found, and which offsets cannot be read. */
  @Override
  public String toString() {
    return file + " at byte " + part.from() + ": " + consequence();
  }

  String consequence() {
    String bytes = "%s; bytes %d to %d are corrupt".formatted(finding, part.from(), part.to());
    if (part.endOffset() == LogPart.OPEN) {
      return bytes + ", so offsets from %d on cannot be read".formatted(part.firstOffset());
    }
    return part.firstOffset() == part.endOffset()
        ? bytes + ", but no offset is lost"
        : bytes
            + ", so offsets %d to %d cannot be read; the next valid offset is %d"
                .formatted(part.firstOffset(), part.endOffset() - 1, part.endOffset());
  }
}
