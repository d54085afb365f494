package io.tidelog.storage.readonly;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.segment.IndexView;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** A segment for a {@link Lookup}: one of a read-only partition, or of a running broker. */
@NullMarked
public interface SearchedSegment {
  Path file();

  long baseOffset();

  /** The next segment's base offset, or {@link io.tidelog.storage.scan.LogPart#OPEN}. */
  long endOffset();

  int sizeBytes();

  /** The largest timestamp of its batches, ms; negative if they have none. */
  long maxTimestamp() throws IOException;

  /** The caller closes the file. */
  DiskFile open() throws IOException;

  /** Throws as {@link IndexView#ofFiles} does. */
  IndexView indexes() throws IOException;
}
