package io.tidelog.lag;

import io.tidelog.feature.JsonCall;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The groups that the lists of groups mark as problems. Health and the console's overview point to
 * them.
 *
 * @param groups by id
 * @param unexamined how many groups in use their coordinators had no time for
 */
@NullMarked
public record GroupProblems(List<Marked> groups, int unexamined) {
  /** A node responds for the groups that it coordinates, and that the user may describe. */
  public static final JsonCall<Query, GroupProblems> CALL =
      new JsonCall<>(
          "tidelog.group-problems", Permission.DESCRIBE_GROUP, Query.class, GroupProblems.class);

  static final GroupProblems NONE = new GroupProblems(List.of(), 0);

  /** It has no parameters. */
  public record Query() {}

  /** The cause is a label, because a later node may know more kinds. */
  public record Marked(String group, String cause) {}

  static GroupProblems of(GroupFacts.Several several) {
    List<Marked> groups = new ArrayList<>();
    for (GroupFacts facts : several.groups()) {
      Explanation.headline(facts)
          .map(Cause::kind)
          .filter(Cause.Kind::isProblem)
          .ifPresent(kind -> groups.add(new Marked(facts.group(), kind.label())));
    }
    return new GroupProblems(groups, several.postponed().size());
  }

  /** Joins the responses of several nodes. */
  public static GroupProblems merged(Collection<GroupProblems> all) {
    return new GroupProblems(
        all.stream()
            .flatMap(one -> one.groups.stream())
            .sorted(Comparator.comparing(Marked::group))
            .toList(),
        all.stream().mapToInt(GroupProblems::unexamined).sum());
  }
}
