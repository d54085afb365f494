package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import io.tidelog.cli.terminal.Payload;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;

/**
 * Parses the lines that {@code consume --format json} prints, and shorter ones that people write.
 */
final class JsonFormat {
  private static final String EXAMPLE = "{\"key\":\"k\",\"value\":\"v\"}";
  private static final JsonFactory JSON =
      JsonFactory.builder().enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION).build();

  private final String text;
  private final JsonParser parser;

  /** The key and value of a record or of a header. */
  private static final class Pair {
    final Set<String> given = new HashSet<>();
    byte[] key;
    byte[] value;
  }

  private JsonFormat(String text, JsonParser parser) {
    this.text = text;
    this.parser = parser;
  }

  static Input parse(byte[] line) throws InvalidLineException {
    String text =
        Payload.text(ByteBuffer.wrap(line))
            .orElseThrow(
                () -> new InvalidLineException("is not UTF-8; put other bytes into valueBase64"));
    // A space in place of a byte order mark keeps the column numbers.
    text = text.startsWith("\ufeff") ? " " + text.substring(1) : text;
    try (JsonParser parser = JSON.createParser(text)) {
      return new JsonFormat(text, parser).readRecord();
    } catch (JsonProcessingException e) {
      throw new InvalidLineException(
          "%s%s, expected one object per line such as %s"
              .formatted(
                  e.getOriginalMessage().startsWith("Duplicate")
                      ? "repeats a field"
                      : "is not valid JSON",
                  e.getLocation() == null ? "" : " at column " + e.getLocation().getColumnNr(),
                  EXAMPLE));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Input readRecord() throws IOException, InvalidLineException {
    if (parser.nextToken() != JsonToken.START_OBJECT) {
      throw new InvalidLineException("is not a JSON object, expected one such as " + EXAMPLE);
    }
    Pair pair = new Pair();
    List<Header> headers = List.of();
    Long partition = null;
    Long timestamp = null;
    for (String field = nextField(); field != null; field = nextField()) {
      switch (field) {
        case "key", "keyBase64", "value", "valueBase64" -> read(field, pair);
        case "headers" -> headers = readHeaders();
        case "partition" -> partition = number(field, 0, Integer.MAX_VALUE, "a partition number");
        case "timestamp" ->
            timestamp = number(field, -1, Long.MAX_VALUE, "milliseconds since the epoch");
        case "kind", "topic", "offset" -> parser.skipChildren();
        default ->
            throw new InvalidLineException(
                "has the unknown field \"%s\", expected key, keyBase64, value, valueBase64, headers, partition or timestamp"
                    .formatted(field));
      }
    }
    if (parser.nextToken() != null) {
      throw new InvalidLineException("has more than one JSON value, expected one object per line");
    }
    if (!pair.given.contains("value")) {
      throw new InvalidLineException("has no value; write \"value\":null for a tombstone");
    }
    return new Input(
        pair.key,
        pair.value,
        headers,
        partition == null ? null : Integer.valueOf(partition.intValue()),
        // Records of message format 0 have timestamp -1, which a producer cannot send.
        timestamp == null || timestamp < 0 ? null : timestamp);
  }

  /** Moves to the value of the next field and returns its name; null at the end of the object. */
  private String nextField() throws IOException {
    String name = parser.nextFieldName();
    if (name != null) {
      parser.nextToken();
    }
    return name;
  }

  private void read(String field, Pair pair) throws IOException, InvalidLineException {
    String name = field.replace("Base64", "");
    if (!pair.given.add(name)) {
      throw new InvalidLineException(
          "has both %s and %sBase64, expected one".formatted(name, name));
    }
    byte[] bytes = name.equals(field) ? bytes(field) : base64(field);
    if (name.equals("key")) {
      pair.key = bytes;
    } else {
      pair.value = bytes;
    }
  }

  /** A string is stored without its quotes, and any other value as it is written. */
  private byte[] bytes(String field) throws IOException, InvalidLineException {
    JsonToken token = parser.currentToken();
    if (token == JsonToken.VALUE_NULL) {
      return null;
    }
    if (token.isScalarValue()) {
      return utf8(field, parser.getText());
    }
    int start = (int) parser.currentTokenLocation().getCharOffset();
    parser.skipChildren();
    return utf8(field, text.substring(start, (int) parser.currentLocation().getCharOffset()));
  }

  private static byte[] utf8(String field, String value) throws InvalidLineException {
    if (value.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE)) {
      throw new InvalidLineException(
          "has an unpaired surrogate in %s, which UTF-8 cannot encode".formatted(field));
    }
    return value.getBytes(UTF_8);
  }

  private byte[] base64(String field) throws IOException, InvalidLineException {
    if (parser.currentToken() == JsonToken.VALUE_NULL) {
      return null;
    }
    if (parser.currentToken() != JsonToken.VALUE_STRING) {
      throw invalid(field, "a Base64 string");
    }
    try {
      return Base64.getDecoder().decode(parser.getText());
    } catch (IllegalArgumentException notBase64) {
      throw invalid(field, "a Base64 string");
    }
  }

  private Long number(String field, long min, long max, String expected)
      throws IOException, InvalidLineException {
    if (parser.currentToken() == JsonToken.VALUE_NULL) {
      return null;
    }
    if (parser.currentToken() != JsonToken.VALUE_NUMBER_INT
        || parser.getNumberType() == JsonParser.NumberType.BIG_INTEGER
        || parser.getLongValue() < min
        || parser.getLongValue() > max) {
      throw invalid(field, expected);
    }
    return parser.getLongValue();
  }

  private List<Header> readHeaders() throws IOException, InvalidLineException {
    List<Header> headers = new ArrayList<>();
    if (parser.currentToken() == JsonToken.START_OBJECT) {
      for (String name = nextField(); name != null; name = nextField()) {
        headers.add(new RecordHeader(new String(utf8("headers", name), UTF_8), bytes("headers")));
      }
    } else if (parser.currentToken() == JsonToken.START_ARRAY) {
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        headers.add(readHeader());
      }
    } else if (parser.currentToken() != JsonToken.VALUE_NULL) {
      throw invalidHeaders();
    }
    return headers;
  }

  private Header readHeader() throws IOException, InvalidLineException {
    if (parser.currentToken() != JsonToken.START_OBJECT) {
      throw invalidHeaders();
    }
    Pair pair = new Pair();
    for (String field = nextField(); field != null; field = nextField()) {
      switch (field) {
        case "key", "value", "valueBase64" -> read(field, pair);
        default -> throw invalidHeaders();
      }
    }
    if (pair.key == null) {
      throw invalidHeaders();
    }
    return new RecordHeader(new String(pair.key, UTF_8), pair.value);
  }

  private static InvalidLineException invalidHeaders() {
    return invalid("headers", "[" + EXAMPLE + "] or {\"k\":\"v\"}");
  }

  private static InvalidLineException invalid(String field, String expected) {
    return new InvalidLineException(
        "has an invalid field %s, expected %s".formatted(field, expected));
  }
}
