package io.tidelog.lag;

import io.tidelog.activity.Change;
import io.tidelog.activity.Change.Kind;
import io.tidelog.storage.text.Span;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds repeated rebalances. A rolling restart is none, because its new members stay. A group that
 * shrinks is none, and neither is a job that joins an empty group, does its work and leaves.
 */
final class Rebalances {
  private static final int REPEATED = 3;
  private static final int SHOWN = 4;

  private final Situation now;
  private final List<Change> changes;

  /** Those that have ended, the oldest first. Memberships at the same time count once. */
  private final List<Visit> visits = new ArrayList<>();

  /** A membership. It has no end if the member has vanished. */
  private record Visit(Change join, @Nullable Change end) {
    boolean mayHaveTimedOut() {
      return end != null && end.mayHaveTimedOut();
    }

    boolean hasLeft() {
      return end != null && end.kind() == Kind.LEFT;
    }
  }

  Rebalances(Situation now) {
    this.now = now;
    this.changes = now.group.changes();
    for (int i = 0; i < changes.size(); i++) {
      Change join = changes.get(i);
      Change previous = visits.isEmpty() ? null : lastVisit().end;
      if (join.kind() == Kind.JOINED && (previous == null || previous.agoMs() >= join.agoMs())) {
        ended(join, changes.subList(i + 1, changes.size())).ifPresent(visits::add);
      }
    }
  }

  /** A member that has vanished counts only if another join followed, as after a restart. */
  private Optional<Visit> ended(Change join, List<Change> later) {
    for (Change one : later) {
      if (one.member().equals(join.member()) && one.kind() != Kind.REJOINED) {
        return Optional.of(new Visit(join, one.kind() == Kind.JOINED ? null : one));
      }
    }
    boolean isReplaced =
        now.group.members().stream().noneMatch(member -> member.key().equals(join.member()))
            && later.stream().anyMatch(one -> one.kind() == Kind.JOINED);
    return isReplaced ? Optional.of(new Visit(join, null)) : Optional.empty();
  }

  private Visit lastVisit() {
    return visits.get(visits.size() - 1);
  }

  /** Whether the last membership may have ended with a timeout in this time. */
  boolean haveTimedOutWithin(long ms) {
    return !visits.isEmpty() && lastVisit().mayHaveTimedOut() && lastVisit().end.agoMs() <= ms;
  }

  /** Members come and go because they are too slow. */
  Optional<Cause> ofTimeouts() {
    return comeAndGo().filter(cause -> lastVisit().mayHaveTimedOut());
  }

  /** Members come and go for another reason, which may be a record at which they fail. */
  Optional<Cause> ofRestarts() {
    return comeAndGo().filter(cause -> !lastVisit().mayHaveTimedOut());
  }

  /** A group without members or commits has no partitions, so no record can be named. */
  Optional<Cause> withoutCommits() {
    List<Change> joins = visits.stream().map(Visit::join).toList();
    if (now.group.share()
        || now.group.commitAgoMs() != null
        || !now.parts.isEmpty()
        || !goesOn(joins)) {
      return Optional.empty();
    }
    return Optional.of(
        Sentences.undecided(
            "A member has come and gone %d times, and the group has never committed. The facts do not show whether it fails at its first record, finds no records, or does not use commits."
                .formatted(joins.size()),
            latest(changes),
            "Look for an exception in the consumer's log, or ask again while it runs."));
  }

  Optional<Cause> ofRejoins() {
    return whileRepeated(
        rejoins(changes),
        "a member has asked to join again",
        "Its subscription or the topics that it matches keep changing, or it calls enforceRebalance. The consumer's log says which.");
  }

  private Optional<Cause> comeAndGo() {
    if (visits.size() < REPEATED) {
      return Optional.empty();
    }
    long sinceMs = visits.get(visits.size() - REPEATED).join.agoMs();
    Visit last = lastVisit();
    boolean disturbsOthers =
        now.group.members().stream().anyMatch(member -> member.knownMs() > sinceMs);
    boolean getsNowhere =
        now.group.commitAgoMs() == null
            ? last.mayHaveTimedOut() || !last.hasLeft()
            : now.stalled.stream().anyMatch(part -> part.lagMs() > sinceMs)
                && now.parts.stream()
                    .allMatch(part -> part.committed() == null || part.unmovedMs() > sinceMs);
    if (!disturbsOthers && !getsNowhere) {
      return Optional.empty();
    }
    return whileRepeated(
        visits.stream().map(Visit::join).toList(), "a member has come and gone", advice(last));
  }

  /** Whether they have been repeated, and have not stopped since. */
  private boolean goesOn(List<Change> counted) {
    if (counted.size() < REPEATED) {
      return false;
    }
    Change last = counted.get(counted.size() - 1);
    long intervalMs = (counted.get(0).agoMs() - last.agoMs()) / (counted.size() - 1);
    return last.agoMs() <= now.patienceMs + 3 * intervalMs;
  }

  private Optional<Cause> whileRepeated(List<Change> counted, String what, String advice) {
    if (!goesOn(counted)) {
      return Optional.empty();
    }
    Change last = counted.get(counted.size() - 1);
    String summary =
        "The group keeps rebalancing: %s %d times in %s, last %s."
            .formatted(what, counted.size(), Span.of(counted.get(0).agoMs()), last.caller());
    return Optional.of(new Cause(Cause.Kind.REBALANCING, summary, latest(changes), advice));
  }

  static List<String> latest(List<Change> changes) {
    return changes.subList(Math.max(0, changes.size() - SHOWN), changes.size()).stream()
        .map(Rebalances::describe)
        .toList();
  }

  /** Those of one member since the membership last changed, after which each may rejoin once. */
  private static List<Change> rejoins(List<Change> changes) {
    int from = changes.size();
    while (from > 0 && changes.get(from - 1).kind() == Kind.REJOINED) {
      from--;
    }
    Map<String, List<Change>> byMember =
        changes.subList(from, changes.size()).stream()
            .collect(Collectors.groupingBy(Change::member));
    return byMember.values().stream().reduce(List.of(), (a, b) -> a.size() >= b.size() ? a : b);
  }

  private static String advice(Visit last) {
    if (!last.hasLeft()) {
      return "It did not leave, so it crashed or missed its heartbeats. Look for restarts, long pauses and network faults, and check session.timeout.ms.";
    }
    return last.mayHaveTimedOut()
        ? "It left by itself. If the time between two polls exceeds max.poll.interval.ms, raise that or lower max.poll.records. Otherwise find out why the application closes its consumer."
        : "It left by itself. Look in the application's log for why it closes its consumer.";
  }

  static String describe(Change change) {
    String what =
        switch (change.kind()) {
          case JOINED -> "joined";
          case REJOINED -> "joined again";
          case LEFT -> "left";
          case EXPELLED -> "found that the group had removed it";
        };
    String reason = change.reason() == null ? "" : " (\"" + change.reason() + "\")";
    return "%s ago, %s %s%s.".formatted(Span.of(change.agoMs()), change.caller(), what, reason);
  }
}
