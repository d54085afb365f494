package io.tidelog.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the paired figures of the performance page against the result files. */
@Tag("check")
class FiguresAreMeasuredTest {
  private final Project project = Project.find();

  /** The other side is what a table compares with, such as Kafka or the floor. */
  private record Pair(
      String tidelog, String other, String otherSide, String ratio, String spread) {}

  @Test
  void every_row_with_a_spread_is_in_a_result_file() {
    List<Pair> measured =
        rowsOf("bench/results/").stream()
            .filter(row -> row.size() > 6)
            .map(row -> new Pair(row.get(2), row.get(3), row.get(4), row.get(5), row.get(6)))
            .toList();

    List<Pair> published = new ArrayList<>();
    List<String> header = List.of();
    List<List<String>> rows = rowsOf("docs/internals/performance.md");
    for (int i = 0; i < rows.size(); i++) {
      List<String> row = rows.get(i);
      if (i + 1 < rows.size() && isRule(rows.get(i + 1))) {
        header = row;
      } else if (!isRule(row) && header.containsAll(List.of("Tidelog", "spread"))) {
        String otherSide = header.get(3).toLowerCase(Locale.ROOT);
        published.add(new Pair(row.get(2), row.get(3), otherSide, row.get(4), row.get(5)));
      }
    }

    assertThat(published).isNotEmpty().filteredOn(pair -> !measured.contains(pair)).isEmpty();
  }

  private List<List<String>> rowsOf(String namePrefix) {
    List<List<String>> rows = new ArrayList<>();
    for (Path file : project.files(".md")) {
      if (project.nameOf(file).startsWith(namePrefix)) {
        Project.read(file)
            .lines()
            .filter(line -> line.startsWith("|"))
            .map(line -> Stream.of(line.substring(1).split("\\|")).map(String::strip).toList())
            .forEach(rows::add);
      }
    }
    return rows;
  }

  private static boolean isRule(List<String> row) {
    return row.get(0).startsWith("---");
  }
}
