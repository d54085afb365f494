package io.tidelog.cli.remote;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.config.ConfigProviders;
import io.tidelog.config.ServerSettings;
import io.tidelog.config.SettingsFile;
import io.tidelog.config.TierSettings;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.repair.SavedConfigs;
import io.tidelog.storage.tools.verify.TopicCatalog;
import io.tidelog.tiered.inspect.RemoteTier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import picocli.CommandLine.Option;

/** Names the remote store of tiered topics. Credentials come from a file or the environment. */
public final class RemoteOptions {
  @Option(
      names = "--remote",
      paramLabel = "LOCATION",
      description = "The remote store of tiered topics: s3://BUCKET/PREFIX or file:///DIRECTORY.")
  private String location;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "The broker's server.properties, for its remote store, credentials or plugin.")
  private Path serverProperties;

  public boolean isGiven() {
    return location != null || serverProperties != null;
  }

  /** Opens the store. The broker's other data directories are searched for metadata too. */
  public RemoteTier open(Disk disk, Collection<Path> dataDirectories) {
    try {
      Map<String, String> settings = settings();
      if (!TierSettings.isEnabled(new ServerSettings(settings))) {
        throw CommandException.usage(
            serverProperties + " names no remote store; pass --remote, or leave out --config");
      }
      Set<Path> directories = new LinkedHashSet<>();
      dataDirectories.forEach(directory -> directories.add(directory.toAbsolutePath().normalize()));
      List<Path> configured = configuredDirectories(settings);
      // A copy of a data directory must not be mixed with the original.
      if (configured.stream().anyMatch(directories::contains)) {
        configured.stream().filter(disk::isDirectory).forEach(directories::add);
      }
      List<Path> all = List.copyOf(directories);
      return new RemoteTier(disk, settings, all, topics(disk, all));
    } catch (IllegalArgumentException invalid) {
      throw CommandException.usage(invalid.getMessage());
    }
  }

  private static Optional<TopicCatalog> topics(Disk disk, List<Path> dataDirectories) {
    for (Path directory : dataDirectories) {
      try {
        Optional<SavedConfigs> saved = SavedConfigs.read(disk, directory);
        if (saved.isPresent()) {
          return Optional.of(saved.get().catalog());
        }
      } catch (IOException reportedByVerify) {
        // Another directory may have a readable copy.
      }
    }
    return Optional.empty();
  }

  private static List<Path> configuredDirectories(Map<String, String> settings) {
    String all =
        settings.getOrDefault("log.dirs", "") + "," + settings.getOrDefault("metadata.log.dir", "");
    return List.of(all.split(",")).stream()
        .filter(name -> !name.isBlank())
        .map(name -> Path.of(name.strip()).toAbsolutePath().normalize())
        .toList();
  }

  private Map<String, String> settings() {
    Map<String, String> settings = new TreeMap<>();
    try {
      settings.putAll(serverProperties == null ? Map.of() : SettingsFile.read(serverProperties));
    } catch (IOException e) {
      throw CommandException.unreachable("Cannot read " + serverProperties + ": " + e.getMessage());
    }
    if (settings.containsKey(ConfigProviders.SETTING)) {
      settings.putAll(ConfigProviders.resolve(settings));
    }
    if (location != null) {
      settings.put(TierSettings.LOCATION, location);
    }
    return settings;
  }
}
