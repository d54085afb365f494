package io.tidelog.schemas.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.DescriptorProtos.UninterpretedOption;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Writes a descriptor as a .proto text, for {@link ProtoLayout} to lay out. Release 0.4 stored this
 * text, and lookups depend on its bytes. The custom options of a serialized descriptor have no
 * names, and are left out.
 */
final class DescriptorPrinter {
  enum Style {
    /** Has the entries of maps, all JSON names, and the options of {@code confluent/meta.proto}. */
    COMPLETE,
    RELEASE_0_4,
    /** Sorts imports, options and fields. */
    SORTED_0_4
  }

  /** By the message that they extend. */
  static final Map<String, String> META_OPTIONS =
      Map.of(
          "FileOptions", "(confluent.file_meta)",
          "MessageOptions", "(confluent.message_meta)",
          "FieldOptions", "(confluent.field_meta)",
          "EnumOptions", "(confluent.enum_meta)",
          "EnumValueOptions", "(confluent.enum_value_meta)");

  private static final int META_NUMBER = 1088;
  private static final int MAX_DEPTH = 32;

  private final StringBuilder text = new StringBuilder();
  private final String syntax;
  private final Style style;
  private int depth;

  private DescriptorPrinter(String syntax, Style style) {
    this.syntax = syntax;
    this.style = style;
  }

  static String print(FileDescriptorProto file, Style style) throws SchemaException {
    DescriptorPrinter printer =
        new DescriptorPrinter(file.getSyntax().isEmpty() ? "proto2" : file.getSyntax(), style);
    printer.file(file);
    return printer.text.toString();
  }

  private void file(FileDescriptorProto file) throws SchemaException {
    line(
        syntax.equals("editions")
            ? "edition = \"" + file.getEdition().name().replace("EDITION_", "") + "\";"
            : "syntax = \"" + syntax + "\";");
    if (!file.getPackage().isEmpty()) {
      line("package " + file.getPackage() + ";");
    }
    // In the order in which the parser lists them.
    List<List<String>> imports = List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    for (int i = 0; i < file.getDependencyCount(); i++) {
      int kind =
          file.getPublicDependencyList().contains(i)
              ? 1
              : file.getWeakDependencyList().contains(i) ? 2 : 0;
      imports
          .get(kind)
          .add(
              "import "
                  + List.of("", "public ", "weak ").get(kind)
                  + ProtoText.quoted(file.getDependency(i))
                  + ";");
    }
    paragraph(imports.stream().flatMap(kind -> sorted(kind).stream()).toList());
    paragraph(declared(file.getOptions()));
    for (DescriptorProto message : file.getMessageTypeList()) {
      text.append('\n');
      message(message);
    }
    for (EnumDescriptorProto type : file.getEnumTypeList()) {
      text.append('\n');
      enumeration(type);
    }
    extensions(file.getExtensionList());
    for (ServiceDescriptorProto service : file.getServiceList()) {
      text.append('\n');
      open("service " + service.getName(), service.getOptions());
      for (MethodDescriptorProto rpc : service.getMethodList()) {
        List<String> options = declared(rpc.getOptions());
        line(
            "rpc %s(%s%s) returns (%s%s)%s"
                .formatted(
                    rpc.getName(),
                    rpc.getClientStreaming() ? "stream " : "",
                    rpc.getInputType(),
                    rpc.getServerStreaming() ? "stream " : "",
                    rpc.getOutputType(),
                    options.isEmpty() ? ";" : " { " + String.join(" ", options) + " }"));
      }
      close();
    }
  }

