package io.tidelog.console.bytes;

import io.tidelog.console.bytes.Fields.Field;
import io.tidelog.schemas.Decoded;
import io.tidelog.schemas.Schemas;
import io.tidelog.schemas.format.Decoding;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Divides the bytes of a key or a value into Confluent's prefix and the fields of its schema. */
final class SchemaFields {
  private final Field whole;
  private final List<Field> parts = new ArrayList<>();
  private int end;

  private SchemaFields(Field whole) {
    this.whole = whole;
  }

  /** The parts cover the whole without a gap. */
  static List<Field> of(Field whole, Decoded decoded) {
    SchemaFields fields = new SchemaFields(whole);
    if (decoded.id() != null) {
      String schema = decoded.schema() == null ? "" : decoded.schema().type().toString();
      fields.add(" magic byte", 1, "0", null);
      fields.add(
          " schema id",
          Schemas.PREFIX_BYTES,
          decoded.id().toString(),
          decoded.name() == null
              ? (schema.isEmpty() ? null : schema)
              : schema + " " + decoded.name());
    }
    List<Decoding.Field> found = new ArrayList<>();
    if (decoded.fields() != null) {
      found.addAll(decoded.fields());
    }
    found.sort(Comparator.comparingInt(Decoding.Field::start));
    for (Decoding.Field field : found) {
      if (field.start() >= fields.end) {
        fields.add(" framing", field.start(), null, null);
        String path = field.path();
        String joint = path.equals(Decoding.INDEXES) ? " " : ".";
        fields.add(
            path.isEmpty() || path.startsWith("[") ? path : joint + path,
            field.end(),
            field.json(),
            null);
      }
    }
    boolean isComplete = decoded.error() == null && found.size() < Decoding.MAX_FIELDS;
    fields.add(
        isComplete ? " framing" : "",
        whole.size(),
        null,
        decoded.error() == null ? null : "not decoded: " + decoded.error());
    return fields.parts;
  }

  private void add(String suffix, int to, String value, String note) {
    if (to > end) {
      parts.add(
          new Field(
              whole.name() + suffix,
              whole.record(),
              whole.at() + end,
              to - end,
              value,
              note,
              null));
      end = to;
    }
  }
}
