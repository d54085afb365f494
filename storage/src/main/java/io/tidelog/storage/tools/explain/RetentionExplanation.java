package io.tidelog.storage.tools.explain;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.config.RetentionClock;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import io.tidelog.storage.retention.Retention;
import io.tidelog.storage.retention.Verdict;
import io.tidelog.storage.retention.Verdict.Decider;
import io.tidelog.storage.retention.Verdict.Reason;
import io.tidelog.storage.segment.TimedSegment;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Explains when and why retention deletes each segment of a log, or why it does not. {@link
 * Retention} makes the decision. It assumes that all records are below the high watermark, as they
 * are on one node.
 */
public final class RetentionExplanation {
  private final LogSettings settings;
  private final long nowMs;
  private final List<Verdict> verdicts;

  /**
   * The explanation for one segment.
   *
   * @param verdict retention's decision, assuming that all older segments are deleted
   * @param newest the record whose timestamp decides, if one does
   * @param goesAtMs when it is deleted, ms; {@link Verdict#NEVER} if it does not expire by time
   * @param why the reasons, as sentences
   */
  public record Answer(
      Verdict verdict, Optional<SegmentOnDisk.Newest> newest, long goesAtMs, String why) {}

  private RetentionExplanation(
      List<? extends TimedSegment> segments,
      LogView.Offsets offsets,
      LogSettings settings,
      long nowMs)
      throws IOException {
    this.settings = settings;
    this.nowMs = nowMs;
    this.verdicts = Retention.verdicts(segments, offsets, settings, nowMs);
  }

  /** One explanation for each segment, oldest first. */
  public static List<Answer> of(ReadOnlyPartition log, LogSettings settings, long nowMs)
      throws IOException {
    LogView.Offsets offsets =
        new LogView.Offsets(log.startOffset(), log.endOffset(), log.endOffset(), log.endOffset());
    return of(SegmentOnDisk.allOf(log), offsets, settings, nowMs);
  }

  /** The same for any segments. Only a {@link SegmentOnDisk} is scanned for its newest record. */
  public static List<Answer> of(
      List<? extends TimedSegment> segments,
      LogView.Offsets offsets,
      LogSettings settings,
      long nowMs)
      throws IOException {
    return new RetentionExplanation(segments, offsets, settings, nowMs).answers();
  }

  private List<Answer> answers() throws IOException {
    List<Answer> answers = new ArrayList<>();
    Optional<Answer> holding = Optional.empty();
    long laterBytes = verdicts.stream().mapToLong(verdict -> verdict.segment().sizeBytes()).sum();
    for (Verdict verdict : verdicts) {
      laterBytes -= verdict.segment().sizeBytes();
      long ownMs = verdict.isCondemned() ? nowMs : verdict.dueMs();
      Optional<SegmentOnDisk.Newest> newest =
          verdict.decider() == Decider.RECORD && verdict.segment() instanceof SegmentOnDisk files
              ? files.newest()
              : Optional.empty();
      String why = why(verdict, newest) + growth(verdict.reason(), laterBytes);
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
    if (newest.isEmpty() && verdict.decider() == Decider.RECORD) {
      return "its newest record has timestamp " + when;
    }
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

  /** Says how much the log must grow before retention.bytes deletes the segment. */
  private String growth(Reason reason, long laterBytes) {
    if (settings.retentionBytes() < 0
        || (reason != Reason.YOUNG && reason != Reason.NO_TIME_LIMIT)) {
      return "";
    }
    return " It becomes deletable by size after %d more bytes are written (retention.bytes is %d)."
        .formatted(settings.retentionBytes() - laterBytes, settings.retentionBytes());
  }
}
