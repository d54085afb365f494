package io.tidelog.bench;

import io.tidelog.bench.engine.Operation;
import io.tidelog.bench.load.Durable;
import io.tidelog.bench.profile.DiskWork;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Pairs;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.Durability;
import io.tidelog.bench.server.KafkaServer;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.server.TidelogServer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/**
 * Runs loads on Tidelog in each mode and on Apache Kafka in turn, prints a row for each figure as
 * soon as it is known, and writes all of them down. A target that is missed is said, it is not a
 * failure.
 */
public final class Bench {
  private static final int USAGE = 2;

  private final List<Durability> modes;
  private final Server kafka;
  private final Plan plan;
  private final Report report;

  private Bench(List<Durability> modes, Server kafka, Plan plan, Report report) {
    this.modes = modes;
    this.kafka = kafka;
    this.plan = plan;
    this.report = report;
  }

  /** Measures, and returns the exit code. */
  public static int run(List<String> arguments) throws Exception {
    List<String> names = new ArrayList<>(arguments);
    Plan plan = plan(names);
    List<Durability> modes = Durability.takeFrom(names, List.of(Durability.values()));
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
      new Bench(modes, kafka, plan, report).measure(Choice.of(names, plan));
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
      add(load.name(), () -> run(load));
    }
    if (!choice.ofRequests().isEmpty()) {
      serve(choice.ofRequests());
    }
  }

  /** Kafka, and then Tidelog in each mode. */
  private List<Server> servers() {
    List<Server> servers = new ArrayList<>(List.of(kafka));
    modes.forEach(mode -> servers.add(new TidelogServer(Checkout.LAUNCHER, mode)));
    return servers;
  }

  /** The same processes serve all of these, as brokers do that have run for a while. */
  private void serve(List<Load.OfRequests> loads) throws Exception {
    try (Scratch scratch = new Scratch();
        Opened<RunningServer> running = new Opened<>()) {
      for (Server server : servers()) {
        running.all.add(RunningServer.startNew(server, scratch.newFolder()));
      }
      for (RunningServer server : running.all) {
        Loads.runIn(server, plan);
      }
      for (Load.OfRequests load : loads) {
        add(load.name(), () -> run(load, running.all));
      }
    }
  }

  private List<Comparison> run(Load.OfRequests load, List<RunningServer> servers) throws Exception {
    try (Scratch scratch = new Scratch();
        Opened<Subject> subjects = new Opened<>();
        Subject floor = load.floor(scratch.folder("floor"), plan).orElseGet(Pairs.NoFloor::new)) {
      for (RunningServer server : servers) {
        subjects.all.add(new Counted(load.on(server, plan), scratch.newFolder()));
      }
      Plan own = plan.withMaxPairs(load.maxPairs()).withPairsMultiplied(load.pairsFactor());
      return compare(load, own, subjects.all, floor);
    }
  }

  private List<Comparison> run(Load.OfLife load) throws Exception {
    try (Scratch scratch = new Scratch();
        Opened<Subject> subjects = new Opened<>()) {
      for (Server server : servers()) {
        Path directory = scratch.newFolder();
        subjects.all.add(new Counted(load.on(server, directory, plan), directory));
      }
      return compare(load, plan.withMaxPairs(load.maxPairs()), subjects.all, new Pairs.NoFloor());
    }
  }

  /** Each sample of Kafka is the peer of both modes. The subjects are in the servers' order. */
  private List<Comparison> compare(Load load, Plan own, List<Subject> subjects, Subject floor)
      throws Exception {
    Map<Subject, List<Sample>> samples =
        new Pairs(own).sample(Stream.concat(subjects.stream(), Stream.of(floor)).toList());
    List<Sample> their = samples.get(subjects.getFirst());
    List<Comparison> rows = new ArrayList<>();
    for (Durability mode : modes) {
      List<Figure> figures = new ArrayList<>(load.figures());
      // The targets assume that both brokers give the same guarantee.
      if (mode == Durability.FSYNC && !(load instanceof Durable)) {
        figures.replaceAll(Figure::withoutTarget);
      }
      DiskWork.FIGURES.stream().filter(their.getFirst()::has).forEach(figures::add);
      List<Sample> our = samples.get(subjects.get(1 + modes.indexOf(mode)));
      String name = load.name() + "-" + mode.label();
      rows.addAll(Pairs.compare(name, figures, our, their, samples.get(floor)));
    }
    return rows;
  }

  /** Adds the work of the directory's device to each sample. */
  private record Counted(Subject subject, Path directory) implements Subject {
    @Override
    public void warmUp() throws Exception {
      subject.warmUp();
    }

    @Override
    public Sample sample() throws Exception {
      try (DiskWork disk = new DiskWork(List.of(directory))) {
        return subject.sample().withAll(disk.stop());
      }
    }

    @Override
    public void close() throws IOException {
      subject.close();
    }
  }

  /** Closes all of its resources, also if one fails. */
  private static final class Opened<T extends Closeable> implements Closeable {
    final List<T> all = new ArrayList<>();

    @Override
    public void close() throws IOException {
      if (!all.isEmpty()) {
        try (T _ = all.removeFirst()) {
          close();
        }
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
