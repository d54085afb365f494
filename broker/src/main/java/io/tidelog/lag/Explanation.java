package io.tidelog.lag;

import static io.tidelog.lag.Sentences.ifAny;
import static io.tidelog.lag.Sentences.retention;
import static io.tidelog.lag.Sentences.where;

import io.tidelog.lag.Cause.Kind;
import io.tidelog.lag.GroupFacts.Member;
import io.tidelog.storage.text.Plural;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The rules: a pure function from the facts about a group to causes.
 *
 * <p>Offsets that stand still do not make a group stuck: a long batch, a checkpoint interval and a
 * job that has just started look the same. A log start offset above a commit is no loss, because
 * Kafka Streams deletes what it has just committed; a fetch below it is the evidence. A fetch at
 * the end of the log shows progress only for Java's consumer, because librdkafka fetches far ahead
 * of its application.
 */
public final class Explanation {
  /** How long a record may wait before that needs a reason. */
  public static final long PATIENCE_MS = 30_000;

  private final Situation now;
  private final GroupFacts group;

  private Explanation(Situation now) {
    this.now = now;
    this.group = now.group;
  }

  /** At least one cause. The first is the main one. */
  public static List<Cause> of(GroupFacts group, long patienceMs) {
    return new Explanation(new Situation(group, patienceMs)).causes();
  }

  /** What a list of groups shows: the first problem, or else the main cause. */
  public static Optional<Cause> headline(GroupFacts group) {
    List<Cause> causes = of(group, PATIENCE_MS);
    Cause shown =
        causes.stream().filter(one -> one.kind().isProblem()).findFirst().orElse(causes.get(0));
    // The group's state says that already.
    return shown.kind() == Kind.NO_MEMBERS ? Optional.empty() : Optional.of(shown);
  }

  private List<Cause> causes() {
    Rejections rejections = new Rejections(now);
    List<Cause> causes = new ArrayList<>(new Obstacles(now).all(rejections));
    boolean isExplained = !causes.isEmpty();
    Deletions.cause(group).ifPresent(causes::add);
    pastTheEnd().ifPresent(causes::add);
    if (!now.isRunning() && causes.stream().noneMatch(cause -> cause.kind() == Kind.REBALANCING)) {
      if (!isExplained) {
        new Rebalances(now).withoutCommits().ifPresent(causes::add);
      }
      causes.add(noMembers(isExplained));
    }
    Optional<Cause> unread = new Unassigned(now).ofSubscribedTopics();
    Optional<Cause> pace =
        isExplained || !now.isRunning()
            ? Optional.empty()
            : Optional.of(new Pace(now).cause())
                .filter(one -> unread.isEmpty() || !one.kind().isHealthy());
    // A group that loses records does not keep up, and idle members are more to the point.
    Optional<Cause> keepsUp = pace.filter(one -> one.kind() == Kind.KEEPING_UP);
    Stream.of(pace.filter(one -> keepsUp.isEmpty()), rejections.doubtful(), unread, idleMembers())
        .forEach(cause -> cause.ifPresent(causes::add));
    Optional<Cause> unassigned = new Unassigned(now).ofFormerTopics();
    // A client that assigns these partitions itself may still read them.
    Optional<Cause> outsider = unassigned.flatMap(one -> rejections.ofOutsideCommits());
    outsider.ifPresent(causes::add);
    keepsUp.filter(one -> causes.isEmpty()).ifPresent(causes::add);
    unassigned.filter(one -> outsider.isEmpty()).ifPresent(causes::add);
    causes.addAll(rejections.ofStrangers());
    return causes;
  }

  private Optional<Cause> pastTheEnd() {
    return ifAny(
        where(
            now.parts,
            part ->
                part.committed() != null
                    && part.log() != null
                    && part.committed() > part.log().end()),
        Kind.COMMITTED_PAST_END,
        "The group has committed an offset past the end of a log, so its lag says nothing.",
        part ->
            "%s ends at offset %d, and the group has committed %d."
                .formatted(part.name(), part.log().end(), part.committed()),
        "A consumer that starts now continues by its auto.offset.reset. Once the log has passed the offset, it skips the records before it. Let the consumer commit each partition's own offset, and correct this one with `tidelog groups reset`.");
  }

  private Cause noMembers(boolean isExplained) {
    List<String> evidence = new ArrayList<>(List.of(now.backlog(), now.lastCommit()));
    evidence.addAll(Rebalances.latest(group.changes()));
    now.parts.stream()
        .filter(part -> part.log() != null && part.log().next() < part.log().end())
        .map(part -> part.log().retentionLeftMs())
        .filter(Objects::nonNull)
        .min(Long::compare)
        .ifPresent(ms -> evidence.add("If nobody reads, " + retention(ms)));
    return new Cause(
        Kind.NO_MEMBERS,
        "The group has no members.",
        group.share() ? List.of() : evidence,
        isExplained
            ? "Remove the cause above, and start the consumers."
            : "That is normal between the runs of a job. Otherwise start the consumers, or look in their logs for why they left. A consumer that calls assign is no member: Tidelog sees it from its first commit on, and Kafka does not.");
  }

  private Optional<Cause> idleMembers() {
    List<Member> idle =
        where(group.members(), one -> one.partitions() == 0 && one.knownMs() >= now.patienceMs);
    int assigned = group.members().stream().mapToInt(Member::partitions).sum();
    if (assigned == 0 || !group.state().equals("Stable")) {
      return Optional.empty();
    }
    return ifAny(
        idle,
        Kind.IDLE_MEMBERS,
        "The group has %s for %s, and %d of them get nothing."
            .formatted(
                Plural.count(group.members().size(), "member"),
                Plural.count(assigned, "partition"),
                idle.size()),
        member -> "No partition is assigned to " + member.caller() + ".",
        assigned < group.members().size()
            ? "One member reads each partition, so the others only stand by. Add partitions to use them, or give each its own group.id if all should get every record."
            : "The range assignor divides each topic on its own. Choose another partition.assignment.strategy, and give all members the same subscription.");
  }
}
