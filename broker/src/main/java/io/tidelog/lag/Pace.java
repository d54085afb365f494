package io.tidelog.lag;

import static io.tidelog.lag.Sentences.describe;
import static io.tidelog.lag.Sentences.names;
import static io.tidelog.lag.Sentences.some;
import static io.tidelog.lag.Sentences.undecided;
import static io.tidelog.lag.Sentences.where;

import io.tidelog.lag.Cause.Kind;
import io.tidelog.lag.GroupFacts.Part;
import io.tidelog.storage.text.Plural;
import io.tidelog.storage.text.Span;
import java.util.ArrayList;
import java.util.List;

/** Says how fast a group is that runs, and that nothing holds. */
final class Pace {
  private final Situation now;
  private final GroupFacts group;

  Pace(Situation now) {
    this.now = now;
    this.group = now.group;
  }

  Cause cause() {
    if (group.share()) {
      return undecided(
          "A share group has no committed offsets that could explain it.",
          List.of(),
          "`tidelog groups in-flight` shows its unfinished records, and who holds them.");
    }
    if (now.parts.isEmpty()) {
      return withoutPartitions();
    }
    List<Part> unknown =
        where(
            now.parts, part -> part.log() == null || (part.backlog() > 0 && part.lagMs() == null));
    List<Part> silent =
        where(
            now.stalled,
            part ->
                !now.waitsForItsTurn(part)
                    && group
                        .ownerOf(part)
                        .map(owner -> owner.knownMs() >= now.waitMs)
                        .orElse(true));
    Cause cause =
        !silent.isEmpty() ? silence(silent) : now.late.isEmpty() ? withoutBacklog() : withBacklog();
    List<Part> unplaced =
        where(
            now.parts,
            part ->
                part.position() == null
                    && part.log() != null
                    && part.log().end() > part.log().start()
                    && !now.hasTakenAll(part));
    // A group is called healthy only if all its partitions are known.
    if (!cause.kind().isHealthy()) {
      return cause;
    } else if (!unknown.isEmpty()) {
      return undecided(
          "The backlog of %s is unknown.".formatted(Plural.count(unknown.size(), "partition")),
          some(
              unknown.stream()
                  .map(part ->
                      "Node %d did not report on the records of %s."
                          .formatted(part.leader(), part.name()))
                  .toList()),
          "`tidelog health` shows whether that node responds, and which version it runs. With Kafka, you need Read on the topic.");
    }
    return unplaced.isEmpty()
        ? cause
        : undecided(
            "The group has no committed offset in %s, so its lag there is unknown."
                .formatted(names(unplaced)),
            List.of(now.backlog(), now.lastCommit()),
            "Ask again after its first commit. If none comes, the consumer hangs, never commits, or has skipped all records with auto.offset.reset=latest.");
  }

  private Cause withBacklog() {
    return Trend.of(group.history(), now.patienceMs / 2)
        .filter(trend -> now.stalled.size() < now.late.size())
        .map(trend -> trend.cause(now))
        .orElseGet(() ->
            undecided(
                "The group has a backlog, and too few commits were seen to say whether it shrinks.",
                List.of(now.backlog(), now.lastCommit()),
                "Ask again in a minute."));
  }

  private Cause withoutPartitions() {
    return undecided(
        "The group has members, but no partitions and no committed offsets.",
        some(
            where(group.errors(), one -> one.trouble().agoMs() < Situation.ERROR_MEMORY_MS).stream()
                .map(Sentences::describe)
                .toList()),
        "That is normal for Connect's workers, and while a new group forms. Otherwise check that the subscribed topics exist, and that the consumers and you may describe them.");
  }

  private Cause silence(List<Part> silent) {
    Part first = silent.get(0);
    List<String> evidence = new ArrayList<>(List.of(now.backlog(), now.lastCommit()));
    if (first.reader() != null) {
      evidence.add(
          "%s ago, %s fetched %s at offset %d, and the log ends at %d."
              .formatted(
                  Span.of(first.reader().agoMs()),
                  first.reader().caller(),
                  first.name(),
                  first.reader().offset(),
                  first.log().end()));
    }
    where(group.errors(), one -> one.trouble().agoMs() < now.waitMs).stream()
        .limit(1)
        .forEach(one -> evidence.add(describe(one)));
    return new Cause(
        Kind.UNDECIDED,
        "The group has not got past offset %d of %s for %s. The facts do not show whether its consumer %s."
            .formatted(
                first.log().next(),
                first.name(),
                Span.of(first.standingMs()),
                now.goesOnCommitting(first)
                    ? "fails at that record, has paused the partition, or "
                        + (now.hasFetchedAll(first) ? "collects records" : "works on other records")
                    : "hangs, works on a long batch, or commits rarely"),
        evidence,
        silent.stream().allMatch(part -> part.lag() == 1 && now.hasFetchedAll(part))
            ? "A lag of 1 that stays is typical of a consumer that commits the offset of its last record. It must commit that offset plus 1."
            : now.goesOnCommitting(first)
                ? adviceWhileCommitting(first)
                : "Take a thread dump of the consumer, or ask again later. A member that stops polling leaves the group after max.poll.interval.ms.",
        new Cause.Place(first.topic(), first.partition(), first.log().next()),
        false);
  }

  private String adviceWhileCommitting(Part part) {
    return now.hasFetchedAll(part)
        ? "It has fetched these records, and commits without them. That is normal only for a sink that collects records, and waiting does not decide it. Otherwise look for an exception in the consumer's log, and check that it commits every partition."
        : "Look for an exception in the consumer's log. The group counts as stuck once that member has had no other backlog for two minutes.";
  }

  /** Some clients commit only after a new record, so a long pause may be no habit. */
  private Cause withoutBacklog() {
    List<Part> overdue =
        where(
            now.parts,
            part ->
                part.lagMs() != null && part.lagMs() >= now.patienceMs && !now.hasTakenAll(part));
    if (overdue.isEmpty()) {
      return keepingUp();
    }
    return undecided(
        "Records wait in %s. The facts do not show whether the consumer hangs, works on a long batch, or commits rarely."
            .formatted(names(overdue)),
        List.of(
            now.backlog(),
            now.lastCommit(),
            "Its earlier commits were %s apart.".formatted(Span.of(group.commitIntervalMs()))),
        "Take a thread dump of the consumer, or ask again later.");
  }

  private Cause keepingUp() {
    List<Part> uncommitted =
        where(
            now.parts,
            part ->
                part.committed() == null
                    && part.log() != null
                    && part.log().end() > part.log().start());
    List<String> evidence = new ArrayList<>(List.of(now.backlog(), now.lastCommit()));
    List<Part> ahead = where(now.parts, now::waits);
    if (!ahead.isEmpty()) {
      evidence.add(
          "It has read %s to the end, and only its commits are behind.".formatted(names(ahead)));
    }
    if (!uncommitted.isEmpty()) {
      evidence.add(
          "It has no committed offset in %s. It has not committed yet, or has skipped the records with auto.offset.reset=latest."
              .formatted(names(uncommitted)));
    }
    return new Cause(
        Kind.KEEPING_UP,
        "The group is keeping up.",
        evidence,
        ahead.isEmpty()
            ? null
            : "After a restart it reads the uncommitted records again. If that is too many, commit more often.");
  }
}
