package io.tidelog.schemas;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;

/**
 * Selects values in a JSON text, in one pass and without a tree. The walk carries a set of states:
 * bit n says that the first n steps lead to the current value.
 */
final class FieldPath {
  static final JsonFactory JSON =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .streamReadConstraints(StreamReadConstraints.builder().maxNestingDepth(200).build())
          .build();

  private static final Set<String> AVRO_BRANCHES =
      Set.of("int", "long", "float", "double", "string", "bytes", "boolean");

  /** With neither a name nor an index (-1), it selects every field and element. */
  record Step(String name, int index, boolean isAnyDepth) {
    boolean selects(String field, int element) {
      return name == null ? index < 0 || index == element : name.equals(field);
    }
  }

  private enum Found {
    NOTHING,
    OTHERS,
    MATCH
  }

  private final List<Step> steps;

  FieldPath(List<Step> steps) {
    this.steps = steps;
  }

  /** Whether the comparison holds for any selected value. What is not JSON has no fields. */
  boolean matches(ByteBuffer bytes, Comparison test) {
    if (bytes == null) {
      return test.holdsForNull();
    }
    // Without steps, only a JSON string needs parsing, to lose its quotes.
    boolean isString = bytes.hasRemaining() && bytes.get(bytes.position()) == '"';
    if (steps.isEmpty() && !isString) {
      return test.holdsForBytes(bytes);
    }
    byte[] json = new byte[bytes.remaining()];
    bytes.get(bytes.position(), json);
    try (JsonParser parser = JSON.createParser(json)) {
      Found found = parser.nextToken() == null ? Found.NOTHING : walk(parser, 1, test);
      if (steps.isEmpty() && parser.nextToken() != null) {
        return test.holdsForBytes(bytes);
      }
      return found == Found.MATCH || (found == Found.NOTHING && test.holdsForNull());
    } catch (IOException notJson) {
      return steps.isEmpty() ? test.holdsForBytes(bytes) : test.holdsForNull();
    }
  }

  private Found walk(JsonParser parser, int states, Comparison test) throws IOException {
    int selected = states & (1 << steps.size());
    JsonToken token = parser.currentToken();
    if (!token.isStructStart()) {
      if (selected == 0) {
        return Found.NOTHING;
      }
      boolean holds =
          token == JsonToken.VALUE_NULL
              ? test.holdsForNull()
              : test.holdsFor(parser.getText(), token.isNumeric());
      return holds ? Found.MATCH : Found.OTHERS;
    }
    Found found = selected == 0 ? Found.NOTHING : Found.OTHERS;
    boolean isArray = token == JsonToken.START_ARRAY;
    for (int element = 0; !parser.nextValue().isStructEnd(); element++) {
      String field = isArray ? null : parser.currentName();
      // Avro names the branch of a union whose branches look alike.
      int inner = test.looksInside() || (!isArray && AVRO_BRANCHES.contains(field)) ? selected : 0;
      for (int i = 0; i < steps.size(); i++) {
        if ((states & (1 << i)) != 0) {
          Step step = steps.get(i);
          inner |= step.isAnyDepth ? 1 << i : 0;
          inner |= step.selects(field, isArray ? element : -1) ? 2 << i : 0;
        }
      }
      if (inner == 0) {
        parser.skipChildren();
        continue;
      }
      Found below = walk(parser, inner, test);
      if (below == Found.MATCH) {
        return below;
      }
      found = below == Found.OTHERS ? below : found;
    }
    return found;
  }
}
