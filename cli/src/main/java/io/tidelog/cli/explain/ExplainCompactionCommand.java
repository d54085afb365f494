package io.tidelog.cli.explain;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Paragraph;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Rows;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.cli.terminal.Table;
import io.tidelog.disk.Disk;
import io.tidelog.storage.compaction.CompactionPlan;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.tools.explain.CompactionExplanation;
import io.tidelog.storage.tools.explain.CompactionExplanation.Answer;
import io.tidelog.storage.tools.explain.CompactionExplanation.OfSegment;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidelog explain compaction}. */
@Command(
    name = "compaction",
    description = {
      "Show whether compaction is due and what the next pass removes.",
      "",
      "The counts come from a dry run of the cleaner with the broker's dedupe buffer size. --setting also accepts log.cleaner.dedupe.buffer.size, log.cleaner.threads and log.cleaner.io.buffer.load.factor.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog explain compaction prices-0",
      "  tidelog explain compaction prices-0 --dir data --config server.properties"
    })
public final class ExplainCompactionCommand implements Callable<Integer> {
  private final Disk disk;
  private final InstantSource clock;
  private final Streams streams;

  @Mixin private Where where;
  @Mixin private SettingOptions settingOptions;
  @Mixin private Presentation presentation;

  public ExplainCompactionCommand(Disk disk, InstantSource clock, Streams streams) {
    this.disk = disk;
    this.clock = clock;
    this.streams = streams;
  }

  @Override
  public Integer call() {
    return Reading.exitCodeOf(this::explain);
  }

  private int explain() throws IOException {
    ReadOnlyPartition log = where.files(disk);
    SettingOptions.Known known = settingOptions.of(where, disk);
    long nowMs = clock.millis();
    Answer answer;
    try {
      answer =
          CompactionExplanation.of(
              log, known.settings(), settingOptions.cleaner(where, disk).limits(), nowMs);
    } catch (OutOfMemoryError noDirectMemory) {
      throw CommandException.failed(
          "not enough memory for the dedupe buffer (%s); raise the limit, for example with TIDELOG_JAVA_OPTS=-XX:MaxDirectMemorySize=3g"
              .formatted(noDirectMemory.getMessage()));
    }
    if (presentation.isForReading(streams)) {
      print(log, known, answer);
      return ExitCode.OK;
    }
    Rows rows = presentation.rows(streams);
    rows.row(
        row(log, known, answer).with("now", Instant.ofEpochMilli(nowMs)).with("why", answer.why()));
    answer.damage().ifPresent(damage -> rows.row(row(damage)));
    for (OfSegment segment : answer.segments()) {
      rows.row(row(segment));
    }
    return ExitCode.OK;
  }

  private void print(ReadOnlyPartition log, SettingOptions.Known known, Answer answer)
      throws IOException {
    PrintStream out = streams.out();
    Presentation.heading(out, log);
    known.warnIfAssumed(out);
    out.println();
    Paragraph.print(out, answer.why());
    out.println();
    Table table =
        new Table(
            "SEGMENT",
            "BYTES",
            "STATE",
            "RECORDS",
            "REMOVED",
            "TOMBSTONES",
            "MARKERS",
            "DELETE HORIZON");
    long records = 0;
    long removed = 0;
    for (OfSegment segment : answer.segments()) {
      String name = Long.toString(segment.segment().baseOffset());
      int bytes = segment.segment().sizeBytes();
      if (segment.contents().isEmpty()) {
        table.row(name, bytes, "uncleanable", null, null, null, null, null);
        continue;
      }
      CompactionExplanation.Contents contents = segment.contents().get();
      OptionalLong horizon = contents.lastHorizonMs();
      table.row(
          name,
          bytes,
          lower(segment.state()),
          contents.records(),
          contents.goes(),
          contents.tombstones(),
          contents.markers(),
          horizon.isPresent() ? Presentation.time(horizon.getAsLong()) : null);
      records += contents.records();
      removed += contents.goes();
    }
    table.print(out);
    out.println();
    out.println(
        String.format(
            Locale.ROOT,
            "A pass now would remove %,d of %,d cleanable records.",
            removed,
            records));
  }

  private static Row row(ReadOnlyPartition log, SettingOptions.Known known, Answer answer)
      throws IOException {
    LogSettings settings = known.settings();
    CompactionPlan plan = answer.plan();
    Row row =
        Row.of("log")
            .with("partition", log.name().toString())
            .with("startOffset", log.startOffset())
            .with("endOffset", log.endOffset())
            .with("cleanup.policy", settings.values().get("cleanup.policy"))
            .with("defaultsAssumed", known.areAssumed())
            .with("verdict", lower(plan.verdict()))
            .with("firstDirtyOffset", plan.firstDirtyOffset())
            .with("dirtyFrom", lower(plan.from()))
            .with("firstUncleanableOffset", plan.firstUncleanableOffset())
            .with("limit", lower(plan.limit()))
            .with("cleanBytes", plan.cleanBytes())
            .with("dirtyBytes", plan.dirtyBytes())
            .with("dirtyRatio", String.format(Locale.ROOT, "%.3f", plan.dirtyRatio()))
            .with("min.cleanable.dirty.ratio", settings.values().get("min.cleanable.dirty.ratio"))
            .with("allKeysHeld", answer.isComplete());
    answer.notBeforeMs().ifPresent(ms -> row.with("notBefore", Instant.ofEpochMilli(ms)));
    return row;
  }

  private static Row row(DamagedStretch damage) {
    return Row.of("damage")
        .with("file", damage.file().toString())
        .with("position", damage.part().from())
        .with("firstOffset", damage.part().firstOffset());
  }

  private static Row row(OfSegment answer) {
    Row row =
        Row.of("segment")
            .with("baseOffset", answer.segment().baseOffset())
            .with("endOffset", answer.endOffset())
            .with("bytes", answer.segment().sizeBytes())
            .with("state", lower(answer.state()));
    answer
        .contents()
        .ifPresent(contents -> {
          row.with("records", contents.records())
              .with("goes", contents.goes())
              .with("tombstones", contents.tombstones())
              .with("markers", contents.markers());
          contents
              .firstHorizonMs()
              .ifPresent(ms -> row.with("firstHorizon", Instant.ofEpochMilli(ms)));
          contents
              .lastHorizonMs()
              .ifPresent(ms -> row.with("lastHorizon", Instant.ofEpochMilli(ms)));
        });
    return row.with("why", answer.why());
  }

  private static String lower(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
