package io.tidelog.lag;

import static io.tidelog.lag.Sentences.ifAny;
import static io.tidelog.lag.Sentences.where;

import io.tidelog.activity.Change;
import io.tidelog.activity.Trouble;
import io.tidelog.lag.Cause.Kind;
import io.tidelog.lag.GroupFacts.Failure;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.NullMarked;

/** Turns the errors that a group's clients got into causes. */
@NullMarked
final class Rejections {
  /** Clients recover from these by themselves. */
  private static final Set<String> PASSING =
      Stream.concat(
              Arrays.stream(Errors.values())
                  .filter(error -> error.exception() instanceof RetriableException),
              Stream.of(
                  Errors.UNKNOWN_MEMBER_ID,
                  Errors.ILLEGAL_GENERATION,
                  Errors.FENCED_MEMBER_EPOCH,
                  Errors.STALE_MEMBER_EPOCH,
                  Errors.GROUP_ID_NOT_FOUND,
                  Errors.OFFSET_OUT_OF_RANGE,
                  Errors.INVALID_PRODUCER_EPOCH,
                  Errors.PRODUCER_FENCED))
          .map(Errors::name)
          .collect(Collectors.toSet());

  private static final String GRANT =
      "Its user needs Read on the group and on the topics. `tidelog clients` names the user, and `tidelog acls add` grants that.";

  private static final String FENCED =
      "Another consumer has joined with its group.instance.id, and a fenced consumer does not recover. Give each member its own id, or stop the old process before its replacement starts.";

  private static final Map<String, String> ADVICE =
      Map.of(
          Errors.INCONSISTENT_GROUP_PROTOCOL.name(),
          "All members need a common partition.assignment.strategy. Give another application its own group.id.",
          Errors.INVALID_SESSION_TIMEOUT.name(),
          "Set its session.timeout.ms between the broker's group.min.session.timeout.ms and group.max.session.timeout.ms.",
          Errors.FENCED_INSTANCE_ID.name(),
          FENCED,
          Errors.UNRELEASED_INSTANCE_ID.name(),
          "Another session holds its group.instance.id. If the member has restarted without closing its consumer, that is its old session: start it again after group.consumer.session.timeout.ms (45 s). Otherwise give each member its own id.",
          Errors.UNKNOWN_TOPIC_OR_PARTITION.name(),
          "Create the topic, or correct its name in the consumer.");

  private final Situation now;
  private final GroupFacts group;
  private final List<Failure> recent;

  Rejections(Situation now) {
    this.now = now;
    this.group = now.group;
    this.recent = where(group.errors(), one -> isRejection(one.trouble()) && isRecent(one));
  }

  /** Those of the clients that run the group, or that try to. */
  List<Cause> ofItsClients() {
    List<Cause> causes = new ArrayList<>(causes(where(recent, this::isOwn)));
    if (causes.stream().noneMatch(one -> FENCED.equals(one.next()))) {
      fenced().ifPresent(causes::add);
    }
    return causes;
  }

  /** The commits of its successor do not show that a fenced member is back. Only a join does. */
  private Optional<Cause> fenced() {
    List<Change> found = new ArrayList<>();
    String lastJoined = "";
    for (Change change : group.changes()) {
      if (change.kind() == Change.Kind.JOINED) {
        // The join that fences a member waits for a sync, so that member can get its error first.
        String replaced = lastJoined;
        found.removeIf(fenced -> !fenced.member().equals(replaced));
        lastJoined = change.member();
      } else if (change.kind() == Change.Kind.EXPELLED
          && Errors.FENCED_INSTANCE_ID.name().equals(change.reason())
          && (!now.isRunning() || change.agoMs() < Situation.ERROR_MEMORY_MS)) {
        found.add(change);
      }
    }
    return ifAny(
        found,
        Kind.REJECTED,
        "The broker has fenced a static member of the group.",
        Rebalances::describe,
        FENCED);
  }

