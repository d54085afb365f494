package io.tidelog.schemas.format;

import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Builds a Protobuf message from JSON. */
final class ProtobufWriter {
  private final Map<String, Descriptor> types;
  private final ExtensionRegistry extensions;

  ProtobufWriter(Map<String, Descriptor> types, ExtensionRegistry extensions) {
    this.extensions = extensions;
    this.types = types;
  }

  DynamicMessage message(Descriptor type, JsonValue value) throws SchemaException {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    String name = ProtobufSchema.wellKnownName(type);
    if (name.equals("wrapper") || name.equals("Struct") || name.equals("ListValue")) {
      set(message, type.findFieldByNumber(1), value);
    } else if (name.equals("Value")) {
      int kind =
          switch (value.node.getNodeType()) {
            case NUMBER -> 2;
            case STRING -> 3;
            case BOOLEAN -> 4;
            case OBJECT -> 5;
            case ARRAY -> 6;
            default -> 1;
          };
      set(message, type.findFieldByNumber(kind), value);
    } else if (name.equals("Timestamp") || name.equals("Duration")) {
      if (value.node.isObject()) {
        fields(message, value, false);
      } else {
        setTime(message, name.equals("Duration"), value);
      }
      long seconds = (long) message.getField(type.findFieldByNumber(1));
      int nanos = (int) message.getField(type.findFieldByNumber(2));
      value.require(
          ProtobufSchema.isValidTime(name, seconds, nanos), "a " + name + " in its valid range");
    } else if (name.equals("FieldMask") && value.node.isTextual()) {
      for (String path : value.string().split(",", -1)) {
        value.require(path.matches("[\\w.*]*"), "paths such as \"name,homeAddress.zip\"");
        if (!path.isEmpty()) {
          message.addRepeatedField(
              type.findFieldByNumber(1),
              path.replaceAll("(?<=.)[A-Z]", "_$0").toLowerCase(Locale.ROOT));
        }
      }
    } else if (name.equals("Any") && value.node.has("@type")) {
      String url = value.field("@type").string();
      Descriptor packed = types.get(url.substring(url.lastIndexOf('/') + 1));
      value.field("@type").require(packed != null, "a message of the schema or its imports");
      value.field("@type").require(url.contains("/"), "type.googleapis.com/" + url);
      boolean hasFields = ProtobufSchema.wellKnownName(packed).isEmpty();
      value.require(hasFields || value.node.size() <= 2, "only \"@type\" and \"value\"");
      DynamicMessage content =
          hasFields
              ? fields(DynamicMessage.newBuilder(packed), value, true)
              : message(packed, value.field("value"));
      message.setField(type.findFieldByNumber(1), url);
      message.setField(type.findFieldByNumber(2), content.toByteString());
    } else {
      return fields(message, value, false);
    }
    return message.buildPartial();
  }

  private DynamicMessage fields(DynamicMessage.Builder message, JsonValue value, boolean isPacked)
      throws SchemaException {
    Descriptor type = message.getDescriptorForType();
    for (String name : value.names("an object")) {
      JsonValue part = value.field(name);
      if (name.equals(ProtobufReader.UNKNOWN)) {
        message.setUnknownFields(unknownFields(type, part));
      } else if (!isPacked || !name.equals("@type")) {
        FieldDescriptor field = find(type, name, part);
        if (!field.isExtension()
            && !name.equals(field.getName())
            && value.node.has(field.getName())) {
          throw part.problem("repeats the field " + field.getName());
        }
        if (part.node.isNull() && !takesNull(field)) {
          continue;
        }
        if (field.getContainingOneof() != null && message.hasOneof(field.getContainingOneof())) {
          throw part.problem(
              "is a second field of the oneof " + field.getContainingOneof().getName());
        }
        set(message, field, part);
      }
    }
    if (ProtoText.groupsOf(type).contains("REQUIRED")) {
      throw value.problem("needs a group, and groups are not supported");
    }
    for (FieldDescriptor field : type.getFields()) {
      if (field.isRequired() && !message.hasField(field)) {
        throw value.field(field.getName()).problem("is missing, and is required");
      }
    }
    return message.buildPartial();
  }

  /** A reader would take one with a known number for that field, which nothing has checked. */
  private static UnknownFieldSet unknownFields(Descriptor type, JsonValue value)
      throws SchemaException {
    try {
      UnknownFieldSet unknown = UnknownFieldSet.parseFrom(value.base64());
      for (int number : unknown.asMap().keySet()) {
        if (type.findFieldByNumber(number) != null) {
          throw value.problem(
              "has the field %s, which the schema knows. Decode the record with this schema"
                  .formatted(type.findFieldByNumber(number).getName()));
        }
      }
      return unknown;
    } catch (InvalidProtocolBufferException _) {
      throw value.expected("Protobuf fields in Base64");
    }
  }

  private static boolean takesNull(FieldDescriptor field) {
    return !field.isRepeated()
        && switch (field.getJavaType()) {
          case MESSAGE -> ProtobufSchema.wellKnownName(field.getMessageType()).equals("Value");
          case ENUM -> field.getEnumType().getFullName().equals("google.protobuf.NullValue");
          default -> false;
        };
  }

