package io.tidelog.bench.result;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Writes a run down twice: as the table that was printed, and as JSON with every pair. */
public final class ResultFile {
  private ResultFile() {}

  /**
   * Writes both files.
   *
   * @param stem their path without an ending; the folder is made
   * @param facts what the figures depend on
   */
  public static void write(Path stem, Map<String, String> facts, List<Comparison> rows)
      throws IOException {
    List<String> table = new ArrayList<>(List.of(Table.head()));
    rows.forEach(row -> table.add(Table.row(row)));
    writeTable(stem, facts, table);
    Files.writeString(Path.of(stem + ".json"), json(facts, rows));
  }

  /** Writes the first of them alone, from the lines of any table. */
  public static void writeTable(Path stem, Map<String, String> facts, List<String> table)
      throws IOException {
    Files.createDirectories(stem.toAbsolutePath().getParent());
    List<String> text = new ArrayList<>();
    facts.forEach((name, value) -> text.add("- " + name + ": " + value));
    text.add("");
    text.addAll(table);
    Files.write(Path.of(stem + ".md"), text);
  }

  /** The path, without an ending, of a result of this moment. */
  public static Path stem(Path folder, String kind) {
    String now =
        DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT)
            .format(LocalDateTime.now(ZoneOffset.UTC));
    return folder.resolve(now + "-" + kind);
  }

  static String json(Map<String, String> facts, List<Comparison> rows) {
    return facts.entrySet().stream()
            .map(fact -> "    " + quoted(fact.getKey()) + ": " + quoted(fact.getValue()))
            .collect(Collectors.joining(",\n", "{\n  \"facts\": {\n", "\n  },\n"))
        + rows.stream()
            .map(ResultFile::json)
            .collect(Collectors.joining(",\n", "  \"rows\": [\n", "\n  ]\n}\n"));
  }

  private static String json(Comparison row) {
    List<String> fields = new ArrayList<>();
    fields.add("\"load\": " + quoted(row.load()));
    fields.add("\"figure\": " + quoted(row.figure().name()));
    fields.add("\"unit\": " + quoted(row.figure().unit()));
    fields.add("\"against\": " + quoted(row.figure().against().name()));
    fields.add("\"ratio\": " + number(row.ratio()));
    fields.add("\"least\": " + number(row.leastRatio()));
    fields.add("\"most\": " + number(row.mostRatio()));
    fields.add("\"target\": " + quoted(row.figure().target()));
    fields.add("\"met\": " + (row.hasTarget() ? Boolean.toString(row.isMet()) : "null"));
    fields.add("\"tidelog\": " + row.ours());
    fields.add("\"beside\": " + row.theirs());
    return fields.stream().collect(Collectors.joining(", ", "    {", "}"));
  }

  /** JSON has none for what was divided by zero. */
  private static String number(double ratio) {
    return Double.isFinite(ratio) ? Double.toString(ratio) : "null";
  }

  private static String quoted(String text) {
    StringBuilder quoted = new StringBuilder("\"");
    text.chars()
        .forEach(c -> {
          if (c == '"' || c == '\\') {
            quoted.append('\\').append((char) c);
          } else if (c < ' ') {
            quoted.append(' ');
          } else {
            quoted.append((char) c);
          }
        });
    return quoted.append('"').toString();
  }
}
