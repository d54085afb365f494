package io.tidelog.bench.engine;

import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.run.Plan;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.ChainedOptionsBuilder;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;

/**
 * What is asked of both engines. Its JMH benchmarks run in turn, a fresh JVM each time.
 *
 * @param name in the table
 * @param time with its target, if it has one
 * @param parameters of the benchmarks
 * @param methods Tidelog's, Kafka's, and the floor's if there is one
 */
public record Operation(
    String name, Figure time, Map<String, String> parameters, List<String> methods) {
  private static final int WARM_UP_ITERATIONS = 5;
  private static final int ITERATIONS = 2;
  private static final int ITERATIONS_PER_SPAN = 4;
  private static final Figure TIME = Figure.of("time", "us");
  private static final Figure ALLOCATED = Figure.of("allocated", "B");

  /** All that there are. */
  public static List<Operation> all() {
    List<Operation> all = new ArrayList<>();
    all.add(append(1, "appendTidelog", "appendKafka"));
    all.add(append(16, "appendTidelog", "appendKafka", "bareWrite"));
    all.add(append(100, "appendTidelog", "appendKafka"));
    all.add(lookup("random", TIME.atMost(1), "randomTidelog", "randomKafka", "bareReads"));
    all.add(lookup("sequential", TIME, "sequentialTidelog", "sequentialKafka"));
    all.add(lookup("tail", TIME.atMost(1 / 8.0), "tailTidelog", "tailKafka"));
    all.add(lookup("time", TIME.atMost(1), "timeTidelog", "timeKafka"));
    List<String> validators = List.of("validateTidelog", "validateKafka");
    for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
      all.add(new Operation("validate-" + codec, TIME, Map.of("codec", codec), validators));
    }
    return all;
  }

  private static Operation append(int records, String... methods) {
    Map<String, String> parameters = Map.of("records", Integer.toString(records));
    return new Operation("append-" + records + "x1k", TIME, parameters, List.of(methods));
  }

  private static Operation lookup(String name, Figure time, String... methods) {
    return new Operation("lookup-" + name, time, Map.of(), List.of(methods));
  }

  /** Its rows: time and allocation. */
  public List<Comparison> measure(Plan plan) throws RunnerException {
    TimeValue iteration = TimeValue.milliseconds(plan.span().toMillis() / ITERATIONS_PER_SPAN);
    Map<String, List<RunResult>> runs = new HashMap<>();
    List<String> order = new ArrayList<>(methods);
    for (int pair = 0; pair < plan.pairs(); pair++) {
      for (String method : order) {
        runs.computeIfAbsent(method, first -> new ArrayList<>()).add(fork(method, iteration));
      }
      Collections.reverse(order);
    }
    List<RunResult> ours = runs.get(methods.get(0));
    List<RunResult> theirs = runs.get(methods.get(1));
    List<Comparison> rows = new ArrayList<>();
    rows.add(new Comparison(name, time, times(ours), times(theirs)));
    for (String floor : methods.subList(2, order.size())) {
      rows.add(new Comparison(name, TIME.besideFloor(), times(ours), times(runs.get(floor))));
    }
    rows.add(new Comparison(name, ALLOCATED, bytes(ours), bytes(theirs)));
    return rows;
  }

  private RunResult fork(String method, TimeValue iteration) throws RunnerException {
    ChainedOptionsBuilder options =
        new OptionsBuilder()
            .include("\\." + method + "$")
            .forks(1)
            .warmupIterations(WARM_UP_ITERATIONS)
            .warmupTime(iteration)
            .measurementIterations(ITERATIONS)
            .measurementTime(iteration)
            .addProfiler(GCProfiler.class)
            .shouldFailOnError(true)
            .verbosity(VerboseMode.SILENT);
    parameters.forEach(options::param);
    return new Runner(options.build()).runSingle();
  }

  private static List<Double> times(List<RunResult> runs) {
    return runs.stream().map(run -> run.getPrimaryResult().getScore()).toList();
  }

  private static List<Double> bytes(List<RunResult> runs) {
    return runs.stream()
        .map(run -> run.getSecondaryResults().get("gc.alloc.rate.norm").getScore())
        .toList();
  }
}
