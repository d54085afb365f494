package io.tidelog.storage.checkpoint;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The file {@code pending-topics} of a data directory: the logs that the library API created and
 * that the metadata log does not have yet. Each is partition 0 of a topic. The library lists a log
 * before it creates the directory. The broker records the topics at startup and then removes the
 * file, so the file also shows that the library used the directory last.
 *
 * <pre>
 *  line  field    meaning
 *     1  version  0
 *     2  count    the number of entries
 *    3…  entry    topic name, one space, topic id
 * </pre>
 *
 * <p>A long list ends with spare sectors. Each has three placeholders, whose names no log can have.
 * A new entry overwrites one sector and keeps the count, so a power cut leaves a valid file.
 */
public final class PendingTopics {
  public static final String FILE_NAME = "pending-topics";
  public static final int MAX_TOPICS = 10_000;

  /** The topic configs that keep every record, whatever the broker's defaults are. */
  public static final Map<String, String> KEEP_ALL =
      Map.of("cleanup.policy", "delete", "retention.ms", "-1", "retention.bytes", "-1");

  private static final int MAX_BYTES = 4 << 20;
  private static final int HEADER_LINES = 2;
  private static final int SECTOR_BYTES = 512;
  private static final int SECTOR_LINES = 3;
  private static final int ENTRIES_PER_SPARE_SECTOR = 16;
  private static final int MIN_PADDING_BYTES = 128;
  private static final String PLACEHOLDER_END = " " + TopicId.ZERO + "\n";

  private final Disk disk;
  private final Path directory;
  private final StateFile file;

  /** The positions of the spare sectors that this object has written. */
  private final Queue<Integer> spare = new ArrayDeque<>();

  public PendingTopics(Disk disk, Path dataDirectory) {
    this.disk = disk;
    this.directory = dataDirectory;
    this.file = new StateFile(disk, dataDirectory.resolve(FILE_NAME), MAX_BYTES);
  }

  public boolean exists() {
    return file.exists();
  }

  /**
   * The listed logs that exist, with their topic ids. An entry does not cover a directory of the
   * same name that has another topic id.
   *
   * @throws MalformedFileException if the file breaks its format
   */
  public SortedMap<TopicPartition, TopicId> read() throws IOException {
    SortedMap<TopicPartition, TopicId> found = new TreeMap<>();
    if (!exists()) {
      return found;
    }
    List<String> lines = StandardCharsets.UTF_8.decode(file.read()).toString().lines().toList();
    require(lines, 1, "0");
    require(lines, 2, Integer.toString(Math.max(0, lines.size() - HEADER_LINES)));
    for (int i = HEADER_LINES; i < lines.size(); i++) {
      String line = lines.get(i);
      int space = line.indexOf(' ');
      try {
        TopicPartition partition = new TopicPartition(line.substring(0, Math.max(0, space)), 0);
        TopicId id = TopicId.parse(line.substring(space + 1));
        if (hasDirectory(partition, id)) {
          found.put(partition, id);
        }
      } catch (IllegalArgumentException invalid) {
        throw malformed(i + 1, line, "a topic name, a space and a topic id");
      }
    }
    return found;
  }

  /**
   * The topic configs that a broker must apply before it deletes anything, by topic: the changes of
   * each log's {@link StoredOptions}, in the directories that the library has used last. A topic
   * that has gained partitions keeps its configs, because the options are for only one of them.
   *
   * @param corrupt hears of each corrupt file of options, whose log then keeps everything
   */
  public static SortedMap<String, Map<String, String>> topicConfigs(
      Disk disk, List<Path> directories, Consumer<MalformedFileException> corrupt)
      throws IOException {
    SortedMap<String, Map<String, String>> configs = new TreeMap<>();
    for (Path directory : directories) {
      if (!new PendingTopics(disk, directory).exists()) {
        continue;
      }
      List<MalformedFileException> unreadable = new ArrayList<>();
      AppliedOptions applied =
          AppliedOptions.read(disk, directory, corrupt.andThen(unreadable::add));
      for (Map.Entry<TopicPartition, Path> log : PartitionFolder.live(disk, directory).entrySet()) {
        String topic = log.getKey().topic();
        String second = new TopicPartition(topic, 1).folderName();
        if (directories.stream().anyMatch(each -> disk.isDirectory(each.resolve(second)))) {
          continue;
        }
        try {
          StoredOptions.read(disk, log.getValue())
              .map(options -> unreadable.isEmpty() ? applied.changes(topic, options) : KEEP_ALL)
              .filter(changes -> !changes.isEmpty())
              .ifPresent(changes -> configs.put(topic, changes));
        } catch (MalformedFileException damage) {
          corrupt.accept(damage);
          configs.put(topic, KEEP_ALL);
        }
      }
    }
    return configs;
  }

