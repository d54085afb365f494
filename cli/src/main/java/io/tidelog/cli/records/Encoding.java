package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.cli.terminal.JsonLine;
import io.tidelog.cli.terminal.Payload;
import io.tidelog.schemas.Encoder;
import io.tidelog.schemas.Schemas;
import io.tidelog.schemas.format.SchemaException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;

/**
 * Encodes keys and values with their schemas. A null, and a key or value without a schema, stay
 * unchanged.
 */
record Encoding(Map<Side, Encoder> encoders) {
  static final Encoding NONE = new Encoding(Map.of());

  boolean has(Side side) {
    return encoders.containsKey(side);
  }

  /** Whether a header holds a schema id, which would contradict the newly encoded bytes. */
  boolean replaces(String header) {
    return encoders.keySet().stream()
        .anyMatch(side -> header.equals(side.of(Schemas.KEY_HEADER, Schemas.VALUE_HEADER)));
  }

  boolean takesArrays() {
    return has(Side.VALUE) && encoders.get(Side.VALUE).takesArrays();
  }

  byte[] ofJson(Side side, byte[] json) throws InvalidLineException {
    return ofJson(side, json, null);
  }

  /**
   * @param message the Protobuf message that the JSON was decoded from, or null
   */
  byte[] ofJson(Side side, byte[] json, String message) throws InvalidLineException {
    if (json == null || !has(side)) {
      return json;
    }
    try {
      return encoders.get(side).of(message).encode(json);
    } catch (SchemaException mismatch) {
      throw InvalidLineException.ofWholeInput(
          "has a %s that does not fit the schema: %s"
              .formatted(side.word(), mismatch.getMessage()));
    }
  }

  /** Text that is JSON, or else a string without quotes, as keys are usually written. */
  byte[] ofText(Side side, byte[] bytes) throws InvalidLineException {
    if (has(side) && bytes != null && bytes.length >= Schemas.PREFIX_BYTES && bytes[0] == 0) {
      throw InvalidLineException.ofWholeInput(
          "has a %s that is encoded already (send it without a schema, or read it with `tidelog consume --decode --json`)"
              .formatted(side.word()));
    }
    try {
      return ofJson(side, bytes);
    } catch (InvalidLineException notAsJson) {
      Optional<String> word =
          Payload.text(ByteBuffer.wrap(bytes)).filter(text -> !text.matches("(?s)\\s*[{\\[\"].*"));
      if (word.isEmpty()) {
        throw notAsJson;
      }
      return ofJson(side, JsonLine.of(word.get()).getBytes(UTF_8));
    }
  }
}
