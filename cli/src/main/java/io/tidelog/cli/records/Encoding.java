package io.tidelog.cli.records;

import com.fasterxml.jackson.databind.node.JsonNodeType;
import io.tidelog.schemas.Encoder;
import io.tidelog.schemas.Schemas;
import io.tidelog.schemas.format.SchemaException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Encodes keys and values with their schemas or number formats. A null, and a key or value with
 * neither, stay unchanged.
 */
record Encoding(Map<Side, Encoder> encoders) {
  boolean has(Side side) {
    return encoders.containsKey(side);
  }

  /** Whether a header holds a schema id, which would contradict the newly encoded bytes. */
  boolean replaces(String header) {
    return encoders.keySet().stream()
        .anyMatch(side -> header.equals(side.of(Schemas.KEY_HEADER, Schemas.VALUE_HEADER)));
  }

  /** The kinds of JSON that a field of the value may have; empty if that is not known. */
  Set<JsonNodeType> formsOf(String field) throws InvalidLineException {
    try {
      return has(Side.VALUE) ? encoders.get(Side.VALUE).formsOf(field) : Set.of();
    } catch (SchemaException mismatch) {
      throw mismatch(Side.VALUE, mismatch);
    }
  }

  Optional<TimeUnit> timestampUnitOf(String field) {
    return has(Side.VALUE) ? encoders.get(Side.VALUE).timestampUnitOf(field) : Optional.empty();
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
      throw mismatch(side, mismatch);
    }
  }

  /** Text that is JSON, or else a string without quotes. */
  byte[] ofText(Side side, byte[] bytes) throws InvalidLineException {
    if (bytes == null || !has(side)) {
      return bytes;
    } else if (bytes.length >= Schemas.PREFIX_BYTES && bytes[0] == 0) {
      throw InvalidLineException.ofWholeInput(
          "has a %s that is encoded already (send it without a schema, or read it with `tidelog consume --decode --json`)"
              .formatted(side.word()));
    }
    try {
      return encoders.get(side).encodeText(bytes);
    } catch (SchemaException mismatch) {
      throw mismatch(side, mismatch);
    }
  }

  private InvalidLineException mismatch(Side side, SchemaException cause) {
    return InvalidLineException.ofWholeInput(
        "has a %s that does not fit %s: %s"
            .formatted(side.word(), encoders.get(side).target(), cause.getMessage()));
  }
}
