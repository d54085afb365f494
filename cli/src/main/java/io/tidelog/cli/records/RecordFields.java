package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.filter.FilteringParserDelegate;
import com.fasterxml.jackson.core.filter.JsonPointerBasedFilter;
import com.fasterxml.jackson.core.filter.TokenFilter;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.storage.text.Suggestion;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a record that {@code --template} and {@code --fields} name.
 *
 * @param complaint the start of the error for an unknown name, with a place for that name
 */
@NullMarked
record RecordFields(Display display, String complaint) {
  /** A name in brackets and quotes, in which a backslash protects the next character. */
  static final String QUOTED = "\\[\"((?:[^\"\\\\]|\\\\.)*+)\"]";

  private static final Pattern STEP =
      Pattern.compile("\\.([^.\\[\\]*\"]++)|\\[(\\d{1,9})]|" + QUOTED);
  private static final Pattern NESTED =
      Pattern.compile("(key|value)((?:" + STEP.pattern() + ")++)");
  private static final String HEADERS = "headers.";
  private static final List<String> NAMES =
      List.of("topic", "partition", "offset", "timestamp", "time", "deliveryCount", "key", "value");
  private static final JsonFactory JSON = new JsonFactory();

  /** What is printed for a field, such as {@code offset} or {@code value.items[0].sku}. */
  Function<Consumed, byte[]> named(String name) {
    return switch (name) {
      case "topic" -> read -> text(read.record().topic());
      case "partition" -> read -> text(read.record().partition());
      case "offset" -> read -> text(read.record().offset());
      case "timestamp" -> read -> text(read.record().timestamp());
      case "time" -> read -> text(Instant.ofEpochMilli(read.record().timestamp()));
      case "deliveryCount" -> read -> text(read.record().deliveryCount().orElse(null));
      case "key" -> read -> display.of(read.shown(Side.KEY));
      case "value" -> read -> display.of(read.shown(Side.VALUE));
      default -> nested(name);
    };
  }

  private Function<Consumed, byte[]> nested(String name) {
    if (name.startsWith(HEADERS) && !name.equals(HEADERS)) {
      String key = name.substring(HEADERS.length());
      return read -> {
        Header header = read.record().headers().lastHeader(key);
        return display.of(header == null ? null : header.value());
      };
    }
    Matcher nested = NESTED.matcher(name);
    if (!nested.matches()) {
      throw CommandException.usage(
          "%s, expected %s, headers.NAME or a field such as value.items[0].sku%s"
              .formatted(
                  complaint.formatted(name),
                  String.join(", ", NAMES),
                  Suggestion.hint(name, NAMES)));
    }
    Side side = nested.group(1).equals("key") ? Side.KEY : Side.VALUE;
    JsonPointer pointer =
        steps(nested.group(2)).stream()
            .map(step -> JsonPointer.empty().appendProperty(step))
            .reduce(JsonPointer.empty(), JsonPointer::append);
    return read -> text(select(read.content(side), pointer));
  }

  /** The name of a field inside the value, such as {@code items[0].sku}. Other names stay. */
  static String nameInValue(String name) {
    Matcher nested = NESTED.matcher(name);
    if (!nested.matches() || nested.group(1).equals("key")) {
      return name;
    }
    List<String> steps = steps(nested.group(2));
    return steps.size() == 1 ? steps.getFirst() : nested.group(2).replaceFirst("^\\.", "");
  }

  private static List<String> steps(String path) {
    return STEP.matcher(path)
        .results()
        .map(step ->
            step.group(3) != null
                ? step.group(3).replaceAll("\\\\(.)", "$1")
                : step.group(step.group(1) != null ? 1 : 2))
        .toList();
  }

  /** A string without its quotes, and other values as they are written. Null if there is none. */
  private static @Nullable String select(byte @Nullable [] json, JsonPointer pointer) {
    if (json == null) {
      return null;
    }
    String text = new String(json, UTF_8);
    try (JsonParser parser = JSON.createParser(text);
        JsonParser selected =
            new FilteringParserDelegate(
                parser,
                new JsonPointerBasedFilter(pointer),
                TokenFilter.Inclusion.ONLY_INCLUDE_ALL,
                false)) {
      JsonToken token = selected.nextToken();
      if (token == null || token == JsonToken.VALUE_NULL) {
        return null;
      }
      return token.isScalarValue() ? parser.getText() : JsonFormat.source(text, parser);
    } catch (IOException notJson) {
      return null;
    }
  }

  private byte[] text(@Nullable Object value) {
    byte[] bytes = value == null ? null : value.toString().getBytes(UTF_8);
    // It is known to be text, also with a NUL in it.
    return bytes == null || display.isTerminal() ? display.of(bytes) : bytes;
  }
}
