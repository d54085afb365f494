package io.tidelog.storage.checkpoint;

import io.tidelog.disk.Disk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The options of a library's log, as the file {@code log-options} of its partition directory has
 * them. The library and the broker both derive their settings from {@link #topicConfigs}.
 *
 * <pre>
 *  line  field    meaning
 *     1  version  0
 *    2…  option   its name, = and its value
 *  last  crc      CRC-32C of all bytes before it, in eight hexadecimal digits
 * </pre>
 *
 * @param values the options that are set
 */
public record StoredOptions(SortedMap<Option, String> values) {
  public static final String FILE_NAME = "log-options";
  public static final StoredOptions NONE = new StoredOptions(new TreeMap<>());

  private static final int MAX_FILE_BYTES = 4096;
  private static final long MIN_CAP_BYTES = 64 << 10;
  private static final long MIN_SEGMENT_BYTES = 4 << 10;
  private static final long MAX_SEGMENT_BYTES = 1 << 30;

  /** Kafka accepts no smaller {@code segment.bytes}. */
  private static final long MIN_TOPIC_SEGMENT_BYTES = 1 << 20;

  /** Cursors and compaction free only sealed segments. */
  private static final long SMALL_SEGMENT_BYTES = 8 << 20;

  private static final long MIN_SEGMENT_MS = 1000;
  private static final long MAX_SEGMENT_MS = 604_800_000;
  private static final String TOMBSTONE_MS = "86400000";
  private static final String NUMBER = "[0-9]{1,19}";

  /** An option, and the form of its value. */
  public enum Option {
    KEEP_MS(NUMBER),
    DROP_ABOVE_BYTES(NUMBER),
    REJECT_ABOVE_BYTES(NUMBER),
    DELETE_WHEN_READ("true"),
    COMPACTED("true"),
    COMPRESSION("gzip|snappy|lz4|zstd"),
    SEGMENT_BYTES(NUMBER),
    FSYNC("true|false");

    private final Pattern form;

    Option(String form) {
      this.form = Pattern.compile(form);
    }

    /** Its name in the file, such as {@code keep.ms}. */
    public String key() {
      return name().toLowerCase(Locale.ROOT).replace('_', '.');
    }
  }

  /**
   * @throws IllegalArgumentException if a value is invalid or two options conflict
   */
  public StoredOptions {
    values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    requireRange(values, Option.KEEP_MS, 1, Long.MAX_VALUE);
    requireRange(values, Option.DROP_ABOVE_BYTES, MIN_CAP_BYTES, Long.MAX_VALUE);
    requireRange(values, Option.REJECT_ABOVE_BYTES, MIN_CAP_BYTES, Long.MAX_VALUE);
    requireRange(values, Option.SEGMENT_BYTES, MIN_SEGMENT_BYTES, MAX_SEGMENT_BYTES);
    if (values.containsKey(Option.DROP_ABOVE_BYTES)
        && values.containsKey(Option.REJECT_ABOVE_BYTES)) {
      throw new IllegalArgumentException(
          "A log has one size cap: choose either dropAbove or rejectAbove.");
    }
    long segmentBytes = number(values, Option.SEGMENT_BYTES).orElse(0);
    if (segmentBytes > capBytes(values) / 4) {
      throw new IllegalArgumentException(
          "Segments of %d bytes are too large for a cap of %d: expected a quarter of it at most."
              .formatted(segmentBytes, capBytes(values)));
    }
  }

  private static void requireRange(Map<Option, String> values, Option option, long min, long max) {
    long value = number(values, option).orElse(min);
    if (value < min || value > max) {
      throw new IllegalArgumentException(
          "Invalid option %s=%d: expected %s."
              .formatted(
                  option.key(),
                  value,
                  max == Long.MAX_VALUE ? min + " or more" : min + " to " + max));
    }
  }

  private static OptionalLong number(Map<Option, String> values, Option option) {
    String text = values.get(option);
    return text == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(text));
  }

  private static long capBytes(Map<Option, String> values) {
    return Math.min(
        number(values, Option.DROP_ABOVE_BYTES).orElse(Long.MAX_VALUE),
        number(values, Option.REJECT_ABOVE_BYTES).orElse(Long.MAX_VALUE));
  }

  public StoredOptions with(Option option, Object value) {
    SortedMap<Option, String> next = new TreeMap<>(values);
    next.put(option, value.toString());
    return new StoredOptions(next);
  }

  public boolean has(Option option) {
    return values.containsKey(option);
  }

  /** The size that the segments may have together. */
  public long capBytes() {
    return capBytes(values);
  }

  public long segmentBytes() {
    boolean isSmall = has(Option.DELETE_WHEN_READ) || has(Option.COMPACTED);
    return number(values, Option.SEGMENT_BYTES)
        .orElse(Math.min(capBytes() / 8, isSmall ? SMALL_SEGMENT_BYTES : MAX_SEGMENT_BYTES));
  }

  /** The configs of a topic that deletes nothing that these options keep. */
  public Map<String, String> topicConfigs() {
    Map<String, String> configs = new TreeMap<>(PendingTopics.KEEP_ALL);
    OptionalLong keepMs = number(values, Option.KEEP_MS);
    if (keepMs.isPresent()) {
      long segmentMs = Math.min(MAX_SEGMENT_MS, Math.max(MIN_SEGMENT_MS, keepMs.getAsLong() / 4));
      configs.put("retention.ms", values.get(Option.KEEP_MS));
      configs.put("segment.ms", Long.toString(segmentMs));
    }
    if (has(Option.DROP_ABOVE_BYTES)) {
      // Retention keeps up to one segment more than this. It gets the time of another one.
      configs.put("retention.bytes", Long.toString(capBytes() - 2 * segmentBytes()));
    }
    if (has(Option.COMPACTED)) {
      boolean deletes = keepMs.isPresent() || has(Option.DROP_ABOVE_BYTES);
      configs.put("cleanup.policy", deletes ? "compact,delete" : "compact");
      configs.put("delete.retention.ms", TOMBSTONE_MS);
    }
    if (segmentBytes() < MAX_SEGMENT_BYTES) {
      configs.put(
          "segment.bytes", Long.toString(Math.max(MIN_TOPIC_SEGMENT_BYTES, segmentBytes())));
    }
    if (has(Option.COMPRESSION)) {
      configs.put("compression.type", values.get(Option.COMPRESSION));
    }
    if ("true".equals(values.get(Option.FSYNC))) { // The opposite must not outlive its option.
      configs.put("tidelog.durability", "fsync");
    }
    return configs;
  }

  /**
   * Empty if the log has no such file.
   *
   * @throws MalformedFileException if the file is corrupt
   */
  public static Optional<StoredOptions> read(Disk disk, Path partitionDirectory)
      throws IOException {
    StateFile file = file(disk, partitionDirectory);
    if (!file.exists()) {
      return Optional.empty();
    }
    String text = StandardCharsets.UTF_8.decode(file.read()).toString();
    List<String> lines = text.lines().toList();
    if (!LineCrc.ends(text)) {
      String last = lines.isEmpty() ? "" : lines.get(lines.size() - 1);
      throw malformed(file, Math.max(1, lines.size()), last, "the checksum of the lines before");
    }
    if (!lines.get(0).equals("0")) {
      throw malformed(file, 1, lines.get(0), "version 0");
    }
    StoredOptions options = NONE;
    for (int i = 1; i < lines.size() - 1; i++) {
      try {
        options = options.withLine(lines.get(i));
      } catch (IllegalArgumentException invalid) {
        throw malformed(file, i + 1, lines.get(i), "a valid option");
      }
    }
    return Optional.of(options);
  }

  private StoredOptions withLine(String line) {
    String value = line.substring(line.indexOf('=') + 1);
    return Arrays.stream(Option.values())
        .filter(option -> line.startsWith(option.key() + "="))
        .filter(option -> option.form.matcher(value).matches())
        .map(option -> with(option, value))
        .findAny()
        .orElseThrow(IllegalArgumentException::new);
  }

  private static MalformedFileException malformed(
      StateFile file, int line, String found, String expected) {
    return new MalformedFileException(
        file.path(),
        line,
        found,
        expected,
        "The log keeps all records until a program opens it with options again.");
  }

  /** Replaces the file, durably. */
  public void write(Disk disk, Path partitionDirectory) throws IOException {
    StringBuilder text = new StringBuilder("0\n");
    values.forEach((key, value) -> text.append(key.key()).append('=').append(value).append('\n'));
    file(disk, partitionDirectory)
        .replace(StandardCharsets.UTF_8.encode(LineCrc.appendedTo(text.toString())));
  }

  private static StateFile file(Disk disk, Path partitionDirectory) {
    return new StateFile(disk, partitionDirectory.resolve(FILE_NAME), MAX_FILE_BYTES);
  }
}
