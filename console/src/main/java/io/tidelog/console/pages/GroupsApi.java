package io.tidelog.console.pages;

import io.tidelog.console.backend.Cluster;
import io.tidelog.console.backend.Clusters;
import io.tidelog.console.backend.Measures;
import io.tidelog.console.backend.Measures.Measure;
import io.tidelog.console.backend.Missing;
import io.tidelog.http.Call;
import io.tidelog.http.Routes;
import io.tidelog.inspect.GroupSummary;
import io.tidelog.lag.Cause;
import io.tidelog.lag.Lag;
import io.tidelog.member.GroupMember;
import io.tidelog.metrics.ShareWindow;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;

/** Groups, their members and their lag. */
final class GroupsApi {
  /** The most topic names in a row of the list. */
  private static final int LISTED_TOPICS = 20;

  /** The offsets of all groups may not fit the heap a second time. */
  private static final int GROUPS_AT_A_TIME = 200;

  private final Clusters clusters;

  private enum GroupSort {
    ID,
    STATE,
    LAG
  }

  private enum OffsetSort {
    PARTITION,
    LAG
  }

  /**
   * @param members null if the broker does not show them to the user
   * @param topics the first of those with a committed offset
   * @param lag null without a committed offset, or if that of no partition is known
   * @param unknownPartitions those that the lag lacks, because their leader is missing
   * @param explanation null unless it was asked for, and clients use the group
   */
  record GroupRow(
      String id,
      String type,
      String protocol,
      String state,
      Integer members,
      List<String> topics,
      int topicCount,
      Long lag,
      int unknownPartitions,
      Headline explanation) {}

  record Headline(String cause, boolean problem, String summary) {}

  record Groups(List<GroupRow> groups, int total, List<Missing> missing) {}

  record Member(
      String id,
      String instanceId,
      String clientId,
      String host,
      List<TopicPartitions> assignment) {}

  record TopicLag(String topic, Long lag) {}

  record OffsetRow(
      String topic,
      int partition,
      Long committedOffset,
      Long startOffset,
      Long endOffset,
      Long lag,
      String memberId,
      String clientId) {}

  /**
   * @param uncommittedPartitions those of its topics that the lag lacks, because the group has
   *     committed no offset in them
   * @param offsets a page of the partitions that are assigned or have a committed offset
   * @param total the number of those partitions
   */
  record Group(
      String id,
      String type,
      String protocol,
      String state,
      Long lag,
      int unknownPartitions,
      int uncommittedPartitions,
      List<Member> members,
      List<TopicLag> topics,
      List<OffsetRow> offsets,
      int total,
      List<Missing> missing) {}

  record InFlight(List<ShareWindow> partitions, int total, List<Missing> missing) {}

  GroupsApi(Clusters clusters) {
    this.clusters = clusters;
  }

  void register(Routes routes) {
    Listing.sorted(
            routes
                .get("/api/groups", "Lists the groups with their lag.", this::list)
                .filtersBy(Permission.DESCRIBE_GROUP)
                .filtersBy(Permission.DESCRIBE_TOPIC),
            "id, state or lag")
        .param("q", "Only groups whose id contains this text, in any case.")
        .param("topic", "Only groups with a committed offset in this topic, and their lag there.")
        .param(
            "explain", "Adds the first problem or the main cause of each group that clients use.");
    Listing.sorted(
            routes
                .get(
                    "/api/group",
                    "Describes a group: its members, offsets and lag.",
                    this::describe)
                .needs(Permission.DESCRIBE_GROUP)
                .filtersBy(Permission.DESCRIBE_TOPIC),
            "partition or lag")
        .param("id", "The group id.")
        .example("/api/group?id=billing");
    Listing.paged(
            routes
                .get(
                    "/api/group/in-flight",
                    "Lists the unfinished records of a share group, by partition.",
                    this::inFlight)
                .needs(Permission.DESCRIBE_GROUP)
                .filtersBy(Permission.DESCRIBE_TOPIC))
        .param("id", "The group id.")
        .example("/api/group/in-flight?id=billing");
  }

  private InFlight inFlight(Call call) throws IOException {
    Cluster cluster = clusters.of(call.user());
    Listing listing = Listing.of(call);
    GroupSummary group = cluster.group(call.text("id"));
    List<ShareWindow> windows = cluster.inFlight(group);
    // The partitions that need attention come first.
    Comparator<ShareWindow> order =
        Comparator.comparing(one -> one.deadLetterError() == null && !one.isBlocked());
    return new InFlight(listing.pageOf(windows, order), windows.size(), cluster.missing());
  }

