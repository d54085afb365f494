package io.tidelog.bench;

import io.tidelog.bench.engine.Operation;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import java.util.ArrayList;
import java.util.List;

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

  /** What has one of these names. Without any: all loads, and the operations that have a target. */
  static Choice of(List<String> names, Plan plan) {
    if (names.isEmpty()) {
      return new Choice(
          Operation.all().stream().filter(each -> each.time().hasTarget()).toList(),
          Loads.ofLife(),
          Loads.ofRequests(plan));
    }
    return new Choice(
        Operation.all().stream()
            .filter(each -> names.contains(ENGINE) || names.contains(each.name()))
            .toList(),
        Loads.ofLife().stream().filter(each -> names.contains(each.name())).toList(),
        Loads.ofRequests(plan).stream().filter(each -> names.contains(each.name())).toList());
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
