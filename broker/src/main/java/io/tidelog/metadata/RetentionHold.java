package io.tidelog.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.config.BrokerConfigDef;
import io.tidelog.config.ConfigLookup;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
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
 * Prevents a default retention from deleting records that earlier settings kept. Each data
 * directory lists the startup settings that retain more than their default. If such a setting is
 * missing at a later startup, it is <i>held</i>: it gets the value that retains the most records,
 * until it is set again. Immutable.
 *
 * <p>The file {@code retention-checkpoint} has the line {@code 0}, a line for each such setting,
 * and the line {@code end}. A setting's line has its topic config, {@code set} or {@code held}, and
 * the value with which it was last set.
 */
public final class RetentionHold {
  private static final Logger LOG = LoggerFactory.getLogger(RetentionHold.class);
  private static final String FILE_NAME = "retention-checkpoint";
  private static final int MAX_BYTES = 4096;
  private static final String TIME = "retention.ms";
  private static final String POLICY = "cleanup.policy";
  private static final String CLOCK = "tidelog.retention.clock";
  private static final Map<String, String> KEEP_MOST =
      Map.of(TIME, "-1", POLICY, "", CLOCK, "append");
  private static final Pattern LINE = Pattern.compile("([a-z.]+) (set|held) ([\\w,-]*)\n");
  private static final Pattern FILE = Pattern.compile("0\n(" + LINE.pattern() + ")*end\n");
  private static final Entry UNKNOWN = new Entry(true, "unknown");

  /** Covers the interval between two retention checks, and the downtime of an upgrade. */
  private static final long OVERDUE_MS = TimeUnit.HOURS.toMillis(1);

  private final Map<String, String> given;

  /** By topic config. */
  private final Map<String, Entry> entries = new TreeMap<>();

  private record Entry(boolean isHeld, String value) {}

  private RetentionHold(Map<String, String> given, Map<String, Entry> before) {
    this.given = given;
    Map<String, String> lasting = new HashMap<>(given);
    lasting.remove(ConfigLookup.RETENTION_PAUSED);
    LogSettings now = new ConfigLookup(lasting, 0).logSettings(ConfigurationsImage.EMPTY, Map.of());
    for (String config : KEEP_MOST.keySet()) {
      if (keepsMore(config, now)) {
        entries.put(config, new Entry(false, now.values().get(config).replaceAll("[^\\w,-]", "")));
      } else if (!isSet(config, given) && before.containsKey(config)) {
        entries.put(config, new Entry(true, before.get(config).value));
      }
    }
  }

  /** The hold that applies until {@link #settle}. Without a record it holds. It writes nothing. */
  static RetentionHold read(Disk disk, Collection<Path> directories, Map<String, String> given) {
    return new RetentionHold(given, recorded(disk, directories).orElse(Map.of(TIME, UNKNOWN)));
  }

  /**
   * Decides what is held, and records it. Kafka and releases before 0.4 leave no record. Their
   * directories are held unless the logs show that the default would have left the same records.
   *
   * @param given the startup settings
   */
  public static RetentionHold settle(
      LogStore store, MetadataImage image, Map<String, String> given, int node) {
    Surroundings around = store.surroundings();
    ConfigLookup configs = new ConfigLookup(given, node);
    long longAgoMs = around.clock().millis() - OVERDUE_MS;
    Optional<Map<String, Entry>> recorded = recorded(around.disk(), store.directories());
    boolean isUnknown =
        recorded.isEmpty()
            && store.partitions().stream()
                .anyMatch(log -> mayBeOverdue(log, image, configs, longAgoMs));
    RetentionHold hold =
        new RetentionHold(given, recorded.orElse(isUnknown ? Map.of(TIME, UNKNOWN) : Map.of()));
    for (Path directory : store.directories()) {
      if (!recorded(around.disk(), List.of(directory)).equals(Optional.of(hold.entries))) {
        hold.write(around.disk(), directory);
      }
    }
    hold.reasons(image.configs(), node).forEach(reason -> LOG.warn("Retention waits: {}", reason));
    return hold;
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
    Map<String, Entry> entries = recorded(disk, directories).orElse(Map.of());
    return given -> with(entries, given);
  }

  /** The startup settings, with the held ones. */
  public Map<String, String> settings() {
    return with(entries, given);
  }

  /** A sentence for each held setting that no dynamic broker config has replaced. */
  public List<String> reasons(ConfigurationsImage configs, int node) {
    ConfigLookup lookup = new ConfigLookup(settings(), node);
    return entries.keySet().stream()
        .filter(config -> entries.get(config).isHeld)
        .filter(config ->
            lookup.ofTopic(configs, Map.of(), config).get(0).source()
                == ConfigSource.STATIC_BROKER_CONFIG)
        .map(this::reason)
        .toList();
  }

  private String reason(String config) {
    Entry entry = entries.get(config);
    String before =
        entry.equals(UNKNOWN)
            ? "its earlier value is unknown"
            : "the data was served with \"%s\"".formatted(entry.value);
    return "%s is not set, and %s. The default, %s, could delete records, so it does not apply until you set it."
        .formatted(settingOf(config), before, LogSettings.NAMES.get(config));
  }

  private static Map<String, String> with(Map<String, Entry> entries, Map<String, String> given) {
    Map<String, String> settings = new HashMap<>(given);
    entries.forEach((config, entry) -> {
      if (!isSet(config, given)) {
        settings.put(settingOf(config), entry.isHeld ? KEEP_MOST.get(config) : entry.value);
      }
    });
    return settings;
  }

  private static boolean keepsMore(String config, LogSettings log) {
    return switch (config) {
      case TIME -> log.retentionMs() < 0 || log.retentionMs() > LogSettings.DEFAULTS.retentionMs();
      case POLICY -> !log.deletes();
      default -> log.retentionClock() != LogSettings.DEFAULTS.retentionClock();
    };
  }

  private static boolean isSet(String config, Map<String, String> given) {
    return BrokerConfigDef.synonymsOf(config).stream().anyMatch(given::containsKey);
  }

  private static String settingOf(String config) {
    return BrokerConfigDef.synonymsOf(config).get(0);
  }

  /** Whether the default may have been due to delete the log's first segment at that time. */
  private static boolean mayBeOverdue(
      PartitionLog log, MetadataImage image, ConfigLookup configs, long atMs) {
    String topic = log.topicPartition().topic();
    Map<String, String> own = image.configs().configMapForResource(ConfigLookup.topic(topic));
    if (image.topics().getTopic(topic) == null
        || !configs.ofTopic(image.configs(), own, TIME).isEmpty()) {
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
  private static Optional<Map<String, Entry>> recorded(Disk disk, Collection<Path> directories) {
    Map<String, Entry> found = new TreeMap<>();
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
    boolean isValid = isKnown && KEEP_MOST.keySet().containsAll(found.keySet());
    return isValid ? Optional.of(found) : Optional.empty();
  }

  /** A node must start on a full disk. It then leaves no record, rather than an outdated one. */
  private void write(Disk disk, Path directory) {
    StringBuilder text = new StringBuilder("0\n");
    entries.forEach((config, entry) ->
        text.append(config + (entry.isHeld ? " held " : " set ") + entry.value + "\n"));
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
