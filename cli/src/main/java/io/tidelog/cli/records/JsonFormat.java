package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import io.tidelog.cli.terminal.JsonLine;
import io.tidelog.schemas.TypedTime;
import java.io.IOException;
import java.nio.charset.Charset;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;

/**
 * Parses one record as {@code consume --format json}, the console's download or {@code kcat -J}
 * writes it, or the shorter form that people write.
 */
final class JsonFormat {
  static final String EXAMPLE = "{\"key\":\"k\",\"value\":\"v\"}";
  private static final JsonFactory JSON =
      JsonFactory.builder().enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION).build();
  private static final Pattern KCAT =
      Pattern.compile("\\{\"topic\":\"[^\"]*\",\"partition\":\\d+,\"offset\":\\d+,\"tstype\":");

  /** As seconds these are the years 2001 to 2286; as milliseconds, a few weeks of 1970. */
  private static final long MIN_SECONDS = 1_000_000_000L;

  private static final long MAX_SECONDS = 9_999_999_999L;

  private final String text;
  private final Charset charset;
  private final JsonParser parser;
  private final Rules rules;

  /** The console wraps each key and value in an object, which elsewhere would be the data. */
  private final boolean isDownload;

  /**
   * What the options say.
   *
   * @param isRaw whether to accept a timestamp that looks like seconds
   * @param leftOut receives the kind of each entry that is not sent
   */
  record Rules(
      Encoding encoding, boolean isRaw, Consumer<String> leftOut, Consumer<String> warnings) {}

  /** The key or the value of a record or of a header. */
  private static final class Field {
    byte[] bytes;

    /** Whether the object has it, be it as null. */
    boolean isGiven;

    /** What a schema encodes, if that is not {@link #bytes}. */
    String json;

    /** Whether the JSON is what {@code consume --decode} added to the bytes. */
    boolean isDecoded;

    /** The name of its Protobuf message. */
    String message;
  }

  private static final class Pair {
    final Field key = new Field();
    final Field value = new Field();

    Field named(String field) {
      return field.startsWith("key") ? key : value;
    }
  }

  private JsonFormat(String text, Charset charset, JsonParser parser, Rules rules)
      throws IOException {
    this.text = text;
    this.charset = charset;
    this.parser = parser;
    this.rules = rules;
    this.isDownload = text.contains("\"timestampType\"") && hasField(text, "timestampType");
  }

  static boolean isOfKcat(String text) {
    return KCAT.matcher(text).lookingAt();
  }

  /**
   * The record that an object describes; null for one that consumers do not receive.
   *
   * @param charset turns strings into the bytes that they stand for
   */
  static Input parse(String text, Charset charset, Rules rules)
      throws IOException, InvalidLineException {
    try (JsonParser parser = JSON.createParser(text)) {
      return new JsonFormat(text, charset, parser, rules).readRecord();
    }
  }

  /** A record whose value is this JSON value. */
  static Input parseValue(String text, Rules rules) throws IOException, InvalidLineException {
    try (JsonParser parser = JSON.createParser(text)) {
      boolean isNull = parser.nextToken() == JsonToken.VALUE_NULL;
      parser.skipChildren();
      parser.nextToken();
      byte[] value = isNull ? null : onOneLine(text).getBytes(UTF_8);
      return new Input(null, rules.encoding().ofJson(Side.VALUE, value), List.of(), null, null);
    }
  }

  /**
   * A field of a JSON value: a string without its quotes, null, or another value as it is written.
   *
   * @param path such as {@code customer.id} or {@code items[0].sku}
   */
  static String field(String text, String path) throws IOException, InvalidLineException {
    try (JsonParser parser = JSON.createParser(text)) {
      parser.nextToken();
      if (!find(parser, "", path)) {
        throw new InvalidLineException("has no field " + path);
      } else if (parser.currentToken() == JsonToken.VALUE_NULL) {
        return null;
      }
      return parser.currentToken().isScalarValue()
          ? requireUnicode(path, parser.getText())
          : source(text, parser);
    }
  }

  /** Moves to the value with this path. Comparing whole paths also finds a name that has dots. */
  private static boolean find(JsonParser parser, String at, String path) throws IOException {
    JsonToken token = parser.currentToken();
    for (int index = 0; token.isStructStart() && !parser.nextValue().isStructEnd(); index++) {
      String inner =
          token == JsonToken.START_ARRAY
              ? at + "[" + index + "]"
              : at.isEmpty() ? parser.currentName() : at + "." + parser.currentName();
      if (inner.equals(path) || (path.startsWith(inner) && find(parser, inner, path))) {
        return true;
      }
      parser.skipChildren();
    }
    return false;
  }

  private static boolean hasField(String text, String name) throws IOException {
    try (JsonParser parser = JSON.createParser(text)) {
      parser.nextToken();
      for (String field = parser.nextFieldName(); field != null; field = parser.nextFieldName()) {
        if (field.equals(name)) {
          return true;
        }
        parser.nextToken();
        parser.skipChildren();
      }
      return false;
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
    Long headerCount = null;
    boolean wasStored = false;
    String skipped = null;
    for (String field = nextField(); field != null; field = nextField()) {
      switch (field) {
        case "key", "keyBase64", "value", "valueBase64" -> read(field, pair);
        case "payload" -> read("value", pair);
        case "keyDecoded", "valueDecoded" -> {
          pair.named(field).json = currentJson();
          pair.named(field).isDecoded = true;
        }
        case "keyMessage", "valueMessage" -> pair.named(field).message = parser.getValueAsString();
        case "headers" -> headers = readHeaders();
        case "headerCount" -> headerCount = number(field, 0, Integer.MAX_VALUE, "a number");
        case "partition" -> partition = number(field, 0, Integer.MAX_VALUE, "a partition number");
        case "timestamp", "ts" -> timestamp = timestamp(field);
        case "offset" -> wasStored = true;
        case "kind", "transaction" -> skipped = skipped == null ? skippedKind(field) : skipped;
        case "topic",
            "deliveryCount",
            "keySchemaId",
            "valueSchemaId",
            "keyError",
            "valueError" -> {}
        case "tstype", "broker", "key_schema_id", "value_schema_id" -> {}
        default -> requireDownload(field);
      }
      parser.skipChildren();
    }
    if (skipped != null) {
      rules.leftOut().accept(skipped);
      return null;
    } else if (!pair.value.isGiven && pair.value.json == null) {
      throw new InvalidLineException("has no value; write \"value\":null for a tombstone");
    } else if (headerCount != null && headerCount != headers.size()) {
      throw incomplete("has only %d of its %d headers".formatted(headers.size(), headerCount));
    } else if (!wasStored && timestamp != null) {
      requireMilliseconds(timestamp);
    }
    return new Input(
        encoded(Side.KEY, pair),
        encoded(Side.VALUE, pair),
        headers.isEmpty()
            ? headers
            : headers.stream().filter(header -> !rules.encoding().replaces(header.key())).toList(),
        partition == null ? null : Integer.valueOf(partition.intValue()),
        // Records of message format 0 have timestamp -1, which a producer cannot send.
        timestamp == null || timestamp < 0 ? null : timestamp);
  }

  private void requireDownload(String field) throws InvalidLineException {
    if (!isDownload) {
      throw new InvalidLineException(
          ("has the unknown field \"%s\", expected key, keyBase64, value, valueBase64, headers, partition or timestamp"
                  + " (--format json-value sends the whole object as the value)")
              .formatted(field));
    }
  }

  /** The console also lists what is no record for a consumer. */
  private String skippedKind(String field) throws IOException, InvalidLineException {
    String kind = parser.getText();
    if (!isDownload
        && (kind.equals("corrupt") || kind.equals("unsupported"))
        && hasField(text, "lastOffset")) {
      throw InvalidLineException.ofWholeInput(
          "stands for records that the console could not read; remove it to send the others");
    } else if (isDownload && field.equals("kind")) {
      return kind.equals("control") ? "transaction markers" : null;
    }
    if (field.equals("transaction")) {
      requireDownload(field);
    }
    return isDownload && kind.equals("aborted") ? "aborted records" : null;
  }

  private byte[] encoded(Side side, Pair pair) throws InvalidLineException {
    Field field = side.of(pair.key, pair.value);
    boolean isUnusedColumn =
        field.isDecoded
            && field.isGiven
            && field.json.equals("null")
            && (field.bytes == null || !rules.encoding().has(side));
    if (isUnusedColumn) {
      return field.bytes;
    } else if (field.json != null && rules.encoding().has(side)) {
      return rules.encoding().ofJson(side, field.json.getBytes(UTF_8), field.message);
    } else if (field.json != null && !field.isGiven) {
      throw new InvalidLineException(
          "has only %sDecoded, which needs %s".formatted(side.word(), side.option("encode")));
    } else if (field.isDecoded && !rules.isRaw()) {
      rules
          .warnings()
          .accept(
              "warning: the stored bytes are sent, so changes to "
                  + side.word()
                  + "Decoded have no effect; add "
                  + side.option("encode")
                  + " to send them.");
    }
    return rules.encoding().ofText(side, field.bytes);
  }

  private Long timestamp(String field) throws IOException, InvalidLineException {
    String expected = "milliseconds since the epoch, or a time such as \"2024-05-31T12:00:00Z\"";
    if (parser.currentToken() != JsonToken.VALUE_STRING) {
      return number(field, -1, Long.MAX_VALUE, expected);
    }
    try {
      long timestamp = TypedTime.parse(parser.getText(), ZoneId.systemDefault()).toEpochMilli();
      if (timestamp >= 0) {
        return timestamp;
      }
      throw invalid(field, "a time after 1970");
    } catch (DateTimeException | ArithmeticException notATime) {
      throw invalid(field, expected);
    }
  }

  private void requireMilliseconds(long timestamp) throws InvalidLineException {
    if (!rules.isRaw() && timestamp >= MIN_SECONDS && timestamp <= MAX_SECONDS) {
      throw InvalidLineException.ofWholeInput(
          "has the timestamp %d, which is %s; expected milliseconds, such as %d000 (--raw sends it as it is)"
              .formatted(timestamp, Instant.ofEpochMilli(timestamp), timestamp));
    }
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
    boolean isBase64 = field.endsWith("Base64");
    Field target = pair.named(field);
    target.isGiven = true;
    // A table gives every row all columns, with null in the unused ones.
    if (parser.currentToken() == JsonToken.VALUE_NULL) {
      return;
    } else if (target.bytes != null) {
      throw new InvalidLineException(
          "has both %1$s and %1$sBase64, expected one".formatted(field.replace("Base64", "")));
    }
    target.bytes = isBase64 ? base64(field) : bytes(field);
    if (rules.encoding().has(Side.KEY) || rules.encoding().has(Side.VALUE)) {
      // "12" is a string for the schema, while a string that holds an object is that object.
      // One that starts with a zero is encoded data.
      boolean isString = !isBase64 && parser.currentToken() == JsonToken.VALUE_STRING;
      if (isString
          && target.json == null
          && !parser.getText().matches("(?s)(\\x00|\\s*[{\\[]).*")) {
        target.json = JsonLine.of(parser.getText());
      }
    }
  }

  /** A string is stored without its quotes, and any other value as it is written. */
  private byte[] bytes(String field) throws IOException, InvalidLineException {
    JsonToken token = parser.currentToken();
    if (token == JsonToken.VALUE_NULL) {
      return null;
    } else if (isDownload && token == JsonToken.START_OBJECT) {
      return downloaded(field);
    }
    return toBytes(field, token.isScalarValue() ? parser.getText() : source(text, parser));
  }

  private byte[] downloaded(String field) throws IOException, InvalidLineException {
    byte[] bytes = null;
    for (String part = nextField(); part != null; part = nextField()) {
      if (part.equals("text")) {
        bytes = toBytes(field, parser.getText());
      } else if (part.equals("base64")) {
        bytes = base64(field);
      } else if (part.equals("truncated") && parser.currentToken() == JsonToken.VALUE_TRUE) {
        throw incomplete("has only the start of its " + field);
      }
      parser.skipChildren();
    }
    if (bytes == null) {
      throw invalid(field, "text or base64 in it");
    }
    return bytes;
  }

  private static InvalidLineException incomplete(String problem) {
    return InvalidLineException.ofWholeInput(
        problem + " (`tidelog consume --json` writes whole records)");
  }

  private String currentJson() throws IOException {
    if (parser.currentToken() == JsonToken.VALUE_STRING) {
      return JsonLine.of(parser.getText());
    }
    return parser.currentToken().isScalarValue() ? parser.getText() : source(text, parser);
  }

  /** Passes over the object or array that the parser is at, and returns it as written. */
  static String source(String text, JsonParser parser) throws IOException {
    int start = (int) parser.currentTokenLocation().getCharOffset();
    parser.skipChildren();
    return onOneLine(text.substring(start, (int) parser.currentLocation().getCharOffset()));
  }

  /** Undoes pretty-printing. Numbers and escapes stay as written, and so does a single line. */
  private static String onOneLine(String json) {
    if (json.indexOf('\n') < 0 && json.indexOf('\r') < 0) {
      return json;
    }
    StringBuilder compact = new StringBuilder(json.length());
    boolean isInString = false;
    boolean isEscaped = false;
    for (int i = 0; i < json.length(); i++) {
      char c = json.charAt(i);
      if (isInString || c > ' ') {
        compact.append(c);
      }
      isInString ^= c == '"' && !isEscaped;
      isEscaped = c == '\\' && !isEscaped;
    }
    return compact.toString();
  }

  private byte[] toBytes(String field, String value) throws InvalidLineException {
    byte[] bytes = value.getBytes(charset);
    // Decoding again is several times faster than a look at each character.
    if (!new String(bytes, charset).equals(value)) {
      requireUnicode(field, value);
    }
    return bytes;
  }

  private static String requireUnicode(String field, String value) throws InvalidLineException {
    for (int i = 0; i < value.length(); i++) {
      if (Character.isSurrogate(value.charAt(i))
          && Character.isBmpCodePoint(value.codePointAt(i++))) {
        throw new InvalidLineException(
            "has an unpaired surrogate in %s, which UTF-8 cannot encode".formatted(field));
      }
    }
    return value;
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
        headers.add(
            new RecordHeader(new String(toBytes("headers", name), UTF_8), bytes("headers")));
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
    if (parser.currentToken() == JsonToken.VALUE_STRING) {
      // kcat lists names and values in turn.
      String name = new String(bytes("headers"), UTF_8);
      if (!parser.nextToken().isScalarValue()) {
        throw invalidHeaders();
      }
      return new RecordHeader(name, bytes("headers"));
    } else if (parser.currentToken() != JsonToken.START_OBJECT) {
      throw invalidHeaders();
    }
    Pair pair = new Pair();
    for (String field = nextField(); field != null; field = nextField()) {
      switch (field) {
        case "key", "value", "valueBase64" -> read(field, pair);
        default -> throw invalidHeaders();
      }
    }
    if (pair.key.bytes == null) {
      throw invalidHeaders();
    }
    return new RecordHeader(new String(pair.key.bytes, UTF_8), pair.value.bytes);
  }

  private static InvalidLineException invalidHeaders() {
    return invalid("headers", "[" + EXAMPLE + "] or {\"k\":\"v\"}");
  }

  private static InvalidLineException invalid(String field, String expected) {
    return new InvalidLineException(
        "has an invalid field %s, expected %s".formatted(field, expected));
  }
}
