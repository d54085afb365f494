package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Contenders.Broker;
import io.tidelog.bench.cluster.Contenders.Contender;
import io.tidelog.bench.profile.CostTable;
import io.tidelog.bench.profile.Profiler;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.ResultFile;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.result.Table;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Collects the samples of a run, and rewrites its result files after each. An invalid sample is
 * listed with its reason, and no row uses it or the other sample of its pair.
 */
final class ClusterResults {
  private static final Pattern PARTITIONS = Pattern.compile("partitions-(\\d+)-(idle|busy)");
  private static final String INVALID = "invalid";

  /**
   * One sample.
   *
   * @param faults why it is invalid
   * @param threads where its CPU went; empty if it has no window
   */
  record Measured(
      String load,
      Contender contender,
      int pair,
      Sample sample,
      List<String> faults,
      String threads) {}

  private final Path stem;
  private final ClusterOptions options;
  private final Map<String, String> facts;
  private final List<Measured> valid = new ArrayList<>();
  private final List<String> log = new ArrayList<>();
  private final long begunNs = System.nanoTime();
  private Optional<CostTable> profiles = Optional.empty();

  ClusterResults(Path stem, ClusterOptions options, Map<String, String> facts) {
    this.stem = stem;
    this.options = options;
    this.facts = new LinkedHashMap<>(facts);
  }

  void add(Measured measured) throws IOException {
    Sample sample = measured.sample;
    String name = name(measured.contender, measured.pair, measured.load);
    String values =
        sample.figures().stream()
            .map(each -> each.name() + " " + Table.number(sample.value(each)) + " " + each.unit())
            .collect(Collectors.joining("; "));
    String line =
        (measured.faults.isEmpty() ? "" : "INVALID ")
            + (name + ": " + values)
            + (measured.threads.isEmpty() ? "" : ". Threads: " + measured.threads);
    say(line);
    log.add("- " + line);
    if (measured.faults.isEmpty()) {
      valid.add(measured);
      write();
    } else {
      note(INVALID, name + ": " + String.join(", ", measured.faults));
    }
  }

  void failed(Contender contender, int pair, String load, Exception why) throws IOException {
    why.printStackTrace();
    note(
        INVALID,
        name(contender, pair, load) + ": " + why.toString().lines().findFirst().orElse(""));
  }

  private String name(Contender contender, int pair, String load) {
    return "%s%s, %s %d".formatted(load, options.suffix(), contender.label(), pair);
  }

  private String rowName(String load, Contender ours) {
    return load + options.suffix() + "-" + ours.mode().label();
  }

  /** Adds to a fact. */
  void note(String name, String value) throws IOException {
    say(name + ": " + value);
    facts.merge(name, value, (before, next) -> before + "; " + next);
    write();
  }

  void noteOnce(String name, String value) throws IOException {
    if (!facts.containsKey(name)) {
      note(name, value);
    }
  }

  void addProfile(String load, Contender ours, List<Profiler> profilers) throws Exception {
    if (profiles.isEmpty()) {
      profiles = Optional.of(new CostTable());
    }
    profiles.get().collect(rowName(load, ours), profilers);
  }

  void say(String line) {
    System.out.printf("%4d s  %s%n", seconds(), line);
  }

