package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import io.tidelog.storage.text.Suggestion;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;
import java.nio.charset.Charset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads a record from each row of a CSV file. Its value is a JSON object with the header's names. A
 * cell is a string, unless the schema gives its field another type.
 */
@NullMarked
final class CsvInput implements RecordInput {
  private static final JsonFactory JSON = new JsonFactory();
  private static final Pattern NUMBER =
      Pattern.compile("-?(0|[1-9]\\d*+)(\\.\\d++)?([eE][-+]?\\d++)?");
  private static final Pattern THOUSANDS = Pattern.compile("-?[1-9]\\d{0,2}\\.\\d{3}");
  private static final Pattern DATA = Pattern.compile("-?\\d[-\\d.:TZ ]*");

  private final CsvRows rows;
  private final Rules rules;
  private final KeyAndTime keyAndTime;
  private final Encoding encoding;
  private final Map<String, Column> columns = new LinkedHashMap<>();
  private List<String> header = List.of();
  private long headerLine;

  /**
   * What the options say.
   *
   * @param separator null for the one that the header has
   * @param nullText a cell that stands for null, or null
   * @param isRaw whether to accept short rows, doubtful numbers, and a header that looks like data
   * @param leftOut receives the kind of each row that is not sent
   */
  record Rules(
      Charset text,
      @Nullable String separator,
      int skippedLines,
      @Nullable String nullText,
      boolean isRaw,
      Consumer<String> leftOut) {}

  /**
   * @param forms what the schema accepts for it; empty without a schema
   * @param unit what a number counts, if the field is a timestamp
   */
  private record Column(String name, int index, Set<JsonNodeType> forms, Optional<TimeUnit> unit) {}

  CsvInput(String name, InputStream in, Rules rules, KeyAndTime keyAndTime) throws IOException {
    this.rows = new CsvRows(name, in, rules.text(), rules.separator(), rules.skippedLines());
    this.rules = rules;
    this.keyAndTime = keyAndTime;
    this.encoding = keyAndTime.encoding();
  }

  @Override
  public Place place() {
    return rows.place();
  }

  @Override
  public @Nullable Input next() throws IOException, InvalidLineException {
    for (List<String> cells = rows.next(); cells != null; cells = rows.next()) {
      if (isBlank(cells)) {
        rules.leftOut().accept("empty rows");
      } else if (header.isEmpty()) {
        readHeader(cells);
      } else if (isHeaderAgain(cells)) {
        rules.leftOut().accept("repeated headers");
      } else {
        return record(cells);
      }
    }
    return null;
  }

  /**
   * Each of several joined files may start with a byte order mark, which hides a quote after it.
   */
  private boolean isHeaderAgain(List<String> cells) {
    String first = cells.getFirst();
    if (!first.startsWith("\ufeff")) {
      return cells.size() > 1 && cells.equals(header);
    }
    String name = header.getFirst();
    return (first.equals("\ufeff" + name) || first.equals("\ufeff\"" + name + '"'))
        && cells.subList(1, cells.size()).equals(header.subList(1, header.size()));
  }

  private static boolean isBlank(List<String> cells) {
    for (String cell : cells) {
      if (!cell.isBlank()) {
        return false;
      }
    }
    return true;
  }

  private void readHeader(List<String> cells) throws InvalidLineException {
    if (cells.equals(List.of("sep=", ""))) {
      return; // This line tells Excel the separator.
    }
    header = cells;
    headerLine = place().line();
    for (int i = 0; i < cells.size(); i++) {
      String name = cells.get(i).strip();
      if (name.indexOf(0) >= 0) {
        throw rows.invalid("has zero bytes (if it is UTF-16, add --encoding UTF-16LE or UTF-16BE)");
      } else if (!rules.isRaw() && (i == 0 || name.contains(".")) && DATA.matcher(name).matches()) {
        throw rows.invalid(
            "has \"%s\" as the name of column %d, expected a header (add one, or use --raw if this is it)"
                .formatted(name, i + 1));
      } else if (columns.containsKey(name) && !name.isEmpty()) {
        throw rows.invalid("names two columns \"%s\"".formatted(name));
      } else if (!name.isEmpty() || i == 0) { // pandas and R give their index no name.
        columns.put(
            name, new Column(name, i, encoding.formsOf(name), encoding.timestampUnitOf(name)));
      }
    }
  }

  private Input record(List<String> cells) throws IOException, InvalidLineException {
    try {
      requireShape(cells);
      byte[] value = encoding.ofJson(Side.VALUE, json(cells).getBytes(UTF_8));
      return keyAndTime.applyTo(
          new Input(null, value, List.of(), null, null), name -> cell(cells, name));
    } catch (InvalidLineException invalid) {
      throw rows.invalid(String.valueOf(invalid.getMessage()));
    }
  }

