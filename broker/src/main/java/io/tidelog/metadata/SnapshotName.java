package io.tidelog.metadata;

import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a metadata snapshot: {@code <end offset, 20 digits>-<epoch, 10 digits>.checkpoint}.
 *
 * @param endOffset the snapshot covers the records below this offset
 * @param epoch the leader epoch of the last of these records
 */
public record SnapshotName(long endOffset, int epoch) implements Comparable<SnapshotName> {
  /** Written by {@code kafka-storage format}. It holds the first records for a new log. */
  static final SnapshotName BOOTSTRAP = new SnapshotName(0, 0);

  private static final Pattern FORM = Pattern.compile("([0-9]{20})-([0-9]{10})\\.checkpoint");
  private static final String UNFINISHED = ".checkpoint.part";
  private static final Comparator<SnapshotName> BY_AGE =
      (a, b) ->
          a.endOffset != b.endOffset
              ? Long.compare(a.endOffset, b.endOffset)
              : Integer.compare(a.epoch, b.epoch);

  /** Parses a file name; empty if it is not a snapshot's. */
  static Optional<SnapshotName> parse(String fileName) {
    Matcher matcher = FORM.matcher(fileName);
    if (!matcher.matches()) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          new SnapshotName(Long.parseLong(matcher.group(1)), Integer.parseInt(matcher.group(2))));
    } catch (NumberFormatException tooLarge) {
      return Optional.empty();
    }
  }

  /** Whether the file is an unfinished snapshot of Tidelog or Kafka. */
  static boolean isUnfinished(String fileName) {
    return fileName.endsWith(UNFINISHED);
  }

  public String fileName() {
    return "%020d-%010d.checkpoint".formatted(endOffset, epoch);
  }

  /** The name while the file is being written. */
  String unfinishedName() {
    return fileName() + ".part";
  }

  @Override
  public int compareTo(SnapshotName other) {
    return BY_AGE.compare(this, other);
  }
}
