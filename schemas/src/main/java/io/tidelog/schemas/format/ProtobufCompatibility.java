package io.tidelog.schemas.format;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.WireFormat;
import io.tidelog.schemas.format.Compatibility.Same;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** The rules of Protobuf's language guide for updating a message type. Fields match by number. */
final class ProtobufCompatibility {
  private final Compatibility check;
  private final Set<Same> seen = new HashSet<>();
  private final List<String> problems = new ArrayList<>();

  ProtobufCompatibility(Compatibility check) {
    this.check = check;
  }

  List<String> compare(FileDescriptor reader, FileDescriptor writer) throws SchemaException {
    if (!reader.getPackage().equals(writer.getPackage())) {
      differs("the package", '"' + reader.getPackage() + '"', '"' + writer.getPackage() + '"');
    } else {
      compareAll(reader::findMessageTypeByName, writer.getMessageTypes());
    }
    return problems;
  }

  /** A record may hold any message of its file. */
  private void compareAll(Function<String, Descriptor> readers, List<Descriptor> writers)
      throws SchemaException {
    for (Descriptor writer : writers) {
      check.step(1);
      if (!writer.getOptions().getMapEntry()) {
        Descriptor reader = readers.apply(writer.getName());
        if (reader == null) {
          add(
              "the message %s of %s is missing in %s"
                  .formatted(writer.getFullName(), check.writer, check.reader));
        } else {
          compareMessages(reader, writer);
          compareAll(reader::findNestedTypeByName, writer.getNestedTypes());
        }
      }
    }
  }

  private void compareMessages(Descriptor reader, Descriptor writer) throws SchemaException {
    if (!seen.add(new Same(List.of(reader, writer)))) {
      return;
    }
    check.step(1L + reader.getFields().size() + writer.getFields().size());
    Map<OneofDescriptor, FieldDescriptor> firstOfOneof = new HashMap<>();
    for (FieldDescriptor field : reader.getFields()) {
      FieldDescriptor written = writer.findFieldByNumber(field.getNumber());
      if (field.isRequired() && (written == null || !written.isRequired())) {
        differs(nameOf(field), "required", written == null ? "missing" : "optional");
      }
      if (written == null) {
        continue;
      }
      compareFields(field, written);
      OneofDescriptor oneof = field.getRealContainingOneof();
      FieldDescriptor other = oneof == null ? null : firstOfOneof.putIfAbsent(oneof, written);
      if (other != null
          && (written.getRealContainingOneof() == null
              || written.getRealContainingOneof() != other.getRealContainingOneof())) {
        add(
            "%s shares the oneof %s with %s in %s, but data of %s can have both"
                .formatted(
                    nameOf(field), oneof.getName(), other.getName(), check.reader, check.writer));
      }
    }
    for (FieldDescriptor written : writer.getFields()) {
      FieldDescriptor field = reader.findFieldByNumber(written.getNumber());
      OneofDescriptor oneof = written.getRealContainingOneof();
      if (field == null && written.isRequired()) {
        differs(nameOf(written), "missing", "required");
      } else if (oneof != null
          && (field == null || field.getRealContainingOneof() == null)
          && reader.getRealOneofs().stream()
              .anyMatch(kept -> kept.getName().equals(oneof.getName()))) {
        add(
            "%s belongs to the oneof %s in %s, so %s would take that oneof for unset"
                .formatted(nameOf(written), oneof.getName(), check.writer, check.reader));
      }
    }
  }

  private void compareFields(FieldDescriptor reader, FieldDescriptor writer)
      throws SchemaException {
    if (!encodingOf(reader).equals(encodingOf(writer))) {
      differs(nameOf(reader), typeOf(reader), typeOf(writer));
    } else if (reader.isRepeated() != writer.isRepeated()
        && reader.getLiteType().getWireType() != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
      check.warn(
          "%s is repeated in %s and a single number in %s, whose consumers lose the repeated values"
              .formatted(
                  nameOf(reader),
                  reader.isRepeated() ? check.reader : check.writer,
                  reader.isRepeated() ? check.writer : check.reader));
    } else if (reader.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
      compareMessages(reader.getMessageType(), writer.getMessageType());
    }
  }

  /** The same for the types that can replace each other. */
  private static String encodingOf(FieldDescriptor field) {
    return switch (field.getType()) {
      case INT32, UINT32, INT64, UINT64, BOOL, ENUM -> "varint";
      case SINT32, SINT64 -> "zigzag";
      case STRING, BYTES -> "bytes";
      case SFIXED32 -> "fixed32";
      case SFIXED64 -> "fixed64";
      default -> typeOf(field);
    };
  }

  private static String typeOf(FieldDescriptor field) {
    return switch (field.getJavaType()) {
      case MESSAGE ->
          field.isMapField() ? "a map" : "the message " + field.getMessageType().getFullName();
      case ENUM -> "the enum " + field.getEnumType().getFullName();
      default -> field.getType().name().toLowerCase(Locale.ROOT);
    };
  }

  private static String nameOf(FieldDescriptor field) {
    return "the field %s (number %d)".formatted(field.getFullName(), field.getNumber());
  }

  private void differs(String what, String inReader, String inWriter) {
    add(
        "%s is %s in %s and %s in %s"
            .formatted(what, inWriter, check.writer, inReader, check.reader));
  }

  private void add(String problem) {
    if (problems.size() < Compatibility.MAX_PROBLEMS) {
      problems.add(problem);
    }
  }
}
