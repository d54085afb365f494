package io.tidelog.schemas.format;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.WireFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads Protobuf's wire format into JSON. Fields may come in any order and more than once, so each
 * message is first divided into the places of its fields.
 */
final class ProtobufReader {
  /** Holds the bytes of the fields that the schema lacks. */
  static final String UNKNOWN = "#unknown";

  private static final Place DEFAULT = new Place(0, 0, 0);

  /** A field's bytes: the tag from {@code tag}, and the content from {@code start}. */
  private record Place(int tag, int start, int end) {}

  /** The places of one message's fields. The key null has the unknown ones. */
  private record Places(Descriptor type, Map<FieldDescriptor, List<Place>> all) {
    List<Place> of(FieldDescriptor field) {
      return all.getOrDefault(field, List.of());
    }

    List<Place> of(int number) {
      return of(type.findFieldByNumber(number));
    }

    Place last(int number) {
      List<Place> places = of(number);
      return places.isEmpty() ? DEFAULT : places.get(places.size() - 1);
    }
  }

  private final Decoding in;
  private final Map<String, Descriptor> types;
  private final ExtensionRegistry extensions;

  ProtobufReader(Decoding in, Map<String, Descriptor> types, ExtensionRegistry extensions) {
    this.extensions = extensions;
    this.in = in;
    this.types = types;
  }

  void read(Descriptor type) throws SchemaException, IOException {
    message(type, List.of(new Place(in.position, in.position, in.limit)));
  }

  private void enter(Place place) {
    in.position = place.start;
    in.limit = place.end;
  }

  /** Several occurrences of a message merge, as if they were one. */
  private Places divide(Descriptor type, List<Place> occurrences) throws SchemaException {
    Map<FieldDescriptor, List<Place>> found = new HashMap<>();
    Map<Object, FieldDescriptor> chosen = new HashMap<>();
    for (Place occurrence : occurrences) {
      enter(occurrence);
      while (in.position < in.limit) {
        in.count();
        int start = in.position;
        long tag = in.varint();
        if (tag < 8 || tag >>> 32 != 0) {
          throw in.mismatch("a field has the number " + (tag >>> 3));
        }
        int wireType = (int) tag & 7;
        Place place = skip(start, wireType);
        FieldDescriptor field = find(type, (int) (tag >>> 3));
        List<Place> places = found.computeIfAbsent(field, unused -> new ArrayList<>(1));
        if (field == null || wireType == field.getLiteType().getWireType()) {
          places.add(place);
        } else if (field.isPackable() && wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
          enter(place);
          while (in.position < in.limit) {
            in.count();
            places.add(skip(in.position, field.getLiteType().getWireType()));
          }
          in.limit = occurrence.end;
        } else {
          in.position = start;
          throw in.mismatch("the field " + field.getName() + " has the wire type " + wireType);
        }
        if (field != null && field.getContainingOneof() != null) {
          FieldDescriptor before = chosen.put(field.getContainingOneof(), field);
          if (before != null && before != field) {
            found.remove(before);
          }
        }
      }
    }
    return new Places(type, found);
  }

  /** Null for an unknown field. */
  private FieldDescriptor find(Descriptor type, int number) {
    var extension =
        type.isExtendable() ? extensions.findImmutableExtensionByNumber(type, number) : null;
    FieldDescriptor own = type.findFieldByNumber(number);
    return own == null && extension != null ? extension.descriptor : own;
  }

  private Place skip(int tag, int wireType) throws SchemaException {
    int start = in.position;
    switch (wireType) {
      case WireFormat.WIRETYPE_VARINT -> in.varint();
      case WireFormat.WIRETYPE_FIXED64 -> in.skip(8);
      case WireFormat.WIRETYPE_FIXED32 -> in.skip(4);
      case WireFormat.WIRETYPE_LENGTH_DELIMITED -> start = in.skip(in.varint());
      case WireFormat.WIRETYPE_START_GROUP -> throw in.mismatch("groups are not supported");
      default -> throw in.mismatch("a field has the wire type " + wireType);
    }
    return new Place(tag, start, in.position);
  }

  private void message(Descriptor type, List<Place> occurrences)
      throws SchemaException, IOException {
    Places places = divide(type, occurrences);
    if (wellKnown(places, occurrences)) {
      return;
    }
    in.json.writeStartObject();
    fields(places);
    in.json.writeEndObject();
  }

  private void fields(Places places) throws SchemaException, IOException {
    List<FieldDescriptor> fields = new ArrayList<>(places.type.getFields());
    if (places.type.isExtendable()) {
      places.all.keySet().stream()
          .filter(key -> key != null && key.isExtension())
          .forEach(fields::add);
    }
    fields.sort(Comparator.comparingInt(FieldDescriptor::getNumber));
    // A field that is absent takes time too.
    for (int i = 0; i < fields.size() / 64; i++) {
      in.count();
    }
    for (FieldDescriptor field : fields) {
      if (!places.of(field).isEmpty() || !field.hasPresence()) {
        in.json.writeFieldName(
            field.isExtension() ? "[" + field.getFullName() + "]" : field.getName());
        field(field, places.of(field));
      } else if (field.isRequired()) {
        throw in.mismatch("the required field " + field.getName() + " is missing");
      }
    }
    if (places.all.containsKey(null)) {
      ByteArrayOutputStream unknown = new ByteArrayOutputStream();
      places.all.get(null).forEach(at -> unknown.write(in.bytes, at.tag, at.end - at.tag));
      in.json.writeBinaryField(UNKNOWN, unknown.toByteArray());
    }
  }

