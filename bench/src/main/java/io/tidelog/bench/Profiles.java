package io.tidelog.bench;

import io.tidelog.bench.profile.Cost;
import io.tidelog.bench.profile.Profiler;
import io.tidelog.bench.result.ResultFile;
import io.tidelog.bench.result.Surroundings;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.TidelogServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs loads of requests on Tidelog alone, and tells where its processor time goes. */
public final class Profiles {
  private static final int NAMES_FROM = 4;
  private static final int USAGE = 2;
  private static final int SAMPLES = 2;
  private static final Plan PLAN = Plan.FULL;

  private final Path stacks;
  private final List<String> table = new ArrayList<>();

  private Profiles(Path stacks) {
    this.stacks = stacks;
  }

  /**
   * Profiles.
   *
   * @param args the {@code tidelog} launcher, its Java, the folder for results, one for the stacks,
   *     and names of loads; without a name: those with a target
   */
  public static void main(String[] args) throws Exception {
    RunningServer.killAllAtExit();
    List<String> names = List.of(args).subList(NAMES_FROM, args.length);
    List<String> known = Loads.ofRequests(PLAN).stream().map(Load::name).toList();
    if (!known.containsAll(names)) {
      System.err.println("not all of " + names + " can be profiled; these can: " + known);
      System.exit(USAGE);
    }
    Map<String, String> facts = Surroundings.look(Path.of(args[1]));
    Profiles profiles = new Profiles(Files.createDirectories(Path.of(args[3])));
    profiles.take(new TidelogServer(Path.of(args[0])), Choice.of(names, PLAN).ofRequests());
    Path stem = ResultFile.stem(Path.of(args[2]), "profile");
    ResultFile.writeTable(stem, facts, profiles.table);
    System.out.println("\nwritten to " + stem + ".md; the stacks are in " + profiles.stacks);
    System.exit(0);
  }

  private void take(TidelogServer tidelog, List<Load.OfRequests> loads) throws Exception {
    add("% of broker CPU", Arrays.stream(Cost.values()).map(Cost::label));
    add("---", Arrays.stream(Cost.values()).map(cost -> "---:"));
    try (Scratch scratch = new Scratch();
        RunningServer server = RunningServer.startNew(tidelog, scratch.folder("tidelog"))) {
      Loads.runIn(server, PLAN);
      Profiler profiler = Profiler.create(server.pid(), scratch.folder("profiler"));
      for (Load.OfRequests load : loads) {
        try (Subject subject = load.on(server, PLAN)) {
          subject.warmUp();
          take(load.name(), subject, profiler);
        }
      }
    }
  }

  private void take(String name, Subject subject, Profiler profiler) throws Exception {
    profiler.start();
    for (int i = 0; i < SAMPLES; i++) {
      subject.sample();
    }
    Path file = stacks.resolve(name + ".collapsed");
    profiler.stop(file);
    add(
        name,
        Cost.shares(Files.readAllLines(file)).values().stream()
            .map(Math::round)
            .map(share -> share == 0 ? "" : share.toString()));
  }

  private void add(String name, Stream<String> cells) {
    String row = cells.collect(Collectors.joining(" | ", "| " + name + " | ", " |"));
    System.out.println(row);
    table.add(row);
  }
}
