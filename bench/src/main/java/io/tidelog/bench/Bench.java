package io.tidelog.bench;

import io.tidelog.bench.engine.Operation;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Pairs;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.KafkaServer;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.server.TidelogServer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * Runs loads on Tidelog and on Apache Kafka in turn, prints a row for each figure as soon as it is
 * known, and writes all of them down. A target that is missed is said, it is not a failure.
 */
public final class Bench {
  private static final int USAGE = 2;

  private final Server tidelog;
  private final Server kafka;
  private final Plan plan;
  private final Report report;

  private Bench(Server tidelog, Server kafka, Plan plan, Report report) {
    this.tidelog = tidelog;
    this.kafka = kafka;
    this.plan = plan;
    this.report = report;
  }

  /** Measures, and returns the exit code. */
  public static int run(List<String> arguments) throws Exception {
    List<String> names = new ArrayList<>(arguments);
    Plan plan = plan(names);
    List<String> known = Choice.names(plan);
    if (!known.containsAll(names)) {
      names.removeAll(known);
      System.err.println(
          "there is no load " + names + " in a " + plan.name() + " run; these are there: " + known);
      return USAGE;
    }
    Path java = Checkout.JAVA;
    Server kafka = new KafkaServer(java, System.getProperty("java.class.path"));
    Report report = Report.begin(java, plan.name() + ", " + plan.pairs() + " pairs");
    try {
      new Bench(new TidelogServer(Checkout.LAUNCHER), kafka, plan, report)
          .measure(Choice.of(names, plan));
    } catch (Exception e) {
      report.failed("the run", e);
    }
    if (!plan.equals(Plan.TRY) && !report.isEmpty()) {
      report.write(Checkout.RESULTS, plan.name() + (names.isEmpty() ? "" : "-part"));
    }
    return report.isWhole() ? 0 : 1;
  }

  private static Plan plan(List<String> names) {
    for (Plan plan : List.of(Plan.WARM, Plan.QUICK, Plan.TRY)) {
      if (names.remove(plan.name())) {
        return plan;
      }
    }
    return Plan.FULL;
  }

  private void measure(Choice choice) throws Exception {
    for (Operation operation : choice.operations()) {
      add(operation.name(), () -> operation.measure(plan));
    }
    for (Load.OfLife load : choice.ofLife()) {
      add(load.name(), () -> new Pairs(plan).run(load, tidelog, kafka));
    }
    if (!choice.ofRequests().isEmpty()) {
      serve(choice.ofRequests());
    }
  }

  /** The same two processes serve all of these, as brokers do that have run for a while. */
  private void serve(List<Load.OfRequests> loads) throws Exception {
    try (Scratch scratch = new Scratch();
        RunningServer our = RunningServer.startNew(tidelog, scratch.folder("tidelog"));
        RunningServer their = RunningServer.startNew(kafka, scratch.folder("kafka"))) {
      Loads.runIn(our, plan);
      Loads.runIn(their, plan);
      for (Load.OfRequests load : loads) {
        add(load.name(), () -> new Pairs(plan).run(load, our, their));
      }
    }
  }

  /** A load that fails is said, and the next one is tried. */
  private void add(String name, Callable<List<Comparison>> rows) {
    try {
      rows.call().forEach(report::add);
    } catch (Exception e) {
      report.failed(name, e);
    }
  }
}
