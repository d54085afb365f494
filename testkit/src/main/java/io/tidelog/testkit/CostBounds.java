package io.tidelog.testkit;

import io.tidelog.disk.NioDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * A row of a table in {@code testkit/src/test/resources/costs.md}. A bound is a sum of products,
 * such as {@code 64 KiB + 2 × log}.
 */
public record CostBounds(String reads, String writes) {
  private static final Path PAGE = Path.of("../testkit/src/test/resources/costs.md");
  private static final int MAX_PAGE_BYTES = 1 << 20;

  /** The rows below a heading, by operation. A row may list operations, with semicolons. */
  public static Map<String, CostBounds> table(String heading) throws IOException {
    Map<String, CostBounds> table = new LinkedHashMap<>();
    rows(heading)
        .forEach((operation, row) -> table.put(operation, new CostBounds(row.get(0), row.get(1))));
    return table;
  }

  /** The bounds of each operation below a heading, for a table with any columns. */
  public static Map<String, List<String>> rows(String heading) throws IOException {
    List<String> rows =
        StandardCharsets.UTF_8
            .decode(new NioDisk().readFirst(PAGE, MAX_PAGE_BYTES))
            .toString()
            .lines()
            .dropWhile(line -> !line.equals("## " + heading))
            .dropWhile(line -> !line.startsWith("| ---"))
            .skip(1)
            .takeWhile(line -> line.startsWith("|"))
            .toList();
    Map<String, List<String>> table = new LinkedHashMap<>();
    for (String row : rows) {
      String[] cells = row.replace("`", "").split(" ?\\| ?", -1);
      for (String operation : cells[1].split("; ", -1)) {
        if (table.put(operation, List.of(cells).subList(2, cells.length)) != null) {
          throw new AssertionError(PAGE + " has two rows for " + operation);
        }
      }
    }
    return table;
  }

  /**
   * Prints the cost of a cell, and describes it if it exceeds a bound.
   *
   * @param sizes the values of the names in the bounds
   */
  public Optional<String> check(String cell, CountingDisk.Cost cost, Map<String, Long> sizes) {
    long maxRead = evaluate(reads, sizes);
    long maxWritten = evaluate(writes, sizes);
    String line =
        "%s | read %d of %d | wrote %d of %d"
            .formatted(cell, cost.readBytes(), maxRead, cost.writtenBytes(), maxWritten);
    if (cost.readBytes() > maxRead) {
      line += " | " + cost.reader();
    }
    boolean holds = cost.readBytes() <= maxRead && cost.writtenBytes() <= maxWritten;
    System.out.println((holds ? "within | " : "EXCEEDS | ") + line);
    return holds ? Optional.empty() : Optional.of(line);
  }

  /** The value of a bound for these values of its names. */
  public static long evaluate(String bound, Map<String, Long> sizes) {
    double sum = 0;
    for (String term : bound.split(" \\+ ", -1)) {
      double product = 1;
      for (String factor : term.split(" × | ", -1)) {
        if (factor.equals("KiB")) {
          product *= 1024;
        } else if (Character.isDigit(factor.charAt(0))) {
          product *= Double.parseDouble(factor);
        } else {
          product *= Objects.requireNonNull(sizes.get(factor), factor).doubleValue();
        }
      }
      sum += product;
    }
    return (long) sum;
  }
}