  private long seconds() {
    return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begunNs);
  }

  boolean areAllValid() {
    return !facts.containsKey(INVALID);
  }

  /** A row for each figure that has a valid pair, and the growth of Tidelog's CPU. */
  List<Comparison> rows() {
    return ours().stream().flatMap(ours -> rows(ours).stream()).toList();
  }

  private List<Comparison> rows(Contender ours) {
    List<Comparison> rows = new ArrayList<>();
    Contender peer = options.peer(ours.mode());
    for (String load : loads()) {
      for (Figure figure : figures(load, ours)) {
        compare(
                rowName(load, ours),
                peer.broker() == Broker.KAFKA ? figure : figure.withoutTarget().besideBaseline(),
                values(load, ours, figure),
                values(load, peer, figure))
            .ifPresent(rows::add);
      }
    }
    Map<String, Integer> previous = new HashMap<>();
    for (String load : loads()) {
      Matcher name = PARTITIONS.matcher(load);
      if (name.matches()) {
        int count = Integer.parseInt(name.group(1));
        Integer fewer = previous.put(name.group(2), count);
        if (fewer != null) {
          growth(ours, name.group(2), fewer, count).ifPresent(rows::add);
        }
      }
    }
    return rows;
  }

  private Optional<Comparison> growth(Contender ours, String state, int fewer, int more) {
    Figure cpu = state.equals("idle") ? ClusterRun.IDLE_CPU : ClusterRun.RECORD_CPU;
    return compare(
        rowName("partitions-%d-to-%d-%s".formatted(fewer, more, state), ours),
        (fewer == 300 && more == 3000 ? cpu.atMost(1.3) : cpu).besideFewer(),
        values("partitions-" + more + "-" + state, ours, cpu),
        values("partitions-" + fewer + "-" + state, ours, cpu));
  }

  private Optional<Comparison> compare(
      String name, Figure figure, Map<Integer, Double> ours, Map<Integer, Double> theirs) {
    List<Integer> pairs = ours.keySet().stream().filter(theirs::containsKey).toList();
    return pairs.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Comparison(
                name,
                figure,
                pairs.stream().map(ours::get).toList(),
                pairs.stream().map(theirs::get).toList()));
  }

  /** The table of Tidelog's values for which its peer has none. */
  List<String> unpaired() {
    List<String> lines = new ArrayList<>();
    for (Contender ours : ours()) {
      for (String load : loads()) {
        for (Figure figure : figures(load, ours)) {
          if (values(load, options.peer(ours.mode()), figure).isEmpty()) {
            List<Double> values = List.copyOf(values(load, ours, figure).values());
            lines.add(Table.rowAlone(rowName(load, ours), figure, values));
          }
        }
      }
    }
    if (!lines.isEmpty()) {
      lines.add(0, Table.headAlone());
    }
    return lines;
  }

  /** Tidelog in each mode that has run. */
  private List<Contender> ours() {
    return valid.stream()
        .map(Measured::contender)
        .filter(each -> each.broker() == Broker.TIDELOG)
        .distinct()
        .toList();
  }

  private List<String> loads() {
    return valid.stream().map(Measured::load).distinct().toList();
  }

  private List<Figure> figures(String load, Contender ours) {
    return valid.stream()
        .filter(each -> each.load.equals(load) && each.contender.equals(ours))
        .flatMap(each -> each.sample.figures().stream())
        .distinct()
        .toList();
  }

  /** By pair. */
  private Map<Integer, Double> values(String load, Contender contender, Figure figure) {
    Map<Integer, Double> values = new TreeMap<>();
    for (Measured each : valid) {
      if (each.load.equals(load) && each.contender.equals(contender) && each.sample.has(figure)) {
        values.put(each.pair, each.sample.value(figure));
      }
    }
    return values;
  }

  private void write() throws IOException {
    facts.put("took", seconds() + " s");
    ResultFile.write(stem, facts, rows());
    List<String> more = new ArrayList<>();
    for (List<String> part :
        List.of(unpaired(), profiles.map(CostTable::rows).orElse(List.of()), log)) {
      if (!part.isEmpty()) {
        more.add("");
        more.addAll(part);
      }
    }
    Files.write(Path.of(stem + ".md"), more, StandardOpenOption.APPEND);
  }

  /** Writes the files a last time, and prints them without the single samples. */
  void finish() throws IOException {
    write();
    System.out.println();
    Files.readAllLines(Path.of(stem + ".md")).stream()
        .filter(line -> !log.contains(line))
        .forEach(System.out::println);
    System.out.println("written to " + stem + ".md and .json");
  }
}
