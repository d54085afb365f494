package io.tidelog.bench.engine;

import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.ChainedOptionsBuilder;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;

/**
 * Runs the JMH benchmarks of both engines in turn, a fresh JVM each time, and reports time and
 * allocation as ratios of pairs, as the other benches do.
 */
public final class EngineBench {
  private static final int PAIRS = 5;
  private static final int WARM_UP_ITERATIONS = 3;
  private static final int ITERATIONS = 2;
  private static final TimeValue ITERATION = TimeValue.milliseconds(500);
  private static final Figure TIME = Figure.of("time", "us");
  private static final Figure ALLOCATED = Figure.of("allocated", "B");

  private EngineBench() {}

  /**
   * What is asked of both engines.
   *
   * @param name in the table
   * @param time with its target
   * @param parameters of the benchmarks
   * @param methods Tidelog's, Kafka's, and the floor's if there is one
   */
  private record Operation(
      String name, Figure time, Map<String, String> parameters, List<String> methods) {}

  private static List<Operation> operations() {
    List<Operation> all = new ArrayList<>();
    all.add(append(1, TIME, "appendTidelog", "appendKafka"));
    all.add(append(16, TIME.atMost(1 / 2.0), "appendTidelog", "appendKafka", "bareWrite"));
    all.add(append(100, TIME, "appendTidelog", "appendKafka"));
    all.add(lookup("random", TIME.atMost(1 / 3.0), "randomTidelog", "randomKafka", "bareReads"));
    all.add(lookup("sequential", TIME, "sequentialTidelog", "sequentialKafka"));
    all.add(lookup("tail", TIME.atMost(1 / 8.0), "tailTidelog", "tailKafka"));
    all.add(lookup("time", TIME.atMost(1 / 3.0), "timeTidelog", "timeKafka"));
    List<String> validators = List.of("validateTidelog", "validateKafka");
    for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
      all.add(new Operation("validate-" + codec, TIME, Map.of("codec", codec), validators));
    }
    return all;
  }

  private static Operation append(int records, Figure time, String... methods) {
    Map<String, String> parameters = Map.of("records", Integer.toString(records));
    return new Operation("append-" + records + "x1k", time, parameters, List.of(methods));
  }

  private static Operation lookup(String name, Figure time, String... methods) {
    return new Operation("lookup-" + name, time, Map.of(), List.of(methods));
  }

  /**
   * Measures.
   *
   * @param args the Java that this runs on, the folder for results, and a regular expression that
   *     is found in the names of the operations wanted
   */
  public static void main(String[] args) throws IOException, RunnerException {
    Pattern wanted = Pattern.compile(args[2]);
    List<Operation> some =
        operations().stream().filter(each -> wanted.matcher(each.name).find()).toList();
    if (some.isEmpty()) {
      System.err.println(
          "there is no operation "
              + wanted
              + "; these are there: "
              + operations().stream().map(Operation::name).toList());
      System.exit(2);
    }
    Report report = Report.begin(Path.of(args[0]), "engine, " + PAIRS + " pairs");
    for (Operation operation : some) {
      measure(operation, report);
    }
    report.write(Path.of(args[1]), "engine");
  }

  private static void measure(Operation operation, Report report) throws RunnerException {
    Map<String, List<RunResult>> runs = new HashMap<>();
    List<String> order = new ArrayList<>(operation.methods);
    for (int pair = 0; pair < PAIRS; pair++) {
      for (String method : order) {
        runs.computeIfAbsent(method, first -> new ArrayList<>()).add(fork(operation, method));
      }
      Collections.reverse(order);
    }
    List<RunResult> ours = runs.get(operation.methods.get(0));
    List<RunResult> theirs = runs.get(operation.methods.get(1));
    report.add(new Comparison(operation.name, operation.time, times(ours), times(theirs)));
    for (String floor : operation.methods.subList(2, order.size())) {
      report.add(
          new Comparison(operation.name, TIME.besideFloor(), times(ours), times(runs.get(floor))));
    }
    report.add(new Comparison(operation.name, ALLOCATED, bytes(ours), bytes(theirs)));
  }

  private static RunResult fork(Operation operation, String method) throws RunnerException {
    ChainedOptionsBuilder options =
        new OptionsBuilder()
            .include("\\." + method + "$")
            .forks(1)
            .warmupIterations(WARM_UP_ITERATIONS)
            .warmupTime(ITERATION)
            .measurementIterations(ITERATIONS)
            .measurementTime(ITERATION)
            .addProfiler(GCProfiler.class)
            .shouldFailOnError(true)
            .verbosity(VerboseMode.SILENT);
    operation.parameters.forEach(options::param);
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
