package io.tidelog.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tidelog.schemas.format.SchemaException;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Turns JSON into the bytes of a key or a value. It accepts the JSON that decoding produces. */
public interface Encoder {
  byte[] encode(byte[] json) throws SchemaException;

  /** What the input must fit, for messages, such as "the schema". */
  String target();

  /** Encodes text that is JSON, or else a string without quotes, as keys are usually written. */
  default byte[] encodeText(byte[] bytes) throws SchemaException {
    try {
      return encode(bytes);
    } catch (SchemaException notAsJson) {
      String text = new String(bytes, UTF_8);
      boolean isUtf8 = Arrays.equals(text.getBytes(UTF_8), bytes);
      if (!isUtf8 || text.matches("(?s)\\s*[{\\[\"].*")) {
        throw notAsJson;
      }
      return encode(TextNode.valueOf(text).toString().getBytes(UTF_8));
    }
  }

  /** The encoder of the Protobuf message that a record had, unless the user has chosen one. */
  default Encoder of(String message) throws SchemaException {
    return this;
  }

  /** The kinds of JSON that a top-level field accepts; empty if that is not known. */
  default Set<JsonNodeType> formsOf(String field) throws SchemaException {
    return Set.of();
  }

  /** What a number counts in a top-level field that is a timestamp. */
  default Optional<TimeUnit> timestampUnitOf(String field) {
    return Optional.empty();
  }

  /** Whether a JSON array is one value. */
  default boolean takesArrays() {
    return false;
  }
}
