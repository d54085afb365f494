package io.tidelog.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.BadObjectException;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.RestoreMark;
import io.tidelog.backup.format.SecretBox;
import io.tidelog.backup.restore.PointCheck;
import io.tidelog.backup.restore.PointReader;
import io.tidelog.backup.restore.Restore;
import io.tidelog.backup.restore.RestoredMetadata;
import io.tidelog.backup.restore.StoredRecords;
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
import io.tidelog.config.Printable;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.apache.kafka.common.internals.Topic;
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
      "  tidelog restore s3://my-bucket/tidelog --data data --take-over --execute",
      "  tidelog restore --config server.properties --data data --at -2h",
      "  tidelog restore /mnt/backup --topic orders --as orders-restored"
    })
public final class RestoreCommand implements Callable<Integer> {
  private static final int MAX_POINTS = 5;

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
      description =
          "Leave out users and other secrets, if their key is lost or the point lacks them.")
  private boolean skipsSecrets;

  @Option(
      names = "--take-over",
      description = "The node replaces the original, which is gone, and continues its backup.")
  private boolean takesOver;

  @Option(
      names = "--trial",
      description =
          "The node never writes to the original's backup (default, unless you are asked).")
  private boolean isTrial;

  @Option(
      names = "--accept-split-transactions",
      description = "Restore a point that `backup create` took while transactions ran.")
  private boolean acceptsSplit;

  @Option(
      names = "--skip-damage",
      description = "Restore what missing or corrupt objects leave, and list the gaps.")
  private boolean skipsDamage;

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
    if (takesOver && isTrial && directory != null) {
      throw CommandException.usage("Give either --take-over or --trial.");
    }
    return store.with(disk, this::restore);
  }

  private int restore(Archive archive, Map<String, String> settings) throws IOException {
    Output output = format.open(streams);
    if (directory != null && execute.isSet() && !takesOver && !isTrial) {
      takesOver = asksForTakeOver(archive);
    }
    for (int attempt = 1; ; attempt++) {
      List<Point.Entry> points = upToChosen(StoreOptions.pointsOf(archive));
      try {
        restore(archive, points, settings, output);
        execute.noteDryRun(output, "restore");
        return ExitCode.OK;
      } catch (BadObjectException e) {
        List<Point.Entry> now = StoreOptions.pointsOf(archive);
        long chosen = points.get(points.size() - 1).number();
        if (directory != null
            && number == null
            && attempt < MAX_POINTS
            && now.stream().noneMatch(one -> one.number() == chosen)) {
          output.note(
              "Point "
                  + chosen
                  + " was thinned out meanwhile. The restore begins again with a kept one.");
          continue;
        }
        output.note(e.getMessage() + ". Looking for a point that is whole.");
        try (Progress progress = Progress.of(streams, "MiB")) {
          throw CommandException.failed(
              StoreOptions.adviceAfterDamage(
                  new PointCheck(archive, bytes -> progress.at(bytes >> 20)), now));
        }
      }
    }
  }

  /** Only a person at a terminal is asked. */
  private boolean asksForTakeOver(Archive archive) throws IOException {
    if (!streams.isOutTerminal() || streams.errors() != Streams.ErrorOutput.TERMINAL) {
      return false;
    }
    streams
        .err()
        .printf(
            "Is the original node gone for good, so that this one continues the backup in %s? [y/N] ",
            archive.location());
    streams.err().flush();
    String reply = new BufferedReader(new InputStreamReader(streams.in(), UTF_8)).readLine();
    return reply != null && reply.strip().matches("(?i)y(es)?");
  }

  private void restore(
      Archive archive, List<Point.Entry> points, Map<String, String> settings, Output output)
      throws IOException {
    try (Progress progress = Progress.of(streams, topic == null ? "MiB" : "records")) {
      GapNotes gaps = skipsDamage ? new GapNotes(output, progress) : null;
      if (topic == null) {
        restoreDirectory(
            archive,
            new PointReader(archive, lastReadable(archive, points, gaps), gaps),
            settings,
            output,
            progress);
      } else {
        new TopicRestore(archive, topic, newName, broker, output, gaps)
            .run(
                number == null ? points : points.subList(points.size() - 1, points.size()),
                execute,
                progress);
      }
    }
  }

  private Point lastReadable(Archive archive, List<Point.Entry> points, GapNotes gaps)
      throws IOException {
    for (int i = points.size() - 1; ; i--) {
      try {
        return archive.point(points.get(i).number());
      } catch (BadObjectException e) {
        if (gaps == null || number != null || i == 0) {
          throw e;
        }
        gaps.lacks(e.getMessage() + ". The changes after the point before it are lost.");
      }
    }
  }

  private List<Point.Entry> upToChosen(List<Point.Entry> all) throws IOException {
    Long wanted = number;
    if (at == null && number == null && directory != null) {
      wanted =
          RestoreMark.inProgress(disk, directory)
              .number()
              .filter(begun -> all.stream().anyMatch(one -> one.number() == begun))
              .orElse(null);
    }
    StartingPoint time = at == null ? null : StartingPoint.parse("--at", at, clock);
    if (time != null && time.kind() != StartingPoint.Kind.TIME) {
      throw CommandException.usage("--at needs a time, such as -2h or 2024-05-31T12:00:00Z");
    }
    for (int i = all.size() - 1; i >= 0; i--) {
      if (wanted != null
          ? all.get(i).number() == wanted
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
      Archive archive,
      PointReader reader,
      Map<String, String> settings,
      Output output,
      Progress progress)
      throws IOException {
    Point point = reader.point();
    Optional<SecretBox> key = skipsSecrets ? Optional.empty() : SecretBox.of(settings);
    if (point.secrets() != null && key.isEmpty() && !skipsSecrets) {
      throw CommandException.usage(
          "The point has encrypted secrets. Give "
              + BackupSettings.SECRETS_KEY
              + " in --config, or add --without-secrets.");
    }
    if (point.lacksSecrets()
        && execute.isSet()
        && !skipsSecrets
        && !new ServerSettings(settings).flag(BackupSettings.WITHOUT_SECRETS)) {
      throw CommandException.failed(
          "Point %d lacks the node's SCRAM users, delegation tokens and dynamic TLS and SASL configs, because its writer had no %s. Add --without-secrets to restore the rest."
              .formatted(point.number(), BackupSettings.SECRETS_KEY));
    }
    if (point.maySplitTransactions() && execute.isSet() && !isTrial && !acceptsSplit) {
      throw CommandException.failed(
          "The source was busy at point %d, so a committed transaction may be in only some of its partitions. Stop the clients and run `tidelog backup create --final`, or add --trial or --accept-split-transactions."
              .formatted(point.number()));
    }
    boolean resumesByDefault =
        at == null && number == null && RestoreMark.inProgress(disk, directory).names(point);
    if (resumesByDefault
        && point.client().isPresent()
        && !archive.pointsFrom(point.number() + 1).isEmpty()) {
      throw CommandException.failed(
          "%s holds an unfinished restore of point %d, but the store has a newer copy of the source. Empty the directory, or add --point %2$d to finish the older one."
              .formatted(directory, point.number()));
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
    RestoredMetadata metadata = new RestoredMetadata(reader, key);
    Restore restore = new Restore(reader, metadata, disk, directory);
    if (restore.isResumed()) {
      output.note("This continues the unfinished restore in " + directory + ".");
    }
    if (execute.isSet()) {
      new RestoreReport(point.origin().kind(), output, progress)
          .run(restore, id, takesOver, disk, clock);
      RestoreReport.warningIfOpen(directory).ifPresent(output::note);
    }
    output.table(
        List.of(StoreOptions.rowOf(point).with("nodeId", id).with("status", execute.status())));
    noteImpairment(reader, output);
    if (point.client().isPresent()) {
      output.note(
          "What clients wrote after %s is only in the source. Switch only after `backup create --final` has succeeded."
              .formatted(Instant.ofEpochMilli(point.timeMs())));
    }
    output.note(
        takesOver
            ? "The node continues the backup, unless the original writes another point first."
            : "The node will not write to this backup. If it replaces the original, add --take-over, or run `tidelog take-over` later.");
    if (point.secretCount() > 0 && (point.secrets() == null || skipsSecrets)) {
      output.note(
          "SCRAM users, delegation tokens and dynamic TLS and SASL configs are not restored. Create them again."
              + (skipsSecrets || execute.isSet() ? "" : " Accept that with --without-secrets."));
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
      output.note("To use the original's remote store again, run `tidelog take-over` first.");
    }
    if (!point.origin().settings().isEmpty()) {
      output.note(
          "Start the node with the original's settings, or it may delete records: "
              + point.origin().settings());
    }
  }

  /** Says what lags in a point, and names a better one. */
  static void noteImpairment(PointReader reader, Output output) throws IOException {
    Point point = reader.point();
    ClientNotes.print(point, output);
    point
        .lags()
        .forEach((id, lag) ->
            output.note("The point has %s: %s".formatted(lag.describe(id), lag.reason())));
    if (!point.lags().isEmpty()) {
      Set<String> split = new StoredRecords(reader).splitTransactions();
      output.note(
          "Committed offsets may lie beyond the end of such a partition, and its later transactions are restored only in the others."
              + (split.isEmpty()
                  ? ""
                  : " That includes those of: " + Printable.of(String.join(", ", split))));
    }
    if (point.lags().keySet().stream()
        .anyMatch(id -> id.topic().equals(Topic.TRANSACTION_STATE_TOPIC_NAME))) {
      output.note(
          "A transaction coordinator lags, so any transaction that it was committing may be restored in only some of its partitions.");
    }
    if (!point.losses().isEmpty()) {
      output.note(
          "The node had lost records of %s."
              .formatted(
                  point.losses().stream()
                      .map(LogId::toString)
                      .sorted()
                      .collect(Collectors.joining(", "))));
    }
    point.earlier().stream()
        .filter(one -> point.isImpaired() && one.precedesLoss())
        .reduce((first, second) -> second)
        .ifPresent(one ->
            output.note(
                "Point %d of %s is the last before that."
                    .formatted(one.number(), Instant.ofEpochMilli(one.timeMs()))));
  }
}
