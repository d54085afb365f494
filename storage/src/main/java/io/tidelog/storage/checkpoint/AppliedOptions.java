package io.tidelog.storage.checkpoint;

import io.tidelog.disk.Disk;
import io.tidelog.storage.ids.TopicPartition;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The file {@code applied-options} of a data directory: the topic configs of each log's options at
 * the time when the library took over from a broker. That broker had applied them, so a topic
 * config that differs is an operator's later choice. The invariant: <b>an option that the program
 * has not changed since then deletes nothing that the topic's configs keep.</b>
 *
 * <pre>
 *  line  field    meaning
 *     1  version  0
 *    2…  config   topic name, config name and value, separated by one space
 *  last  crc      CRC-32C of all bytes before it, in eight hexadecimal digits
 * </pre>
 *
 * @param configs by topic
 */
@NullMarked
public record AppliedOptions(Map<String, Map<String, String>> configs) {
  public static final String FILE_NAME = "applied-options";

  private static final int MAX_BYTES = 64 << 20;
  private static final String UNLIMITED = "-1";

  /**
   * Reads the file, or the logs' options if a broker used the directory last.
   *
   * @param corrupt hears of a corrupt file, after which all options count as applied
   */
  public static AppliedOptions read(
      Disk disk, Path directory, Consumer<MalformedFileException> corrupt) throws IOException {
    try {
      if (new PendingTopics(disk, directory).exists()) {
        return parse(file(disk, directory));
      }
    } catch (MalformedFileException damage) {
      corrupt.accept(damage);
    }
    return ofLogs(disk, directory);
  }

  static AppliedOptions ofLogs(Disk disk, Path directory) throws IOException {
    Map<String, Map<String, String>> configs = new TreeMap<>();
    if (disk.exists(directory.resolve(MetaProperties.FILE_NAME))) {
      for (Map.Entry<TopicPartition, Path> log : PartitionFolder.live(disk, directory).entrySet()) {
        try {
          StoredOptions.read(disk, log.getValue())
              .ifPresent(options -> configs.put(log.getKey().topic(), options.topicConfigs()));
        } catch (MalformedFileException reportedWhenOpened) {
          // The options that replace the file count as new.
        }
      }
    }
    return new AppliedOptions(configs);
  }

  private static AppliedOptions parse(StateFile file) throws IOException {
    Map<String, Map<String, String>> configs = new TreeMap<>();
    if (file.exists()) {
      String text = StandardCharsets.UTF_8.decode(file.read()).toString();
      if (!text.startsWith("0\n") || !LineCrc.ends(text)) {
        throw new MalformedFileException(
            file.path(),
            1,
            "other contents",
            "version 0 and a matching checksum",
            "The next broker keeps all records of the logs with options, until you set their topic configs.");
      }
      text.lines()
          .map(line -> line.split(" ", -1))
          .filter(fields -> fields.length == 3)
          .forEach(fields ->
              configs
                  .computeIfAbsent(fields[0], topic -> new TreeMap<>())
                  .put(fields[1], fields[2]));
    }
    return new AppliedOptions(configs);
  }

  /** Durably replaces the file, or removes it if no log has options. */
  public void write(Disk disk, Path directory) throws IOException {
    if (configs.isEmpty()) {
      file(disk, directory).remove();
      return;
    }
    StringBuilder text = new StringBuilder("0\n");
    configs.forEach((topic, own) ->
        own.forEach(
            (name, value) -> text.append(String.join(" ", topic, name, value)).append('\n')));
    file(disk, directory)
        .replace(StandardCharsets.UTF_8.encode(LineCrc.appendedTo(text.toString())));
  }

  static StateFile file(Disk disk, Path directory) {
    return new StateFile(disk, directory.resolve(FILE_NAME), MAX_BYTES);
  }

  /**
   * The configs that a broker must set. Any change also repeats the limits that the options do not
   * have, because a new cleanup.policy could activate a topic's unused limit.
   */
  Map<String, String> changes(String topic, StoredOptions options) {
    Map<String, String> applied = configs.getOrDefault(topic, Map.of());
    Map<String, String> changes = new TreeMap<>(options.topicConfigs());
    if (changes.equals(applied)) {
      return Map.of();
    }
    changes
        .entrySet()
        .removeIf(one -> applied.entrySet().contains(one) && !one.getValue().equals(UNLIMITED));
    return changes;
  }

  /**
   * The configs with which the library keeps what a topic keeps and its log's options do not. Where
   * the topic has no config, the broker's default is unknown and may keep everything.
   */
  public Map<String, String> overrides(
      String topic, StoredOptions options, Map<String, String> topicConfigs) {
    Map<String, String> chosen = new HashMap<>(topicConfigs);
    chosen.putAll(changes(topic, options));
    String policy = chosen.getOrDefault("cleanup.policy", "");
    Map<String, String> overrides = new HashMap<>();
    Map<String, String> own = options.topicConfigs();
    for (String limit : List.of("retention.ms", "retention.bytes")) {
      long ownValue = number(own, limit);
      long value = policy.contains("delete") ? number(chosen, limit) : -1;
      if (ownValue >= 0 && (value < 0 || value > ownValue)) {
        overrides.put(limit, Long.toString(value));
      }
    }
    if (options.has(StoredOptions.Option.COMPACTED) && !policy.contains("compact")) {
      overrides.put("cleanup.policy", "delete");
    }
    return overrides;
  }

  private static long number(Map<String, String> configs, String name) {
    return Long.parseLong(configs.getOrDefault(name, UNLIMITED).strip());
  }
}
