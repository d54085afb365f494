package io.tidelog.lag;

import static io.tidelog.lag.Sentences.ifAny;
import static io.tidelog.lag.Sentences.names;
import static io.tidelog.lag.Sentences.some;
import static io.tidelog.lag.Sentences.waiting;
import static io.tidelog.lag.Sentences.where;

import io.tidelog.activity.Reader;
import io.tidelog.lag.Cause.Kind;
import io.tidelog.lag.GroupFacts.Part;
import io.tidelog.storage.text.Plural;
import io.tidelog.storage.text.Span;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/**
 * Finds what holds a group. Offsets alone never make a group stuck: it must also be seen to go
 * back, or to go on without the record.
 */
final class Obstacles {
  /** A long batch looks the same as a failing record for a while, so that takes more patience. */
  private static final int PATIENCES_UNTIL_STUCK = 4;

  /** A lower patience does not make it safer to skip a record. */
  private static final long STANDING_UNTIL_SKIP_MS = TimeUnit.MINUTES.toMillis(2);

  private final Situation now;
  private final GroupFacts group;
  private final Rebalances rebalances;

  Obstacles(Situation now) {
    this.now = now;
    this.group = now.group;
    this.rebalances = new Rebalances(now);
  }

  /** The most certain first. */
  List<Cause> all(Rejections rejections) {
    List<Cause> causes = new ArrayList<>();
    Stream.of(offline(), unreadable()).forEach(cause -> cause.ifPresent(causes::add));
    causes.addAll(rejections.ofItsClients());
    Optional<Cause> throttled = throttled();
    Stream.of(
            rebalances.ofTimeouts(),
            rebalances.ofRejoins(),
            waitingRebalance(),
            openTransaction(),
            pendingOffsets(),
            throttled.or(this::rereading).or(this::stuck),
            rebalances.ofRestarts())
        .forEach(cause -> cause.ifPresent(causes::add));
    return causes;
  }

  private Optional<Cause> offline() {
    List<Part> found = where(now.parts, part -> part.leader() == null);
    return ifAny(
        found,
        Kind.OFFLINE,
        "The group cannot read %s without a leader."
            .formatted(Plural.count(found.size(), "partition")),
        part -> part.name() + " is offline.",
        "`tidelog health` says which nodes are missing.");
  }

  private Optional<Cause> unreadable() {
    List<Part> found = where(now.parts, part -> part.log() != null && part.log().damage() != null);
    return ifAny(
        found,
        Kind.UNREADABLE,
        "The broker cannot serve the group's next records in %s."
            .formatted(Plural.count(found.size(), "partition")),
        part -> part.name() + " " + part.log().damage() + ".",
        "`tidelog health` names the damage, and says how to repair it.");
  }

  private Optional<Cause> waitingRebalance() {
    // A group that has just started rebalances too, and so does one that never commits.
    boolean waits =
        group.commitAgoMs() != null
            && Set.of("PreparingRebalance", "CompletingRebalance", "Reconciling")
                .contains(group.state())
            && group.members().stream().anyMatch(member -> member.knownMs() >= now.waitMs);
    return ifAny(
        where(now.stalled, part -> waits && !now.isRepeating(part)),
        Kind.REBALANCING,
        "The group is in a rebalance (%s), and its offsets stand still.".formatted(group.state()),
        part -> "In the meantime, " + waiting(part),
        "A rebalance waits until every member polls, or until max.poll.interval.ms has passed. Find the member that does not poll, and stop it.");
  }

  private Optional<Cause> pendingOffsets() {
    return ifAny(
        where(
            group.errors(),
            one ->
                one.trouble().error().equals(Errors.UNSTABLE_OFFSET_COMMIT.name())
                    && one.trouble().agoMs() < now.patienceMs
                    && !now.stalled.isEmpty()),
        Kind.OPEN_TRANSACTION,
        "An open transaction has sent offsets for the group, and its consumer waits for them.",
        Sentences::describe,
        "`tidelog transactions list --open` shows it. Its producer ends it, or the coordinator aborts it after transaction.timeout.ms.");
  }

  private Optional<Cause> openTransaction() {
    List<Part> found = where(now.parts, now::isHeld);
    return ifAny(
        found,
        Kind.OPEN_TRANSACTION,
        "An open transaction holds the group back, because it reads only committed records.",
        part ->
            "In %s, a transaction has been open at offset %d for at least %s, and the log ends at %d."
                .formatted(
                    part.name(),
                    part.log().stable(),
                    Span.of(part.log().openMs()),
                    part.log().end()),
        found.isEmpty()
            ? ""
            : "`tidelog explain lso %s` names the producer, and says how to end the transaction."
                .formatted(found.get(0).name()));
  }

