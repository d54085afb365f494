package io.tidelog.lag;

import io.tidelog.feature.JsonCall;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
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
      new JsonCall<>("tidelog.group-ages", Query.class, Result.class);

  public static final int MAX_GROUPS = 250;

  /** At most {@link #MAX_GROUPS}. */
  public record Query(List<String> groups) {
    public Query {
      groups = List.copyOf(groups);
    }
  }

  /** A node's response. */
  public record Result(List<GroupAges> groups) {}

  /** How long the first record after the committed offset has waited; 0 if there is none. */
  public record Age(String topic, int partition, long lagMs) {}

  /** The lag in time of several partitions; null if there are none, or if one is unknown. */
  public static @Nullable Long oldest(List<@Nullable Long> lagsMs) {
    return lagsMs.stream().anyMatch(Objects::isNull)
        ? null
        : lagsMs.stream().reduce(Math::max).orElse(null);
  }

  /** Leaves out the topics that a user may not see. */
  public GroupAges about(Predicate<String> showsTopic) {
    return new GroupAges(
        group, commitAgoMs, partitions.stream().filter(one -> showsTopic.test(one.topic)).toList());
  }
}