  private void requireShape(List<String> cells) throws InvalidLineException {
    for (int i = 1; i < cells.size(); i++) {
      if ((i >= header.size() || header.get(i).isBlank()) && !cells.get(i).isBlank()) {
        throw misfit(
            "has a cell in column %d, which the header in line %d does not name"
                .formatted(i + 1, headerLine),
            "quote a cell that contains the separator");
      }
    }
    if (cells.size() < header.size()
        && !isBlank(header.subList(cells.size(), header.size()))
        && !rules.isRaw()) {
      throw misfit(
          "has %d of the %d cells that the header in line %d has"
              .formatted(cells.size(), header.size(), headerLine),
          "--raw leaves out the missing fields");
    }
    if (header.size() == 1 && rules.separator() == null) {
      for (char other : CsvRows.SEPARATORS.substring(1).toCharArray()) {
        if (cells.getFirst().indexOf(other) >= 0) {
          throw misfit(
              "has a separator that the header in line %d lacks".formatted(headerLine),
              "for a single column, add --csv-separator ,");
        }
      }
    }
  }

  private static InvalidLineException misfit(String problem, String remedy) {
    return new InvalidLineException(
        "%s (%s; if a title stands above the header, add --skip-lines)".formatted(problem, remedy));
  }

  private @Nullable String cell(List<String> cells, String name) throws InvalidLineException {
    Column column = columns.get(name);
    if (column == null) {
      throw new InvalidLineException(
          "has no column \"%s\"%s".formatted(name, Suggestion.hint(name, columns.keySet())));
    }
    String cell = column.index < cells.size() ? cells.get(column.index) : "";
    return cell.isEmpty() || cell.equals(rules.nullText()) ? null : cell;
  }

  private String json(List<String> cells) throws IOException, InvalidLineException {
    StringWriter text = new StringWriter();
    try (JsonGenerator json = JSON.createGenerator(text)) {
      json.writeStartObject();
      for (Column column : columns.values()) {
        if (column.index < cells.size()) {
          write(json, column, cells.get(column.index));
        }
      }
      json.writeEndObject();
    }
    return text.toString();
  }

  private void write(JsonGenerator json, Column column, String cell)
      throws IOException, InvalidLineException {
    Set<JsonNodeType> forms = column.forms;
    if (cell.equals(rules.nullText()) || (cell.isEmpty() && forms.contains(JsonNodeType.NULL))) {
      json.writeNullField(column.name);
    } else if (forms.isEmpty() || forms.contains(JsonNodeType.STRING) || !cell.isEmpty()) {
      String typed = forms.isEmpty() ? null : typed(column, cell.strip());
      json.writeFieldName(column.name);
      if (typed == null) {
        json.writeString(cell);
      } else {
        json.writeRawValue(typed);
      }
    } // Otherwise the field is left out, so that its default applies.
  }

  /** The cell as JSON of a type that its field accepts; null to write it as a string. */
  private @Nullable String typed(Column column, String cell)
      throws IOException, InvalidLineException {
    Set<JsonNodeType> forms = column.forms;
    if (forms.contains(JsonNodeType.NUMBER) && NUMBER.matcher(cell).matches()) {
      // Where semicolons separate the cells, a point usually separates thousands.
      if (rows.isSeparatedBy(";") && !rules.isRaw() && THOUSANDS.matcher(cell).matches()) {
        throw new InvalidLineException(
            "has %s in the field %s, which may mean %s (remove the point, or use --raw if it is a decimal point)"
                .formatted(cell, column.name, cell.replace(".", "")));
      }
      requirePlausibleTime(column, cell);
      return cell;
    } else if (forms.contains(JsonNodeType.BOOLEAN)
        && (cell.equalsIgnoreCase("true") || cell.equalsIgnoreCase("false"))) {
      return cell.toLowerCase(Locale.ROOT);
    }
    boolean isNested =
        (forms.contains(JsonNodeType.OBJECT) && cell.startsWith("{"))
            || (forms.contains(JsonNodeType.ARRAY) && cell.startsWith("["));
    return isNested && isOneJsonValue(cell) ? cell : null;
  }

  /** Tables have 0 for an unknown time. */
  private void requirePlausibleTime(Column column, String number) throws InvalidLineException {
    if (column.unit.isPresent() && !rules.isRaw()) {
      long count = (long) Double.parseDouble(number); // pandas writes 20240531.0.
      Optional<String> doubt =
          count == 0 ? Optional.empty() : EpochNumber.doubt(count, column.unit.get());
      if (doubt.isPresent()) {
        throw new InvalidLineException(
            "has %s in the timestamp field %s, %s".formatted(number, column.name, doubt.get()));
      }
    }
  }

  private static boolean isOneJsonValue(String cell) throws IOException {
    try (JsonParser parser = JSON.createParser(cell)) {
      parser.nextToken();
      return parser.skipChildren().nextToken() == null;
    } catch (JsonProcessingException _) {
      return false; // As a string, it must still fit the schema.
    }
  }
}
