package io.tidelog.schemas.format;

import com.fasterxml.jackson.databind.JsonNode;
import org.apache.avro.Schema;
import org.apache.avro.util.internal.Accessor;

/** Checks the defaults of fields. The work of Avro's own check has no limit. */
final class AvroDefaults {
  private AvroDefaults() {}

  /** False if the field has no default. */
  static boolean isValid(Schema.Field field, Compatibility work) throws SchemaException {
    return field.hasDefaultValue() && fits(field.schema(), Accessor.defaultValue(field), work);
  }

  private static boolean fits(Schema type, JsonNode value, Compatibility work)
      throws SchemaException {
    work.step(1);
    return switch (type.getType()) {
      case NULL -> value.isNull();
      case BOOLEAN -> value.isBoolean();
      case INT -> value.isIntegralNumber() && value.canConvertToInt();
      case LONG -> value.isIntegralNumber() && value.canConvertToLong();
      case FLOAT, DOUBLE -> value.isNumber();
      case STRING, BYTES, FIXED, ENUM -> value.isTextual();
      case ARRAY -> value.isArray() && all(value, item -> fits(type.getElementType(), item, work));
      case MAP -> value.isObject() && all(value, item -> fits(type.getValueType(), item, work));
      case UNION -> Compatibility.any(type.getTypes(), branch -> fits(branch, value, work));
      case RECORD ->
          value.isObject()
              && all(
                  type.getFields(),
                  field ->
                      value.has(field.name())
                          ? fits(field.schema(), value.get(field.name()), work)
                          : isValid(field, work));
    };
  }

  private static <T> boolean all(Iterable<T> parts, Compatibility.Test<T> test)
      throws SchemaException {
    return !Compatibility.any(parts, part -> !test.holds(part));
  }
}
