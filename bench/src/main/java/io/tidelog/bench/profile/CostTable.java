package io.tidelog.bench.profile;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prints the share of each {@link Cost} in profiles, and collects the rows for a result file. */
public final class CostTable {
  /** The directory that receives the stacks of each profile. */
  public static final Path STACKS = Path.of("bench/target/profiles");

  private final List<String> rows = new ArrayList<>();

  public CostTable() {
    Stream<String> labels = Arrays.stream(Cost.values()).map(Cost::label);
    add("% of broker CPU", Stream.concat(labels, Stream.of("all in the kernel")));
    add("---", Stream.generate(() -> "---:").limit(Cost.values().length + 1L));
  }

  /** Stops a profiler, and adds a row for its samples. */
  public void collect(String name, Profiler profiler) throws Exception {
    collect(name, List.of(profiler));
  }

  /** The same for the samples of several processes together. */
  public void collect(String name, List<Profiler> profilers) throws Exception {
    Path file = Files.createDirectories(STACKS).resolve(name + ".collapsed");
    List<String> stacks = new ArrayList<>();
    for (Profiler profiler : profilers) {
      profiler.stop(file);
      stacks.addAll(Files.readAllLines(file));
    }
    Files.write(file, stacks);
    add(
        name,
        Stream.concat(Cost.shares(stacks).values().stream(), Stream.of(Cost.kernelShare(stacks)))
            .map(Math::round)
            .map(share -> share == 0 ? "" : share.toString()));
  }

  public List<String> rows() {
    return List.copyOf(rows);
  }

  private void add(String name, Stream<String> cells) {
    String row = cells.collect(Collectors.joining(" | ", "| " + name + " | ", " |"));
    System.out.println(row);
    rows.add(row);
  }
}
