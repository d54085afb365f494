package io.tidelog.schemas.format;

import com.google.protobuf.AnyProto;
import com.google.protobuf.ApiProto;
import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DurationProto;
import com.google.protobuf.EmptyProto;
import com.google.protobuf.FieldMaskProto;
import com.google.protobuf.SourceContextProto;
import com.google.protobuf.StructProto;
import com.google.protobuf.TimestampProto;
import com.google.protobuf.TypeProto;
import com.google.protobuf.WrappersProto;
import com.squareup.wire.Syntax;
import com.squareup.wire.schema.Field;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OneOfElement;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.ProtoParser;
import com.squareup.wire.schema.internal.parser.TypeElement;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Links a .proto text and its imports into descriptors. Options, services and extensions do not
 * affect the data that is shown, so they are dropped, and an import that only they need may be
 * missing.
 */
final class ProtoFiles {
  /** Some clients register a serialized descriptor in place of the text. */
  private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/]++=*+");

  private static final Set<String> SCALARS =
      Set.of(
          "double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string bytes"
              .split(" ", -1));

  private final UnaryOperator<String> imports;
  private final Map<String, FileDescriptor> linked = new HashMap<>();
  private final Set<String> started = new HashSet<>();
  private final Set<String> missing = new TreeSet<>();
  private long chars;

  ProtoFiles(UnaryOperator<String> imports) {
    this.imports = imports;
  }

  Collection<FileDescriptor> imported() {
    return linked.values();
  }

  FileDescriptor link(String name, String text) throws SchemaException {
    chars += text.length();
    if (chars > Schema.MAX_CHARS || started.size() > Schema.MAX_REFERENCES) {
      throw new SchemaException("it has too many imports, or too large ones");
    }
    try {
      FileDescriptorProto.Builder file =
          BASE64.matcher(text).matches()
              ? FileDescriptorProto.parseFrom(Base64.getDecoder().decode(text)).toBuilder()
              : file(ProtoParser.Companion.parse(Location.get(name), text));
      List<String> wanted = List.copyOf(file.getDependencyList());
      file.setName(name).clearDependency().clearPublicDependency().clearWeakDependency();
      file.clearService().clearExtension();
      List<FileDescriptor> found = new ArrayList<>();
      for (String path : wanted) {
        FileDescriptor dependency = find(path);
        if (dependency != null && !found.contains(dependency)) {
          file.addPublicDependency(found.size()).addDependency(dependency.getName());
          found.add(dependency);
        }
      }
      return FileDescriptor.buildFrom(file.build(), found.toArray(FileDescriptor[]::new));
    } catch (DescriptorValidationException | IOException e) {
      throw new SchemaException(
          e.getMessage()
              + (missing.isEmpty() ? "" : " Missing imports: " + String.join(", ", missing)));
    }
  }

  private FileDescriptor find(String path) throws SchemaException, IOException {
    if (linked.containsKey(path) || missing.contains(path)) {
      return linked.get(path);
    }
    if (!started.add(path)) {
      throw new SchemaException(path + " imports itself");
    }
    FileDescriptor file = wellKnown(path);
    String text = file == null ? imports.apply(path) : null;
    if (text != null) {
      file = link(path, text);
    } else if (file == null) {
      text = standardText(path);
      file = text == null ? null : link(path, text);
    }
    if (file == null) {
      missing.add(path);
    } else {
      linked.put(path, file);
    }
    return file;
  }

  static FileDescriptor wellKnown(String path) {
    return switch (path) {
      case "google/protobuf/any.proto" -> AnyProto.getDescriptor();
      case "google/protobuf/api.proto" -> ApiProto.getDescriptor();
      case "google/protobuf/descriptor.proto" -> DescriptorProtos.getDescriptor();
      case "google/protobuf/duration.proto" -> DurationProto.getDescriptor();
      case "google/protobuf/empty.proto" -> EmptyProto.getDescriptor();
      case "google/protobuf/field_mask.proto" -> FieldMaskProto.getDescriptor();
      case "google/protobuf/source_context.proto" -> SourceContextProto.getDescriptor();
      case "google/protobuf/struct.proto" -> StructProto.getDescriptor();
      case "google/protobuf/timestamp.proto" -> TimestampProto.getDescriptor();
      case "google/protobuf/type.proto" -> TypeProto.getDescriptor();
      case "google/protobuf/wrappers.proto" -> WrappersProto.getDescriptor();
      default -> null;
    };
  }

  /** The other imports that clients expect a registry to know. */
  private static String standardText(String path) throws IOException {
    try (InputStream in = ProtoFiles.class.getResourceAsStream("standard-imports.txt")) {
      for (String section :
          new String(in.readAllBytes(), StandardCharsets.UTF_8).split("\n= ", -1)) {
        if (path.endsWith(".proto") && section.startsWith(path + "\n")) {
          String name = path.substring(0, path.lastIndexOf('/')).replace('/', '.');
          return "syntax = \"proto3\"; package " + name + ";" + section.substring(path.length());
        }
      }
      return null;
    }
  }

  private static FileDescriptorProto.Builder file(ProtoFileElement parsed) {
    boolean isProto3 = parsed.getSyntax() == Syntax.PROTO_3;
    FileDescriptorProto.Builder file =
        FileDescriptorProto.newBuilder()
            .setSyntax(isProto3 ? "proto3" : "proto2")
            .addAllDependency(parsed.getImports())
            .addAllDependency(parsed.getPublicImports())
            .addAllDependency(parsed.getWeakImports());
    if (parsed.getPackageName() != null) {
      file.setPackage(parsed.getPackageName());
    }
    for (TypeElement type : parsed.getTypes()) {
      if (type instanceof MessageElement message) {
        file.addMessageType(message(message, isProto3));
      } else {
        file.addEnumType(enumeration((EnumElement) type));
      }
    }
    return file;
  }

  private static EnumDescriptorProto.Builder enumeration(EnumElement parsed) {
    EnumDescriptorProto.Builder type = EnumDescriptorProto.newBuilder().setName(parsed.getName());
    parsed
        .getConstants()
        .forEach(
            value -> type.addValueBuilder().setName(value.getName()).setNumber(value.getTag()));
    return type;
  }

  private static DescriptorProto.Builder message(MessageElement parsed, boolean isProto3) {
    DescriptorProto.Builder message = DescriptorProto.newBuilder().setName(parsed.getName());
    option(parsed.getOptions(), "map_entry")
        .ifPresent(isEntry -> message.getOptionsBuilder().setMapEntry(isEntry));
    // These come before the entries of maps, because message indexes count them.
    for (TypeElement type : parsed.getNestedTypes()) {
      if (type instanceof MessageElement nested) {
        message.addNestedType(message(nested, isProto3));
      } else {
        message.addEnumType(enumeration((EnumElement) type));
      }
    }
    for (OneOfElement oneOf : parsed.getOneOfs()) {
      for (FieldElement member : oneOf.getFields()) {
        addField(message, member).setOneofIndex(message.getOneofDeclCount());
      }
      message.addOneofDeclBuilder().setName(oneOf.getName());
    }
    for (FieldElement element : parsed.getFields()) {
      FieldDescriptorProto.Builder field = addField(message, element);
      if (isProto3 && element.getLabel() == Field.Label.OPTIONAL) {
        field.setProto3Optional(true).setOneofIndex(message.getOneofDeclCount());
        message.addOneofDeclBuilder().setName("_" + element.getName());
      }
    }
    return message;
  }

  private static FieldDescriptorProto.Builder addField(
      DescriptorProto.Builder message, FieldElement parsed) {
    String type = parsed.getType();
    boolean isMap = type.startsWith("map<");
    if (isMap) {
      String[] types = type.substring("map<".length(), type.length() - 1).split(",", 2);
      type = "Map_" + parsed.getName() + "_Entry";
      DescriptorProto.Builder entry = message.addNestedTypeBuilder().setName(type);
      entry.getOptionsBuilder().setMapEntry(true);
      addField(entry, "key", 1, types[0].strip());
      addField(entry, "value", 2, types[1].strip());
    }
    FieldDescriptorProto.Builder field = addField(message, parsed.getName(), parsed.getTag(), type);
    if (isMap || parsed.getLabel() == Field.Label.REPEATED) {
      field.setLabel(FieldDescriptorProto.Label.LABEL_REPEATED);
    } else if (parsed.getLabel() == Field.Label.REQUIRED) {
      field.setLabel(FieldDescriptorProto.Label.LABEL_REQUIRED);
    }
    if (parsed.getJsonName() != null) {
      field.setJsonName(parsed.getJsonName());
    }
    option(parsed.getOptions(), "packed")
        .ifPresent(isPacked -> field.getOptionsBuilder().setPacked(isPacked));
    return field;
  }

  private static FieldDescriptorProto.Builder addField(
      DescriptorProto.Builder message, String name, int number, String type) {
    FieldDescriptorProto.Builder field =
        message
            .addFieldBuilder()
            .setName(name)
            .setNumber(number)
            .setLabel(FieldDescriptorProto.Label.LABEL_OPTIONAL);
    return SCALARS.contains(type)
        ? field.setType(FieldDescriptorProto.Type.valueOf("TYPE_" + type.toUpperCase(Locale.ROOT)))
        : field.setTypeName(type);
  }

  private static Optional<Boolean> option(List<OptionElement> options, String name) {
    return options.stream()
        .filter(option -> option.getName().equals(name))
        .map(option -> "true".equals(String.valueOf(option.getValue())))
        .findFirst();
  }
}
