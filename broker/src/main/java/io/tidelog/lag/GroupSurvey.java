package io.tidelog.lag;

import io.tidelog.activity.Activity;
import io.tidelog.activity.Caller;
import io.tidelog.activity.GroupTrail;
import io.tidelog.activity.GroupTrail.Participant;
import io.tidelog.activity.Progress;
import io.tidelog.activity.Reader;
import io.tidelog.lag.GroupFacts.Member;
import io.tidelog.lag.GroupFacts.Part;
import io.tidelog.lag.LeaderReport.Wanted;
import io.tidelog.lag.LeaderRounds.Reports;
import io.tidelog.member.GroupMember;
import io.tidelog.storage.store.Surroundings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/** One reading of groups that this node coordinates. Its methods block. Not thread-safe. */
final class GroupSurvey {
  /** The offsets of all groups may not fit the heap a second time. */
  private static final int PARTITIONS_AT_A_TIME = 10_000;

  private static final int MAX_ERRORS = 20;
  private static final long LIST_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The partitions that a group has committed, and those that its members have. */
  private record Followed(Map<TopicPartition, Long> committed, Set<TopicPartition> assigned) {}

  private final Coordinated coordinated;
  private final LeaderRounds leaders;
  private final Activity activity;
  private final Surroundings around;
  private final Map<String, ListedGroup> listed;

  GroupSurvey(Coordinated coordinated, LeaderRounds leaders, Activity activity, Surroundings around)
      throws InterruptedException {
    this.coordinated = coordinated;
    this.leaders = leaders;
    this.activity = activity;
    this.around = around;
    this.listed = coordinated.list();
  }

  private long nowNanos() {
    return around.platform().nanoTime();
  }

  private @Nullable Long commitAgoMs(String groupId) {
    return coordinated
        .groups()
        .lastCommitMs(groupId)
        .map(commitMs -> Math.max(0, around.clock().millis() - commitMs))
        .orElse(null);
  }

  private static Wanted wanted(TopicPartition partition, @Nullable Long offset) {
    return new Wanted(partition.topic(), partition.partition(), offset);
  }

  /** Leaves out the groups that are not coordinated here. */
  GroupAges.Result ages(Collection<String> groupIds, Predicate<String> showsTopic)
      throws InterruptedException {
    Map<String, List<Wanted>> byGroup = new HashMap<>();
    Set<Wanted> all = new LinkedHashSet<>();
    List<String> postponed = new ArrayList<>();
    int partitions = 0;
    for (String id : groupIds.stream().filter(listed::containsKey).toList()) {
      if (partitions >= PARTITIONS_AT_A_TIME) {
        postponed.add(id);
        continue;
      }
      List<Wanted> own = new ArrayList<>();
      coordinated.committed(listed.get(id)).forEach((name, at) -> own.add(wanted(name, at)));
      partitions += own.size();
      own.removeIf(one -> !showsTopic.test(one.topic()));
      byGroup.put(id, own);
      all.addAll(own);
    }
    Map<Wanted, LogFacts> logs = leaders.ask(all, null).logs();
    List<GroupAges> ages = new ArrayList<>();
    byGroup.forEach((id, own) -> ages.add(new GroupAges(id, commitAgoMs(id), agesIn(own, logs))));
    return new GroupAges.Result(ages, postponed);
  }

  /** It asks only about the partitions with a lag, whose leaders have just responded. */
  List<GroupAges> agesOf(List<GroupLag> lags) throws InterruptedException {
    Set<Wanted> behind = new LinkedHashSet<>();
    for (GroupLag group : lags) {
      topicsOf(group)
          .flatMap(topic -> committedIn(topic, lag -> lag > 0))
          .limit(PARTITIONS_AT_A_TIME - behind.size())
          .forEach(behind::add);
    }
    Map<Wanted, LogFacts> logs = leaders.ask(behind, null).logs();
    return lags.stream()
        .map(group ->
            new GroupAges(
                group.groupId(),
                commitAgoMs(group.groupId()),
                topicsOf(group).flatMap(topic -> agesOfWhole(topic, logs).stream()).toList()))
        .toList();
  }

