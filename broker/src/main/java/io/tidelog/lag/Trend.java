package io.tidelog.lag;

import io.tidelog.activity.Progress;
import io.tidelog.activity.Progress.Sample;
import io.tidelog.lag.GroupFacts.Part;
import io.tidelog.storage.text.Span;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** The rates of a group and its producers, in offsets per second. */
record Trend(double consumed, double produced, long spanMs) {
  private static final long WINDOW_MS = TimeUnit.MINUTES.toMillis(2);

  /** A smaller share of the producers' rate is noise. */
  private static final double NOISE = 0.05;

  /** Compares two samples that each follow a commit, because the lag grows between any two. */
  static Optional<Trend> of(List<Sample> history, long leastSpanMs) {
    List<Sample> moves =
        IntStream.range(Math.max(1, firstComparable(history)), history.size())
            .filter(i -> history.get(i).consumed() > history.get(i - 1).consumed())
            .mapToObj(history::get)
            .toList();
    if (moves.size() < 2) {
      return Optional.empty();
    }
    Sample last = moves.get(moves.size() - 1);
    Sample first =
        moves.stream()
            .filter(one -> one.agoMs() - last.agoMs() >= WINDOW_MS)
            .reduce((earlier, later) -> later)
            .orElse(moves.get(0));
    long spanMs = first.agoMs() - last.agoMs();
    return spanMs < Math.max(1, leastSpanMs)
        ? Optional.empty()
        : Optional.of(
            new Trend(
                1000.0 * (double) (last.consumed() - first.consumed()) / (double) spanMs,
                1000.0 * (double) (last.produced() - first.produced()) / (double) spanMs,
                spanMs));
  }

  /**
   * The burst that made a backlog is not the producers' rate. And the first commit in a partition
   * does not show how many records it covers.
   */
  private static int firstComparable(List<Sample> history) {
    int first = history.size();
    while (first > 0) {
      Sample last = history.get(history.size() - 1);
      Sample one = history.get(first - 1);
      if (one.uncommitted() != last.uncommitted() || 2 * one.lag() < last.lag()) {
        break;
      }
      first--;
    }
    return first;
  }

  /** Says whether a backlog shrinks. */
  Cause cause(Situation now) {
    List<Part> late = now.late;
    List<Part> parts = now.parts;
    int members = now.group.members().size();
    List<String> evidence = new ArrayList<>(List.of(now.backlog()));
    evidence.add(
        String.format(
            Locale.ROOT,
            "In the last %s it committed %,.1f offsets a second, and the producers wrote %,.1f.",
            Span.of(spanMs),
            consumed,
            produced));
    if (late.size() < parts.size()) {
      evidence.add(
          "Only %d of its %d partitions are behind: %s."
              .formatted(late.size(), parts.size(), Sentences.names(late)));
    }
    long lag = parts.stream().mapToLong(Part::backlog).sum();
    // A sample may follow its commit by this much.
    long delayMs = Math.min(now.group.commitIntervalMs(), Progress.INTERVAL_MS);
    double margin = 1 + NOISE + (double) delayMs / (double) spanMs;
    if (consumed > produced * margin) {
      long leftMs = (long) (1000.0 * (double) lag / (consumed - produced));
      return new Cause(
          Cause.Kind.CATCHING_UP,
          "The group is catching up, and needs about %s more.".formatted(Span.of(leftMs)),
          evidence,
          null);
    }
    boolean fallsBehind = produced > consumed * margin;
    if (!fallsBehind && spanMs < Math.min(WINDOW_MS, 4 * now.patienceMs)) {
      return Sentences.undecided(
          "The group has a backlog, and its rate is too close to the producers' to say whether it shrinks.",
          evidence,
          "Ask again in two minutes.");
    }
    if (fallsBehind) {
      late.stream()
          .flatMapToLong(part -> untilRetentionMs(part, lag).stream())
          .min()
          .ifPresent(ms -> evidence.add("At these rates, " + Sentences.retention(ms)));
    }
    String more =
        2 * late.size() <= parts.size()
            ? "If a few keys have most records, spread them over more partitions."
            : members < parts.size()
                ? "Add members: up to %d can get a partition.".formatted(parts.size())
                : "More members need more partitions.";
    return new Cause(
        Cause.Kind.SLOWER_THAN_PRODUCERS,
        fallsBehind
            ? "The group is slower than the producers."
            : "The group is only as fast as the producers, so it does not catch up.",
        evidence,
        "Make the processing faster. " + more);
  }

  /** The oldest unread record ages, and the lag grows by the partition's share of it. */
  private OptionalLong untilRetentionMs(Part part, long lag) {
    List<Double> limitsMs = new ArrayList<>();
    if (part.log().retentionLeftMs() != null) {
      limitsMs.add(part.log().retentionLeftMs() / (1 - consumed / produced));
    }
    if (part.log().retentionLeftOffsets() != null) {
      double growth = (produced - consumed) * (double) part.backlog() / (double) lag;
      limitsMs.add(1000.0 * part.log().retentionLeftOffsets() / growth);
    }
    return limitsMs.stream().mapToLong(Double::longValue).min();
  }
}
