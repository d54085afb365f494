package io.tidelog.schemas.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A part of a JSON text that is being encoded or validated. It knows its path, for errors. */
public final class JsonValue {
  static final int MAX_DIGITS = 1000;

  static final JsonMapper MAPPER =
      JsonMapper.builder(
              JsonFactory.builder()
                  .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
                  .streamReadConstraints(
                      StreamReadConstraints.builder()
                          .maxNestingDepth(Decoding.MAX_DEPTH)
                          .maxTokenCount(3L * Decoding.MAX_VALUES)
                          .build())
                  .build())
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  private static final int MAX_SHOWN_CHARS = 60;

  final JsonNode node;

  /** The whole text; null for a part. */
  final byte[] text;

  private final JsonValue parent;

  /** A field's name, or an index. */
  private final Object step;

  private JsonValue(JsonNode node, byte[] text, JsonValue parent, Object step) {
    this.node = node;
    this.text = text;
    this.parent = parent;
    this.step = step;
  }

  /** Keeps all digits of a number, and the sign of a zero, which a BigDecimal lacks. */
  private static final class ExactNumbers extends JsonParserDelegate {
    ExactNumbers(JsonParser parser) {
      super(parser);
    }

    @Override
    public NumberTypeFP getNumberTypeFP() throws IOException {
      return getText().startsWith("-0") && new BigDecimal(getText()).signum() == 0
          ? NumberTypeFP.DOUBLE64
          : NumberTypeFP.BIG_DECIMAL;
    }
  }

  /** Rejects what encoding would change: a repeated field, and half of a surrogate pair. */
  public static JsonValue parseForEncoding(byte[] text) throws SchemaException {
    JsonValue value = parse(text, true);
    value.requireUnicode();
    return value;
  }

  private void requireUnicode() throws SchemaException {
    if ((step instanceof String name && hasUnpairedSurrogate(name))
        || (node.isTextual() && hasUnpairedSurrogate(node.textValue()))) {
      throw problem("has an unpaired surrogate, which UTF-8 cannot encode");
    }
    for (var field : node.properties()) {
      field(field.getKey(), field.getValue()).requireUnicode();
    }
    for (int i = 0; node.isArray() && i < node.size(); i++) {
      element(i).requireUnicode();
    }
  }

