package io.tidelog.cli.backup;

import io.tidelog.backup.client.Comparison;
import io.tidelog.backup.client.SourceCluster;
import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.BadObjectException;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.SecretBox;
import io.tidelog.backup.restore.PointCheck;
import io.tidelog.backup.restore.PointReader;
import io.tidelog.backup.restore.RestoredMetadata;
import io.tidelog.backup.write.Pruning;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ClusterSurvey;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Progress;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.config.BackupSettings;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.feature.BackupSpec;
import io.tidelog.health.BackupStatus;
import io.tidelog.health.Facts;
import io.tidelog.health.FeatureReport;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidelog backup}. */
@Command(
    name = "backup",
    synopsisSubcommandLabel = "COMMAND",
    description = {
      "Check or prune a backup, or back up a stopped node or any Kafka cluster.",
      "",
      "A running broker backs itself up if it has the setting tidelog.backup.location.",
      ""
    },
    footer = {"", "Example:", "  tidelog backup list s3://my-bucket/tidelog"})
public final class BackupCommand {
  private BackupCommand() {}

  /** This command with its subcommands. */
  public static CommandLine commandLine(Disk disk, InstantSource clock, Streams streams) {
    return new CommandLine(new BackupCommand())
        .addSubcommand(new Status(streams))
        .addSubcommand(new ListPoints(disk, streams))
        .addSubcommand(new Verify(disk, streams))
        .addSubcommand(new Prune(disk, clock, streams))
        .addSubcommand(new CreateCommand(disk, clock, streams));
  }

  @Command(
      name = "status",
      description = {
        "Ask a running broker how old its newest restore point is.",
        "",
        "Exits with 1 unless the backup is current.",
        ""
      },
      footer = {"", "Example:", "  tidelog backup status --json"})
  static final class Status implements Callable<Integer> {
    private final Streams streams;
    @Mixin private OutputOptions format;
    @Mixin private BrokerOptions broker;

    Status(Streams streams) {
      this.streams = streams;
    }

    @Override
    public Integer call() {
      Facts facts = ClusterSurvey.read(broker);
      for (Facts.Broker one : facts.brokers()) {
        BackupStatus backup = one.report().features().backup();
        if (backup != null && backup.writer() == one.id()) {
          List<String> lags =
              one.report().features().problems().stream()
                  .filter(problem -> problem.kind() == BackupSpec.BACKUP_LAGGING)
                  .map(FeatureReport.Problem::detail)
                  .toList();
          String status =
              !backup.error().isEmpty()
                  ? "failing"
                  : backup.isStale() || backup.point() == 0
                      ? "uploading"
                      : lags.isEmpty() ? "current" : "lagging";
          format
              .open(streams)
              .table(
                  List.of(
                      Row.of("backup")
                          .with("status", status)
                          .with("writer", one.id())
                          .with("point", backup.point())
                          .with("ageMs", backup.ageMs())));
          if (!backup.error().isEmpty()) {
            throw CommandException.failed(backup.error());
          }
          if (!lags.isEmpty()) {
            throw CommandException.failed(String.join("; ", lags));
          }
          return status.equals("current") ? ExitCode.OK : ExitCode.FAILED;
        }
      }
      List<Integer> silent = ClusterSurvey.silentIn(facts).toList();
      if (!silent.isEmpty()) {
        throw CommandException.failed(
            "No running broker reports a backup, and broker(s) %s do not respond. `tidelog health` shows whether the quorum is down."
                .formatted(silent));
      }
      throw CommandException.failed(
          "No broker reports a backup. Every broker needs "
              + BackupSettings.LOCATION
              + ", and you need Describe on the cluster.");
    }
  }

  @Command(
      name = "list",
      description = {
        "List the restore points, the oldest first. An owner is named by a directory id.",
        ""
      },
      footer = {"", "Example:", "  tidelog backup list --config server.properties"})
  static final class ListPoints implements Callable<Integer> {
    private final Disk disk;
    private final Streams streams;
    @Mixin private StoreOptions store;
    @Mixin private OutputOptions format;

