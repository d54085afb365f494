package io.tidelog.backup.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.StateFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/** A file in a data directory that names a point: its number, a space and its writer's process. */
public record RestoreMark(StateFile file) {
  private static final int MAX_BYTES = 256;

  /** The point that is being restored. */
  public static RestoreMark inProgress(Disk disk, Path directory) {
    return new RestoreMark(
        new StateFile(disk, directory.resolve(MetaProperties.RESTORE_FILE_NAME), MAX_BYTES));
  }

  public void write(Point point) throws IOException {
    file.replace(textOf(point));
  }

  public boolean names(Point point) throws IOException {
    return file.exists() && file.read().equals(textOf(point));
  }

  /** Empty if the file is missing or malformed. */
  public Optional<Long> number() throws IOException {
    String text = file.exists() ? UTF_8.decode(file.read()).toString() : "";
    return Optional.of(text.split(" ", -1)[0])
        .filter(first -> first.matches("[0-9]{1,18}"))
        .map(Long::valueOf);
  }

  private static ByteBuffer textOf(Point point) {
    return UTF_8.encode(point.number() + " " + point.origin().process() + "\n");
  }
}
