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
import java.io.PrintStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.header.Header;

/** The format of {@code --template}: text with placeholders such as <code>{value.status}</code>. */
final class Template implements RecordFormat {
  /** Other braces are text, so that a template can write JSON. */
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{([A-Za-z]+)([.\\[][^{}]+)?}");

  private static final Pattern PATH = Pattern.compile("(?:\\.[^.\\[\\]*\"]++|\\[\\d{1,9}])++");
  private static final List<String> NAMES =
      List.of("topic", "partition", "offset", "timestamp", "time", "deliveryCount", "key", "value");
  private static final JsonFactory JSON = new JsonFactory();

  private final PrintStream out;
  private final Display display;
  private final List<Function<Consumed, byte[]>> pieces = new ArrayList<>();

  Template(PrintStream out, Display display, String template) {
    this.out = out;
    this.display = display;
    int plain = 0;
    for (Matcher found = PLACEHOLDER.matcher(template); found.find(); plain = found.end()) {
      addText(template.substring(plain, found.start()));
      pieces.add(
          found.group(2) == null ? field(found.group(1)) : nested(found.group(1), found.group(2)));
    }
    if (plain == 0) {
      throw CommandException.usage(
          "--template has no placeholder, expected text such as '{offset} {key} {value.status}'");
    }
    String rest = template.substring(plain);
    addText(rest.endsWith("\\n") || rest.endsWith("\n") ? rest : rest + "\n");
  }

  @Override
  public void write(Consumed record) {
    pieces.stream().map(piece -> piece.apply(record)).toList().forEach(out::writeBytes);
  }

  private void addText(String text) {
    byte[] bytes = Separator.bytes(text);
    pieces.add(record -> bytes);
  }

  private Function<Consumed, byte[]> field(String name) {
    return switch (name) {
      case "topic" -> read -> text(read.record().topic());
      case "partition" -> read -> text(read.record().partition());
      case "offset" -> read -> text(read.record().offset());
      case "timestamp" -> read -> text(read.record().timestamp());
      case "time" -> read -> text(Instant.ofEpochMilli(read.record().timestamp()));
      case "deliveryCount" -> read -> text(read.record().deliveryCount().orElse(null));
      case "key" -> read -> display.of(read.shown(Side.KEY));
      case "value" -> read -> display.of(read.shown(Side.VALUE));
      default -> throw unknown(name);
    };
  }

  private Function<Consumed, byte[]> nested(String name, String path) {
    if (name.equals("headers") && path.startsWith(".")) {
      return read -> {
        Header header = read.record().headers().lastHeader(path.substring(1));
        return display.of(header == null ? null : header.value());
      };
    } else if (!(name.equals("key") || name.equals("value")) || !PATH.matcher(path).matches()) {
      throw unknown(name + path);
    }
    Side side = name.equals("key") ? Side.KEY : Side.VALUE;
    JsonPointer pointer =
        JsonPointer.compile(
            path.replace("~", "~0").replace("/", "~1").replace("]", "").replaceAll("[.\\[]", "/"));
    return read -> text(select(read.decoded(side).jsonOrBytes(), pointer));
  }

  /** A string without its quotes, and other values as they are written. Null if there is none. */
  private static String select(byte[] json, JsonPointer pointer) {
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

  private byte[] text(Object value) {
    return display.of(value == null ? null : value.toString().getBytes(UTF_8));
  }

  private static CommandException unknown(String name) {
    return CommandException.usage(
        "--template has the unknown placeholder {%s}, expected %s, headers.NAME or a field such as value.items[0].sku%s"
            .formatted(name, String.join(", ", NAMES), Suggestion.hint(name, NAMES)));
  }
}
