package io.tidelog.storage.tools.explain;

import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.journal.JournalFiles;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The kind of a file in a data directory, by its name. Further suffixes of a segment file are
 * ignored: {@code .deleted}, {@code .cleaned}, {@code .swap}, {@code .<position>.cut}.
 */
public enum FileKind {
  LOG("record batches"),
  METADATA_SNAPSHOT("metadata snapshot"),
  OFFSET_INDEX("offset index"),
  TIME_INDEX("time index"),
  TXN_INDEX("aborted transactions"),
  PRODUCER_SNAPSHOT("producer snapshot"),
  LEADER_EPOCHS("leader epochs"),
  PARTITION_METADATA("topic id"),
  OFFSETS("offset checkpoint"),
  META_PROPERTIES("cluster and node id"),
  CLEAN_STOP("clean shutdown marker"),
  JOURNAL("journal"),
  OTHER("unknown format");

  private static final Pattern SEGMENT_FILE =
      Pattern.compile(
          "([0-9]{20})(?:-[0-9]{10})?"
              + "(\\.log|\\.index|\\.timeindex|\\.txnindex|\\.snapshot|\\.checkpoint)(?:\\..*)?");

  private final String meaning;

  FileKind(String meaning) {
    this.meaning = meaning;
  }

  /** A description of the kind. */
  public String meaning() {
    return meaning;
  }

  /** The kind of a file, by its name. */
  public static FileKind of(Path file) {
    String name = file.getFileName().toString();
    Matcher segment = SEGMENT_FILE.matcher(name);
    return segment.matches() && isOffset(segment.group(1))
        ? ofSuffix(segment.group(2))
        : ofName(name);
  }

  private static FileKind ofSuffix(String suffix) {
    return switch (suffix) {
      case ".log" -> LOG;
      case ".index" -> OFFSET_INDEX;
      case ".timeindex" -> TIME_INDEX;
      case ".txnindex" -> TXN_INDEX;
      case ".snapshot" -> PRODUCER_SNAPSHOT;
      default -> METADATA_SNAPSHOT;
    };
  }

  private static FileKind ofName(String name) {
    if (JournalFiles.isName(name)) {
      return JOURNAL;
    }
    boolean isOffsets =
        Arrays.stream(OffsetCheckpoint.Kind.values())
            .anyMatch(kind -> kind.fileName().equals(name));
    return switch (name) {
      case LeaderEpochCheckpoint.FILE_NAME -> LEADER_EPOCHS;
      case PartitionMetadata.FILE_NAME -> PARTITION_METADATA;
      case "bootstrap.checkpoint" -> METADATA_SNAPSHOT;
      case MetaProperties.FILE_NAME -> META_PROPERTIES;
      case CleanShutdownMarker.FILE_NAME -> CLEAN_STOP;
      default -> isOffsets ? OFFSETS : OTHER;
    };
  }

  /** The base offset that the name of a segment's file gives; 0 if it gives none. */
  public static long baseOffset(Path file) {
    Matcher segment = SEGMENT_FILE.matcher(file.getFileName().toString());
    return segment.matches() && isOffset(segment.group(1)) ? Long.parseLong(segment.group(1)) : 0;
  }

  private static boolean isOffset(String twentyDigits) {
    return twentyDigits.compareTo("0" + Long.MAX_VALUE) <= 0;
  }
}
