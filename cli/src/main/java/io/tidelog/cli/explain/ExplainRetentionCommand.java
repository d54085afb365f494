package io.tidelog.cli.explain;

import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Paragraph;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Rows;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.cli.terminal.Table;
import io.tidelog.config.TierPolicy;
import io.tidelog.disk.Disk;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import io.tidelog.storage.retention.Verdict;
import io.tidelog.storage.tools.explain.RetentionExplanation;
import io.tidelog.storage.tools.explain.RetentionExplanation.Answer;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidelog explain retention}. */
@Command(
    name = "retention",
    description = {"Show when retention deletes each segment, and why.", ""},
    footer = {
      "",
      "Examples:",
      "  tidelog explain retention orders-0",
      "  tidelog explain retention orders-0 --dir data --setting retention.ms=3600000"
    })
public final class ExplainRetentionCommand implements Callable<Integer> {
  private static final String TIERED =
      "The topic is tiered. Only its local segments are shown, and each stays until it is uploaded. The remote store keeps them for retention.ms and retention.bytes.";

  private final Disk disk;
  private final InstantSource clock;
  private final Streams streams;

  @Mixin private Where where;
  @Mixin private SettingOptions settingOptions;
  @Mixin private Presentation presentation;

  public ExplainRetentionCommand(Disk disk, InstantSource clock, Streams streams) {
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
    LogSettings settings = known.settings();
    long nowMs = clock.millis();
    TierPolicy tiering = known.tiering();
    List<Answer> answers =
        tiering.isEnabled()
            ? localAnswers(log, settings, tiering, nowMs)
            : RetentionExplanation.of(log, settings, nowMs);
    if (presentation.isForReading(streams)) {
      print(log, known, answers, nowMs);
      return ExitCode.OK;
    }
    Rows rows = presentation.rows(streams);
    rows.row(
        Row.of("log")
            .with("partition", log.name().toString())
            .with("startOffset", log.startOffset())
            .with("endOffset", log.endOffset())
            .with("cleanup.policy", settings.values().get("cleanup.policy"))
            .with("retention.ms", settings.retentionMs())
            .with("retention.bytes", settings.retentionBytes())
            .with("retentionClock", settings.values().get("tidelog.retention.clock"))
            .with("defaultsAssumed", known.areAssumed())
            .with("now", Instant.ofEpochMilli(nowMs)));
    if (tiering.isEnabled()) {
      rows.row(
          Row.of("tiered")
              .with("local.retention.ms", tiering.localRetentionMs())
              .with("local.retention.bytes", tiering.localRetentionBytes())
              .with("why", TIERED));
    }
    for (Answer answer : answers) {
      rows.row(row(answer));
    }
    return ExitCode.OK;
  }

  /** The local segments of a tiered log follow the same rules, with the local limits. */
  private static List<Answer> localAnswers(
      ReadOnlyPartition log, LogSettings settings, TierPolicy tiering, long nowMs)
      throws IOException {
    Map<String, String> local = new TreeMap<>(settings.values());
    local.put("cleanup.policy", "delete");
    local.put("retention.ms", Long.toString(tiering.localRetentionMs()));
    local.put("retention.bytes", Long.toString(tiering.localRetentionBytes()));
    return RetentionExplanation.of(log, LogSettings.of(local), nowMs).stream()
        .map(
            each -> new Answer(each.verdict(), each.newest(), each.goesAtMs(), asLocal(each.why())))
        .toList();
  }

  private static String asLocal(String reason) {
    return reason.replaceAll("retention\\.(ms|bytes)", "local.$0");
  }

  private void print(
      ReadOnlyPartition log, SettingOptions.Known known, List<Answer> answers, long nowMs)
      throws IOException {
    PrintStream out = streams.out();
    LogSettings settings = known.settings();
    Presentation.heading(out, log);
    out.println(
        "cleanup.policy=%s, retention.ms=%d, retention.bytes=%d"
            .formatted(
                settings.values().get("cleanup.policy"),
                settings.retentionMs(),
                settings.retentionBytes()));
    known.warnIfAssumed(out);
    if (known.tiering().isEnabled()) {
      Paragraph.print(out, TIERED);
    }
    out.println();
    Table table = new Table("SEGMENT", "BYTES", "AGE COUNTS FROM", "DELETABLE", "REASON");
    for (Answer answer : answers) {
      Verdict verdict = answer.verdict();
      long atMs = answer.goesAtMs();
      table.row(
          Long.toString(verdict.segment().baseOffset()),
          verdict.segment().sizeBytes(),
          verdict.decidingMs() == Verdict.NO_TIME ? null : Presentation.time(verdict.decidingMs()),
          atMs <= nowMs ? "now" : atMs == Verdict.NEVER ? "not by age" : Presentation.time(atMs),
          known.tiering().isEnabled() ? asLocal(reason(answer, nowMs)) : reason(answer, nowMs));
    }
    table.print(out);
    // Only the oldest kept segment needs its full reason: it blocks all later ones.
    Answer deciding =
        answers.stream()
            .filter(answer -> answer.goesAtMs() > nowMs)
            .findFirst()
            .orElse(answers.get(answers.size() - 1));
    out.println();
    Paragraph.print(
        out, "Segment %d. %s".formatted(deciding.verdict().segment().baseOffset(), deciding.why()));
  }

  private static String reason(Answer answer, long nowMs) {
    Verdict verdict = answer.verdict();
    if (answer.goesAtMs() > (verdict.isCondemned() ? nowMs : verdict.dueMs())) {
      return "waits for an older segment";
    }
    return switch (verdict.reason()) {
      case START_OFFSET -> "below the log start offset";
      case SIZE -> "exceeds retention.bytes";
      case TIME -> "older than retention.ms";
      case YOUNG ->
          verdict.decidingMs() > nowMs ? "timestamp in the future" : "within retention.ms";
      case NO_TIME_LIMIT -> "retention.ms is -1";
      case NOT_DELETED_BY_POLICY -> "cleanup.policy has no delete";
      case ABOVE_HIGH_WATERMARK -> "above the high watermark";
      case EMPTY -> "empty active segment";
    };
  }

  private static Row row(Answer answer) {
    Verdict verdict = answer.verdict();
    Row row =
        Row.of("segment")
            .with("baseOffset", verdict.segment().baseOffset())
            .with("endOffset", verdict.endOffset())
            .with("bytes", verdict.segment().sizeBytes())
            .with("reason", verdict.reason().name().toLowerCase(Locale.ROOT));
    if (verdict.decidingMs() != Verdict.NO_TIME) {
      row.with("decidingTimestamp", Instant.ofEpochMilli(verdict.decidingMs()));
    }
    answer.newest().ifPresent(newest -> row.with("decidingOffset", newest.offset()));
    if (answer.goesAtMs() == Verdict.NEVER) {
      row.with("never", true);
    } else {
      row.with("goesAt", Instant.ofEpochMilli(answer.goesAtMs()));
    }
    return row.with("why", answer.why());
  }
}
