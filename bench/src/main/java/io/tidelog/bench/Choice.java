package io.tidelog.bench;

import io.tidelog.bench.engine.Operation;
import io.tidelog.bench.load.Footprint;
import io.tidelog.bench.load.Growth;
import io.tidelog.bench.load.SmallRecords;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import java.util.ArrayList;
import java.util.List;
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

  /** Names the loads with many connections and partitions. */
  private static final String SIZES = "sizes";

  /** Names the loads with records of 100 bytes. */
  private static final String SMALL = "small";

  /** What has one of these names; without any, what has a target. */
  static Choice of(List<String> names, Plan plan) {
    Predicate<Operation> isOperation =
        names.isEmpty()
            ? each -> each.time().hasTarget()
            : each -> names.contains(ENGINE) || names.contains(each.name());
    Predicate<Load> isLoad =
        names.isEmpty()
            ? each -> each.figures().stream().anyMatch(Figure::hasTarget)
            : each ->
                names.contains(each.name())
                    || (names.contains(SIZES) && isOfSizes(each))
                    || (names.contains(SMALL) && each instanceof SmallRecords);
    return new Choice(
        Operation.all().stream().filter(isOperation).toList(),
        Loads.ofLife().stream().filter(isLoad).toList(),
        Loads.ofRequests(plan).stream().filter(isLoad).toList());
  }

  private static boolean isOfSizes(Load load) {
    return load instanceof Growth || load instanceof Footprint;
  }

  /** The names that there are. */
  static List<String> names(Plan plan) {
    List<String> names = new ArrayList<>();
    Loads.ofRequests(plan).forEach(load -> names.add(load.name()));
    Loads.ofLife().forEach(load -> names.add(load.name()));
    names.add(SIZES);
    names.add(SMALL);
    names.add(ENGINE);
    Operation.all().forEach(operation -> names.add(operation.name()));
    return names;
  }
}