  private static boolean hasUnpairedSurrogate(String text) {
    return text.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE);
  }

  static JsonValue parse(byte[] text) throws SchemaException {
    return parse(text, false);
  }

  private static JsonValue parse(byte[] text, boolean rejectsRepeats) throws SchemaException {
    if (text.length > Decoding.MAX_BYTES) {
      throw new SchemaException("the JSON has more than " + Decoding.MAX_BYTES + " bytes");
    }
    try (JsonParser parser = new ExactNumbers(MAPPER.createParser(text))) {
      parser.configure(JsonParser.Feature.STRICT_DUPLICATE_DETECTION, rejectsRepeats);
      JsonNode node = MAPPER.readTree(parser);
      if (node == null) {
        throw new SchemaException("it is empty, expected JSON");
      }
      return new JsonValue(node, text, null, null);
    } catch (JsonProcessingException e) {
      throw notJson(e);
    } catch (IOException | NumberFormatException e) {
      throw new SchemaException("it is not JSON: " + e.getMessage());
    }
  }

  /** Drops the end of Jackson's message if that names its classes or settings. */
  static SchemaException notJson(JsonProcessingException e) {
    String reason =
        e.getOriginalMessage().replaceFirst("(?s)( \\(|: )[^(:]*(\\[Source|`\\w|Feature ').*", "");
    JsonLocation at = e.getLocation();
    return new SchemaException(
        "it is not JSON: "
            + reason
            + (at == null || at.getLineNr() <= 1 ? "" : " in line " + at.getLineNr()));
  }

  /** A copy with the fields of each object in the order of their names. */
  public static JsonNode sorted(JsonNode node) {
    if (node.isArray()) {
      return MAPPER.createArrayNode().addAll(node.valueStream().map(JsonValue::sorted).toList());
    }
    Map<String, JsonNode> fields = new TreeMap<>();
    node.properties().forEach(field -> fields.put(field.getKey(), sorted(field.getValue())));
    return node.isObject() ? MAPPER.createObjectNode().setAll(fields) : node;
  }

  JsonValue field(String name) {
    return field(name, node.path(name));
  }

  JsonValue field(String name, JsonNode value) {
    return new JsonValue(value, null, this, name);
  }

  JsonValue element(int index) {
    return new JsonValue(node.get(index), null, this, index);
  }

  List<String> names(String expected) throws SchemaException {
    require(node.isObject(), expected);
    return node.propertyStream().map(field -> field.getKey()).toList();
  }

  int length() throws SchemaException {
    require(node.isArray(), "an array");
    return node.size();
  }

  String string() throws SchemaException {
    require(node.isTextual(), "a string");
    return node.textValue();
  }

  boolean bool() throws SchemaException {
    require(node.isBoolean(), "true or false");
    return node.booleanValue();
  }

  byte[] base64() throws SchemaException {
    require(node.isTextual(), "bytes in Base64");
    try {
      return Base64.getDecoder().decode(node.textValue().replace('-', '+').replace('_', '/'));
    } catch (IllegalArgumentException e) {
      throw expected("bytes in Base64");
    }
  }

  /** Also takes a number in a string, which is how JavaScript keeps all its digits. */
  BigDecimal number(String expected) throws SchemaException {
    require(
        node.isNumber() || (node.isTextual() && node.textValue().length() <= MAX_DIGITS), expected);
    try {
      BigDecimal number = node.isNumber() ? node.decimalValue() : new BigDecimal(node.textValue());
      require(Math.abs((long) number.scale()) <= MAX_DIGITS, expected);
      return number;
    } catch (NumberFormatException e) {
      throw expected(expected);
    }
  }

  long integer(int bits, boolean isSigned, String expected) throws SchemaException {
    try {
      BigInteger value = number(expected).toBigIntegerExact();
      require(
          isSigned ? value.bitLength() < bits : value.signum() >= 0 && value.bitLength() <= bits,
          expected);
      return value.longValue();
    } catch (ArithmeticException e) {
      throw expected(expected);
    }
  }

  double floating(boolean isSingle) throws SchemaException {
    if (node.isTextual() && List.of("NaN", "Infinity", "-Infinity").contains(node.textValue())) {
      return Double.parseDouble(node.textValue());
    } else if (node.isDouble()) {
      return node.doubleValue();
    }
    String expected = isSingle ? "a float" : "a double";
    BigDecimal number = number(expected);
    double value = isSingle ? number.floatValue() : number.doubleValue();
    require(Double.isFinite(value), expected);
    return value;
  }

  void require(boolean holds, String expected) throws SchemaException {
    if (!holds) {
      throw expected(expected);
    }
  }

  SchemaException expected(String expected) {
    String found =
        switch (node.getNodeType()) {
          case MISSING -> "missing";
          case OBJECT -> "an object";
          case ARRAY -> "an array";
          case STRING -> '"' + SchemaException.shorten(node.textValue(), MAX_SHOWN_CHARS) + '"';
          default -> SchemaException.shorten(node.asText(), MAX_SHOWN_CHARS);
        };
    return problem("is " + found + ", expected " + expected);
  }

  SchemaException problem(String predicate) {
    StringBuilder path = new StringBuilder();
    for (JsonValue at = this; at.parent != null; at = at.parent) {
      String name = SchemaException.shorten(at.step.toString(), MAX_SHOWN_CHARS);
      path.insert(
          0,
          at.step instanceof Integer
              ? "[" + name + "]"
              : (at.parent.parent == null ? name : "." + name));
    }
    return new SchemaException((parent == null ? "the JSON" : path) + " " + predicate);
  }
}