  /** Empty if one is unknown, because the other partitions would understate the topic's lag. */
  static List<GroupAges.Age> agesOfWhole(TopicLag topic, Map<Wanted, LogFacts> logs) {
    List<Wanted> behindOrUnknown = committedIn(topic, lag -> lag != 0).toList();
    List<GroupAges.Age> ages = new ArrayList<>(agesIn(behindOrUnknown, logs));
    if (ages.size() < behindOrUnknown.size()) {
      return List.of();
    }
    committedIn(topic, lag -> lag == 0)
        .forEach(one -> ages.add(new GroupAges.Age(one.topic(), one.partition(), 0)));
    return ages;
  }

  /** The start offset of a share group is no position. */
  private Stream<TopicLag> topicsOf(GroupLag group) {
    ListedGroup known = listed.get(group.groupId());
    return known == null || Coordinated.isShare(known) ? Stream.empty() : group.topics().stream();
  }

  private static Stream<Wanted> committedIn(TopicLag topic, LongPredicate hasLag) {
    return topic.partitions().stream()
        .filter(one -> one.committedOffset() >= 0 && hasLag.test(one.lag()))
        .map(one -> new Wanted(topic.topic(), one.partition(), one.committedOffset()));
  }

  private static List<GroupAges.Age> agesIn(List<Wanted> wanted, Map<Wanted, LogFacts> logs) {
    return wanted.stream()
        .filter(one -> logs.containsKey(one) && logs.get(one).ageMs() != null)
        .map(one -> new GroupAges.Age(one.topic(), one.partition(), logs.get(one).ageMs()))
        .toList();
  }

  /**
   * Adds a reading to the progress of each followed group. It reads no records.
   *
   * @return the groups with members that may be losing unread records
   */
  List<String> follow() throws InterruptedException {
    List<String> suspects = new ArrayList<>();
    Map<String, GroupTrail> trails = activity.trails();
    Map<String, Followed> some = new HashMap<>();
    int partitions = 0;
    long nowNanos = nowNanos();
    for (String id : trails.keySet()) {
      ListedGroup group = listed.get(id);
      if (group != null && trails.get(id).takesReading(Coordinated.isEmpty(group), nowNanos)) {
        var members =
            coordinated.groups().readOnCaller(id, () -> coordinated.members(group)).await();
        trails.get(id).assigned(topicsIn(members), nowNanos);
        Followed own =
            new Followed(
                coordinated.committed(group),
                members.stream()
                    .flatMap(one -> assignedTo(one, group))
                    .collect(Collectors.toSet()));
        some.put(id, own);
        partitions += Math.max(own.committed.size(), own.assigned.size());
      }
      if (partitions >= PARTITIONS_AT_A_TIME) {
        follow(some, trails, suspects);
        some.clear();
        partitions = 0;
      }
    }
    follow(some, trails, suspects);
    return suspects;
  }

  private void follow(
      Map<String, Followed> groups, Map<String, GroupTrail> trails, List<String> suspects)
      throws InterruptedException {
    Set<TopicPartition> names = new HashSet<>();
    for (Followed own : groups.values()) {
      names.addAll(own.committed.keySet());
      names.addAll(own.assigned);
    }
    Reports reports = leaders.ask(names.stream().map(name -> wanted(name, null)).toList(), null);
    Map<TopicPartition, Long> starts = new HashMap<>();
    Map<TopicPartition, Long> ends = new HashMap<>();
    reports
        .logs()
        .forEach((one, log) -> {
          TopicPartition name = new TopicPartition(one.topic(), one.partition());
          starts.put(name, log.start());
          ends.put(name, log.end());
        });
    Map<Caller, List<Reader>> readers =
        reports.readers().stream().collect(Collectors.groupingBy(Reader::caller));
    long nowNanos = nowNanos();
    groups.forEach((id, followed) -> {
      GroupTrail trail = trails.get(id);
      Set<Caller> callers = readers.isEmpty() ? Set.of() : callersOf(trail.participants(nowNanos));
      boolean hasLost =
          trail.withProgress(
              nowNanos,
              progress -> {
                for (Caller caller : callers) {
                  // A leader of 0.8 names no users.
                  for (Caller same : List.of(caller, caller.withUser(null))) {
                    noteLosses(progress, followed, readers.getOrDefault(same, List.of()), nowNanos);
                  }
                }
                new Lag(followed.committed, ends)
                    .reading(followed.assigned)
                    .ifPresent(reading -> progress.add(reading, nowNanos));
                return !progress.losses(nowNanos).isEmpty();
              });
      if ((hasLost || isBelow(followed, starts)) && !Coordinated.isEmpty(listed.get(id))) {
        suspects.add(id);
      }
    });
  }

