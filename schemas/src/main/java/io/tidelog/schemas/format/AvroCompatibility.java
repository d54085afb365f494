package io.tidelog.schemas.format;

import io.tidelog.schemas.format.Compatibility.Same;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.Schema.Type;
import org.apache.avro.util.internal.Accessor;

/**
 * The schema resolution of Avro's specification. Avro's own checker has no limit on its work, and
 * its list of problems can double with each level of nesting.
 */
final class AvroCompatibility {
  private static final Map<Type, Set<Type>> PROMOTED_FROM =
      Map.of(
          Type.LONG, Set.of(Type.INT),
          Type.FLOAT, Set.of(Type.INT, Type.LONG),
          Type.DOUBLE, Set.of(Type.INT, Type.LONG, Type.FLOAT),
          Type.STRING, Set.of(Type.BYTES),
          Type.BYTES, Set.of(Type.STRING));

  private final Compatibility check;

  /** A pair of records that is still being compared has no problems so far. */
  private final Map<Same, List<String>> records = new HashMap<>();

  AvroCompatibility(Compatibility check) {
    this.check = check;
  }

  /**
   * @param place such as "the field Order.total"
   */
  List<String> compare(Schema reader, Schema writer, String place) throws SchemaException {
    check.step(1);
    if (writer.isUnion()) {
      for (Schema branch : writer.getTypes()) {
        List<String> problems = compare(reader, branch, place);
        if (!problems.isEmpty()) {
          return problems;
        }
      }
      return List.of();
    }
    List<String> problems = null;
    for (Schema branch : reader.isUnion() ? reader.getTypes() : List.of(reader)) {
      check.step(1);
      if (matches(branch, writer)) {
        problems = compareMatching(branch, writer, place);
        if (problems.isEmpty()) {
          break;
        }
      }
    }
    return problems != null
        ? problems
        : List.of(
            "%s can be %s in %s, which %s cannot read as %s"
                .formatted(
                    place,
                    writer.getFullName(),
                    check.writer,
                    check.reader,
                    reader.isUnion()
                        ? reader.getTypes().stream().limit(10).map(Schema::getFullName).toList()
                        : reader.getFullName()));
  }

  private static boolean matches(Schema reader, Schema writer) {
    if (reader.getType() != writer.getType()) {
      return PROMOTED_FROM.getOrDefault(reader.getType(), Set.of()).contains(writer.getType());
    }
    // Only named types can have different names, and only they have aliases.
    return reader.getName().equals(writer.getName())
        || reader.getAliases().contains(writer.getFullName());
  }

  private List<String> compareMatching(Schema reader, Schema writer, String place)
      throws SchemaException {
    if (scaleOf(reader) != null
        && scaleOf(writer) != null
        && !scaleOf(reader).equals(scaleOf(writer))) {
      check.warn(
          "%s is a decimal with the scale %s in %s and %s in %s, so consumers read other values"
              .formatted(place, scaleOf(writer), check.writer, scaleOf(reader), check.reader));
    }
    return switch (reader.getType()) {
      case ARRAY -> compare(reader.getElementType(), writer.getElementType(), place + "[]");
      case MAP -> compare(reader.getValueType(), writer.getValueType(), place + "{}");
      case RECORD -> compareRecords(reader, writer);
      case FIXED ->
          reader.getFixedSize() == writer.getFixedSize()
              ? List.of()
              : List.of(
                  "%s has %d bytes in %s and %d in %s"
                      .formatted(
                          place,
                          writer.getFixedSize(),
                          check.writer,
                          reader.getFixedSize(),
                          check.reader));
      case ENUM -> {
        check.step(writer.getEnumSymbols().size());
        yield writer.getEnumSymbols().stream()
            .filter(symbol -> reader.getEnumDefault() == null && !reader.hasEnumSymbol(symbol))
            .limit(1)
            .map(symbol ->
                "%s can be %s in %s, but the enum %s in %s has neither that symbol nor a default"
                    .formatted(place, symbol, check.writer, reader.getName(), check.reader))
            .toList();
      }
      default -> List.of();
    };
  }

  private List<String> compareRecords(Schema reader, Schema writer) throws SchemaException {
    Same pair = new Same(List.of(reader, writer));
    List<String> known = records.putIfAbsent(pair, List.of());
    if (known != null) {
      return known;
    }
    List<String> problems = new ArrayList<>();
    for (Schema.Field field : reader.getFields()) {
      check.step(1L + field.aliases().size());
      String place = "the field " + reader.getName() + "." + field.name();
      Schema.Field written =
          Stream.concat(Stream.of(field.name()), field.aliases().stream())
              .map(writer::getField)
              .filter(Objects::nonNull)
              .findFirst()
              .orElse(null);
      if (written != null) {
        problems.addAll(compare(field.schema(), written.schema(), place));
      } else if (!hasUsableDefault(field)) {
        problems.add(
            "%s is missing in %s, and has no valid default in %s"
                .formatted(place, check.writer, check.reader));
      }
      if (problems.size() >= Compatibility.MAX_PROBLEMS) {
        break;
      }
    }
    records.put(pair, problems.stream().limit(Compatibility.MAX_PROBLEMS).toList());
    return records.get(pair);
  }

  /** Null unless it is a decimal. */
  private static Integer scaleOf(Schema schema) {
    return schema.getLogicalType() instanceof LogicalTypes.Decimal decimal
        ? decimal.getScale()
        : null;
  }

  /** Avro accepts any string as the default of an enum, but a consumer needs a symbol. */
  private boolean hasUsableDefault(Schema.Field field) throws SchemaException {
    Schema type = field.schema();
    return AvroDefaults.isValid(field, check)
        && (type.getType() != Type.ENUM
            || type.hasEnumSymbol(Accessor.defaultValue(field).asText()));
  }
}
