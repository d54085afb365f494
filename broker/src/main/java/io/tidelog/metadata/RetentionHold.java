package io.tidelog.metadata;

import static io.tidelog.config.KeepSetting.CLEANER;
import static io.tidelog.config.KeepSetting.OFFSETS;
import static io.tidelog.config.KeepSetting.TIME;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.config.ConfigLookup;
import io.tidelog.config.KeepSetting;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.StateFile;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.retention.Retention;
import io.tidelog.storage.retention.Verdict;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.SegmentInfo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prevents a default from deleting data that earlier settings kept. Each data directory lists the
 * {@link KeepSetting}s that keep more than their default. If such a setting is missing at a later
 * startup, it is <i>held</i> until it is set again: it gets its value of {@link KeepSetting#MOST},
 * or else its last value, so that compaction continues. Immutable.
 *
 * <p>The file {@code retention-checkpoint} has the line {@code 0}, a line for each such setting,
 * and the line {@code end}. A setting's line has its key, {@code set} or {@code held}, and the
 * value with which it was last set, or {@code unknown} or {@code kafka}.
 */
public final class RetentionHold {
  private static final Logger LOG = LoggerFactory.getLogger(RetentionHold.class);
  private static final String FILE_NAME = "retention-checkpoint";
  private static final int MAX_BYTES = 4096;
  private static final Pattern LINE = Pattern.compile("([a-z.]+) (set|held) ([\\w,-]*)\n");
  private static final Pattern FILE = Pattern.compile("0\n(" + LINE.pattern() + ")*end\n");
  private static final Entry UNKNOWN = new Entry(true, "unknown");

  /** The value is in Kafka's settings file, which no startup has had yet. */
  private static final Entry IN_KAFKAS_FILE = new Entry(true, "kafka");

  /** Covers the interval between two retention checks, and the downtime of an upgrade. */
  private static final long OVERDUE_MS = TimeUnit.HOURS.toMillis(1);

  private final Map<String, String> given;

  private final Map<KeepSetting, Entry> entries = new EnumMap<>(KeepSetting.class);

  /** The implicit {@code equals} would generate classes at startup. */
  private record Entry(boolean isHeld, String value) {
    @Override
    public boolean equals(Object other) {
      return other instanceof Entry that && isHeld == that.isHeld && value.equals(that.value);
    }

    @Override
    public int hashCode() {
      return 31 * value.hashCode() + Boolean.hashCode(isHeld);
    }
  }

  private RetentionHold(Map<String, String> given, Map<KeepSetting, Entry> before) {
    this.given = given;
    Map<String, String> lasting = new HashMap<>(given);
    lasting.remove(ConfigLookup.RETENTION_PAUSED);
    Map<KeepSetting, String> now = KeepSetting.valuesIn(lasting);
    for (KeepSetting row : KeepSetting.values()) {
      Entry earlier = before.get(row);
      if (row.keepsMore(now.get(row), KeepSetting.DEFAULTS.get(row))) {
        entries.put(row, new Entry(false, now.get(row).replaceAll("[^\\w,-]", "")));
      } else if (earlier != null
          && !isSet(row, given)
          && !(earlier.equals(IN_KAFKAS_FILE) && hasKafkasFile(given))) {
        entries.put(row, new Entry(true, earlier.value));
      }
    }
  }

  /** Kafka does not start without this setting, and Tidelog needs it only in a cluster. */
  private static boolean hasKafkasFile(Map<String, String> given) {
    return given.containsKey("process.roles") && !new ServerSettings(given).isCluster();
  }

  /** The hold that applies until {@link #settle}. Without a record it holds. It writes nothing. */
  static RetentionHold read(Disk disk, Collection<Path> directories, Map<String, String> given) {
    return new RetentionHold(given, recorded(disk, directories).orElse(Map.of(TIME, UNKNOWN)));
  }

  /**
   * Decides what is held, and records it.
   *
   * @param given the startup settings
   */
  public static RetentionHold settle(
      LogStore store, MetadataImage image, Map<String, String> given, int node) {
    Surroundings around = store.surroundings();
    Map<KeepSetting, Entry> before =
        recorded(around.disk(), store.directories())
            .orElseGet(() -> withoutRecord(store, image, given, node));
    RetentionHold hold = new RetentionHold(given, before);
    for (Path directory : store.directories()) {
      if (!recorded(around.disk(), List.of(directory)).equals(Optional.of(hold.entries))) {
        hold.write(around.disk(), directory);
      }
    }
    hold.reasons(image.configs(), node).forEach(reason -> LOG.warn("Retention waits: {}", reason));
    return hold;
  }

  /** What may have been set in directories without a record, such as Kafka's. */
  private static Map<KeepSetting, Entry> withoutRecord(
      LogStore store, MetadataImage image, Map<String, String> given, int node) {
    Map<KeepSetting, Entry> doubts = new EnumMap<>(KeepSetting.class);
    // On a single node, only Kafka registers its broker.
    if (!new ServerSettings(given).isCluster() && !image.cluster().brokers().isEmpty()) {
      List.of(TIME, CLEANER, OFFSETS).forEach(row -> doubts.put(row, IN_KAFKAS_FILE));
    }
    ConfigLookup configs = new ConfigLookup(given, node);
    long longAgoMs = store.surroundings().clock().millis() - OVERDUE_MS;
    if (store.partitions().stream().anyMatch(log -> mayBeOverdue(log, image, configs, longAgoMs))) {
      doubts.put(TIME, UNKNOWN);
    }
    return doubts;
  }

  /**
   * Records a restore point's settings. A missing setting proves nothing, because the point may not
   * have recorded it.
   */
  public static void recordRestored(Disk disk, Path directory, Map<String, String> settings) {
    RetentionHold hold = new RetentionHold(settings, Map.of());
    if (!hold.entries.isEmpty()) {
      hold.write(disk, directory);
    }
  }

  /** For offline tools: completes settings with the recorded ones of the last startup. */
  public static UnaryOperator<Map<String, String>> lastServed(
      Disk disk, Collection<Path> directories) {
    Map<KeepSetting, Entry> entries = recorded(disk, directories).orElse(Map.of());
    return given -> with(entries, given);
  }

  /** The startup settings, with the held ones. */
  public Map<String, String> settings() {
    return with(entries, given);
  }

  /** The {@link KeepSetting#amount} of a held setting, or 0. */
  public long heldAmount(KeepSetting row) {
    Entry entry = entries.get(row);
    return entry != null && entry.isHeld ? row.amount(valueOf(row, entry)) : 0;
  }

  /** A sentence for each held setting that no dynamic broker config has replaced. */
  public List<String> reasons(ConfigurationsImage configs, int node) {
    ConfigLookup lookup = new ConfigLookup(settings(), node);
    return entries.keySet().stream()
        .filter(row -> entries.get(row).isHeld)
        .filter(row ->
            !row.isTopicConfig()
                || lookup.ofTopic(configs, Map.of(), row.key()).getFirst().source()
                    == ConfigSource.STATIC_BROKER_CONFIG)
        .map(this::reason)
        .toList();
  }

  private String reason(KeepSetting row) {
    Entry entry = entries.get(row);
    String before = "the data was served with \"%s\"".formatted(entry.value);
    if (entry.equals(UNKNOWN)) {
      before = "its earlier value is unknown";
    } else if (entry.equals(IN_KAFKAS_FILE)) {
      before = "Kafka's data is served without Kafka's settings file";
    }
    return "%s is not set, and %s. The default, %s, could delete records, so it does not apply until you set it%s."
        .formatted(
            row.names().getFirst(),
            before,
            KeepSetting.DEFAULTS.get(row),
            row.isTopicConfig() ? "" : " at startup");
  }

  private static Map<String, String> with(
      Map<KeepSetting, Entry> entries, Map<String, String> given) {
    Map<String, String> settings = new HashMap<>(given);
    entries.forEach((row, entry) -> {
      if (!isSet(row, given)) {
        settings.put(row.names().getFirst(), valueOf(row, entry));
      }
    });
    return settings;
  }

  private static String valueOf(KeepSetting row, Entry entry) {
    return entry.isHeld ? KeepSetting.MOST.getOrDefault(row, entry.value) : entry.value;
  }

  private static boolean isSet(KeepSetting row, Map<String, String> given) {
    return row.names().stream().anyMatch(given::containsKey);
  }

  /** Whether the default may have been due to delete the log's first segment at that time. */
  private static boolean mayBeOverdue(
      PartitionLog log, MetadataImage image, ConfigLookup configs, long atMs) {
    String topic = log.topicPartition().topic();
    Map<String, String> own = image.configs().configMapForResource(ConfigLookup.topic(topic));
    if (image.topics().getTopic(topic) == null
        || !configs.ofTopic(image.configs(), own, TIME.key()).isEmpty()) {
      return false;
    }
    LogSettings settings = configs.logSettings(image.configs(), own);
    List<SegmentInfo> segments = log.segmentInfos();
    try {
      // The age of remote segments is not known yet, and neither is that of an offline log.
      return settings.deletes()
          && (log.isClosed()
              || log.view().start() < segments.get(0).baseOffset()
              || Retention.deletable(segments, committed(log), settings, atMs).stream()
                  .anyMatch(verdict -> verdict.reason() == Verdict.Reason.TIME));
    } catch (IOException unreadable) {
      return true;
    }
  }

  private static LogView.Offsets committed(PartitionLog log) {
    long end = log.view().end();
    return new LogView.Offsets(log.view().start(), end, end, end);
  }

  /** Empty if no directory has a valid file. */
  private static Optional<Map<KeepSetting, Entry>> recorded(
      Disk disk, Collection<Path> directories) {
    Map<String, Entry> found = new HashMap<>();
    boolean isKnown = false;
    for (Path directory : directories) {
      try {
        CharSequence text = UTF_8.decode(fileIn(disk, directory).read());
        if (FILE.matcher(text).matches()) {
          isKnown = true;
          for (Matcher line = LINE.matcher(text); line.find(); ) {
            found.put(line.group(1), new Entry(line.group(2).equals("held"), line.group(3)));
          }
        }
      } catch (IOException missingOrFailed) {
        // Another directory may have it.
      }
    }
    Map<KeepSetting, Entry> rows = new EnumMap<>(KeepSetting.class);
    for (KeepSetting row : KeepSetting.values()) {
      if (found.containsKey(row.key())) {
        rows.put(row, found.get(row.key()));
      }
    }
    return isKnown && rows.size() == found.size() ? Optional.of(rows) : Optional.empty();
  }

  /** A node must start on a full disk. It then leaves no record, rather than an outdated one. */
  private void write(Disk disk, Path directory) {
    StringBuilder text = new StringBuilder("0\n");
    entries.forEach((row, entry) ->
        text.append(row.key() + (entry.isHeld ? " held " : " set ") + entry.value + "\n"));
    ByteBuffer bytes = UTF_8.encode(text + "end\n");
    StateFile file = fileIn(disk, directory);
    try {
      file.replace(bytes);
    } catch (IOException e) {
      LOG.warn("Could not write {}: {}", file.path(), e.toString());
      try {
        file.remove();
      } catch (IOException failed) {
        // The directory goes offline.
      }
    }
  }

  private static StateFile fileIn(Disk disk, Path directory) {
    return new StateFile(disk, directory.resolve(FILE_NAME), MAX_BYTES);
  }
}