  /** The store restores a missing or corrupt partition.metadata from the listed id. */
  private boolean hasDirectory(TopicPartition partition, TopicId id) throws IOException {
    Path path = directory.resolve(partition.folderName());
    if (!disk.isDirectory(path) || PartitionFiles.isForeign(disk, path)) {
      return false;
    }
    try {
      TopicId stored = new PartitionMetadata(disk, path).read().orElse(id);
      return stored.equals(id) || stored.isAlmost(id);
    } catch (MalformedFileException restoredWhenOpened) {
      return true;
    }
  }

  private void require(List<String> lines, int line, String expected)
      throws MalformedFileException {
    String found = lines.size() < line ? "" : lines.get(line - 1);
    if (!found.equals(expected)) {
      throw malformed(line, found, expected);
    }
  }

  private MalformedFileException malformed(int line, String found, String expected) {
    return new MalformedFileException(
        file.path(),
        line,
        found,
        expected,
        "Restore or correct the file: each log's partition.metadata has its topic id.");
  }

  /** Durably records that the library has taken over the directory, unless the file exists. */
  public void begin() throws IOException {
    if (!exists()) {
      AppliedOptions.ofLogs(disk, directory).write(disk, directory);
      write(new TreeMap<>());
    }
  }

  /** Durably adds an entry to those that are listed. For one thread at a time. */
  public void add(TopicPartition log, TopicId id, SortedMap<TopicPartition, TopicId> listed)
      throws IOException {
    if (spare.isEmpty() || !exists()) {
      begin();
      SortedMap<TopicPartition, TopicId> all = new TreeMap<>(listed);
      all.put(log, id);
      write(all);
      return;
    }
    String entry = entry(log, id);
    String sector = entry + placeholders(SECTOR_BYTES - entry.length(), SECTOR_LINES - 1);
    try (DiskFile opened = disk.open(file.path())) {
      opened.write(StandardCharsets.UTF_8.encode(sector), spare.remove());
      opened.sync();
    } catch (IOException e) {
      spare.clear();
      throw e;
    }
  }

  /** Replaces the file, durably. */
  public void write(SortedMap<TopicPartition, TopicId> logs) throws IOException {
    int sectors = logs.size() / ENTRIES_PER_SPARE_SECTOR;
    int lines = logs.size() + (sectors == 0 ? 0 : (sectors + 1) * SECTOR_LINES);
    StringBuilder text = new StringBuilder("0\n").append(lines).append('\n');
    logs.forEach((log, id) -> text.append(entry(log, id)));
    if (sectors > 0) {
      int gapBytes = Math.floorMod(-text.length() - MIN_PADDING_BYTES, SECTOR_BYTES);
      text.append(placeholders(MIN_PADDING_BYTES + gapBytes, SECTOR_LINES));
      text.append(placeholders(SECTOR_BYTES, SECTOR_LINES).repeat(sectors));
    }
    spare.clear();
    file.replace(StandardCharsets.UTF_8.encode(text.toString()));
    for (int left = sectors; left > 0; left--) {
      spare.add(text.length() - left * SECTOR_BYTES);
    }
  }

  private static String entry(TopicPartition log, TopicId id) {
    return log.topic() + " " + id + "\n";
  }

  private static String placeholders(int bytes, int lines) {
    StringBuilder text = new StringBuilder();
    for (int left = lines; left > 0; left--) {
      int nameBytes = (bytes - text.length()) / left - PLACEHOLDER_END.length();
      text.append("_".repeat(nameBytes)).append(PLACEHOLDER_END);
    }
    return text.toString();
  }

  /** Durably removes the file, and then the {@link AppliedOptions}; no error if it is missing. */
  public void remove() throws IOException {
    file.remove();
    AppliedOptions.file(disk, directory).remove();
  }
}
