package io.tidelog.schemas.format;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;

/** Reads Avro's binary encoding straight into JSON. */
final class AvroReader {
  private static final int MAX_DECIMAL_BYTES = 400;

  private AvroReader() {}

  static void read(Schema schema, Decoding in) throws SchemaException, IOException {
    read(schema, in, in.position);
  }

  /**
   * @param start where the field begins, which is before a union's index
   */
  private static void read(Schema schema, Decoding in, int start)
      throws SchemaException, IOException {
    in.count();
    switch (schema.getType()) {
      case RECORD -> {
        in.json.writeStartObject();
        for (Schema.Field field : schema.getFields()) {
          in.json.writeFieldName(field.name());
          read(field.schema(), in);
        }
        in.json.writeEndObject();
      }
      case ARRAY -> {
        in.json.writeStartArray();
        for (long left = block(in); left > 0; left = left > 1 ? left - 1 : block(in)) {
          read(schema.getElementType(), in);
        }
        in.json.writeEndArray();
      }
      case MAP -> {
        in.json.writeStartObject();
        for (long left = block(in); left > 0; left = left > 1 ? left - 1 : block(in)) {
          int entry = in.position;
          in.json.writeFieldName(in.string(in.zigzag()));
          read(schema.getValueType(), in, entry);
        }
        in.json.writeEndObject();
      }
      case UNION -> {
        Schema branch = choose(schema.getTypes(), "branches of a union", in);
        boolean isNamed = branch.getType() != Schema.Type.NULL && AvroForms.isAmbiguous(schema);
        if (isNamed) {
          in.json.writeStartObject();
          in.json.writeFieldName(branch.getFullName());
        }
        read(branch, in, start);
        if (isNamed) {
          in.json.writeEndObject();
        }
      }
      default -> {
        int begun = in.beginField();
        scalar(schema, in);
        in.endField(begun, start, in.position);
      }
    }
  }

  /** The number of items in the next block. A negative count is followed by the block's size. */
  private static long block(Decoding in) throws SchemaException {
    long count = in.zigzag();
    if (count > Decoding.MAX_VALUES || count < -Decoding.MAX_VALUES) {
      throw in.mismatch("a count of " + count + " is over the limit of " + Decoding.MAX_VALUES);
    }
    if (count < 0) {
      in.zigzag();
    }
    return Math.abs(count);
  }

  private static <T> T choose(List<T> choices, String what, Decoding in) throws SchemaException {
    long index = in.zigzag();
    if (index < 0 || index >= choices.size()) {
      throw in.mismatch("index " + index + " is outside the " + choices.size() + " " + what);
    }
    return choices.get((int) index);
  }

  private static void scalar(Schema schema, Decoding in) throws SchemaException, IOException {
    switch (schema.getType()) {
      case BOOLEAN -> {
        long value = in.littleEndian(1);
        if (value > 1) {
          throw in.mismatch("a boolean is " + value);
        }
        in.json.writeBoolean(value == 1);
      }
      case INT, LONG -> {
        long value = in.zigzag();
        if (schema.getType() == Schema.Type.INT && value != (int) value) {
          throw in.mismatch("an int is " + value);
        }
        String time = AvroForms.isTime(schema) ? AvroForms.formatTime(schema, value) : null;
        if (time == null) {
          in.json.writeNumber(value);
        } else {
          in.json.writeString(time);
        }
      }
      case FLOAT -> in.json.writeNumber(Float.intBitsToFloat((int) in.littleEndian(4)));
      case DOUBLE -> in.json.writeNumber(Double.longBitsToDouble(in.littleEndian(8)));
      case STRING -> in.copyString(in.zigzag());
      case ENUM -> in.json.writeString(choose(schema.getEnumSymbols(), "symbols of an enum", in));
      case BYTES -> bytes(schema, in.zigzag(), in);
      case FIXED -> {
        if (AvroForms.isUuid(schema)) {
          ByteBuffer uuid = ByteBuffer.wrap(in.bytes, in.skip(16), 16);
          in.json.writeString(new UUID(uuid.getLong(), uuid.getLong()).toString());
        } else {
          bytes(schema, schema.getFixedSize(), in);
        }
      }
      default -> in.json.writeNull();
    }
  }

  private static void bytes(Schema schema, long length, Decoding in)
      throws SchemaException, IOException {
    LogicalTypes.Decimal decimal = AvroForms.decimal(schema);
    if (decimal == null) {
      in.copyBase64(length);
    } else if (length > MAX_DECIMAL_BYTES) {
      throw in.mismatch("a decimal has more than " + MAX_DECIMAL_BYTES + " bytes");
    } else {
      BigInteger unscaled =
          length == 0 ? BigInteger.ZERO : new BigInteger(in.bytes, in.skip(length), (int) length);
      in.json.writeNumber(new BigDecimal(unscaled, decimal.getScale()).toPlainString());
    }
  }
}
