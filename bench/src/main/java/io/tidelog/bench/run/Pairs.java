package io.tidelog.bench.run;

import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.Server;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs a load on both servers in turn, and on the floor if it has one. Who comes first changes from
 * pair to pair, so that neither always finds the machine as the other left it.
 */
public final class Pairs {
  private final Plan plan;

  /** As many and as long as a plan says. */
  public Pairs(Plan plan) {
    this.plan = plan;
  }

  /** One row for each figure. */
  public List<Comparison> run(Load.OfRequests load, RunningServer tidelog, RunningServer kafka)
      throws Exception {
    try (Scratch scratch = new Scratch();
        Subject our = load.on(tidelog, plan);
        Subject their = load.on(kafka, plan);
        Subject floor = load.floor(scratch.folder("floor"), plan).orElseGet(NoFloor::new)) {
      return new Pairs(plan.withMaxPairs(load.maxPairs()).withPairsMultiplied(load.pairsFactor()))
          .run(load.name(), load.figures(), our, their, floor);
    }
  }

  /** One row for each figure. */
  public List<Comparison> run(Load.OfLife load, Server tidelog, Server kafka) throws Exception {
    try (Scratch scratch = new Scratch();
        Subject our = load.on(tidelog, scratch.folder("tidelog"), plan);
        Subject their = load.on(kafka, scratch.folder("kafka"), plan)) {
      return new Pairs(plan.withMaxPairs(load.maxPairs()))
          .run(load.name(), load.figures(), our, their);
    }
  }

  /** One row for each figure of a load that is prepared already. */
  public List<Comparison> run(String name, List<Figure> figures, Subject our, Subject their)
      throws Exception {
    return run(name, figures, our, their, new NoFloor());
  }

  /** The same, for figures of which some are compared with a floor. */
  public List<Comparison> run(
      String name, List<Figure> figures, Subject our, Subject their, Subject floor)
      throws Exception {
    Map<Subject, List<Sample>> samples = sample(List.of(their, our, floor));
    return compare(name, figures, samples.get(our), samples.get(their), samples.get(floor));
  }

  /** Warms the subjects up, and takes their samples in turn. */
  public Map<Subject, List<Sample>> sample(List<Subject> subjects) throws Exception {
    List<Subject> order = new ArrayList<>(subjects);
    IdentityHashMap<Subject, List<Sample>> samples = new IdentityHashMap<>();
    for (Subject subject : order) {
      subject.warmUp();
      samples.put(subject, new ArrayList<>());
    }
    for (int i = 0; i < plan.pairs(); i++) {
      for (Subject subject : order) {
        samples.get(subject).add(subject.sample());
      }
      Collections.reverse(order);
    }
    return samples;
  }

  /** One row for each figure of these samples. */
  public static List<Comparison> compare(
      String name, List<Figure> figures, List<Sample> our, List<Sample> their, List<Sample> floor) {
    List<Comparison> rows = new ArrayList<>();
    for (Figure figure : figures) {
      List<Sample> other = figure.against() == Figure.Against.FLOOR ? floor : their;
      rows.add(new Comparison(name, figure, values(figure, our), values(figure, other)));
    }
    return rows;
  }

  private static List<Double> values(Figure figure, List<Sample> samples) {
    return samples.stream().map(sample -> sample.value(figure)).toList();
  }

  /** Stands in where a load has no floor. */
  public record NoFloor() implements Subject {
    @Override
    public Sample sample() {
      return new Sample();
    }
  }
}