  private void field(FieldDescriptor field, List<Place> places)
      throws SchemaException, IOException {
    in.count();
    if (field.isMapField()) {
      Descriptor entry = field.getMessageType();
      Map<String, List<Place>> values = new LinkedHashMap<>();
      for (Place place : places) {
        Places parts = divide(entry, List.of(place));
        values.put(text(entry.findFieldByNumber(1), parts.last(1)), parts.of(2));
      }
      in.json.writeStartObject();
      for (var value : values.entrySet()) {
        in.json.writeFieldName(value.getKey());
        value(entry.findFieldByNumber(2), value.getValue());
      }
      in.json.writeEndObject();
    } else if (field.isRepeated()) {
      in.json.writeStartArray();
      for (Place place : places) {
        value(field, List.of(place));
      }
      in.json.writeEndArray();
    } else {
      value(field, places);
    }
  }

  private void value(FieldDescriptor field, List<Place> places)
      throws SchemaException, IOException {
    if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
      message(field.getMessageType(), places);
      return;
    }
    Place place = places.isEmpty() ? DEFAULT : places.get(places.size() - 1);
    int begun = in.beginField();
    enter(place);
    switch (field.getJavaType()) {
      case STRING -> in.copyString(place.end - place.start);
      case BYTE_STRING -> in.copyBase64(place.end - place.start);
      case BOOLEAN -> in.json.writeBoolean(number(field, place) != 0);
      case FLOAT -> in.json.writeNumber(Float.intBitsToFloat((int) number(field, place)));
      case DOUBLE -> in.json.writeNumber(Double.longBitsToDouble(number(field, place)));
      case LONG -> in.json.writeString(text(field, place));
      case ENUM -> {
        int number = (int) number(field, place);
        EnumValueDescriptor known = field.getEnumType().findValueByNumber(number);
        if (field.getEnumType().getFullName().equals("google.protobuf.NullValue")) {
          in.json.writeNull();
        } else if (known == null) {
          in.json.writeNumber(number);
        } else {
          in.json.writeString(known.getName());
        }
      }
      default -> in.json.writeNumber(number(field, place));
    }
    in.endField(begun, place.tag, place.end);
  }

  private long number(FieldDescriptor field, Place place) throws SchemaException {
    if (place.start == place.end) {
      return 0;
    }
    enter(place);
    return switch (field.getType()) {
      case INT32 -> (int) in.varint();
      case UINT32 -> in.varint() & 0xffffffffL;
      case SINT32 -> (int) in.zigzag();
      case SINT64 -> in.zigzag();
      case FIXED32, FLOAT -> in.littleEndian(4);
      case SFIXED32 -> (int) in.littleEndian(4);
      case FIXED64, SFIXED64, DOUBLE -> in.littleEndian(8);
      default -> in.varint();
    };
  }

  private String text(FieldDescriptor field, Place place) throws SchemaException {
    enter(place);
    return switch (field.getType()) {
      case STRING -> in.string(place.end - place.start);
      case BOOL -> Boolean.toString(number(field, place) != 0);
      case UINT64, FIXED64 -> Long.toUnsignedString(number(field, place));
      default -> Long.toString(number(field, place));
    };
  }

  /** Writes a type that has a JSON form of its own. Returns false for any other. */
  private boolean wellKnown(Places places, List<Place> occurrences)
      throws SchemaException, IOException {
    Descriptor type = places.type;
    String name = ProtobufSchema.wellKnownName(type);
    switch (name) {
      case "wrapper", "Struct", "ListValue" -> field(type.findFieldByNumber(1), places.of(1));
      case "Value" -> {
        FieldDescriptor kind =
            type.getFields().stream()
                .filter(places.all::containsKey)
                .findFirst()
                .orElse(type.findFieldByNumber(1));
        field(kind, places.of(kind));
      }
      case "Timestamp", "Duration" -> {
        long seconds = number(type.findFieldByNumber(1), places.last(1));
        long nanos = number(type.findFieldByNumber(2), places.last(2));
        if (!ProtobufSchema.isValidTime(name, seconds, nanos)) {
          return false;
        }
        BigDecimal exact = BigDecimal.valueOf(seconds).add(BigDecimal.valueOf(nanos, 9));
        int begun = in.beginField();
        in.json.writeString(
            name.equals("Duration")
                ? exact.stripTrailingZeros().toPlainString() + "s"
                : Instant.ofEpochSecond(seconds, nanos).toString());
        Place whole = occurrences.isEmpty() ? DEFAULT : occurrences.get(0);
        in.endField(begun, whole.tag, whole.end);
      }
      case "Any" -> {
        String url = text(type.findFieldByNumber(1), places.last(1));
        Descriptor packed = types.get(url.substring(url.lastIndexOf('/') + 1));
        if (packed == null) {
          return false;
        }
        in.json.writeStartObject();
        in.json.writeStringField("@type", url);
        if (ProtobufSchema.wellKnownName(packed).isEmpty()) {
          fields(divide(packed, List.of(places.last(2))));
        } else {
          in.json.writeFieldName("value");
          message(packed, List.of(places.last(2)));
        }
        in.json.writeEndObject();
      }
      default -> {
        return false;
      }
    }
    return true;
  }
}