    ListPoints(Disk disk, Streams streams) {
      this.disk = disk;
      this.streams = streams;
    }

    @Override
    public Integer call() {
      return store.with(disk, (archive, settings) -> list(archive));
    }

    /** Each point names the first of its owner, so one of each owner is read. */
    private int list(Archive archive) throws IOException {
      List<Point.Entry> points = StoreOptions.pointsOf(archive);
      List<Row> rows = new ArrayList<>();
      Output output = format.open(streams);
      Point ofOwner = null;
      for (int i = points.size() - 1; i >= 0; i--) {
        Point.Entry one = points.get(i);
        if (ofOwner == null || one.number() < ofOwner.firstOwn()) {
          try {
            ofOwner = archive.point(one.number());
          } catch (BadObjectException e) {
            output.note(e.getMessage() + ", so point " + one.number() + " cannot be restored.");
            ofOwner = null;
          }
        }
        rows.add(
            Row.of("point")
                .with("point", one.number())
                .with("time", Instant.ofEpochMilli(one.timeMs()))
                .with("beforeTopicDeletion", one.precedesDeletion())
                .with("beforeLoss", one.precedesLoss())
                .with(
                    "owner",
                    ofOwner == null
                        ? null
                        : ofOwner.origin().directories().stream().findFirst().orElse(null)));
      }
      Collections.reverse(rows);
      output.table(rows);
      return ExitCode.OK;
    }
  }

  @Command(
      name = "prune",
      description = {
        "Delete the restore points that have expired, and the packs that only they use.",
        "",
        "A running broker does this by itself. The newest point always stays.",
        ""
      },
      footer = {
        "",
        "Example:",
        "  tidelog backup prune /mnt/backup --set tidelog.backup.retention.ms=86400000 --execute"
      })
  static final class Prune implements Callable<Integer> {
    private final Disk disk;
    private final InstantSource clock;
    private final Streams streams;

    @Mixin private StoreOptions store;
    @Mixin private ExecuteOption execute;
    @Mixin private OutputOptions format;

    Prune(Disk disk, InstantSource clock, Streams streams) {
      this.disk = disk;
      this.clock = clock;
      this.streams = streams;
    }

    @Override
    public Integer call() {
      return store.with(disk, this::prune);
    }

    private int prune(Archive archive, Map<String, String> settings) throws IOException {
      if (!store.hasSettingsFile() && !settings.containsKey(BackupSettings.RETENTION_MS)) {
        throw CommandException.usage(
            "Give the broker's --config, or --set " + BackupSettings.RETENTION_MS + "=MS.");
      }
      List<Point.Entry> points = StoreOptions.pointsOf(archive);
      long retentionMs = new ServerSettings(settings).number(BackupSettings.RETENTION_MS);
      Pruning.Result pruned =
          Pruning.run(
              archive,
              archive.point(points.get(points.size() - 1).number()),
              clock.millis(),
              retentionMs,
              execute.isSet());
      Output output = format.open(streams);
      output.table(
          List.of(
              Row.of("prune")
                  .with("retentionMs", retentionMs)
                  .with("points", pruned.points())
                  .with("packs", pruned.packs())
                  .with("bytes", pruned.packBytes())
                  .with("status", execute.status())));
      execute.noteDryRun(output, "delete them");
      return ExitCode.OK;
    }
  }

  @Command(
      name = "verify",
      description = {
        "Download the newest restore point and check every checksum.",
        "",
        "If the settings have tidelog.backup.secrets.key, it is tried too.",
        "With --bootstrap-server or --profile, the point is also compared with that cluster, batch by batch and group by group. The status is then equal, changed (by ordinary use since the point) or different (exit code 1).",
        ""
      },
      footer = {"", "Example:", "  tidelog backup verify --config server.properties --all"})
  static final class Verify implements Callable<Integer> {
    private final Disk disk;
    private final Streams streams;
    @Mixin private StoreOptions store;

