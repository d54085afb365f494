package io.tidelog.storage.checkpoint;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.GuardedBy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file {@code log-cursors} of a partition directory: the committed offsets of a library's
 * cursors, ordered by name. Each has a line of 256 bytes, which lies within one sector. So a commit
 * overwrites its line, which needs no free space, and a power cut leaves the old or the new one.
 * Thread-safe.
 *
 * <pre>
 *   at  size  field    meaning
 *    0     2  version  0 and a space
 *    2     5  count    the number of lines, in four digits, and a space
 *    7    20  offset   the next offset to read, in 19 digits, and a space
 *   27   220  name     in UTF-8, a tab, and spaces
 *  247     9  crc      CRC-32C of the line so far, in eight hexadecimal digits, and a line feed
 * </pre>
 */
public final class StoredCursors {
  public static final String FILE_NAME = "log-cursors";
  public static final int MAX_CURSORS = 1000;
  public static final int MAX_NAME_BYTES = 200;

  private static final int LINE_BYTES = 256;
  private static final Pattern LINE =
      Pattern.compile("0 ([0-9]{4}) ([0-8][0-9]{18}) ([^\t]+)\t *[0-9a-f]{8}\n");

  private final Disk disk;
  private final StateFile file;

  /** A killed process or a failed call may have renamed the file without a sync. */
  @GuardedBy("this")
  private boolean hasDurableName;

  /** The names in the file when a commit last read all of it. */
  @GuardedBy("this")
  private List<String> names = List.of();

  public StoredCursors(Disk disk, Path partitionDirectory) {
    this.disk = disk;
    this.file =
        new StateFile(disk, partitionDirectory.resolve(FILE_NAME), MAX_CURSORS * LINE_BYTES);
  }

  /**
   * The offsets by name; none if there is no file.
   *
   * @throws MalformedFileException if the file is corrupt
   */
  public synchronized SortedMap<String, Long> read() throws IOException {
    SortedMap<String, Long> offsets = new TreeMap<>();
    if (!file.exists()) {
      return offsets;
    }
    ByteBuffer bytes = file.read();
    int sizeBytes = bytes.remaining();
    do {
      byte[] next = new byte[Math.min(LINE_BYTES, bytes.remaining())];
      bytes.get(next);
      String line = new String(next, UTF_8);
      Matcher fields = LINE.matcher(line);
      if (!LineCrc.ends(line) || !fields.matches()) {
        throw malformed(offsets.size() + 1, line, "a cursor with its checksum");
      }
      if (Integer.parseInt(fields.group(1)) * LINE_BYTES != sizeBytes) {
        throw malformed(offsets.size() + 1, line, "the number of cursors in the file");
      }
      if (!offsets.tailMap(fields.group(3)).isEmpty()) {
        throw malformed(offsets.size() + 1, line, "a name after that of the previous line");
      }
      offsets.put(fields.group(3), Long.parseLong(fields.group(2)));
    } while (bytes.hasRemaining());
    return offsets;
  }

  private MalformedFileException malformed(int line, String found, String expected) {
    return new MalformedFileException(
        file.path(),
        line,
        found,
        expected,
        "Restore the file, or delete it and create every cursor again before any of them commits.");
  }

  /** Durably adds a cursor, or moves it. */
  public synchronized void add(String name, long offset) throws IOException {
    SortedMap<String, Long> offsets = read();
    offsets.put(name, offset);
    replace(offsets);
  }

  /** Durably removes a cursor. */
  public synchronized void remove(String name) throws IOException {
    SortedMap<String, Long> offsets = read();
    offsets.remove(name);
    replace(offsets);
  }

  /** Durably replaces all cursors. */
  public synchronized void replace(SortedMap<String, Long> offsets) throws IOException {
    hasDurableName = false;
    if (offsets.isEmpty()) {
      file.remove();
      return;
    }
    ByteBuffer lines = ByteBuffer.allocate(offsets.size() * LINE_BYTES);
    for (Map.Entry<String, Long> cursor : offsets.entrySet()) {
      lines.put(line(offsets.size(), cursor.getKey(), cursor.getValue()));
    }
    file.replace(lines.flip());
    hasDurableName = true;
  }

  /** Overwrites the offset of a cursor. It is durable after {@link #sync}. */
  public synchronized void move(String name, long offset) throws IOException {
    try (DiskFile opened = disk.open(file.path())) {
      if (!hasLineOf(name, opened)) {
        names = List.copyOf(read().keySet());
      }
      long index = Collections.binarySearch(names, name);
      if (index < 0) {
        throw new NoSuchFileException(file.path().toString(), null, "it has lost a cursor");
      }
      opened.write(line(names.size(), name, offset), index * LINE_BYTES);
    }
  }

  /** Whether a cursor's line is valid and where it was. */
  private synchronized boolean hasLineOf(String name, DiskFile opened) throws IOException {
    long index = Collections.binarySearch(names, name);
    if (index < 0 || opened.sizeBytes() != (long) names.size() * LINE_BYTES) {
      return false;
    }
    byte[] bytes = new byte[LINE_BYTES];
    opened.read(ByteBuffer.wrap(bytes), index * LINE_BYTES);
    String line = new String(bytes, UTF_8);
    Matcher fields = LINE.matcher(line);
    return LineCrc.ends(line) && fields.matches() && fields.group(3).equals(name);
  }

  /** Makes all offsets so far durable. Other cursors can move meanwhile. */
  public void sync() throws IOException {
    try (DiskFile opened = openWithDurableName()) {
      opened.sync();
    }
  }

  private synchronized DiskFile openWithDurableName() throws IOException {
    if (!hasDurableName) {
      disk.syncDirectory(file.path().getParent());
      hasDurableName = true;
    }
    return disk.open(file.path());
  }

  private static ByteBuffer line(int count, String name, long offset) {
    String fields = String.format(Locale.ROOT, "0 %04d %019d %s\t", count, offset, name);
    int spaces = LINE_BYTES - LineCrc.BYTES - fields.getBytes(UTF_8).length;
    return ByteBuffer.wrap(LineCrc.appendedTo(fields + " ".repeat(spaces)).getBytes(UTF_8));
  }
}
