package io.tidelog.lag;

import io.tidelog.feature.JsonCall;
import io.tidelog.security.acl.Permission;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A group's lag in time.
 *
 * @param commitAgoMs null if it has never committed
 * @param partitions those whose lag in time is known
 */
public record GroupAges(String group, @Nullable Long commitAgoMs, List<Age> partitions) {
  /** A node responds for the groups that it coordinates, and that the user may describe. */
  public static final JsonCall<Query, Result> CALL =
      new JsonCall<>("tidelog.group-ages", Permission.DESCRIBE_GROUP, Query.class, Result.class);

  public static final int MAX_GROUPS = 250;

  /** A node examines the first {@link #MAX_GROUPS} different groups. */
  public record Query(List<String> groups) {
    public Query {
      groups = List.copyOf(groups);
    }
  }

  /**
   * A node's response.
   *
   * @param postponed the groups that did not fit it; absent from a node of 0.8
   */
  public record Result(List<GroupAges> groups, List<String> postponed) {
    public Result {
      postponed = Objects.requireNonNullElse(postponed, List.of());
    }
  }

  /** How long the first record after the committed offset has waited; 0 if there is none. */
  public record Age(String topic, int partition, long lagMs) {}

  /** The lag in time of several partitions; null if there are none, or if one is unknown. */
  public static @Nullable Long oldest(List<@Nullable Long> lagsMs) {
    return lagsMs.stream().anyMatch(Objects::isNull)
        ? null
        : lagsMs.stream().reduce(Math::max).orElse(null);
  }
}