    @Option(names = "--all", description = "Check every point.")
    private boolean isAll;

    @Mixin private OutputOptions format;
    @Mixin private BrokerOptions broker;

    Verify(Disk disk, Streams streams) {
      this.disk = disk;
      this.streams = streams;
    }

    @Override
    public Integer call() {
      return store.with(disk, this::verify);
    }

    private static int compare(
        Archive archive, Point point, SourceCluster cluster, Output output, Progress progress)
        throws IOException {
      long totalBytes = point.sizeBytes();
      Comparison.Result result =
          Comparison.of(
              archive,
              point,
              cluster,
              bytes -> progress.transferred("Comparing", bytes, totalBytes));
      progress.erase();
      output.table(
          result.differences().stream()
              .map(found ->
                  Row.of("difference")
                      .with("subject", found.subject())
                      .with("status", found.isMismatch() ? "different" : "changed")
                      .with("detail", found.detail()))
              .toList());
      boolean hasMismatch =
          result.differences().stream().anyMatch(Comparison.Difference::isMismatch);
      String withoutMismatch = result.differences().isEmpty() ? "equal" : "changed";
      output.table(
          List.of(
              StoreOptions.rowOf(point)
                  .with("equalBatches", result.equalBatches())
                  .with("equalCommits", result.equalCommits())
                  .with("status", hasMismatch ? "different" : withoutMismatch)));
      ClientNotes.print(point, output);
      return hasMismatch ? ExitCode.FAILED : ExitCode.OK;
    }

    private int verify(Archive archive, Map<String, String> settings) throws IOException {
      Output output = format.open(streams);
      List<Point.Entry> points = StoreOptions.pointsOf(archive);
      List<Point.Entry> wanted = points.subList(isAll ? 0 : points.size() - 1, points.size());
      try (Progress progress = Progress.of(streams, "MiB")) {
        PointCheck check = new PointCheck(archive, bytes -> progress.at(bytes >> 20));
        Map<Long, Collection<String>> problems = new TreeMap<>();
        for (Point.Entry point : wanted) {
          problems.put(point.number(), check.problemsOf(point.number()));
        }
        // A running broker may have thinned some out meanwhile.
        Set<Long> listed =
            StoreOptions.pointsOf(archive).stream()
                .map(Point.Entry::number)
                .collect(Collectors.toSet());
        problems.keySet().retainAll(listed);
        while (!listed.contains(points.get(points.size() - 1).number())) {
          points = StoreOptions.pointsOf(archive);
          long last = points.get(points.size() - 1).number();
          problems.put(last, check.problemsOf(last));
          listed =
              StoreOptions.pointsOf(archive).stream()
                  .map(Point.Entry::number)
                  .collect(Collectors.toSet());
          problems.keySet().retainAll(listed);
        }
        List<Row> rows = new ArrayList<>();
        problems.forEach((number, found) ->
            found.forEach(problem ->
                rows.add(Row.of("problem").with("point", number).with("problem", problem))));
        progress.erase();
        if (!rows.isEmpty()) {
          output.table(rows);
          throw CommandException.failed(StoreOptions.adviceAfterDamage(check, points));
        }
        Point newest = archive.point(points.get(points.size() - 1).number());
        RestoredMetadata unused =
            new RestoredMetadata(new PointReader(archive, newest, null), SecretBox.of(settings));
        if (broker.isNamed()) {
          return SourceOptions.with(
              broker, cluster -> compare(archive, newest, cluster, output, progress));
        }
        output.table(
            List.of(
                StoreOptions.rowOf(newest)
                    .with("status", "whole")
                    .with("checkedPoints", problems.size())));
        return ExitCode.OK;
      }
    }
  }
}
