package io.tidelog.bench.commands;

import static io.tidelog.bench.commands.CommandsBench.CPU;
import static io.tidelog.bench.commands.CommandsBench.MEMORY;
import static io.tidelog.bench.commands.CommandsBench.WALL;

import io.tidelog.bench.commands.CommandLoads.Case;
import io.tidelog.bench.commands.CommandLoads.Input;
import io.tidelog.bench.commands.CommandLoads.Load;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.ResultFile;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.result.Surroundings;
import io.tidelog.bench.run.Checkout;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** Runs each of Tidelog's command lines once on a large input, and once on ten times that. */
final class Tenfold {
  private static final int FACTOR = 10;
  private static final int RECORDS = 2_000_000;

  /** Ten times more are created and listed within two minutes. */
  private static final int TOPICS = 500;

  private Tenfold() {}

  /** Returns 1 if a figure grows faster than the input. */
  static int run(List<Load> loads) throws Exception {
    Map<String, String> facts = Surroundings.look(Checkout.JAVA);
    List<String> table = new ArrayList<>();
    add(table, "| command | from | wall, s | CPU, s | peak memory, MiB | met |");
    add(table, "| --- | ---: | --- | --- | --- | --- |");
    boolean areAllMet = true;
    for (Input input : Input.values()) {
      Map<String, String> lines = linesOf(loads, input);
      int size = input == Input.RECORDS ? RECORDS : TOPICS;
      Map<String, Sample> large = time(lines, input, size);
      Map<String, Sample> larger = time(lines, input, FACTOR * size);
      for (String name : large.keySet()) {
        List<Growth> growths =
            Stream.of(WALL, CPU, MEMORY)
                .map(figure -> new Growth(figure, large.get(name), larger.get(name)))
                .toList();
        boolean isMet = growths.stream().allMatch(growth -> growth.factor() <= FACTOR);
        areAllMet &= isMet;
        String figures = String.join(" | ", growths.stream().map(Growth::text).toList());
        add(
            table,
            String.format(
                Locale.ROOT, "| %s | %,d | %s | %s |", name, size, figures, isMet ? "yes" : "NO"));
      }
    }
    ResultFile.writeTable(ResultFile.stem(Checkout.RESULTS, "commands-tenfold"), facts, table);
    return areAllMet ? 0 : 1;
  }

  /** By name. The first load, produce, runs last, because its records would add to the input. */
  private static Map<String, String> linesOf(List<Load> loads, Input input) {
    Map<String, String> lines = new LinkedHashMap<>();
    for (Load load : loads.reversed()) {
      if (load.input() == input && load.sizes().size() > 1) {
        for (Case one : load.cases()) {
          lines.put(one.name().replaceFirst(" / .*", ""), one.ours());
        }
      }
    }
    return lines;
  }

  private static Map<String, Sample> time(Map<String, String> lines, Input input, int size)
      throws Exception {
    Map<String, Sample> samples = new LinkedHashMap<>();
    if (!lines.isEmpty()) {
      CommandsBench.withInput(
          input,
          size,
          bench -> {
            for (var line : lines.entrySet()) {
              samples.put(line.getKey(), bench.time(line.getValue()));
            }
          });
    }
    return samples;
  }

  private static void add(List<String> table, String row) {
    table.add(row);
    System.out.println(row);
  }

  private record Growth(double before, double after) {
    Growth(Figure figure, Sample large, Sample larger) {
      this(large.value(figure), larger.value(figure));
    }

    double factor() {
      return after / before;
    }

    String text() {
      return String.format(Locale.ROOT, "%.1f to %.1f, x %.1f", before, after, factor());
    }
  }
}