  private Groups list(Call call) throws IOException {
    Cluster cluster = clusters.of(call.user());
    Listing listing = Listing.of(call);
    GroupSort sort = call.choice("sort", GroupSort.ID);
    String topic = call.text("topic", "");
    List<GroupSummary> groups =
        cluster.groups().stream().filter(group -> listing.matches(group.id())).toList();
    Map<String, Long> totals = new HashMap<>();
    if (sort == GroupSort.LAG || !topic.isEmpty()) {
      for (int from = 0; from < groups.size(); from += GROUPS_AT_A_TIME) {
        int to = Math.min(groups.size(), from + GROUPS_AT_A_TIME);
        Map<String, Lag> batch = lags(cluster, groups.subList(from, to), topic);
        batch.values().removeIf(lag -> !topic.isEmpty() && lag.committed().isEmpty());
        batch.forEach((id, lag) -> totals.put(id, orLowest(lag.total())));
      }
      groups = groups.stream().filter(group -> totals.containsKey(group.id())).toList();
    }
    Comparator<GroupSummary> order =
        switch (sort) {
          case ID -> Comparator.comparing(GroupSummary::id);
          case STATE -> Comparator.comparing(GroupSummary::state);
          case LAG -> Comparator.comparing(group -> totals.get(group.id()));
        };
    List<GroupSummary> page = listing.pageOf(groups, order);
    Map<String, Lag> lags = lags(cluster, page, topic);
    Map<String, List<GroupMember>> members = cluster.members(page);
    Map<String, Cause> causes =
        call.flag("explain")
            ? cluster.headlines(page.stream().map(GroupSummary::id).toList())
            : Map.of();
    List<GroupRow> rows = new ArrayList<>();
    for (GroupSummary group : page) {
      Lag lag = lags.get(group.id());
      rows.add(
          row(group, members.get(group.id()), lag, cluster.unknownIn(lag), causes.get(group.id())));
    }
    return new Groups(rows, groups.size(), cluster.missing());
  }

  private static GroupRow row(
      GroupSummary group, List<GroupMember> members, Lag lag, int unknown, Cause cause) {
    List<String> topics =
        lag.committed().keySet().stream().map(TopicPartition::topic).distinct().sorted().toList();
    return new GroupRow(
        group.id(),
        group.type(),
        group.protocol(),
        group.state(),
        members == null ? null : members.size(),
        topics.stream().limit(LISTED_TOPICS).toList(),
        topics.size(),
        lag.total(),
        unknown,
        cause == null
            ? null
            : new Headline(cause.kind().label(), cause.kind().isProblem(), cause.summary()));
  }

  /** The lags in one topic, or in all if its name is empty. */
  private static Map<String, Lag> lags(Cluster cluster, List<GroupSummary> groups, String topic)
      throws IOException {
    Map<String, Lag> lags = new HashMap<>(cluster.lags(groups));
    lags.replaceAll((id, lag) ->
        topic.isEmpty() ? lag : lag.byTopic().getOrDefault(topic, new Lag(Map.of(), Map.of())));
    return lags;
  }

  private static long orLowest(Long lag) {
    return lag == null ? Long.MIN_VALUE : lag;
  }

  private Group describe(Call call) throws IOException {
    Cluster cluster = clusters.of(call.user());
    Listing listing = Listing.of(call);
    OffsetSort sort = call.choice("sort", OffsetSort.PARTITION);
    GroupSummary group = cluster.group(call.text("id"));
    Lag lag = cluster.lags(List.of(group)).get(group.id());
    Optional<List<GroupMember>> members =
        Optional.ofNullable(cluster.members(List.of(group)).get(group.id()));

    Map<TopicPartition, GroupMember> owners = new HashMap<>();
    for (GroupMember member : members.orElse(List.of())) {
      // The partitions of a share group have no owner.
      member.partitions().forEach(one -> owners.put(one, group.isShare() ? null : member));
    }
    Set<TopicPartition> partitions = new TreeSet<>(Cluster.PARTITION_ORDER);
    partitions.addAll(owners.keySet());
    partitions.addAll(lag.committed().keySet());
    Comparator<TopicPartition> order =
        sort == OffsetSort.LAG
            ? Comparator.comparingLong(partition -> orLowest(lag.of(partition)))
            : Cluster.PARTITION_ORDER;
    List<TopicPartition> page = listing.pageOf(List.copyOf(partitions), order);
    Measures logs = cluster.measureAtLeaders(page);
    List<OffsetRow> offsets =
        page.stream()
            .map(partition -> offsetRow(partition, logs, lag, owners.get(partition)))
            .toList();
    return new Group(
        group.id(),
        group.type(),
        group.protocol(),
        group.state(),
        lag.total(),
        cluster.unknownIn(lag),
        cluster.uncommitted(lag.committed().keySet()).size(),
        members.map(all -> all.stream().map(GroupsApi::member).toList()).orElse(null),
        byTopic(lag),
        offsets,
        partitions.size(),
        cluster.missing());
  }

  private static Member member(GroupMember m) {
    return new Member(
        m.id(), m.instanceId(), m.clientId(), m.host(), TopicPartitions.of(m.partitions()));
  }

  private static OffsetRow offsetRow(
      TopicPartition partition, Measures logs, Lag lag, GroupMember owner) {
    return new OffsetRow(
        partition.topic(),
        partition.partition(),
        lag.committed().get(partition),
        logs.get(partition, Measure.START),
        lag.ends().getOrDefault(partition, logs.get(partition, Measure.END)),
        lag.of(partition),
        owner == null ? null : owner.id(),
        owner == null ? null : owner.clientId());
  }

  private static List<TopicLag> byTopic(Lag lag) {
    return lag.byTopic().entrySet().stream()
        .map(one -> new TopicLag(one.getKey(), one.getValue().total()))
        .toList();
  }
}