  /** Any client can be rejected for any group. */
  List<Cause> ofStrangers() {
    return causes(
        where(
            recent,
            one -> !isOwn(one) && one.trouble().group() != null && !isMetadata(one.trouble())));
  }

  /** A denial on a connection that has named no group, for a topic that the group does not read. */
  Optional<Cause> doubtful() {
    return ifAny(
        where(
            recent,
            one ->
                !isOwn(one)
                    && isMember(one)
                    && isMetadata(one.trouble())
                    && one.trouble().deniesAccess()),
        Kind.UNDECIDED,
        "The authorizer denies a topic to the client id of a member. The facts do not show whether that client is the member, or another one with the same id.",
        Sentences::describe,
        "Check whether the group subscribes to that topic. " + GRANT);
  }

  /**
   * While a group has members, no other client may commit for it. The late commit of a former
   * member gets the same error, and needs no attention.
   */
  Optional<Cause> ofOutsideCommits() {
    return ifAny(
        where(
            group.errors(),
            one ->
                one.trouble().api().equals(ApiKeys.OFFSET_COMMIT.name)
                    && one.trouble().error().equals(Errors.UNKNOWN_MEMBER_ID.name())
                    && one.trouble().agoMs() < now.patienceMs
                    && !isMember(one)
                    && group.changes().stream()
                        .noneMatch(change -> change.caller().equals(one.caller()))),
        Kind.REJECTED,
        "The broker rejects the commits of a client that is no member of the group.",
        Sentences::describe,
        "If that client calls assign, give it its own group.id. It cannot commit while the group has members.");
  }

  private static List<Cause> causes(List<Failure> found) {
    List<Failure> others = where(found, one -> !one.trouble().deniesAccess());
    String error = others.isEmpty() ? "" : others.get(0).trouble().error();
    return Stream.of(
            ifAny(
                where(found, one -> one.trouble().deniesAccess()),
                Kind.DENIED,
                "The authorizer denies a client of the group.",
                Sentences::describe,
                GRANT),
            ifAny(
                others,
                Kind.REJECTED,
                "The broker rejects a client of the group with %s.".formatted(error),
                Sentences::describe,
                ADVICE.getOrDefault(
                    error, "The client's log has the details. Correct its settings.")))
        .flatMap(Optional::stream)
        .toList();
  }

  private boolean isRejection(Trouble error) {
    return !PASSING.contains(error.error())
        || (error.missesTopic() && group.partitions().isEmpty());
  }

  /**
   * A commit shows that a rejection has ended, except for a topic that is still not assigned. A
   * client asks about such a topic only every five minutes.
   */
  private boolean isRecent(Failure one) {
    long agoMs = one.trouble().agoMs();
    boolean isLeftOut =
        isMetadata(one.trouble())
            && !reads(one.trouble())
            && group.members().stream()
                .anyMatch(member ->
                    member.caller().equals(one.caller())
                        && agoMs < member.knownMs() + now.patienceMs);
    Long commitAgoMs = group.commitAgoMs();
    return agoMs < Situation.ERROR_MEMORY_MS
        && (isLeftOut || commitAgoMs == null || agoMs < Math.max(now.patienceMs, commitAgoMs));
  }

  /**
   * An error without a group may be that of another program, so it must fit what the group lacks.
   */
  private boolean isOwn(Failure one) {
    Trouble error = one.trouble();
    if (error.group() != null) {
      return !now.isRunning() || isMember(one);
    }
    return (isMetadata(error) || error.api().equals(ApiKeys.FETCH.name))
        && (reads(error) || group.partitions().isEmpty());
  }

  private boolean reads(Trouble error) {
    return group.partitions().stream().anyMatch(part -> part.topic().equals(error.topic()));
  }

  private static boolean isMetadata(Trouble error) {
    return error.api().equals(ApiKeys.METADATA.name);
  }

  private boolean isMember(Failure one) {
    return group.members().stream().anyMatch(member -> member.caller().equals(one.caller()));
  }
}