  private static boolean isBelow(Followed group, Map<TopicPartition, Long> starts) {
    for (Map.Entry<TopicPartition, Long> one : group.committed.entrySet()) {
      if (one.getValue() < starts.getOrDefault(one.getKey(), 0L)) {
        return true;
      }
    }
    return false;
  }

  /** The partitions of a share group have no owner. */
  private Stream<TopicPartition> assignedTo(GroupMember member, ListedGroup group) {
    return Coordinated.isShare(group)
        ? Stream.empty()
        : member.partitions().stream().filter(coordinated::exists);
  }

  private static Set<String> topicsIn(List<GroupMember> members) {
    return members.stream()
        .flatMap(one -> one.partitions().stream())
        .map(TopicPartition::topic)
        .collect(Collectors.toSet());
  }

  private static Set<Caller> callersOf(List<Participant> participants) {
    return participants.stream().map(Participant::caller).collect(Collectors.toSet());
  }

  /** Returns the history. */
  private static List<Progress.Sample> advance(
      Progress progress,
      Followed group,
      Function<TopicPartition, LogFacts> logOf,
      List<Reader> readers,
      long nowNanos) {
    Map<TopicPartition, Long> committed = group.committed;
    noteLosses(progress, group, readers, nowNanos);
    Map<TopicPartition, Long> ends = new HashMap<>();
    Stream.concat(committed.keySet().stream(), group.assigned.stream())
        .filter(name -> logOf.apply(name) != null)
        .forEach(name -> ends.put(name, logOf.apply(name).end()));
    return new Lag(committed, ends).addTo(progress, group.assigned, nowNanos);
  }

  private static void noteLosses(
      Progress progress, Followed group, List<Reader> readers, long nowNanos) {
    for (Reader reader : readers) {
      TopicPartition name = new TopicPartition(reader.topic(), reader.partition());
      Long committed = group.committed.get(name);
      if (committed != null && hasLost(reader, progress, committed)) {
        progress.lost(name, reader.skip(), nowNanos);
      }
    }
  }

  /** A seek to offset 0, or to any that the group had read, loses nothing. */
  private static boolean hasLost(Reader reader, Progress progress, long committed) {
    Reader.Skip skip = reader.skip();
    if (skip == null || skip.agoMs() >= Progress.LOSS_MEMORY_MS) {
      return false;
    }
    var before = progress.committed(new TopicPartition(reader.topic(), reader.partition()));
    return before.isPresent()
        ? before.getAsLong() <= skip.offset()
        : skip.offset() > 0 || committed == 0;
  }

  /** How much of the logs the leaders read. */
  enum Depth {
    /** Nothing, so the age of each unread record is unknown. */
    OFFSETS,
    HEADERS,
    BATCHES
  }

