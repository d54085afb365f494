package io.tidelog.coverage;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jacoco.core.analysis.Analyzer;
import org.jacoco.core.analysis.IClassCoverage;
import org.jacoco.core.analysis.ICounter;
import org.jacoco.core.data.ExecutionData;
import org.jacoco.core.data.ExecutionDataStore;

/** Finds the tests that execute a mutant's line, and puts the most promising first. */
final class CoveringTests {
  /** What JUnit and cold code add to the recorded time of a method. */
  static final long OVERHEAD_MS = 100;

  private record Candidate(RecordedMethod test, double cost) {}

  private CoveringTests() {}

  /** Prefers a test that is quick, is near the class, and executes many of its branches. */
  static List<RecordedMethod> of(Mutant mutant, List<RecordedMethod> tests) throws IOException {
    byte[] bytes = mutant.originalClass();
    IClassCoverage mutated = analyze(bytes, new ExecutionDataStore());
    Map<String, IClassCoverage> byProbes = new HashMap<>();
    List<Candidate> candidates = new ArrayList<>();
    for (RecordedMethod test : tests) {
      if (test.executed().contains(mutated.getName())) {
        ExecutionData data = test.executed().get(mutated.getId());
        if (data == null) {
          throw new IOException(
              mutated.getName() + " has changed since it was recorded. Run ./dev coverage.");
        }
        IClassCoverage coverage =
            byProbes.computeIfAbsent(
                Arrays.toString(data.getProbes()), probes -> analyze(bytes, test.executed()));
        // JaCoCo has no data for a line that the compiler generated, so any test may execute it.
        if (coverage.getLine(mutant.details().getLineNumber()).getStatus()
            != ICounter.NOT_COVERED) {
          double reach = Math.pow(1.0 + coverage.getBranchCounter().getCoveredCount(), 2);
          candidates.add(
              new Candidate(
                  test, (test.durationMs() + OVERHEAD_MS) * distance(mutant, test) / reach));
        }
      }
    }
    candidates.sort(Comparator.comparingDouble(Candidate::cost));
    // The methods of one class check similar things, so each further one promises less.
    Map<String, Integer> ranks = new HashMap<>();
    candidates.replaceAll(next ->
        new Candidate(
            next.test(),
            next.cost() * Math.sqrt(ranks.merge(next.test().className(), 1, Integer::sum))));
    return candidates.stream()
        .sorted(Comparator.comparingDouble(Candidate::cost))
        .map(Candidate::test)
        .toList();
  }

  private static double distance(Mutant mutant, RecordedMethod test) {
    if (test.className().contains(mutant.details().getFilename().replace(".java", ""))) {
      return 1;
    }
    if (test.className().startsWith(mutant.details().getClassName().getPackage().asJavaName())) {
      return 4;
    }
    return test.module().equals(mutant.module()) ? 6 : 60;
  }

  private static IClassCoverage analyze(byte[] bytes, ExecutionDataStore executed) {
    List<IClassCoverage> classes = new ArrayList<>();
    try {
      new Analyzer(executed, classes::add).analyzeClass(bytes, "the mutated class");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return classes.get(0);
  }
}