  private FieldDescriptor find(Descriptor type, String name, JsonValue part)
      throws SchemaException {
    if (name.startsWith("[") && name.endsWith("]")) {
      var extension = extensions.findImmutableExtensionByName(name.substring(1, name.length() - 1));
      if (extension != null && extension.descriptor.getContainingType() == type) {
        return extension.descriptor;
      }
    }
    FieldDescriptor named = type.findFieldByName(name);
    if (named != null) {
      return named;
    }
    for (FieldDescriptor field : type.getFields()) {
      if (field.getJsonName().equals(name)) {
        return field;
      }
    }
    List<String> known = type.getFields().stream().map(FieldDescriptor::getName).toList();
    throw part.problem(
        "is not a field of %s, which has %s%s"
            .formatted(
                type.getName(),
                String.join(", ", known),
                ProtoText.groupsOf(type).isEmpty() ? "" : ". Its groups are not supported"));
  }

  private void set(DynamicMessage.Builder message, FieldDescriptor field, JsonValue value)
      throws SchemaException {
    if (field.isMapField()) {
      FieldDescriptor keyField = field.getMessageType().findFieldByNumber(1);
      FieldDescriptor valueField = field.getMessageType().findFieldByNumber(2);
      Set<Object> keys = new HashSet<>();
      for (String key : value.names("an object")) {
        boolean isBoolean =
            keyField.getType() == FieldDescriptor.Type.BOOL
                && (key.equals("true") || key.equals("false"));
        JsonValue keyValue =
            value.field(
                key, isBoolean ? BooleanNode.valueOf(key.equals("true")) : new TextNode(key));
        if (!keys.add(single(keyField, keyValue))) {
          throw keyValue.problem("repeats a key of the map");
        }
        message.addRepeatedField(
            field,
            DynamicMessage.newBuilder(field.getMessageType())
                .setField(keyField, single(keyField, keyValue))
                .setField(valueField, single(valueField, value.field(key)))
                .buildPartial());
      }
    } else if (field.isRepeated()) {
      for (int i = 0; i < value.length(); i++) {
        message.addRepeatedField(field, single(field, value.element(i)));
      }
    } else {
      message.setField(field, single(field, value));
    }
  }

  private Object single(FieldDescriptor field, JsonValue value) throws SchemaException {
    return switch (field.getType()) {
      case INT32, SINT32, SFIXED32 -> (int) value.integer(32, true, "an int32");
      case UINT32, FIXED32 -> (int) value.integer(32, false, "a uint32");
      case INT64, SINT64, SFIXED64 -> value.integer(64, true, "an int64");
      case UINT64, FIXED64 -> value.integer(64, false, "a uint64");
      case FLOAT -> (float) value.floating(true);
      case DOUBLE -> value.floating(false);
      case BOOL -> value.bool();
      case STRING -> value.string();
      case BYTES -> ByteString.copyFrom(value.base64());
      case ENUM -> constant(field, value);
      case MESSAGE, GROUP -> message(field.getMessageType(), value);
    };
  }

  private static EnumValueDescriptor constant(FieldDescriptor field, JsonValue value)
      throws SchemaException {
    EnumDescriptor type = field.getEnumType();
    // A reader leaves the field unset if a closed enum lacks the number.
    if (value.node.isInt()
        && (!field.legacyEnumFieldTreatedAsClosed()
            || type.findValueByNumber(value.node.intValue()) != null)) {
      return type.findValueByNumberCreatingIfUnknown(value.node.intValue());
    }
    EnumValueDescriptor known =
        type.findValueByName(value.node.isNull() ? "NULL_VALUE" : value.node.asText());
    if (known == null) {
      List<String> names = type.getValues().stream().map(EnumValueDescriptor::getName).toList();
      throw value.expected("one of " + String.join(", ", names));
    }
    return known;
  }

  private static void setTime(DynamicMessage.Builder message, boolean isDuration, JsonValue value)
      throws SchemaException {
    String expected =
        isDuration ? "a duration such as \"1.5s\"" : "a time such as \"2024-05-31T12:00:00Z\"";
    String text = value.node.asText();
    long seconds;
    int nanos;
    if (isDuration) {
      value.require(text.matches("-?\\d{1,12}(\\.\\d{1,9})?s"), expected);
      BigDecimal exact = new BigDecimal(text.substring(0, text.length() - 1));
      seconds = exact.longValue();
      nanos = exact.remainder(BigDecimal.ONE).movePointRight(9).intValue();
    } else {
      try {
        Instant instant = Times.instant(text, null);
        seconds = instant.getEpochSecond();
        nanos = instant.getNano();
      } catch (DateTimeException e) {
        throw value.expected(expected);
      }
    }
    message.setField(message.getDescriptorForType().findFieldByNumber(1), seconds);
    message.setField(message.getDescriptorForType().findFieldByNumber(2), nanos);
  }
}
