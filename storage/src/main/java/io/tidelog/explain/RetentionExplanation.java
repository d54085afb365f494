package io.tidelog.explain;

import io.tidelog.log.LogSettings;
import io.tidelog.log.LogView;
import io.tidelog.log.RetentionClock;
import io.tidelog.retention.Retention;
import io.tidelog.retention.Verdict;
import io.tidelog.retention.Verdict.Decider;
import io.tidelog.retention.Verdict.Reason;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * When retention drops each segment of a log, and why, or why not. It asks {@link Retention}, which
 * makes the choice; all records are taken to be below the high watermark, as they are on one node.
 */
public final class RetentionExplanation {
  private final LogSettings settings;
  private final long nowMs;
  private final List<Verdict> verdicts;
  private final List<SegmentOnDisk> segments;

  /**
   * What is to be said of one segment.
   *
   * @param verdict what retention says, if all before it go
   * @param newest the record whose timestamp decides, if one does
   * @param goesAtMs when it goes, ms; {@link Verdict#NEVER} if no time lets it go
   * @param why the reasons, as sentences
   */
  public record Answer(
      Verdict verdict, Optional<SegmentOnDisk.Newest> newest, long goesAtMs, String why) {}

  private RetentionExplanation(PartitionOnDisk log, LogSettings settings, long nowMs)
      throws IOException {
    this.settings = settings;
    this.nowMs = nowMs;
    this.segments = log.segments();
    this.verdicts =
        Retention.verdicts(
            segments,
            new LogView.Offsets(log.start(), log.end(), log.end(), log.end()),
            settings,
            nowMs);
  }

  /** One answer for each segment, oldest first. */
  public static List<Answer> of(PartitionOnDisk log, LogSettings settings, long nowMs)
      throws IOException {
    return new RetentionExplanation(log, settings, nowMs).answers();
  }

  private List<Answer> answers() throws IOException {
    List<Answer> answers = new ArrayList<>();
    Optional<Answer> holding = Optional.empty();
    for (int i = 0; i < verdicts.size(); i++) {
      Verdict verdict = verdicts.get(i);
      long ownMs = verdict.isCondemned() ? nowMs : verdict.dueMs();
      Optional<SegmentOnDisk.Newest> newest =
          verdict.decider() == Decider.RECORD ? segments.get(i).newest() : Optional.empty();
      String why = why(verdict, newest) + growth(i);
      long goesAtMs = ownMs;
      if (holding.isPresent() && holding.get().goesAtMs > ownMs) {
        goesAtMs = holding.get().goesAtMs;
        why += waitsFor(holding.get());
      }
      Answer answer = new Answer(verdict, newest, goesAtMs, why);
      if (goesAtMs > nowMs && (holding.isEmpty() || goesAtMs > holding.get().goesAtMs)) {
        holding = Optional.of(answer);
      }
      answers.add(answer);
    }
    return answers;
  }

  private static String waitsFor(Answer holding) {
    return " Segments are deleted oldest first, so this one waits for segment %d%s."
        .formatted(
            holding.verdict.segment().baseOffset(),
            holding
                .newest
                .map(newest -> ", whose newest timestamp is " + Spoken.time(newest.timestampMs()))
                .orElse(""));
  }

  private String why(Verdict verdict, Optional<SegmentOnDisk.Newest> newest) {
    return switch (verdict.reason()) {
      case START_OFFSET -> "Deletable: all its offsets are below the log start offset.";
      case SIZE ->
          "Deletable: the log is at least retention.bytes (%d) without it."
              .formatted(settings.retentionBytes());
      case TIME ->
          "Deletable: %s. That is older than retention.ms (%s)."
              .formatted(age(verdict, newest), limit());
      case YOUNG -> "Kept: %s. %s".formatted(age(verdict, newest), expiry(verdict));
      case NO_TIME_LIMIT -> "Kept: retention.ms is -1, so it never expires.";
      case NOT_DELETED_BY_POLICY ->
          "Kept: cleanup.policy is %s, so retention does not apply."
              .formatted(Spoken.policy(settings));
      case ABOVE_HIGH_WATERMARK -> "Kept: it has records above the high watermark.";
      case EMPTY -> "Kept: it is the active segment and is empty.";
    };
  }

  private String expiry(Verdict verdict) {
    return verdict.dueMs() == Verdict.NEVER
        ? "With retention.ms (%s) it never expires.".formatted(limit())
        : "With retention.ms (%s) it expires at %s (%s)."
            .formatted(
                limit(), Spoken.time(verdict.dueMs()), Spoken.distance(nowMs, verdict.dueMs()));
  }

  private String age(Verdict verdict, Optional<SegmentOnDisk.Newest> newest) {
    long ms = verdict.decidingMs();
    String when =
        "%s (%s)"
            .formatted(
                Spoken.time(ms),
                ms > nowMs
                    ? Spoken.span(ms - nowMs) + " in the future"
                    : Spoken.distance(nowMs, ms));
    if (newest.isEmpty()) {
      return "%s, and the file was last modified at %s"
          .formatted(
              settings.retentionClock() == RetentionClock.APPEND
                  ? "tidelog.retention.clock is append"
                  : "it has no batch in message format 2 with a timestamp",
              when);
    }
    return "its newest record (offset %d, batch at byte %d) has timestamp %s"
        .formatted(newest.get().offset(), newest.get().position(), when);
  }

  private String limit() {
    return Spoken.span(settings.retentionMs());
  }

  /** A larger log lets a segment go by size. */
  private String growth(int index) {
    Reason reason = verdicts.get(index).reason();
    if (settings.retentionBytes() < 0
        || (reason != Reason.YOUNG && reason != Reason.NO_TIME_LIMIT)) {
      return "";
    }
    long after = 0;
    for (SegmentOnDisk later : segments.subList(index + 1, segments.size())) {
      after += later.sizeBytes();
    }
    return " It becomes deletable by size after %d more bytes are written (retention.bytes is %d)."
        .formatted(settings.retentionBytes() - after, settings.retentionBytes());
  }
}