  private void message(DescriptorProto message) throws SchemaException {
    open("message " + message.getName(), message.getOptions());
    // The parser puts the entries of maps last. An entry before another message stays spelled out.
    List<DescriptorProto> nested = new ArrayList<>(message.getNestedTypeList());
    Map<String, DescriptorProto> entries = new HashMap<>();
    Set<String> mapFields =
        message.getFieldList().stream().map(DescriptorPrinter::entryOf).collect(Collectors.toSet());
    while (style != Style.COMPLETE
        && !nested.isEmpty()
        && nested.get(nested.size() - 1).getOptions().getMapEntry()
        && mapFields.contains(nested.get(nested.size() - 1).getName())) {
      DescriptorProto entry = nested.remove(nested.size() - 1);
      entries.put(entry.getName(), entry);
    }
    List<FieldDescriptorProto> fields = new ArrayList<>(message.getFieldList());
    if (style == Style.SORTED_0_4) {
      fields.sort(Comparator.comparingInt(FieldDescriptorProto::getNumber));
    }
    // A field by its number, and the members of a oneof together.
    Map<Integer, List<FieldDescriptorProto>> declarations =
        fields.stream()
            .collect(
                Collectors.groupingBy(
                    field -> isInOneof(field) ? -1 - field.getOneofIndex() : field.getNumber(),
                    LinkedHashMap::new,
                    Collectors.toList()));
    for (List<FieldDescriptorProto> members : declarations.values()) {
      FieldDescriptorProto first = members.get(0);
      if (isInOneof(first)) {
        open(
            "oneof " + message.getOneofDecl(first.getOneofIndex()).getName(),
            message.getOneofDecl(first.getOneofIndex()).getOptions());
        for (FieldDescriptorProto member : members) {
          field(typeOf(member), member);
        }
        close();
      } else {
        DescriptorProto entry = entries.get(entryOf(first));
        field(
            entry == null
                ? labelOf(first) + typeOf(first)
                : "map<" + typeOf(entry.getField(0)) + ", " + typeOf(entry.getField(1)) + ">",
            first);
      }
    }
    message
        .getReservedRangeList()
        .forEach(range -> range("reserved", range.getStart(), range.getEnd() - 1));
    sorted(message.getReservedNameList())
        .forEach(name -> line("reserved " + ProtoText.quoted(name) + ";"));
    message
        .getExtensionRangeList()
        .forEach(range -> range("extensions", range.getStart(), range.getEnd() - 1));
    for (DescriptorProto inner : nested) {
      message(inner);
    }
    for (EnumDescriptorProto type : message.getEnumTypeList()) {
      enumeration(type);
    }
    extensions(message.getExtensionList());
    close();
  }

  /** The name of a field's entry type if it may be a map; otherwise empty. */
  private static String entryOf(FieldDescriptorProto field) {
    String name = ProtoText.entryNameOf(field.getName());
    return field.getLabel() == FieldDescriptorProto.Label.LABEL_REPEATED
            && ("." + field.getTypeName()).endsWith("." + name)
        ? name
        : "";
  }

  private static boolean isInOneof(FieldDescriptorProto field) {
    return field.hasOneofIndex() && !field.getProto3Optional();
  }

  private String labelOf(FieldDescriptorProto field) {
    return switch (field.getLabel()) {
      case LABEL_REPEATED -> "repeated ";
      case LABEL_REQUIRED -> "required ";
      case LABEL_OPTIONAL ->
          syntax.equals("proto2") || field.getProto3Optional() ? "optional " : "";
    };
  }

  private static String typeOf(FieldDescriptorProto field) throws SchemaException {
    if (field.getType() == FieldDescriptorProto.Type.TYPE_GROUP) {
      throw new SchemaException("groups are not supported");
    }
    return field.hasTypeName()
        ? field.getTypeName()
        : field.getType().name().substring("TYPE_".length()).toLowerCase(Locale.ROOT);
  }

  private void field(String type, FieldDescriptorProto field) throws SchemaException {
    List<String> options = new ArrayList<>();
    if (field.hasDefaultValue()) {
      String value = field.getDefaultValue();
      options.add(
          "default = "
              + switch (typeOf(field)) {
                case "string" -> ProtoText.quoted(value);
                case "bytes" -> '"' + value + '"';
                default -> value.replace("e+", "e"); // Wire reads no plus sign.
              });
    }
    boolean isUsualName = field.getJsonName().equals(ProtoText.jsonNameOf(field.getName()));
    if (field.hasJsonName() && (style == Style.COMPLETE || !isUsualName)) {
      options.add("json_name = " + ProtoText.quoted(field.getJsonName()));
    }
    options.addAll(optionsOf("", field.getOptions()));
    numbered(type + " " + field.getName(), field.getNumber(), options);
  }

  private void numbered(String start, int number, List<String> options) {
    line(
        start
            + " = "
            + number
            + (options.isEmpty() ? "" : " [" + String.join(", ", options) + "]")
            + ";");
  }

  private void enumeration(EnumDescriptorProto type) throws SchemaException {
    open("enum " + type.getName(), type.getOptions());
    type.getValueList()
        .forEach(value ->
            numbered(value.getName(), value.getNumber(), optionsOf("", value.getOptions())));
    type.getReservedRangeList()
        .forEach(range -> range("reserved", range.getStart(), range.getEnd()));
    sorted(type.getReservedNameList())
        .forEach(name -> line("reserved " + ProtoText.quoted(name) + ";"));
    close();
  }

