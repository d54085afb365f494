package io.tidelog.conformance;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;
import static java.util.stream.Collectors.toMap;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/** Judges results by the list of exceptions, and counts them. */
record Report(Exceptions exceptions) {
  private static final String ROW = "%-31s %7s %11s %8s %13s %8s %11s %6s%n";

  /** A method counts under the last of these that one of its cases has. */
  private enum Column {
    PASSED,
    NOT_RUNNABLE,
    OMITTED,
    WOULD_DIFFER,
    DIFFERS,
    UNEXPECTED
  }

  private Column columnOf(Result result) {
    Exceptions.Line line = exceptions.find(result.name(), result.mode()).orElse(null);
    if (line == null) {
      return result.outcome() == Result.Outcome.PASSED ? Column.PASSED : Column.UNEXPECTED;
    }
    if (result.outcome() != line.kind().expected || !result.failure().contains(line.failure())) {
      return Column.UNEXPECTED;
    }
    return switch (line.kind()) {
      case DIFFERS -> Column.DIFFERS;
      case WOULD_DIFFER -> Column.WOULD_DIFFER;
      case INTERNALS, UNRUNNABLE -> Column.NOT_RUNNABLE;
      case OMITTED -> Column.OMITTED;
    };
  }

  List<String> unexpected(List<Result> results) {
    return results.stream()
        .filter(result -> columnOf(result) == Column.UNEXPECTED)
        .map(result ->
            "%s (%s) %s%s: %s"
                .formatted(
                    result.name(),
                    result.mode().label(),
                    result.outcome(),
                    exceptions
                        .find(result.name(), result.mode())
                        .map(line -> ", against its line in exceptions.txt")
                        .orElse(""),
                    result.failure()))
        .toList();
  }

  /** Names the lines that decided none of the results of a full run. */
  List<String> unusedLines(List<Result> results) {
    List<Exceptions.Line> unused = new ArrayList<>(exceptions.lines());
    results.forEach(
        result -> exceptions.find(result.name(), result.mode()).ifPresent(unused::remove));
    return unused.stream()
        .map(line -> "exceptions.txt: no case matches " + line.pattern().text())
        .toList();
  }

  /** Counts methods, because the cases of an omitted method are unknown. */
  String table(List<Result> results) {
    Map<String, List<Result>> byJar =
        results.stream().collect(groupingBy(Result::jar, TreeMap::new, toList()));
    StringBuilder table =
        new StringBuilder(
            ROW.formatted(
                "methods of jar",
                "passed",
                "cannot run",
                "omitted",
                "would differ",
                "differs",
                "unexpected",
                "all"));
    byJar.forEach((jar, own) -> table.append(row(jar, own)));
    return table.append(row("total", results)).toString();
  }

  private String row(String title, List<Result> results) {
    Collection<Column> methods =
        results.stream()
            .collect(toMap(Result::method, this::columnOf, BinaryOperator.maxBy(Column::compareTo)))
            .values();
    Stream<Integer> counts =
        Stream.of(Column.values()).map(column -> Collections.frequency(methods, column));
    return ROW.formatted(
        Stream.of(Stream.of(title), counts, Stream.of(methods.size()))
            .flatMap(cells -> cells)
            .toArray());
  }
}
