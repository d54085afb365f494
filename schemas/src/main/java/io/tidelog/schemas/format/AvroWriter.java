package io.tidelog.schemas.format;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.NullNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.internal.Accessor;

/** Writes one JSON value in Avro's binary encoding. */
final class AvroWriter {
  /** Trying the branches of nested unions could otherwise take exponential time. */
  private static final int MAX_STEPS = 4 * Decoding.MAX_VALUES;

  private int steps;
  private int depth;

  /** A default is in Avro's own JSON encoding, where each character of a string is a byte. */
  private boolean isInDefault;

  void write(Schema schema, JsonValue value, ByteArrayOutputStream out)
      throws SchemaException, IOException {
    write(schema, value, EncoderFactory.get().directBinaryEncoder(out, null));
  }

  private void write(Schema schema, JsonValue value, BinaryEncoder out)
      throws SchemaException, IOException {
    if (++steps > MAX_STEPS || depth > 2 * Decoding.MAX_DEPTH) {
      steps = MAX_STEPS + 1;
      throw new SchemaException("the JSON has too many values, or is nested too deeply");
    }
    depth++;
    try {
      writeValue(schema, value, out);
    } finally {
      depth--;
    }
  }

  private void writeValue(Schema schema, JsonValue value, BinaryEncoder out)
      throws SchemaException, IOException {
    switch (schema.getType()) {
      case NULL -> value.require(value.node.isNull(), "null");
      case BOOLEAN -> out.writeBoolean(value.bool());
      case INT, LONG -> {
        if (AvroForms.isTime(schema) && value.node.isTextual()) {
          out.writeLong(AvroForms.parseTime(schema, value));
        } else if (schema.getType() == Schema.Type.INT) {
          out.writeLong(value.integer(32, true, "an int"));
        } else {
          out.writeLong(value.integer(64, true, "a long"));
        }
      }
      case FLOAT -> out.writeFloat((float) value.floating(true));
      case DOUBLE -> out.writeDouble(value.floating(false));
      case STRING -> out.writeString(value.string());
      case BYTES -> out.writeBytes(bytes(schema, value));
      case FIXED -> out.writeFixed(fixed(schema, value));
      case ENUM -> {
        if (!value.node.isTextual() || !schema.hasEnumSymbol(value.string())) {
          throw value.expected("one of " + String.join(", ", schema.getEnumSymbols()));
        }
        out.writeEnum(schema.getEnumOrdinal(value.string()));
      }
      case ARRAY -> {
        out.setItemCount(value.length());
        for (int i = 0; i < value.length(); i++) {
          write(schema.getElementType(), value.element(i), out);
        }
        out.writeArrayEnd();
      }
      case MAP -> {
        List<String> keys = value.names("an object");
        out.setItemCount(keys.size());
        for (String key : keys) {
          out.writeString(key);
          write(schema.getValueType(), value.field(key), out);
        }
        out.writeMapEnd();
      }
      case RECORD -> writeRecord(schema, value, out);
      case UNION -> writeUnion(schema, value, out);
    }
  }

  private void writeRecord(Schema schema, JsonValue value, BinaryEncoder out)
      throws SchemaException, IOException {
    for (String name : value.names("an object")) {
      if (schema.getField(name) == null) {
        List<String> known = schema.getFields().stream().map(Schema.Field::name).toList();
        throw value
            .field(name)
            .problem(
                "is not a field of %s, which has %s"
                    .formatted(schema.getName(), String.join(", ", known)));
      }
    }
    for (Schema.Field field : schema.getFields()) {
      if (value.node.has(field.name())) {
        write(field.schema(), value.field(field.name()), out);
      } else if (field.hasDefaultValue() || field.schema().isNullable()) {
        JsonNode usual = field.hasDefaultValue() ? Accessor.defaultValue(field) : NullNode.instance;
        boolean wasInDefault = isInDefault;
        isInDefault = true;
        try {
          write(field.schema(), value.field(field.name(), usual), out);
        } finally {
          isInDefault = wasInDefault;
        }
      } else {
        throw value.field(field.name()).problem("is missing, and has no default");
      }
    }
  }

  private record Candidate(int index, JsonValue value) {}

