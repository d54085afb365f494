package io.tidelog.storage.tools.verify;

import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;

/**
 * One result of verification.
 *
 * @param kind the type of finding, with its meaning and advice
 * @param file the file or directory
 * @param position the byte position where it starts; 0 if it concerns the whole file
 * @param offsets the affected offsets, if any
 * @param found what is there
 * @param expected what should be there
 */
public record Finding(
    FindingKind kind,
    Path file,
    long position,
    Optional<OffsetRange> offsets,
    String found,
    String expected) {

  /**
   * Sorts by directory and segment, with the {@code .log} before the files derived from it, so that
   * a cause precedes its consequences. Then sorts by file and position, most severe first.
   */
  static final Comparator<Finding> ORDER =
      Comparator.comparing(Finding::folder)
          .thenComparing(Finding::stem)
          .thenComparing(Finding::isOfLog, Comparator.reverseOrder())
          .thenComparing(Finding::file)
          .thenComparingLong(Finding::position)
          .thenComparing(Finding::severity, Comparator.reverseOrder())
          .thenComparing(Finding::kind)
          .thenComparing(Finding::found);

  /** Creates a finding without offsets. */
  static Finding of(FindingKind kind, Path file, long position, String found, String expected) {
    return new Finding(kind, file, position, Optional.empty(), found, expected);
  }

  /** Returns a copy with the affected offsets. */
  Finding about(long start, long end) {
    return start < end
        ? new Finding(
            kind, file, position, Optional.of(new OffsetRange(start, end)), found, expected)
        : this;
  }

  private String folder() {
    return file.getParent() == null ? "" : file.getParent().toString();
  }

  /** The file name up to its first dot, which all files of a segment share. */
  private String stem() {
    String name = String.valueOf(file.getFileName());
    int end = name.indexOf('.');
    return end < 0 ? name : name.substring(0, end);
  }

  private boolean isOfLog() {
    return file.toString().endsWith(SegmentFiles.LOG);
  }

  public Severity severity() {
    return kind.severity();
  }

  /** File, position, what was found and what was expected, in one sentence. */
  @Override
  public String toString() {
    return "%s at byte %d: found %s, expected %s%s"
        .formatted(
            file,
            position,
            found,
            expected,
            offsets.map(range -> " (" + range.describe() + ")").orElse(""));
  }
}
