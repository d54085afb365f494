package io.tidelog.schemas.format;

import com.fasterxml.jackson.databind.node.JsonNodeType;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.concurrent.TimeUnit;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;

/** The JSON forms of Avro's unions and logical types, which reading and writing share. */
final class AvroForms {
  private static final long NANOS = 1_000_000_000;

  private AvroForms() {}

  /** Whether two branches look alike in JSON, so that a value must name its branch. */
  static boolean isAmbiguous(Schema union) {
    int seen = 0;
    for (Schema branch : union.getTypes()) {
      int form = 1 << form(branch).ordinal();
      if ((seen & form) != 0) {
        return true;
      }
      seen |= form;
    }
    return false;
  }

  static JsonNodeType form(Schema schema) {
    return switch (schema.getType()) {
      case NULL -> JsonNodeType.NULL;
      case BOOLEAN -> JsonNodeType.BOOLEAN;
      case INT, LONG -> isTime(schema) ? JsonNodeType.STRING : JsonNodeType.NUMBER;
      case FLOAT, DOUBLE -> JsonNodeType.NUMBER;
      case BYTES, FIXED -> decimal(schema) == null ? JsonNodeType.STRING : JsonNodeType.NUMBER;
      case STRING, ENUM -> JsonNodeType.STRING;
      case ARRAY -> JsonNodeType.ARRAY;
      case RECORD, MAP, UNION -> JsonNodeType.OBJECT;
    };
  }

  /** Null for another type, and for a decimal that is too long to write out. */
  static LogicalTypes.Decimal decimal(Schema schema) {
    return schema.getLogicalType() instanceof LogicalTypes.Decimal decimal
            && decimal.getScale() <= JsonValue.MAX_DIGITS
        ? decimal
        : null;
  }

  static boolean isUuid(Schema fixed) {
    return logicalName(fixed).equals("uuid") && fixed.getFixedSize() == 16;
  }

  static String logicalName(Schema schema) {
    return schema.getLogicalType() == null ? "" : schema.getLogicalType().getName();
  }

  static boolean isTime(Schema schema) {
    String name = logicalName(schema);
    return name.equals("date") || name.contains("time");
  }

  static TimeUnit unit(String name) {
    return name.endsWith("millis")
        ? TimeUnit.MILLISECONDS
        : name.endsWith("micros") ? TimeUnit.MICROSECONDS : TimeUnit.NANOSECONDS;
  }

  private static long unitsPerSecond(String name) {
    return NANOS / unit(name).toNanos(1);
  }

  /** In ISO 8601; null if the number is out of the type's range. */
  static String formatTime(Schema schema, long value) {
    String name = logicalName(schema);
    if (name.equals("date")) {
      return LocalDate.ofEpochDay(value).toString();
    }
    long units = unitsPerSecond(name);
    Instant instant =
        Instant.ofEpochSecond(
            Math.floorDiv(value, units), Math.floorMod(value, units) * (NANOS / units));
    if (name.startsWith("timestamp")) {
      return instant.toString();
    }
    LocalDateTime local = LocalDateTime.ofInstant(instant, ZoneOffset.UTC);
    if (name.startsWith("local")) {
      return DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(local);
    }
    return value >= 0 && value < 86_400 * units
        ? DateTimeFormatter.ISO_LOCAL_TIME.format(local)
        : null;
  }

  /** Rejects digits that the type would lose. */
  static long parseTime(Schema schema, JsonValue value) throws SchemaException {
    String name = logicalName(schema);
    String expected = "a " + name + " such as \"" + formatTime(schema, 0) + "\", or a number";
    String text = value.string();
    try {
      if (name.equals("date")) {
        return Math.toIntExact(LocalDate.parse(text).toEpochDay());
      }
      Instant instant;
      if (name.startsWith("timestamp")) {
        instant = Times.instant(text, null);
      } else if (name.startsWith("local")) {
        instant = Times.local(text).toInstant(ZoneOffset.UTC);
      } else {
        instant = Instant.EPOCH.plusNanos(LocalTime.parse(text).toNanoOfDay());
      }
      long units = unitsPerSecond(name);
      value.require(instant.getNano() % (NANOS / units) == 0, expected);
      // The lowest values would overflow without the borrowed second.
      int borrowed = instant.getEpochSecond() < 0 ? 1 : 0;
      return Math.addExact(
          Math.multiplyExact(instant.getEpochSecond() + borrowed, units),
          instant.getNano() / (NANOS / units) - borrowed * units);
    } catch (DateTimeException | ArithmeticException e) {
      throw value.expected(expected);
    }
  }
}
