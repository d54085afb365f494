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
import java.util.regex.Pattern;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.internal.Accessor;

/** Writes one JSON value in Avro's binary encoding. */
final class AvroWriter {
  /** Trying the branches of nested unions could otherwise take exponential time. */
  private static final int MAX_STEPS = 4 * Decoding.MAX_VALUES;

  private static final Pattern UUID_TEXT =
      Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

  private int steps;
  private int depth;

  /** A default is in Avro's own JSON encoding, where each character of a string is a byte. */
  private boolean isInDefault;

  /** Whether the value names a branch of a union as only Avro's own JSON encoding must. */
  private boolean looksLikeAvros;

  /** A string that stands for other bytes in Avro's own JSON encoding, or null. */
  private JsonValue bytesAsText;

  void write(Schema schema, JsonValue value, ByteArrayOutputStream out)
      throws SchemaException, IOException {
    writeTo(schema, value, out);
    if (looksLikeAvros && bytesAsText != null) {
      throw bytesAsText.problem(
          "may be in Avro's own JSON encoding, which is not supported for bytes and decimals."
              + " Write a decimal as a number, or bytes in Base64 and unions without branch names");
    }
  }

  private void writeTo(Schema schema, JsonValue value, ByteArrayOutputStream out)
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
      case INT, LONG -> out.writeLong(integer(schema, value));
      case FLOAT -> out.writeFloat((float) value.floating(true));
      case DOUBLE -> out.writeDouble(value.floating(false));
      case STRING -> {
        if (AvroForms.logicalName(schema).equals("uuid")) {
          uuid(value);
        }
        out.writeString(value.string());
      }
      case BYTES -> {
        byte[] bytes = bytes(schema, value);
        value.require(bytes.length > 0 || AvroForms.decimal(schema) == null, "a decimal");
        if (AvroForms.logicalName(schema).equals("big-decimal")) {
          value.require(isBigDecimal(bytes), "the bytes of a big-decimal in Base64");
        }
        out.writeBytes(bytes);
      }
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

  private static long integer(Schema schema, JsonValue value) throws SchemaException {
    if (AvroForms.isTime(schema) && value.node.isTextual()) {
      return AvroForms.parseTime(schema, value);
    }
    long number =
        schema.getType() == Schema.Type.INT
            ? value.integer(32, true, "an int")
            : value.integer(64, true, "a long");
    if (AvroForms.logicalName(schema).startsWith("time-")) {
      value.require(AvroForms.formatTime(schema, number) != null, "a time of day");
    }
    return number;
  }

  private static UUID uuid(JsonValue value) throws SchemaException {
    // The JDK's parser alone pads short groups of digits and truncates long ones.
    value.require(UUID_TEXT.matcher(value.string()).matches(), "a UUID");
    return UUID.fromString(value.string());
  }

  /** It has the unscaled value as bytes, and then the scale as an int. */
  private static boolean isBigDecimal(byte[] bytes) {
    BinaryDecoder in = DecoderFactory.get().binaryDecoder(bytes, null);
    try {
      int length = in.readInt();
      if (length <= 0 || length >= bytes.length) {
        return false;
      }
      in.skipFixed(length);
      in.readInt();
      return in.isEnd();
    } catch (IOException _) {
      return false;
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
      boolean lookedLikeAvros = looksLikeAvros;
      JsonValue earlierText = bytesAsText;
      try {
        Schema branch = branches.get(candidate.index);
        writeTo(branch, candidate.value, trial);
        looksLikeAvros |=
            named.contains(candidate)
                && (!AvroForms.isAmbiguous(union)
                    || (AvroForms.decimal(branch) != null && candidate.value.node.isTextual()));
        out.writeIndex(candidate.index);
        out.writeFixed(trial.toByteArray());
        return;
      } catch (SchemaException e) {
        if (steps > MAX_STEPS) {
          throw e;
        }
        looksLikeAvros = lookedLikeAvros;
        bytesAsText = earlierText;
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
    // Base64 has more characters than a fixed has bytes, so only its decimals are in doubt.
    if (value.node.isTextual()
        && !value.string().isEmpty()
        && (decimal != null || schema.getType() == Schema.Type.BYTES)) {
      bytesAsText = value;
    }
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
      UUID uuid = uuid(value);
      return ByteBuffer.allocate(size)
          .putLong(uuid.getMostSignificantBits())
          .putLong(uuid.getLeastSignificantBits())
          .array();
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