  private void extensions(List<FieldDescriptorProto> fields) throws SchemaException {
    for (FieldDescriptorProto field : fields) {
      line("extend " + field.getExtendee() + " {");
      depth++;
      field(labelOf(field) + typeOf(field), field);
      close();
    }
  }

  private void range(String keyword, int first, int last) {
    line(keyword + " " + first + (first == last ? "" : " to " + last) + ";");
  }

  private List<String> declared(Message options) {
    return optionsOf("", options).stream().map(option -> "option " + option + ";").toList();
  }

  private List<String> optionsOf(String prefix, Message options) {
    List<String> all = new ArrayList<>();
    List<FieldDescriptor> fields = new ArrayList<>(options.getAllFields().keySet());
    if (style == Style.COMPLETE) {
      fields.sort(Comparator.comparingInt(FieldDescriptor::getIndex));
    }
    for (FieldDescriptor field : fields) {
      Object values = options.getField(field);
      String name = prefix + field.getName();
      for (Object value : field.isRepeated() ? (List<?>) values : List.of(values)) {
        if (value instanceof UninterpretedOption custom) {
          all.add(custom.getAggregateValue());
        } else if (value instanceof Message inner) {
          all.addAll(optionsOf(name + ".", inner));
        } else {
          all.add(
              name + " = " + (value instanceof String string ? ProtoText.quoted(string) : value));
        }
      }
    }
    String metaName = META_OPTIONS.get(options.getDescriptorForType().getName());
    List<ByteString> meta =
        options.getUnknownFields().getField(META_NUMBER).getLengthDelimitedList();
    if (style == Style.COMPLETE && metaName != null && !meta.isEmpty()) {
      all.add(metaName + " = " + meta(ByteString.copyFrom(meta)));
    }
    return sorted(all);
  }

  /**
   * Its fields are {@code string doc = 1}, {@code map params = 2} and {@code repeated string tags =
   * 3}.
   */
  private static String meta(ByteString meta) {
    List<String> params = new ArrayList<>();
    for (ByteString param : valuesOf(meta, 2)) {
      String key = "key: " + stringOf(param, 1);
      String value = "value: " + stringOf(param, 2);
      // As Java's serializer prints them.
      boolean isValueFirst = key.equals("key: \"precision\"") || key.equals("key: \"scale\"");
      params.add("{" + (isValueFirst ? value + ", " + key : key + ", " + value) + "}");
    }
    List<String> tags = stringsOf(meta, 3);
    return "{"
        + (valuesOf(meta, 1).isEmpty() ? "" : " doc: " + stringOf(meta, 1))
        + (params.isEmpty() ? "" : " params: " + params)
        + (tags.isEmpty() ? "" : " tags: " + tags)
        + "}";
  }

  private static String stringOf(ByteString message, int number) {
    List<String> all = stringsOf(message, number);
    return all.isEmpty() ? ProtoText.quoted("") : all.get(all.size() - 1);
  }

  private static List<String> stringsOf(ByteString message, int number) {
    return valuesOf(message, number).stream()
        .map(ByteString::toStringUtf8)
        .map(ProtoText::quoted)
        .toList();
  }

  private static List<ByteString> valuesOf(ByteString message, int number) {
    try {
      return UnknownFieldSet.parseFrom(message).getField(number).getLengthDelimitedList();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("an option of confluent/meta.proto is corrupt", e);
    }
  }

  private List<String> sorted(List<String> lines) {
    return style == Style.SORTED_0_4 ? lines.stream().sorted().toList() : lines;
  }

  private void paragraph(List<String> lines) {
    text.append(lines.isEmpty() ? "" : "\n");
    lines.forEach(this::line);
  }

  private void open(String head, Message options) throws SchemaException {
    if (optionsOf("", options).contains(ProtoText.HAS_GROUPS)) {
      throw new SchemaException("groups are not supported");
    } else if (depth >= MAX_DEPTH) {
      throw new SchemaException("its messages are nested more than " + MAX_DEPTH + " deep");
    }
    line(head + " {");
    depth++;
    declared(options).forEach(this::line);
  }

  private void close() {
    depth--;
    line("}");
  }

  private void line(String line) {
    text.append("  ".repeat(depth)).append(line).append('\n');
  }
}
