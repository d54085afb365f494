package io.tidelog.lag;

import static io.tidelog.lag.Sentences.where;

import io.tidelog.activity.Caller;
import io.tidelog.activity.Change;
import io.tidelog.activity.Reader;
import io.tidelog.lag.GroupFacts.Part;
import io.tidelog.storage.text.Plural;
import io.tidelog.storage.text.Span;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Classifies the partitions of a group. A partition is <em>late</em> if a record has waited for
 * longer than the patience and the group's usual pause between commits. It is <em>stalled</em> if
 * its committed offset has not moved in that time either.
 */
final class Situation {
  static final long ERROR_MEMORY_MS = TimeUnit.MINUTES.toMillis(10);

  private static final int LEAST_REPEATS = 2;

  /** A consumer that waits for records fetches twice a second. */
  private static final long FETCHING_MS = 5_000;

  final GroupFacts group;
  final long patienceMs;
  final long waitMs;
  final List<Part> parts;

  /** The one with the oldest record first. */
  final List<Part> late;

  final List<Part> stalled;

  /** The keys of the members that are working through a backlog. */
  private final Set<String> busy = new HashSet<>();

  private final Set<String> fetching = new HashSet<>();

  Situation(GroupFacts group, long patienceMs) {
    this.group = group;
    this.patienceMs = patienceMs;
    this.waitMs = patienceMs + group.commitIntervalMs();
    this.parts = group.wanted();
    this.late =
        parts.stream()
            .filter(this::isLate)
            .sorted(Comparator.comparing(Part::lagMs).reversed())
            .toList();
    this.stalled = where(late, this::isStalled);
    where(late, part -> !isStalled(part)).forEach(part -> busy.add(part.owner()));
    where(parts, part -> part.reader() != null).forEach(part -> fetching.add(part.owner()));
  }

  boolean isSeenFetching(String member) {
    return fetching.contains(member);
  }

  /** Clients work through a backlog one partition after the other. */
  boolean waitsForItsTurn(Part part) {
    return busy.contains(part.owner());
  }

  /** Whether the member of a stalled partition still commits, and did so after the record came. */
  boolean goesOnCommitting(Part part) {
    return group
        .ownerOf(part)
        .map(GroupFacts.Member::commitAgoMs)
        .filter(agoMs -> agoMs < waitMs && agoMs + patienceMs / 2 < part.standingMs())
        .isPresent();
  }

  boolean isLate(Part part) {
    return waits(part) && !hasTakenAll(part) && !isHeld(part);
  }

  boolean isStalled(Part part) {
    return isLate(part) && part.unmovedMs() >= waitMs;
  }

  boolean waits(Part part) {
    return part.lagMs() != null && part.lagMs() >= waitMs && part.log().damage() == null;
  }

  /**
   * Java's consumer is one fetch ahead, and goes on fetching only while the application polls. A
   * new member may have polled only once.
   */
  boolean hasTakenAll(Part part) {
    return hasFetchedAll(part)
        && part.reader().agoMs() < FETCHING_MS
        && !part.reader().prefetches()
        && group.ownerOf(part).map(owner -> owner.knownMs() >= patienceMs).orElse(true)
        && !isRepeating(part);
  }

  boolean hasFetchedAll(Part part) {
    Reader reader = part.reader();
    return reader != null
        && reader.connected()
        && reader.agoMs() < patienceMs
        && part.log() != null
        && (reader.reachedEnd()
            || reader.offset()
                >= (reader.readsCommitted() ? part.log().stable() : part.log().end()));
  }

  boolean isRepeating(Part part) {
    Reader.Repeats repeats = part.reader() == null ? null : part.reader().repeats();
    return repeats != null
        && repeats.count() >= LEAST_REPEATS
        && repeats.spanMs() >= patienceMs / 2
        && repeats.agoMs() <= patienceMs + 2 * repeats.spanMs() / (repeats.count() - 1)
        && (part.committed() == null || repeats.offset() >= part.committed());
  }

  boolean isHeld(Part part) {
    LogFacts log = part.log();
    if (log == null || log.openMs() == null || log.openMs() < patienceMs) {
      return false;
    }
    Reader reader = part.reader();
    return reader != null && reader.connected()
        ? reader.readsCommitted() && reader.offset() >= log.stable()
        : part.owner() != null && part.committed() != null && log.next() == log.stable();
  }

  /** A client that assigns its partitions itself is no member. */
  boolean isRunning() {
    Set<Caller> formerMembers =
        group.changes().stream().map(Change::caller).collect(Collectors.toSet());
    return !group.members().isEmpty()
        || parts.stream()
            .map(Part::reader)
            .anyMatch(
                one -> one != null && one.connected() && !formerMembers.contains(one.caller()));
  }

  String backlog() {
    List<Part> begun = where(parts, part -> part.committed() == null && part.backlog() > 0);
    return begun.isEmpty()
        ? lag()
        : "%s The backlog also has %s of %s, where it has never committed."
            .formatted(
                lag(),
                Plural.grouped(begun.stream().mapToLong(Part::backlog).sum(), "offset"),
                Sentences.names(begun));
  }

  private String lag() {
    long lag = parts.stream().mapToLong(Part::lag).sum();
    long ageMs =
        parts.stream()
            .filter(part -> part.committed() != null)
            .map(Part::lagMs)
            .filter(Objects::nonNull)
            .reduce(0L, Math::max);
    boolean hasRecords =
        parts.stream().anyMatch(part -> part.lag() > 0 && part.log().next() < part.log().end());
    if (parts.stream().allMatch(part -> part.committed() == null)) {
      return "It has no committed offsets.";
    } else if (parts.stream().anyMatch(part -> part.committed() != null && part.log() == null)) {
      return lag == 0
          ? "Its lag is unknown."
          : "Its lag is at least " + Plural.grouped(lag, "offset") + ".";
    } else if (lag == 0) {
      return "It has no lag.";
    } else if (hasRecords
        && parts.stream().anyMatch(part -> part.lag() > 0 && part.lagMs() == null)) {
      return "Its lag is " + Plural.grouped(lag, "offset") + ".";
    }
    return "Its lag is "
        + Plural.grouped(lag, "offset")
        + (hasRecords
            ? ", and the oldest of these records has waited for "
                + (ageMs < 1_000 ? "under 10 s" : Span.of(ageMs))
                + "."
            : ", but no record: only transaction markers, or aborted, compacted or deleted records.");
  }

  String lastCommit() {
    return group.commitAgoMs() == null
        ? "No commit is known."
        : "It last committed " + Span.of(group.commitAgoMs()) + " ago.";
  }
}
