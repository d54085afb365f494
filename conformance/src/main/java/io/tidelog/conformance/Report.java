package io.tidelog.conformance;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Judges results by the list of exceptions, and counts them. */
record Report(Exceptions exceptions) {
  private enum Column {
    PASSED,
    DIFFERS,
    NOT_RUNNABLE,
    OMITTED,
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
      case DIFFERS, VARIES -> Column.DIFFERS;
      case INTERNALS, UNRUNNABLE -> Column.NOT_RUNNABLE;
      case OMITTED -> Column.OMITTED;
    };
  }

  List<String> unexpected(List<Result> results) {
    return results.stream()
        .filter(result -> columnOf(result) == Column.UNEXPECTED)
        .map(
            result ->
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

  String table(List<Result> results) {
    Map<String, List<Result>> rows = new TreeMap<>();
    for (Result result : results) {
      for (String jar : List.of("all", result.jar())) {
        rows.computeIfAbsent(
                "%-8s %s".formatted(result.mode().label(), jar), key -> new ArrayList<>())
            .add(result);
      }
    }
    rows.put("total", results);
    String format = "%-25s %7s %8s %13s %8s %11s%n";
    StringBuilder table =
        new StringBuilder(
            format.formatted(
                "mode     jar", "passed", "differs", "not runnable", "omitted", "unexpected"));
    rows.forEach(
        (title, row) -> {
          List<Column> columns = row.stream().map(this::columnOf).toList();
          Stream<Integer> counts =
              Stream.of(Column.values()).map(column -> Collections.frequency(columns, column));
          table.append(format.formatted(Stream.concat(Stream.of(title), counts).toArray()));
        });
    return table.toString();
  }
}
