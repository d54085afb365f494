package io.tidelog.cli.dump;

import io.tidelog.cli.terminal.Row;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.segment.IndexWalk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;

/** The entries of an offset index or a time index, each checked against the one before it. */
final class IndexDump implements FileDump {

  /** Which of the two. */
  enum Kind {
    OFFSETS,
    TIMES
  }

  private static final String WHY_EMPTY =
      "A running broker keeps up to 4 KiB of the active segment's index in memory, and writes it when"
          + " the segment rolls or the broker shuts down. A segment below index.interval.bytes needs"
          + " no entry.";

  private final Disk disk;
  private final Path file;
  private final long baseOffset;
  private final Kind kind;

  IndexDump(Disk disk, Path file, long baseOffset, Kind kind) {
    this.disk = disk;
    this.file = file;
    this.baseOffset = baseOffset;
    this.kind = kind;
  }

  @Override
  public void to(Findings rows) throws IOException {
    try (DiskFile index = disk.openReadOnly(file)) {
      IndexWalk walk =
          switch (kind) {
            case OFFSETS -> IndexWalk.offsets(index, baseOffset);
            case TIMES -> IndexWalk.times(index, baseOffset);
          };
      while (walk.next()) {
        Row row = Row.of("entry").with("position", walk.position());
        rows.row(
            switch (kind) {
              case OFFSETS ->
                  row.with("offset", walk.offset()).with("logPosition", walk.logPosition());
              case TIMES ->
                  row.with("timestamp", Instant.ofEpochMilli(walk.timestamp()))
                      .with("offset", walk.offset());
            });
      }
      if (index.sizeBytes() == 0) {
        rows.row(Row.of("empty").with("message", WHY_EMPTY));
      } else if (walk.unusedBytes() > 0) {
        rows.row(
            Row.of("unused").with("position", walk.position()).with("bytes", walk.unusedBytes()));
      }
    }
  }
}
