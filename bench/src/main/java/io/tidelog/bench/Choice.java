package io.tidelog.bench;

import io.tidelog.bench.engine.Operation;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What a run measures.
 *
 * @param operations of the engine alone
 * @param ofLife loads that start servers
 * @param ofRequests loads on servers that run
 */
record Choice(
    List<Operation> operations, List<Load.OfLife> ofLife, List<Load.OfRequests> ofRequests) {
  /** Names all operations. */
  private static final String ENGINE = "engine";

  /** These have no target and take minutes. */
  private static final Set<String> ONLY_BY_NAME = Set.of("first-read", "crash-short-session");

  /**
   * What has one of these names. Without any: what has a target, and unless it is to be quick
   * growth and footprint too.
   */
  static Choice of(List<String> names, Plan plan) {
    if (names.isEmpty()) {
      return new Choice(
          Operation.all().stream().filter(each -> each.time().hasTarget()).toList(),
          usual(Loads.ofLife(), plan),
          usual(Loads.ofRequests(plan), plan));
    }
    return new Choice(
        Operation.all().stream()
            .filter(each -> names.contains(ENGINE) || names.contains(each.name()))
            .toList(),
        Loads.ofLife().stream().filter(each -> names.contains(each.name())).toList(),
        Loads.ofRequests(plan).stream().filter(each -> names.contains(each.name())).toList());
  }

  private static <T extends Load> List<T> usual(List<T> loads, Plan plan) {
    Predicate<Load> isUsual =
        plan.equals(Plan.QUICK)
            ? load -> load.figures().stream().anyMatch(Figure::hasTarget)
            : load -> !ONLY_BY_NAME.contains(load.name());
    return loads.stream().filter(isUsual).toList();
  }

  /** The names that there are. */
  static List<String> names(Plan plan) {
    List<String> names = new ArrayList<>();
    Loads.ofRequests(plan).forEach(load -> names.add(load.name()));
    Loads.ofLife().forEach(load -> names.add(load.name()));
    names.add(ENGINE);
    Operation.all().forEach(operation -> names.add(operation.name()));
    return names;
  }
}
