package io.tidelog.lag;

import static io.tidelog.lag.Sentences.ifAny;
import static io.tidelog.lag.Sentences.waiting;
import static io.tidelog.lag.Sentences.where;

import io.tidelog.lag.Cause.Kind;
import io.tidelog.lag.GroupFacts.Part;
import io.tidelog.storage.text.Plural;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Finds the records that wait in partitions which no member has. */
@NullMarked
record Unassigned(Situation now) {
  /** Clients look for new partitions every 5 minutes by default, and Sarama every 10. */
  private static final long OVERDUE_MS = TimeUnit.MINUTES.toMillis(15);

  /** While there is such a cause, the group neither keeps up nor catches up. */
  Optional<Cause> ofSubscribedTopics() {
    List<Part> found =
        where(
            now.group.unowned(),
            part ->
                !now.group.share() && (part.log() == null || part.log().next() < part.log().end()));
    String summary =
        "No member has %s of the topics that the group subscribes to."
            .formatted(Plural.count(found.size(), "partition"));
    boolean isOverdue =
        isSettled()
            && found.stream().anyMatch(one -> one.lagMs() != null && one.lagMs() >= OVERDUE_MS);
    return isOverdue
        ? ifAny(
            found,
            Kind.NEVER_ASSIGNED,
            summary,
            Unassigned::describe,
            "Restart a member, so that the group rebalances. If that does not help, give all members the same subscription, and let them describe all its topics.")
        : ifAny(
            found,
            Kind.UNASSIGNED,
            summary,
            Unassigned::describe,
            "That is normal during a rebalance, and for up to 5 minutes after a topic is created or grows (metadata.max.age.ms, or librdkafka's topic.metadata.refresh.interval.ms). With auto.offset.reset=latest, the group then skips these records.");
  }

  /** A rebalance takes partitions from their owners for a moment, however old their records are. */
  private boolean isSettled() {
    return now.group.state().equals("Stable")
        && now.group.members().stream().allMatch(member -> member.knownMs() >= OVERDUE_MS)
        && now.group.changes().stream().allMatch(change -> change.agoMs() >= OVERDUE_MS)
        && now.group.unowned().stream()
            .allMatch(part -> part.committed() == null || part.unmovedMs() >= OVERDUE_MS);
  }

  private static String describe(Part part) {
    return part.log() == null
        ? "The end of %s is unknown.".formatted(part.name())
        : "%s has %s that the group has not read."
            .formatted(part.name(), Plural.grouped(part.log().end() - part.log().next(), "offset"));
  }

  Optional<Cause> ofFormerTopics() {
    Set<Part> wanted = new HashSet<>(now.parts);
    Set<String> subscribed =
        now.group.unowned().stream().map(Part::topic).collect(Collectors.toSet());
    return ifAny(
        where(
            now.group.partitions(),
            part ->
                !wanted.contains(part)
                    && !subscribed.contains(part.topic())
                    && part.lagMs() != null
                    && part.lagMs() >= now.waitMs),
        Kind.UNASSIGNED,
        "The lag includes partitions that no member reads.",
        part -> "Nobody is assigned to %s, and %s".formatted(part.name(), waiting(part)),
        "The group no longer subscribes to these topics. If that is intended, ignore their lag. Their offsets expire after offsets.retention.minutes, but by default not before their unread records.");
  }
}
