package io.tidelog.coverage;

import io.tidelog.coverage.FirstFailure.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The verb {@code ./dev mutate}. It saves each result, and continues after an interruption. */
final class Mutation {
  private static final Path RESULTS = TestJvm.OUTPUT.resolve("mutants.tsv");

  private final long boundMs = 1000 * Long.getLong("seconds", 8);
  private final Pattern testNames = Pattern.compile(System.getProperty("tests", ""));
  private final List<RecordedMethod> recorded;

  /** The last result of each mutant, by its name. */
  private final Map<String, Result> results = new HashMap<>();

  private Mutation() throws IOException {
    recorded = RecordedMethod.readAll();
    if (Files.exists(RESULTS)) {
      for (String line : Files.readAllLines(RESULTS)) {
        String[] fields = line.split("\t", -1);
        results.put(fields[0], new Result(Outcome.valueOf(fields[1]), fields[2]));
      }
    }
  }

  /** Takes the size and the seed of the sample. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    List<Mutant> all = Mutant.shuffled(Long.parseLong(arguments[1]));
    List<Mutant> sample = all.stream().limit(Long.parseLong(arguments[0])).toList();
    System.out.println(
        sample.size() + " of " + all.size() + " mutants. The results go to " + RESULTS);
    new Mutation().run(sample);
  }

  private void run(List<Mutant> sample) throws IOException, InterruptedException {
    List<Mutant> due = sample.stream().filter(this::isDue).toList();
    for (Mutant mutant : due) {
      save(mutant, test(mutant));
    }
    // An interrupted run has not confirmed its kills.
    confirmKills(System.getProperty("again") == null ? sample : due);
    for (Outcome outcome : Outcome.values()) {
      long count =
          sample.stream()
              .map(Mutant::name)
              .filter(name -> results.containsKey(name) && results.get(name).outcome() == outcome)
              .count();
      System.out.printf("%5d %s%n", count, outcome);
    }
  }

  private boolean isDue(Mutant mutant) {
    Result last = results.get(mutant.name());
    String again = System.getProperty("again");
    return again == null
        ? last == null
        : last != null
            && Pattern.compile(again).matcher(mutant.name() + " " + last.outcome()).find();
  }

  private Result test(Mutant mutant) throws IOException, InterruptedException {
    List<RecordedMethod> covering = CoveringTests.of(mutant, recorded);
    if (covering.isEmpty()) {
      return new Result(Outcome.NOT_COVERED, "no test");
    }
    List<RecordedMethod> chosen = withinBound(covering);
    Path classes = TestJvm.OUTPUT.resolve("mutant");
    TestJvm.deleteTree(classes);
    mutant.writeTo(classes);
    Outcome survived = chosen.size() == covering.size() ? Outcome.SURVIVED : Outcome.SURVIVED_BOUND;
    return FirstFailure.among(chosen, List.of(classes), log(mutant.name()))
        .orElse(new Result(survived, chosen.size() + " of " + covering.size() + " tests"));
  }

  /** The first test runs however long it takes. */
  private List<RecordedMethod> withinBound(List<RecordedMethod> tests) {
    List<RecordedMethod> chosen = new ArrayList<>();
    long leftMs = boundMs;
    for (RecordedMethod test : tests) {
      long costMs = test.durationMs() + CoveringTests.OVERHEAD_MS;
      if ((chosen.isEmpty() || costMs <= leftMs) && testNames.matcher(test.name()).find()) {
        chosen.add(test);
        leftMs -= costMs;
      }
    }
    return chosen;
  }

  /** A test could fail only because it runs without the rest of its class. */
  private void confirmKills(List<Mutant> mutants) throws IOException, InterruptedException {
    Map<String, List<Mutant>> byKiller =
        mutants.stream()
            .filter(mutant -> results.get(mutant.name()).outcome() == Outcome.KILLED)
            .collect(
                Collectors.groupingBy(
                    mutant -> results.get(mutant.name()).detail(),
                    HashMap::new,
                    Collectors.toList()));
    while (true) {
      List<RecordedMethod> killers =
          recorded.stream().filter(test -> byKiller.containsKey(test.name())).toList();
      Optional<String> failed =
          FirstFailure.among(killers, List.of(), log("unchanged")).map(Result::detail);
      if (failed.isEmpty()) {
        return;
      }
      if (!byKiller.containsKey(failed.get())) {
        throw new IOException("The tests do not run without a mutant. See " + log("unchanged"));
      }
      for (Mutant mutant : byKiller.remove(failed.get())) {
        save(mutant, new Result(Outcome.ERROR, failed.get() + " fails without the mutant"));
      }
    }
  }

  private void save(Mutant mutant, Result result) throws IOException {
    results.put(mutant.name(), result);
    String line =
        String.join(
            "\t",
            mutant.name(),
            result.outcome().name(),
            result.detail(),
            mutant.details().getDescription());
    Files.write(RESULTS, List.of(line), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    System.out.println(line);
  }

  private static Path log(String name) {
    return TestJvm.OUTPUT.resolve("mutants").resolve(name + ".log");
  }
}
