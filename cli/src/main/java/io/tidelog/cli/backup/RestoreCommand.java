package io.tidelog.cli.backup;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.BadObjectException;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.RestoreMark;
import io.tidelog.backup.format.SecretBox;
import io.tidelog.backup.restore.PointCheck;
import io.tidelog.backup.restore.Restore;
import io.tidelog.backup.restore.RestoredMetadata;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.client.StartingPoint;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Progress;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.config.BackupSettings;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.store.StoreEvents;
import io.tidelog.store.Surroundings;
import io.tidelog.store.ThreadScheduler;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidelog restore}. */
@Command(
    name = "restore",
    description = {
      "Restore a data directory or one topic from a backup.",
      "",
      "Prints a plan unless --execute is given. Repeat an interrupted restore of a directory to resume it.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog restore s3://my-bucket/tidelog --data data --execute",
      "  tidelog restore --config server.properties --data data --at -2h",
      "  tidelog restore /mnt/backup --topic orders --as orders-restored"
    })
public final class RestoreCommand implements Callable<Integer> {
  private static final int BACKGROUND_THREADS = 2;

  private final Disk disk;
  private final InstantSource clock;
  private final Streams streams;

  @Mixin private StoreOptions store;

  @Option(names = "--data", paramLabel = "DIR", description = "The new or empty data directory.")
  private Path directory;

  @Option(
      names = "--node-id",
      paramLabel = "ID",
      description = "Its node.id (default: from --config, or that of the point's writer).")
  private Integer nodeId;

  @Option(
      names = "--without-secrets",
      description = "Leave out the encrypted secrets, if their key is lost.")
  private boolean skipsSecrets;

  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      description = "Restore only this topic, into a running broker.")
  private String topic;

  @Option(names = "--as", paramLabel = "NAME", description = "The topic to create for it.")
  private String newName;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      description = "Take the last point up to this time, such as -2h or 2024-05-31T12:00:00Z.")
  private String at;

  @Option(
      names = "--point",
      paramLabel = "N",
      description = "Take this point (default: the newest).")
  private Long number;

  @Mixin private ExecuteOption execute;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  public RestoreCommand(Disk disk, InstantSource clock, Streams streams) {
    this.disk = disk;
    this.clock = clock;
    this.streams = streams;
  }

  @Override
  public Integer call() {
    if ((directory == null) == (topic == null) || (topic == null) != (newName == null)) {
      throw CommandException.usage("Give either --data DIR, or --topic TOPIC with --as NAME.");
    }
    if (at != null && number != null) {
      throw CommandException.usage("Give either --at or --point.");
    }
    return store.with(disk, this::restore);
  }

  private int restore(Archive archive, Map<String, String> settings) throws IOException {
    Output output = format.open(streams);
    List<Point.Entry> points = upToChosen(StoreOptions.pointsOf(archive));
    try (Progress progress = Progress.of(streams, topic == null ? "MiB" : "records")) {
      if (topic == null) {
        restoreDirectory(
            archive,
            archive.point(points.get(points.size() - 1).number()),
            settings,
            output,
            progress);
      } else {
        new TopicRestore(archive, topic, newName, broker, output)
            .run(
                number == null ? points : points.subList(points.size() - 1, points.size()),
                execute,
                progress);
      }
    } catch (BadObjectException e) {
      output.note(e.getMessage() + ". Looking for a point that is whole.");
      try (Progress progress = Progress.of(streams, "MiB")) {
        throw CommandException.failed(
            StoreOptions.adviceAfterDamage(
                new PointCheck(archive, bytes -> progress.at(bytes >> 20)),
                StoreOptions.pointsOf(archive)));
      }
    }
    execute.noteDryRun(output, "restore");
    return ExitCode.OK;
  }

  private List<Point.Entry> upToChosen(List<Point.Entry> all) throws IOException {
    if (at == null && number == null && directory != null) {
      number = RestoreMark.inProgress(disk, directory).number().orElse(null);
    }
    StartingPoint time = at == null ? null : StartingPoint.parse("--at", at, clock);
    if (time != null && time.kind() != StartingPoint.Kind.TIME) {
      throw CommandException.usage("--at needs a time, such as -2h or 2024-05-31T12:00:00Z");
    }
    for (int i = all.size() - 1; i >= 0; i--) {
      if (number != null
          ? all.get(i).number() == number
          : time == null || all.get(i).timeMs() <= time.number()) {
        return all.subList(0, i + 1);
      }
    }
    throw CommandException.failed(
        "The backup has no restore point %s. Its oldest is of %s, and `tidelog backup list` shows all."
            .formatted(
                time == null ? number : "up to " + Instant.ofEpochMilli(time.number()),
                Instant.ofEpochMilli(all.get(0).timeMs())));
  }

  private void restoreDirectory(
      Archive archive, Point point, Map<String, String> settings, Output output, Progress progress)
      throws IOException {
    Optional<SecretBox> key = skipsSecrets ? Optional.empty() : SecretBox.of(settings);
    if (point.secrets() != null && key.isEmpty() && !skipsSecrets) {
      throw CommandException.usage(
          "The point has encrypted secrets. Give "
              + BackupSettings.SECRETS_KEY
              + " in --config, or add --without-secrets.");
    }
    int id =
        nodeId != null
            ? nodeId
            : settings.containsKey("node.id")
                ? new ServerSettings(settings).integer("node.id")
                : point.origin().nodeId();
    if (id < 0) {
      throw CommandException.usage("The node id must not be negative.");
    }
    RestoredMetadata metadata = new RestoredMetadata(archive, point, key);
    Restore restore = new Restore(archive, point, metadata, disk, directory);
    if (restore.isResumed()) {
      output.note("This continues the unfinished restore in " + directory + ".");
    }
    if (execute.isSet()) {
      ThreadScheduler scheduler =
          ThreadScheduler.start(BACKGROUND_THREADS, (sentence, cause) -> output.note(sentence));
      restore.run(
          id,
          true,
          new Surroundings(disk, clock, new SecureRandom(), scheduler, StoreEvents.SILENT),
          new Restore.Listener() {
            @Override
            public void restored(long bytes, long totalBytes) {
              progress.at(bytes >> 20, totalBytes >> 20);
            }

            @Override
            public void lacks(LogId log, long from, long to) {
              progress.erase();
              output.note(
                  "%s lacks the offsets %d to %d, which the broker had lost before their backup."
                      .formatted(log, from, to - 1));
            }
          });
      progress.erase();
    }
    output.table(
        List.of(StoreOptions.rowOf(point).with("nodeId", id).with("status", execute.status())));
    if (point.secretCount() > 0 && (point.secrets() == null || skipsSecrets)) {
      output.note(
          "SCRAM users, delegation tokens and dynamic TLS and SASL configs are not restored. Create them again.");
    }
    List<String> tiered =
        point.logs().stream()
            .map(log -> log.id().topic())
            .distinct()
            .filter(metadata::wasTiered)
            .toList();
    if (!tiered.isEmpty()) {
      output.note(
          "These topics get all their records on the local disk, and are no longer tiered: "
              + String.join(", ", tiered));
    }
    if (!point.origin().settings().isEmpty()) {
      output.note(
          "Start the node with the original's settings, or it may delete records: "
              + point.origin().settings());
    }
  }
}
