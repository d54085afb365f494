package io.tidelog.lag;

import io.tidelog.activity.Caller;
import io.tidelog.activity.Change;
import io.tidelog.activity.Progress;
import io.tidelog.activity.Reader;
import io.tidelog.activity.Trouble;
import io.tidelog.feature.JsonCall;
import io.tidelog.security.acl.Permission;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What is known about one group at one moment. All times are ages, so no two clocks are compared.
 *
 * @param state as Kafka names it; {@code Dead} if the group does not exist
 * @param commitAgoMs null if it has never committed, or if that is unknown
 * @param commitIntervalMs the usual pause between two commits of its slowest client; 0 if unknown
 * @param calmMs for how long it is known not to have worked on a backlog
 * @param partitions those that are assigned or have a committed offset
 * @param unowned the partitions of its subscribed topics that no member owns, which are all of a
 *     share group's. Without a committed offset, their logs are read from the start.
 * @param history the oldest first
 * @param changes the oldest first
 * @param assignedTopics those that members have had lately, whether they exist or not
 */
public record GroupFacts(
    String group,
    boolean share,
    String state,
    @Nullable Long commitAgoMs,
    long commitIntervalMs,
    long calmMs,
    List<Member> members,
    List<Part> partitions,
    List<Part> unowned,
    List<Progress.Sample> history,
    List<Change> changes,
    List<Progress.Loss> losses,
    List<Failure> errors,
    List<String> assignedTopics) {
  /** Only the group's coordinator responds. */
  public static final JsonCall<Query, GroupFacts> CALL =
      new JsonCall<>("tidelog.group", Permission.DESCRIBE_GROUP, Query.class, GroupFacts.class);

  /** For a list of groups. A node responds for those that it coordinates, and checks no CRC. */
  public static final JsonCall<GroupAges.Query, Several> LIST_CALL =
      new JsonCall<>(
          "tidelog.groups", Permission.DESCRIBE_GROUP, GroupAges.Query.class, Several.class);

  public static final String ABSENT = "Dead";

  /** A node of 0.8 reports no assigned topics. */
  public GroupFacts {
    assignedTopics = Objects.requireNonNullElse(assignedTopics, List.of());
  }

  /** Names the group. */
  public record Query(String group) {
    public Query {
      Objects.requireNonNull(group);
    }
  }

  /**
   * A node's response for a list.
   *
   * @param skipped share groups, and those that no client has used lately
   * @param postponed those for which the node had no time in this response
   */
  public record Several(List<GroupFacts> groups, List<String> skipped, List<String> postponed) {
    public int size() {
      return groups.size() + skipped.size() + postponed.size();
    }
  }

  /**
   * A member.
   *
   * @param key as in a {@link Change}
   * @param partitions how many are assigned to it
   * @param knownMs since it joined, or since it was first seen
   * @param commitAgoMs null if no commit of it was seen
   */
  public record Member(
      String key, Caller caller, int partitions, long knownMs, @Nullable Long commitAgoMs) {}

  /** The last error of one of the group's clients, or of a client that tried to use the group. */
  public record Failure(Caller caller, Trouble trouble) {}

  /**
   * One partition.
   *
   * @param leader null if it has none
   * @param owner the key of the member to which it is assigned
   * @param unmovedMs for how long the committed offset is known to be the same
   * @param log from the {@link #position} on; null without a leader, or if the leader did not
   *     report
   * @param reader its owner, or else the client of the group that fetched it last
   */
  public record Part(
      String topic,
      int partition,
      @Nullable Integer leader,
      @Nullable Long committed,
      @Nullable String owner,
      long unmovedMs,
      @Nullable LogFacts log,
      @Nullable Reader reader) {
    public String name() {
      return topic + "-" + partition;
    }

    /** Null if it is unknown. */
    public @Nullable Long lagMs() {
      return log == null ? null : log.ageMs();
    }

    long lag() {
      return log == null || committed == null ? 0 : Lag.between(committed, log.end());
    }

    /** The committed offset, or else the one at which its owner began; null if that is unknown. */
    @Nullable Long position() {
      return committed != null || owner == null || reader == null
          ? committed
          : reader.firstOffset();
    }

    /** Unlike the lag, it needs no commit. */
    long backlog() {
      Long position = position();
      return log == null || position == null ? 0 : Lag.between(position, log.end());
    }

    /**
     * For how long a record has waited while the committed offset stood still. It must have one.
     */
    long standingMs() {
      return Math.min(unmovedMs, log.ageMs());
    }

    /** The offsets from this one and the committed one on that were deleted, and not fetched. */
    long deletedFrom(long offset) {
      if (log == null || committed == null) {
        return 0;
      }
      boolean isReading =
          reader != null && reader.connected() && reader.agoMs() < Explanation.PATIENCE_MS;
      return Math.max(
          0, log.start() - Math.max(Math.max(committed, offset), isReading ? reader.offset() : 0));
    }
  }

  /** The age of the oldest record that the group has not committed; null if it is unknown. */
  public @Nullable Long lagMs() {
    return GroupAges.oldest(
        partitions.stream().filter(part -> part.committed != null).map(Part::lagMs).toList());
  }

  Optional<Member> ownerOf(Part part) {
    return members.stream().filter(member -> member.key.equals(part.owner)).findFirst();
  }

  /** The partitions that the group means to read. It may keep offsets of earlier subscriptions. */
  List<Part> wanted() {
    return partitions.stream()
        .filter(part -> part.owner != null || members.isEmpty() || !state.equals("Stable"))
        .toList();
  }

  /**
   * The topics that the group has to read, by name: those that it subscribes to or, if its members
   * have no partitions, also those in which it has offsets.
   */
  public List<String> topics() {
    boolean hasPartitions = members.stream().anyMatch(member -> member.partitions > 0);
    return Stream.concat(
            partitions.stream().filter(part -> part.owner != null || !hasPartitions),
            unowned.stream())
        .map(Part::topic)
        .distinct()
        .sorted()
        .toList();
  }

  /** Leaves out the topics that a user may not see, with the sums and the texts that cover them. */
  public GroupFacts about(Predicate<String> showsTopic) {
    List<Part> shown = partitions.stream().filter(part -> showsTopic.test(part.topic)).toList();
    boolean isWhole =
        shown.size() == partitions.size() && assignedTopics.stream().allMatch(showsTopic);
    return new GroupFacts(
        group,
        share,
        state,
        commitAgoMs,
        commitIntervalMs,
        calmMs,
        members,
        shown,
        unowned.stream().filter(part -> showsTopic.test(part.topic)).toList(),
        isWhole ? history : List.of(),
        changes.stream()
            .map(one ->
                isWhole || one.kind() == Change.Kind.EXPELLED
                    ? one
                    : new Change(
                        one.kind(),
                        one.member(),
                        one.caller(),
                        null,
                        one.agoMs(),
                        one.mayHaveTimedOut()))
            .toList(),
        losses.stream().filter(loss -> showsTopic.test(loss.topic())).toList(),
        errors.stream()
            .map(one -> new Failure(one.caller, one.trouble.about(showsTopic, any -> true)))
            .toList(),
        assignedTopics.stream().filter(showsTopic).toList());
  }
}
