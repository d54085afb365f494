package io.tidelog.storage.checkpoint;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The file {@code clock-checkpoint} in a data directory. Its line has the two times in ms, with
 * {@code -} for none, and a CRC, separated by spaces.
 *
 * @param trustedMs the time by which records expired when the file was written
 * @param stepMs what the clock showed when a step began that is not accepted yet
 */
@NullMarked
public record ClockCheckpoint(long trustedMs, OptionalLong stepMs) {
  public static final String FILE_NAME = "clock-checkpoint";
  private static final int MAX_BYTES = 64;
  private static final Pattern LINE = Pattern.compile("(-?\\d{1,18}) (-|-?\\d{1,18}) \\w+\n");

  /** Empty if the directory has no valid file. */
  public static Optional<ClockCheckpoint> read(Disk disk, Path directory) {
    String text;
    try {
      text = UTF_8.decode(fileIn(disk, directory).read()).toString();
    } catch (IOException missingOrFailed) {
      return Optional.empty();
    }
    Matcher line = LINE.matcher(text);
    if (!line.matches() || !LineCrc.ends(text)) {
      return Optional.empty();
    }
    String step = line.group(2);
    return Optional.of(
        new ClockCheckpoint(
            Long.parseLong(line.group(1)),
            step.equals("-") ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(step))));
  }

  public void write(Disk disk, Path directory) throws IOException {
    String step = stepMs.isPresent() ? Long.toString(stepMs.getAsLong()) : "-";
    fileIn(disk, directory).replace(UTF_8.encode(LineCrc.appendedTo(trustedMs + " " + step + " ")));
  }

  private static StateFile fileIn(Disk disk, Path directory) {
    return new StateFile(disk, directory.resolve(FILE_NAME), MAX_BYTES);
  }
}