  /** Takes the first branch that fits, of those that the value looks like or names. */
  private void writeUnion(Schema union, JsonValue value, BinaryEncoder out)
      throws SchemaException, IOException {
    List<Schema> branches = union.getTypes();
    List<Candidate> candidates = new ArrayList<>();
    List<Candidate> named = new ArrayList<>();
    List<Candidate> unlike = new ArrayList<>();
    for (int i = 0; i < branches.size(); i++) {
      Schema branch = branches.get(i);
      if (AvroForms.form(branch) == value.node.getNodeType()) {
        candidates.add(new Candidate(i, value));
      } else if (value.node.isValueNode() && branch.getType() != Schema.Type.NULL) {
        unlike.add(new Candidate(i, value));
      }
      String name = value.node.has(branch.getName()) ? branch.getName() : branch.getFullName();
      if (value.node.size() == 1 && value.node.has(name)) {
        named.add(new Candidate(i, value.field(name)));
      }
    }
    if (!isInDefault) {
      Comparator<Candidate> exactFirst =
          Comparator.comparingInt(candidate -> rounding(branches.get(candidate.index), value));
      candidates.sort(exactFirst);
      unlike.sort(exactFirst);
    }
    candidates.addAll(AvroForms.isAmbiguous(union) ? 0 : candidates.size(), named);
    int likely = candidates.size();
    candidates.addAll(unlike);
    SchemaException first = null;
    for (Candidate candidate : candidates) {
      ByteArrayOutputStream trial = new ByteArrayOutputStream();
      try {
        write(branches.get(candidate.index), candidate.value, trial);
        out.writeIndex(candidate.index);
        out.writeFixed(trial.toByteArray());
        return;
      } catch (SchemaException e) {
        if (steps > MAX_STEPS) {
          throw e;
        }
        first = first == null ? e : first;
      }
    }
    throw likely > 0
        ? first
        : value.expected(String.join(" or ", branches.stream().map(Schema::getName).toList()));
  }

  /** 0 if a branch does not round the value, 1 if it rounds it to a double, and 2 to a float. */
  private static int rounding(Schema branch, JsonValue value) {
    boolean isSingle = branch.getType() == Schema.Type.FLOAT;
    if (!isSingle && branch.getType() != Schema.Type.DOUBLE) {
      return 0;
    }
    try {
      BigDecimal exact = value.number("a number");
      return exact.compareTo(new BigDecimal(value.floating(isSingle))) == 0 ? 0 : isSingle ? 2 : 1;
    } catch (SchemaException notAFiniteNumber) {
      return 0;
    }
  }

  private byte[] bytes(Schema schema, JsonValue value) throws SchemaException {
    if (isInDefault) {
      return value.string().getBytes(StandardCharsets.ISO_8859_1);
    }
    LogicalTypes.Decimal decimal = AvroForms.decimal(schema);
    if (decimal == null) {
      return value.base64();
    }
    String expected =
        "a decimal of at most %d digits, %d of them after the point"
            .formatted(decimal.getPrecision(), decimal.getScale());
    try {
      BigDecimal scaled = value.number(expected).setScale(decimal.getScale());
      value.require(scaled.precision() <= decimal.getPrecision(), expected);
      return scaled.unscaledValue().toByteArray();
    } catch (ArithmeticException e) {
      throw value.expected(expected);
    }
  }

  private byte[] fixed(Schema schema, JsonValue value) throws SchemaException {
    int size = schema.getFixedSize();
    if (AvroForms.isUuid(schema) && !isInDefault) {
      try {
        UUID uuid = UUID.fromString(value.string());
        // The JDK pads short groups of digits and truncates long ones.
        value.require(uuid.toString().equalsIgnoreCase(value.string()), "a UUID");
        return ByteBuffer.allocate(size)
            .putLong(uuid.getMostSignificantBits())
            .putLong(uuid.getLeastSignificantBits())
            .array();
      } catch (IllegalArgumentException e) {
        throw value.expected("a UUID");
      }
    }
    byte[] bytes = bytes(schema, value);
    if (AvroForms.decimal(schema) != null
        && !isInDefault
        && bytes.length < size
        && size <= JsonValue.MAX_DIGITS) {
      byte[] extended = new byte[size];
      Arrays.fill(extended, (byte) (bytes[0] >> 7));
      System.arraycopy(bytes, 0, extended, size - bytes.length, bytes.length);
      return extended;
    }
    value.require(bytes.length == size, size + " bytes");
    return bytes;
  }
}
