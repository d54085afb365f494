package io.tidelog.console.pages;

import static io.tidelog.console.pages.TopicChangesApi.required;

import io.tidelog.console.backend.Cluster;
import io.tidelog.console.backend.Clusters;
import io.tidelog.console.backend.Measures;
import io.tidelog.console.backend.Measures.Measure;
import io.tidelog.console.backend.TopicData;
import io.tidelog.http.Call;
import io.tidelog.http.HttpException;
import io.tidelog.http.Routes;
import io.tidelog.inspect.GroupSummary;
import io.tidelog.inspect.OffsetReset;
import io.tidelog.member.GroupMember;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;

/**
 * Resets a group's offsets and deletes groups. A reset has two steps, so that exactly the offsets
 * that the user saw in the plan are committed.
 */
final class GroupChangesApi {
  private static final int MAX_OFFSETS_BODY_BYTES = 8 << 20;

  private final Clusters clusters;

  enum Target {
    BEGINNING,
    END,
    OFFSET,
    TIME,
    SHIFT
  }

  /**
   * @param value the offset, the time or the shift
   * @param topic null for each topic with a committed offset
   * @param partitions null for all partitions of the topic
   */
  record Reset(Target to, Long value, String topic, List<Integer> partitions) {}

  record Planned(
      String topic, int partition, Long committedOffset, long offset, long lag, boolean clamped) {}

  record Offset(String topic, Integer partition, Long offset) {}

  record Offsets(List<Offset> offsets) {}

  GroupChangesApi(Clusters clusters) {
    this.clusters = clusters;
  }

  void register(Routes routes) {
    routes
        .post("/api/group/plan", "Computes the offsets that a reset would commit.", this::plan)
        .needs(Permission.DESCRIBE_GROUP)
        .param("id", "The group id.")
        .example("/api/group/plan?id=billing", "{\"to\": \"beginning\"}");
    routes
        .write(
            "PUT",
            "/api/group/offsets",
            "Commits offsets for a group that has no members.",
            this::commit)
        .needs(Permission.READ_GROUP)
        .needs(Permission.READ_TOPIC)
        .param("id", "The group id.")
        .maxBodyBytes(MAX_OFFSETS_BODY_BYTES)
        .example(
            "/api/group/offsets?id=billing",
            "{\"offsets\": [{\"topic\": \"orders\", \"partition\": 0, \"offset\": 0}]}");
    routes
        .write(
            "DELETE",
            "/api/group",
            "Deletes a group that has no members, and its offsets.",
            this::delete)
        .needs(Permission.DELETE_GROUP)
        .param("id", "The group id.")
        .example("/api/group?id=billing");
  }

  private Object plan(Call call) throws IOException {
    Reset reset = call.body(Reset.class);
    validate(reset);
    Cluster cluster = clusters.of(call.user());
    GroupSummary group = inactiveGroup(cluster, call.text("id"));
    Map<TopicPartition, Long> committed = cluster.committed(group);
    Set<TopicPartition> selected = select(cluster, reset, committed);
    Measures logs = cluster.measureAtLeaders(selected);
    Map<TopicPartition, Long> atTime =
        reset.to() == Target.TIME
            ? cluster.offsetsAtTime(selected, reset.value(), logs, call::requireTime)
            : Map.of();
    // A plan that silently left partitions out would reset only a part of the group.
    cluster.requireComplete();
    List<Planned> plan = new ArrayList<>();
    for (TopicPartition partition : selected) {
      long start = known(partition, logs.get(partition, Measure.START));
      long end = known(partition, logs.get(partition, Measure.END));
      long requested =
          switch (reset.to()) {
            case BEGINNING -> start;
            case END -> end;
            case OFFSET -> reset.value();
            case TIME -> known(partition, atTime.get(partition));
            case SHIFT -> shift(partition, committed.get(partition), reset.value());
          };
      OffsetReset result = OffsetReset.to(requested, start, end);
      plan.add(
          new Planned(
              partition.topic(),
              partition.partition(),
              committed.get(partition),
              result.offset(),
              result.lag(),
              result.isClamped()));
    }
    return Map.of("offsets", plan);
  }