  /** The facts about those of these groups that are coordinated here, and that clients use. */
  GroupFacts.Several several(List<String> ids, Predicate<String> showsTopic)
      throws InterruptedException {
    var several = new GroupFacts.Several(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    Map<String, GroupTrail> used = activity.trails();
    long startNanos = nowNanos();
    int partitions = 0;
    for (String id : ids.stream().filter(listed::containsKey).toList()) {
      if (Coordinated.isShare(listed.get(id)) || !used.containsKey(id)) {
        several.skipped().add(id);
      } else if (partitions >= PARTITIONS_AT_A_TIME || nowNanos() - startNanos > LIST_NANOS) {
        several.postponed().add(id);
      } else {
        // A list that is polled must not keep a group in use.
        GroupFacts facts = facts(listed.get(id), used.get(id), Depth.HEADERS);
        several.groups().add(facts.about(showsTopic));
        partitions += facts.partitions().size() + facts.unowned().size();
      }
    }
    return several;
  }

  /** The facts about a group that this node would coordinate. It need not exist. */
  GroupFacts facts(String id, Depth depth) throws InterruptedException {
    ListedGroup group = listed.get(id);
    if (group == null) {
      Reports reports = leaders.ask(List.of(), new LeaderReport.Inquiry(id, List.of(), true));
      return new GroupFacts(
          id,
          false,
          GroupFacts.ABSENT,
          null,
          0,
          0,
          List.of(),
          List.of(),
          List.of(),
          List.of(),
          List.of(),
          List.of(),
          latest(withSeekers(id, reports)).stream().map(new Aliases()::of).toList(),
          List.of());
    }
    return facts(group, activity.trailOf(id, nowNanos()), depth);
  }

  private GroupFacts facts(ListedGroup group, GroupTrail trail, Depth depth)
      throws InterruptedException {
    String id = group.groupId();
    boolean isShare = Coordinated.isShare(group);
    Map<TopicPartition, Long> committed = coordinated.committed(group);
    List<Participant> participants = trail.participants(nowNanos());
    List<Member> members = new ArrayList<>();
    SortedMap<TopicPartition, Member> owners = new TreeMap<>(Coordinated.ORDER);
    Coordinated.Described description = coordinated.describe(group).await();
    for (GroupMember described : description.members()) {
      Member member = member(described, participants);
      members.add(member);
      assignedTo(described, group).forEach(name -> owners.put(name, member));
    }
    SortedMap<TopicPartition, Wanted> wanted = new TreeMap<>(Coordinated.ORDER);
    owners.keySet().forEach(name -> wanted.put(name, wanted(name, null)));
    committed.forEach(
        (name, at) -> wanted.put(name, wanted(name, depth == Depth.OFFSETS ? null : at)));
    List<TopicPartition> unowned = new ArrayList<>(coordinated.subscribed(description));
    unowned.removeIf(owners::containsKey);
    Long fromStart = isShare || depth == Depth.OFFSETS ? null : Long.valueOf(0);
    unowned.forEach(name -> wanted.putIfAbsent(name, wanted(name, fromStart)));
    Set<Caller> callers = new HashSet<>(callersOf(participants));
    members.forEach(member -> callers.add(member.caller()));
    var inquiry = new LeaderReport.Inquiry(id, List.copyOf(callers), depth != Depth.BATCHES);
    Reports reports = leaders.ask(wanted.values(), inquiry);
    Map<TopicPartition, List<Reader>> readers =
        reports.readers().stream()
            .collect(
                Collectors.groupingBy(one -> new TopicPartition(one.topic(), one.partition())));
    Function<TopicPartition, Reader> readerOf =
        name -> readerOf(readers.getOrDefault(name, List.of()), owners.get(name));

    // Only the first reports say where the group began in a partition without a commit.
    List<Wanted> begun = new ArrayList<>();
    for (TopicPartition name : owners.keySet()) {
      Reader reader = committed.containsKey(name) ? null : readerOf.apply(name);
      if (depth != Depth.OFFSETS && reader != null && reader.firstOffset() != null) {
        wanted.put(name, wanted(name, reader.firstOffset()));
        begun.add(wanted.get(name));
      }
    }
    if (!begun.isEmpty()) {
      reports.logs().putAll(leaders.ask(begun, inquiry).logs());
    }
    Function<TopicPartition, LogFacts> logOf = name -> reports.logs().get(wanted.get(name));
    var errors = latest(members.isEmpty() ? withSeekers(id, reports) : reports.errors());
    Long commitAgoMs = commitAgoMs(id);
    long nowNanos = nowNanos();
    List<String> assignedTopics = trail.assigned(topicsIn(description.members()), nowNanos);
    Aliases aliases = new Aliases();
    List<Member> shownMembers = members.stream().map(aliases::of).toList();
    return trail.withProgress(
        nowNanos,
        progress -> {
          var history =
              advance(
                  progress,
                  new Followed(committed, owners.keySet()),
                  logOf,
                  reports.readers(),
                  nowNanos);
          SortedMap<TopicPartition, Part> parts = new TreeMap<>(Coordinated.ORDER);
          for (TopicPartition name : wanted.keySet()) {
            Long offset = committed.get(name);
            Member owner = owners.get(name);
            long unmovedMs = progress.unmovedMs(name, offset, nowNanos);
            parts.put(
                name,
                new Part(
                    name.topic(),
                    name.partition(),
                    leaders.leaderOf(name.topic(), name.partition()),
                    offset,
                    owner == null ? null : owner.key(),
                    Math.max(unmovedMs, commitAgoMs == null ? 0 : commitAgoMs),
                    logOf.apply(name),
                    aliases.of(
                        withRestarts(
                            readerOf.apply(name),
                            readers.getOrDefault(name, List.of()),
                            offset,
                            logOf.apply(name)))));
          }
          return new GroupFacts(
              id,
              isShare,
              group.groupState(),
              commitAgoMs,
              participants.stream().mapToLong(Participant::commitIntervalMs).max().orElse(0),
              progress.calmMs(nowNanos),
              shownMembers,
              parts.values().stream()
                  .filter(part -> part.owner() != null || part.committed() != null)
                  .toList(),
              unowned.stream().map(parts::get).toList(),
              history,
              trail.changes(nowNanos).stream().map(aliases::of).toList(),
              progress.losses(nowNanos),
              errors.stream().map(aliases::of).toList(),
              assignedTopics);
        });
  }

  /**
   * Adds the Metadata errors of the clients that have looked for a group. librdkafka does not join
   * while it gets an error for each of its topics.
   */
  private List<GroupFacts.Failure> withSeekers(String id, Reports reports)
      throws InterruptedException {
    List<GroupFacts.Failure> errors = new ArrayList<>(reports.errors());
    Set<Caller> seekers = new HashSet<>(reports.seekers());
    errors.stream()
        .filter(known -> known.trouble().group() == null)
        .forEach(known -> seekers.remove(known.caller()));

    if (!seekers.isEmpty()) {
      leaders
          .ask(List.of(), new LeaderReport.Inquiry(id, List.copyOf(seekers), true))
          .errors()
          .stream()
          .filter(one -> one.trouble().group() == null)
          .filter(one -> one.trouble().api().equals(ApiKeys.METADATA.name))
          .forEach(errors::add);
    }
    return errors;
  }

  private static Member member(GroupMember described, List<Participant> participants) {
    String key = GroupTrail.keyOf(described.id());
    Caller caller = Caller.ofMember(described.clientId(), described.host());
    int partitions = described.partitions().size();
    return participants.stream()
        .filter(one -> key.equals(one.member()))
        .findFirst()
        .map(seen ->
            new Member(
                key,
                caller.withUser(seen.caller().user()),
                partitions,
                seen.knownMs(),
                seen.commitAgoMs()))
        .orElseGet(() -> new Member(key, caller.withUser(Aliases.NOBODY), partitions, 0, null));
  }

  private static @Nullable Reader readerOf(List<Reader> readers, @Nullable Member owner) {
    return readers.stream()
        .filter(reader ->
            owner == null
                || reader.caller().equals(owner.caller())
                // A leader of 0.8 names no users.
                || reader.caller().equals(owner.caller().withUser(null)))
        .min(Comparator.comparingLong(Reader::agoMs))
        .orElse(null);
  }

  /**
   * A restarted consumer may have another client id or address. Each further client that began at
   * the committed offset while its record waited has returned to it.
   */
  static @Nullable Reader withRestarts(
      @Nullable Reader current,
      List<Reader> all,
      @Nullable Long committed,
      @Nullable LogFacts log) {
    if (committed == null || log == null || log.ageMs() == null) {
      return current;
    }
    List<Reader> begun =
        all.stream()
            .filter(one -> committed.equals(one.firstOffset()) && one.agoMs() < log.ageMs())
            .sorted(Comparator.comparingLong(Reader::agoMs))
            .toList();
    if (begun.size() < 2
        || (current != null
            && current.repeats() != null
            && current.repeats().count() >= begun.size())) {
      return current;
    }
    long agoMs = begun.get(0).agoMs();
    long spanMs = begun.get(begun.size() - 1).agoMs() - agoMs;
    return (current == null ? begun.get(0) : current)
        .with(new Reader.Repeats(committed, begun.size() - 1, spanMs, agoMs));
  }

  private static List<GroupFacts.Failure> latest(List<GroupFacts.Failure> errors) {
    return errors.stream()
        .sorted(Comparator.comparingLong(one -> one.trouble().agoMs()))
        .limit(MAX_ERRORS)
        .toList();
  }
}
