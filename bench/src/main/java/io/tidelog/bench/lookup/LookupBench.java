package io.tidelog.bench.lookup;

import io.tidelog.bench.lookup.Lookups.Size;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Checkout;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Creates the segments, runs {@link Lookups} in another JVM, and reports its pairs. */
@NullMarked
@Command(
    name = "lookups",
    description =
        "Random offsets and times in up to 1 GiB of indexes, beside Kafka's LogSegment. Keeps 5 GiB"
            + " in bench/target/lookups.")
public final class LookupBench implements Callable<Integer> {
  private static final Figure TIME = Figure.of("time", "us");
  private static final Figure ALLOCATED = Figure.of("allocated", "B");

  @Parameters(paramLabel = "usual|small|medium|large|few_descriptors|cold")
  List<String> sizes = new ArrayList<>();

  @Override
  public Integer call() throws Exception {
    List<Size> wanted =
        sizes.isEmpty()
            ? List.of(Size.values())
            : sizes.stream().map(name -> Size.valueOf(name.toUpperCase(Locale.ROOT))).toList();
    for (Size size : wanted) {
      size.data.create();
    }
    Report report = Report.begin(Checkout.JAVA, "lookups, " + wanted);
    for (Path file :
        wanted.stream().flatMap(size -> size.data.files().stream()).distinct().toList()) {
      Files.copy(file, OutputStream.nullOutputStream()); // into the page cache
    }
    pairs(wanted).forEach((load, pairs) -> add(report, load, pairs));
    if (sizes.isEmpty()) {
      report.write(Checkout.RESULTS, "lookups");
    }
    return 0;
  }

  private static void add(Report report, String load, List<String[]> pairs) {
    boolean hasTarget = !load.contains(Size.COLD.label);
    Figure time = hasTarget ? TIME.atMost(1) : TIME;
    report.add(new Comparison(load, time, column(pairs, 2), column(pairs, 3)));
    if (hasTarget && load.endsWith("-1t")) {
      report.add(
          new Comparison(load, ALLOCATED.valueAtMost(500), column(pairs, 4), column(pairs, 5)));
    }
  }

  private static List<Double> column(List<String[]> pairs, int column) {
    return pairs.stream().map(fields -> Double.valueOf(fields[column])).toList();
  }

  private static Map<String, List<String[]>> pairs(List<Size> sizes)
      throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(List.of(Checkout.JAVA.toString(), "-Xms512m", "-Xmx512m"));
    command.add("-XX:+AlwaysPreTouch");
    command.add("--sun-misc-unsafe-memory-access=allow"); // Kafka unmaps with it.
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Lookups.class.getName()));
    sizes.forEach(size -> command.add(size.name()));
    Map<String, List<String[]>> byLoad = new LinkedHashMap<>();
    for (String line : output(command)) {
      if (line.startsWith(Lookups.PAIR)) {
        String[] fields = line.split("\t", -1);
        byLoad.computeIfAbsent(fields[1], first -> new ArrayList<>()).add(fields);
      }
    }
    return byLoad;
  }

  private static List<String> output(List<String> command)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    try (BufferedReader out = process.inputReader(StandardCharsets.UTF_8)) {
      List<String> lines = out.lines().toList();
      if (process.waitFor() != 0) {
        throw new IOException(command.get(0) + " exited with " + process.exitValue());
      }
      return lines;
    }
  }
}
