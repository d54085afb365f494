package io.tidelog.cli.backup;

import io.tidelog.backup.format.Archive;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.config.FeatureSpec;
import io.tidelog.config.FeatureSpecs;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.feature.BackupSpec;
import io.tidelog.feature.TierSpec;
import io.tidelog.metadata.IdentityFiles;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.objectstore.ObjectStore;
import io.tidelog.objectstore.StoreWatch;
import io.tidelog.objectstore.owner.Claim;
import io.tidelog.objectstore.owner.NodeClaims;
import io.tidelog.objectstore.owner.Ownership;
import io.tidelog.tiered.inspect.RemoteTier;
import io.tidelog.tiered.layout.StorageManagers;
import io.tidelog.tiered.layout.StoreOwner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidelog take-over}. */
@Command(
    name = "take-over",
    description = {
      "Let a restored or copied node write to the original's backup and remote store.",
      "",
      "Only for a node that replaces the original. The node may be running. In a cluster, run it on each broker that health names.",
      ""
    },
    footer = {"", "Example:", "  tidelog take-over --config server.properties --execute"})
public final class TakeOverCommand implements Callable<Integer> {
  private final Disk disk;
  private final Streams streams;

  @Option(names = "--config", paramLabel = "FILE", description = "The node's server.properties.")
  private Path serverProperties;

  @Option(
      names = "--set",
      paramLabel = "NAME=VALUE",
      description = "A setting, such as tidelog.backup.location. May be repeated.")
  private Map<String, String> overrides = new LinkedHashMap<>();

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "A data directory (default: from --config). May be repeated.")
  private List<Path> data = new ArrayList<>();

  @Mixin private ExecuteOption execute;
  @Mixin private OutputOptions format;

  /** A location and its last claim, which may be null. */
  private record Place(Ownership.Use use, String location, Claim last) {}

  public TakeOverCommand(Disk disk, Streams streams) {
    this.disk = disk;
    this.streams = streams;
  }

  @Override
  public Integer call() {
    try {
      return takeOver(StoreOptions.read(serverProperties, overrides));
    } catch (IllegalArgumentException e) {
      throw CommandException.usage(e.getMessage());
    } catch (IOException e) {
      throw CommandException.unreachable(StoreWatch.describe(e));
    }
  }

  private int takeOver(Map<String, String> settings) throws IOException {
    List<Path> directories = data.isEmpty() ? directoriesIn(settings) : data;
    NodeIdentity node =
        IdentityFiles.read(disk, directories, OptionalInt.empty())
            .orElseThrow(() ->
                CommandException.usage(
                    "Give the data directories of a node, with --data or in --config."));
    List<Place> places = placesIn(settings, node);
    if (places.isEmpty()) {
      throw CommandException.usage(
          "The settings name neither a backup location nor a remote store.");
    }
    List<Row> rows = new ArrayList<>();
    for (Place place : places) {
      if (execute.isSet()) {
        new Ownership(place.use, place.location, disk, node.directoryIds().keySet())
            .takeOver(place.last);
      }
      rows.add(
          Row.of("location")
              .with("use", place.use.name().toLowerCase(Locale.ROOT))
              .with("location", place.location)
              .with("lastWriter", place.last == null ? null : place.last.nodeId())
              .with(
                  "lastWrite",
                  place.last == null ? null : Instant.ofEpochMilli(place.last.timeMs()))
              .with("status", execute.status()));
    }
    Output output = format.open(streams);
    output.table(rows);
    output.note(
        "The original must not run again with these locations. This node's retention and topic deletions then apply to them.");
    execute.noteDryRun(output, "take them over");
    return ExitCode.OK;
  }

  private static List<Path> directoriesIn(Map<String, String> settings) {
    String all =
        settings.getOrDefault("log.dirs", settings.getOrDefault("log.dir", ""))
            + ","
            + settings.getOrDefault("metadata.log.dir", "");
    return Stream.of(all.split(",", -1))
        .filter(name -> !name.isBlank())
        .map(name -> Path.of(name.strip()))
        .distinct()
        .toList();
  }

  /** Reads all locations. With --execute, it then gives the remote store to the node's cluster. */
  private List<Place> placesIn(Map<String, String> settings, NodeIdentity node) throws IOException {
    List<String> features =
        FeatureSpecs.enabledIn(new ServerSettings(settings)).stream()
            .map(FeatureSpec::name)
            .toList();
    List<Place> places = new ArrayList<>();
    if (features.contains(BackupSpec.NAME)) {
      try (Archive archive = Archive.of(settings, disk)) {
        places.add(
            new Place(
                Ownership.Use.BACKUP,
                archive.location(),
                archive.head().map(head -> head.point().claim()).orElse(null)));
      }
    }
    if (features.contains(TierSpec.NAME)) {
      try (RemoteTier tier =
          new RemoteTier(
              disk, settings, List.copyOf(node.directoryIds().keySet()), Optional.empty())) {
        RemoteStorageManager manager = tier.manager();
        ObjectStore store = StorageManagers.storeOf(manager).orElse(null);
        places.add(
            new Place(
                Ownership.Use.TIER,
                StorageManagers.locationOf(manager),
                store == null ? null : NodeClaims.lastFor(store, node.nodeId()).orElse(null)));
        StoreOwner owner = new StoreOwner(manager, node.clusterId());
        owner.checkTakeOver(tier::newestSegments);
        if (execute.isSet()) {
          owner.takeOver();
        }
      }
    }
    return places;
  }
}