  private Optional<Cause> throttled() {
    List<Part> found =
        where(
            now.parts,
            part ->
                part.reader() != null
                    && part.reader().throttledAgoMs() != null
                    && part.reader().throttledAgoMs() < now.patienceMs
                    && now.isLate(part));
    return ifAny(
        found,
        Kind.THROTTLED,
        "A quota slows the group down.",
        part -> "The broker delays %s, and %s".formatted(part.reader().caller(), waiting(part)),
        "`tidelog quotas list` shows the quotas. Raise consumer_byte_rate or request_percentage for that client or its user.");
  }

  /** Without commits, a healthy consumer starts at the same offset each time too. */
  private Optional<Cause> rereading() {
    boolean neverCommits =
        group.commitAgoMs() == null
            && now.parts.stream().allMatch(part -> part.committed() == null);
    return ifAny(
        where(now.parts, part -> neverCommits && now.isRepeating(part)),
        Kind.UNDECIDED,
        "The group reads the same records again, and has never committed. The facts do not show whether its consumer fails at a record, or rereads the topic on purpose.",
        this::whyStuck,
        "Look for an exception in the consumer's log. If it should continue where it stopped, let it commit.");
  }

  private Optional<Cause> stuck() {
    List<Part> found =
        where(
            now.parts,
            part ->
                (now.isRepeating(part) && (part.committed() == null || now.isStalled(part)))
                    || (now.isStalled(part) && isPassedOver(part)));
    if (found.isEmpty()) {
      return Optional.empty();
    }
    Part first = found.get(0);
    boolean isAlone = found.stream().filter(part -> hasSameConsumer(part, first)).count() == 1;
    Reader.Repeats repeats = now.isRepeating(first) ? first.reader().repeats() : null;
    long offset = repeats != null ? repeats.offset() : first.log().next();

    boolean isSlow =
        repeats != null && rebalances.haveTimedOutWithin(repeats.agoMs() + repeats.spanMs());
    String next =
        isSlow
            ? "Its last member may have timed out, so the records may only take too long. Lower max.poll.records, or raise max.poll.interval.ms or session.timeout.ms."
            : isAlone
                ? "Find the failing offset in the consumer's log. There is none if it has only paused the partition. It can be a later one if the consumer commits in batches: then let it commit each record first, because a reset skips all records before its offset. Fix the consumer, or stop all members and skip the record."
                : "One record can stop all partitions of a consumer. Its log should name the record. Fix the consumer, or stop all members and skip that record with `tidelog groups reset`.";
    return Optional.of(
        new Cause(
            Kind.STUCK,
            found.size() == 1
                ? "The group is stuck at offset %d of %s.".formatted(offset, first.name())
                : "The group is stuck in %d partitions: %s.".formatted(found.size(), names(found)),
            some(found.stream().map(this::whyStuck).toList()),
            next,
            isAlone ? new Cause.Place(first.topic(), first.partition(), offset) : null,
            isAlone
                && (repeats != null ? !isSlow : passedOverMs(first) >= STANDING_UNTIL_SKIP_MS)));
  }

  private static boolean hasSameConsumer(Part one, Part other) {
    return Objects.equals(one.owner(), other.owner());
  }

  /**
   * A sink that has fetched all may only be collecting records. So may a member none of whose
   * fetches is known.
   */
  private boolean isPassedOver(Part part) {
    return now.goesOnCommitting(part)
        && !now.waitsForItsTurn(part)
        && now.isSeenFetching(part.owner())
        && !now.hasFetchedAll(part)
        && passedOverMs(part) >= PATIENCES_UNTIL_STUCK * now.patienceMs + group.commitIntervalMs();
  }

  /** For how long the partition has stood still, while its member had no other backlog. */
  private long passedOverMs(Part part) {
    long ownedMs = group.ownerOf(part).orElseThrow().knownMs();
    return Math.min(part.standingMs(), Math.min(ownedMs, group.calmMs()));
  }

  private String whyStuck(Part part) {
    if (now.isRepeating(part)) {
      Reader.Repeats repeats = part.reader().repeats();
      return "Within %s, %s went back %d times to offset %d of %s."
          .formatted(
              Span.of(repeats.spanMs()),
              part.reader().caller(),
              repeats.count(),
              repeats.offset(),
              part.name());
    }
    return "For %s, %s has gone on committing without getting past offset %d of %s, which is %s behind."
        .formatted(
            Span.of(part.standingMs()),
            group.ownerOf(part).orElseThrow().caller(),
            part.log().next(),
            part.name(),
            Plural.grouped(part.backlog(), "offset"));
  }
}
