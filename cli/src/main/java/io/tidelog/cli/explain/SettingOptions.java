package io.tidelog.cli.explain;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.config.CleanerConfigs;
import io.tidelog.config.SettingsFile;
import io.tidelog.config.TierPolicy;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.repair.SavedConfigs;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.store.CleanerSettings;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import picocli.CommandLine.Option;

/** Where the settings of a topic come from: options of the commands that go by them. */
final class SettingOptions {
  /** The broker settings that determine how many keys one compaction pass can hold. */
  private static final Set<String> CLEANER_MEMORY =
      Set.of(
          "log.cleaner.dedupe.buffer.size",
          "log.cleaner.threads",
          "log.cleaner.io.buffer.load.factor");

  private static final Set<String> LOCAL_RETENTION =
      Set.of("local.retention.ms", "local.retention.bytes");

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "With --dir: the broker's server.properties, for the defaults that it sets.")
  private Path serverProperties;

  @Option(
      names = "--setting",
      paramLabel = "NAME=VALUE",
      description = "Explain as if the topic had this config. Repeatable.")
  private Map<String, String> whatIf = new LinkedHashMap<>();

  /**
   * What holds for a topic.
   *
   * @param settings the engine's settings
   * @param areAssumed whether the topic's own configs are unknown, so that defaults are used
   */
  record Known(LogSettings settings, TierPolicy tiering, boolean areAssumed) {

    void warnIfAssumed(PrintStream out) {
      if (areAssumed) {
        out.println(
            "No metadata log was found, so the topic's own configs are unknown; assuming defaults.");
      }
    }
  }

  /** The settings of the topic of a partition. */
  Known of(Where where, Disk disk) throws IOException {
    for (String name : whatIf.keySet()) {
      if (!LogSettings.NAMES.containsKey(name)
          && !CLEANER_MEMORY.contains(name)
          && !LOCAL_RETENTION.contains(name)) {
        throw CommandException.usage("--setting: unknown topic config " + name);
      }
    }
    try {
      return where.isDirectory() ? saved(where, disk) : ofBroker(where);
    } catch (IllegalArgumentException wrong) {
      throw CommandException.usage(wrong.getMessage());
    }
  }

  /** The cleaner settings of the broker that has the partition. */
  CleanerSettings cleaner(Where where, Disk disk) throws IOException {
    try {
      if (where.isDirectory()) {
        Map<String, String> server = serverSettings();
        return metadata(where, disk, server).orElseGet(SavedConfigs::none).cleaner(server, whatIf);
      }
      try (BrokerAdmin admin = BrokerAdmin.open(where.broker())) {
        Map<String, String> values =
            new RunningBroker(admin, where.broker()).leaderSettingsOf(where.partition());
        values.putAll(whatIf);
        values.keySet().retainAll(CLEANER_MEMORY);
        return CleanerConfigs.settings(values);
      }
    } catch (IllegalArgumentException wrong) {
      throw CommandException.usage("invalid log.cleaner setting: " + wrong.getMessage());
    }
  }

  private Map<String, String> topicWhatIf() {
    Map<String, String> values = new TreeMap<>(whatIf);
    values.keySet().removeAll(CLEANER_MEMORY);
    return values;
  }

  private static Optional<SavedConfigs> metadata(Where where, Disk disk, Map<String, String> server)
      throws IOException {
    Optional<SavedConfigs> saved = SavedConfigs.read(disk, where.dataDirectory());
    Optional<Path> other = metadataDirectory(server);
    return saved.isEmpty() && other.isPresent() ? SavedConfigs.read(disk, other.get()) : saved;
  }

  private Known ofBroker(Where where) {
    try (BrokerAdmin admin = BrokerAdmin.open(where.broker())) {
      Map<String, String> values =
          new RunningBroker(admin, where.broker()).settingsOf(where.partition().topic());
      values.putAll(topicWhatIf());
      TierPolicy tiering =
          SavedConfigs.none().tierPolicy(where.partition().topic(), Map.of(), values);
      values.keySet().retainAll(LogSettings.NAMES.keySet());
      return new Known(LogSettings.of(values), tiering, false);
    }
  }

  private Known saved(Where where, Disk disk) throws IOException {
    Map<String, String> server = serverSettings();
    Optional<SavedConfigs> saved = metadata(where, disk, server);
    SavedConfigs configs = saved.orElseGet(SavedConfigs::none);
    String topic = where.partition().topic();
    return new Known(
        configs.of(topic, server, topicWhatIf()),
        configs.tierPolicy(topic, server, topicWhatIf()),
        saved.isEmpty());
  }

  /** The metadata log may lie in another directory than the partition. */
  private static Optional<Path> metadataDirectory(Map<String, String> server) {
    return Optional.ofNullable(
            server.getOrDefault(
                "metadata.log.dir", server.getOrDefault("log.dirs", server.get("log.dir"))))
        .map(directories -> Path.of(directories.split(",")[0].strip()));
  }

  private Map<String, String> serverSettings() throws IOException {
    try {
      return serverProperties == null ? Map.of() : SettingsFile.read(serverProperties);
    } catch (IllegalArgumentException malformed) {
      throw CommandException.usage(serverProperties + " is invalid: " + malformed.getMessage());
    }
  }
}
