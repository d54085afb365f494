package io.tidelog.cli.backup;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.BadObjectException;
import io.tidelog.backup.format.ClientView;
import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.restore.PointCheck;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Row;
import io.tidelog.config.BackupSettings;
import io.tidelog.config.BrokerConfigDef;
import io.tidelog.config.ConfigProviders;
import io.tidelog.config.SettingsFile;
import io.tidelog.disk.Disk;
import io.tidelog.objectstore.StoreWatch;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.internals.Topic;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Names a backup's store. */
final class StoreOptions {
  @Parameters(
      arity = "0..1",
      paramLabel = "LOCATION",
      description = "s3://BUCKET/PREFIX, file:///DIRECTORY or a path (default: from --config).")
  private String location;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "The broker's server.properties, for its tidelog.backup.* settings.")
  private Path serverProperties;

  @Option(
      names = "--set",
      paramLabel = "NAME=VALUE",
      description = "A setting, such as tidelog.backup.s3.endpoint. May be repeated.")
  private Map<String, String> overrides = new LinkedHashMap<>();

  /** What a command does with the backup. */
  interface Action {
    int run(Archive archive, Map<String, String> settings) throws IOException;
  }

  /** Returns the action's exit code. */
  int with(Disk disk, Action action) {
    return reportingFailures(() -> {
      Map<String, String> settings = settings();
      try (Archive archive = Archive.of(settings, disk)) {
        return action.run(archive, settings);
      }
    });
  }

  /** A command's work, which returns its exit code. */
  interface Work {
    int run() throws IOException;
  }

  static int reportingFailures(Work work) {
    try {
      return work.run();
    } catch (IllegalArgumentException e) {
      throw CommandException.usage(e.getMessage());
    } catch (BadObjectException e) {
      throw CommandException.failed(e.getMessage());
    } catch (IOException e) {
      throw CommandException.unreachable(StoreWatch.describe(e));
    }
  }

  boolean hasSettingsFile() {
    return serverProperties != null;
  }

  /** The settings of a file, which may be null, with those of the command line. */
  static Map<String, String> read(Path serverProperties, Map<String, String> overrides)
      throws IOException {
    Map<String, String> settings =
        new TreeMap<>(serverProperties == null ? Map.of() : SettingsFile.read(serverProperties));
    for (String name : overrides.keySet()) {
      if (BrokerConfigDef.find(name).isEmpty()) {
        throw CommandException.usage(name + " is not a setting");
      }
    }
    settings.putAll(overrides);
    if (settings.containsKey(ConfigProviders.SETTING)) {
      settings.putAll(ConfigProviders.resolve(settings));
    }
    return settings;
  }

  private Map<String, String> settings() throws IOException {
    Map<String, String> settings = read(serverProperties, overrides);
    if (location != null) {
      settings.put(
          BackupSettings.LOCATION,
          location.matches("(?s)\\w\\w+:/.*")
              ? location
              : Path.of(location).toAbsolutePath().toUri().toString());
    }
    if (!settings.containsKey(BackupSettings.LOCATION)) {
      throw CommandException.usage(
          "Give a LOCATION, or a --config that has " + BackupSettings.LOCATION);
    }
    return settings;
  }

  /**
   * The listed points, the oldest first. Corrupt points after the newest readable one are listed
   * too, with its time.
   */
  static List<Point.Entry> pointsOf(Archive archive) throws IOException {
    Archive.Head head =
        archive
            .head()
            .orElseThrow(
                () -> CommandException.failed(archive.location() + " has no restore point"));
    List<Point.Entry> all = new ArrayList<>(head.listed());
    if (head.lastNumber() > head.point().number()) {
      all.add(new Point.Entry(head.lastNumber(), head.point().timeMs() + 1, false));
    }
    return all;
  }

  static Row rowOf(Point point) {
    // The __consumer_offsets of a client's point is not one of the source's topics.
    List<LogId> logs =
        point.logs().stream()
            .map(LogCopy::id)
            .filter(id -> point.client().isEmpty() || !Topic.isInternal(id.topic()))
            .toList();
    Row row =
        Row.of("point")
            .with("point", point.number())
            .with("time", Instant.ofEpochMilli(point.timeMs()))
            .with("topics", logs.stream().map(LogId::topicId).distinct().count())
            .with("partitions", logs.size())
            .with("bytes", point.sizeBytes());
    point
        .client()
        .ifPresent(view ->
            row.with(
                    "groups",
                    view.commits().stream().map(ClientView.Commit::group).distinct().count())
                .with("source", view.isQuiet() ? "quiet" : "busy"));
    return row;
  }

  /** Downloads as many of these points as it takes. */
  static String adviceAfterDamage(PointCheck check, List<Point.Entry> points) throws IOException {
    return check
        .newestWhole(points)
        .map(whole ->
            "The newest whole point is %d, of %s. Restore it with --point %d, or restore all that is valid in a later one with --skip-damage."
                .formatted(whole.number(), Instant.ofEpochMilli(whole.timeMs()), whole.number()))
        .orElse(
            "No point is whole. `tidelog restore --skip-damage` restores all that is valid, and lists the gaps.");
  }
}