  private static void validate(Reset reset) {
    Target to = required("to", reset.to());
    if (to == Target.BEGINNING || to == Target.END) {
      if (reset.value() != null) {
        throw HttpException.badRequest("A reset to the beginning or the end takes no value.");
      }
    } else if (required("value", reset.value()) < 0 && to != Target.SHIFT) {
      throw HttpException.badRequest("Invalid value for value: expected 0 or more.");
    }
    if (reset.partitions() != null) {
      required("topic", reset.topic());
    }
  }

  /**
   * The coordinator also rejects a commit for an active group, but a plan should already say so.
   */
  private static GroupSummary inactiveGroup(Cluster cluster, String id) throws IOException {
    GroupSummary group = cluster.group(id);
    List<GroupMember> members = cluster.members(List.of(group)).get(id);
    if (members != null && !members.isEmpty()) {
      throw HttpException.conflict("Group %s has active members. Stop them first.".formatted(id));
    }
    return group;
  }

  private static Set<TopicPartition> select(
      Cluster cluster, Reset reset, Map<TopicPartition, Long> committed) throws IOException {
    Set<TopicPartition> selected = new TreeSet<>(Cluster.PARTITION_ORDER);
    if (reset.topic() == null) {
      for (TopicPartition partition : committed.keySet()) {
        if (cluster.has(partition)) {
          selected.add(partition);
        }
      }
      // A shift needs a committed offset to start from.
      if (reset.to() != Target.SHIFT) {
        selected.addAll(cluster.uncommitted(committed.keySet()));
      }
    } else {
      TopicData topic = cluster.topic(reset.topic());
      for (Integer index : reset.partitions() == null ? topic.indexes() : reset.partitions()) {
        selected.add(topic.nameOf(topic.requireIndex(required("partitions[]", index))));
      }
    }
    if (selected.isEmpty()) {
      throw HttpException.badRequest("No partition is selected. Name a topic.");
    }
    return selected;
  }

  static long known(TopicPartition partition, Long offset) {
    if (offset == null) {
      throw HttpException.unavailable(
          "Partition %s is offline or was deleted.".formatted(partition));
    }
    return offset;
  }

  private static long shift(TopicPartition partition, Long committed, long by) {
    if (committed == null) {
      throw HttpException.badRequest(
          "The group has no committed offset in %s to shift.".formatted(partition));
    }
    return OffsetReset.shift(committed, by);
  }

  private Object commit(Call call) throws IOException {
    List<Offset> wanted = required("offsets", call.body(Offsets.class).offsets());
    if (wanted.isEmpty()) {
      throw HttpException.badRequest("The field offsets is empty.");
    }
    Cluster cluster = clusters.of(call.user());
    GroupSummary group = inactiveGroup(cluster, call.text("id"));
    Map<String, TopicData> topics = new HashMap<>();
    Map<TopicPartition, Long> offsets = new HashMap<>();
    // The broker would commit the valid offsets and reject the others, so all are checked first.
    for (Offset one : wanted) {
      String name = required("offsets[].topic", required("offsets[]", one).topic());
      if (!topics.containsKey(name)) {
        topics.put(name, cluster.readableTopic(name));
      }
      int index = topics.get(name).requireIndex(required("offsets[].partition", one.partition()));
      if (required("offsets[].offset", one.offset()) < 0) {
        throw HttpException.badRequest("Invalid value for offsets[].offset: expected 0 or more.");
      }
      offsets.put(new TopicPartition(name, index), one.offset());
    }
    if (group.isShare()) {
      clusters.changesBy(call.user()).setStartOffsets(group.id(), offsets);
    } else {
      clusters.changesBy(call.user()).commitOffsets(group.id(), offsets);
    }
    return null;
  }

  private Object delete(Call call) throws IOException {
    GroupSummary group = clusters.of(call.user()).group(call.text("id"));
    clusters.changesBy(call.user()).deleteGroup(group.id());
    return null;
  }
}
