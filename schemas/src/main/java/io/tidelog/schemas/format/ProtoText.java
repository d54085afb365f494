package io.tidelog.schemas.format;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.Edition;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.OneofDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.DescriptorProtos.SymbolVisibility;
import com.google.protobuf.DescriptorProtos.UninterpretedOption;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.squareup.wire.Syntax;
import com.squareup.wire.schema.Field;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.EnumConstantElement;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.ExtendElement;
import com.squareup.wire.schema.internal.parser.ExtensionsElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OneOfElement;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.ProtoParser;
import com.squareup.wire.schema.internal.parser.ReservedElement;
import com.squareup.wire.schema.internal.parser.RpcElement;
import com.squareup.wire.schema.internal.parser.ServiceElement;
import com.squareup.wire.schema.internal.parser.TypeElement;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import kotlin.ranges.IntRange;

/**
 * Turns a .proto text into a descriptor whose type names are not resolved. A custom option is kept
 * as text, in the aggregate value of an uninterpreted option.
 */
final class ProtoText {
  /** Stands among the options of a message whose groups were left out. */
  static final String HAS_GROUPS = "groups";

  /** Some clients register a serialized descriptor in place of the text. */
  private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/]++=*+");

  private static final Pattern EDITION =
      Pattern.compile("(?m)^[ \\t]*edition\\s*=\\s*[\"'](\\d{4})[\"']");

  static final Set<String> SCALARS =
      Set.of(
          "double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string bytes"
              .split(" ", -1));

  /** Wire's parser compares each type with all earlier ones. */
  private static final int MAX_BLOCKS = 10_000;

  private ProtoText() {}

  static FileDescriptorProto parse(String name, String text) throws SchemaException {
    if (isDescriptor(text)) {
      try {
        return FileDescriptorProto.parseFrom(Base64.getDecoder().decode(text));
      } catch (InvalidProtocolBufferException e) {
        throw new SchemaException("it is neither a .proto text nor a descriptor in Base64");
      }
    }
    Parsed parsed = elementsOf(name, text);
    FileDescriptorProto.Builder file = file(parsed.file);
    parsed.edition.ifPresent(
        year -> file.setSyntax("editions").setEdition(Edition.valueOf("EDITION_" + year)));
    return file.build();
  }

  static boolean isDescriptor(String text) {
    return BASE64.matcher(text).matches();
  }

  record Parsed(ProtoFileElement file, Optional<String> edition) {}

  static Parsed elementsOf(String name, String text) {
    if (text.chars().filter(c -> c == '{').count() > MAX_BLOCKS) {
      throw new IllegalArgumentException(
          "it has more than " + MAX_BLOCKS + " messages and other blocks");
    }
    // Wire ends a comment only at LF.
    Matcher edition = EDITION.matcher(text.replaceAll("\r(?!\n)", "\n"));
    Optional<String> year = edition.find() ? Optional.of(edition.group(1)) : Optional.empty();
    String known = edition.replaceFirst("syntax = \"proto3\"");
    if (year.isPresent()) {
      if (Edition.getDescriptor().findValueByName("EDITION_" + year.get()) == null) {
        throw new IllegalArgumentException("edition " + year.get() + " is not supported");
      }
      known = Editions.asProto3(known, Integer.parseInt(year.get()));
    }
    return new Parsed(ProtoParser.Companion.parse(Location.get(name), known), year);
  }

  private static FileDescriptorProto.Builder file(ProtoFileElement parsed) {
    boolean isProto3 = parsed.getSyntax() == Syntax.PROTO_3;
    FileDescriptorProto.Builder file =
        FileDescriptorProto.newBuilder()
            .setSyntax(isProto3 ? "proto3" : "proto2")
            .addAllDependency(parsed.getImports());
    parsed
        .getPublicImports()
        .forEach(path -> file.addPublicDependency(file.getDependencyCount()).addDependency(path));
    parsed
        .getWeakImports()
        .forEach(path -> file.addWeakDependency(file.getDependencyCount()).addDependency(path));
    if (parsed.getPackageName() != null) {
      file.setPackage(parsed.getPackageName());
    }
    options(parsed.getOptions(), file::getOptionsBuilder);
    for (TypeElement type : parsed.getTypes()) {
      if (type instanceof MessageElement message) {
        file.addMessageType(message(message, isProto3));
      } else {
        file.addEnumType(enumeration((EnumElement) type, isProto3));
      }
    }
    file.addAllExtension(extensions(topLevelExtends(parsed)));
    for (ServiceElement parsedService : parsed.getServices()) {
      ServiceDescriptorProto.Builder service =
          file.addServiceBuilder().setName(parsedService.getName());
      options(parsedService.getOptions(), service::getOptionsBuilder);
      for (RpcElement rpc : parsedService.getRpcs()) {
        MethodDescriptorProto.Builder method =
            service
                .addMethodBuilder()
                .setName(rpc.getName())
                .setInputType(rpc.getRequestType())
                .setClientStreaming(rpc.getRequestStreaming())
                .setOutputType(rpc.getResponseType())
                .setServerStreaming(rpc.getResponseStreaming());
        options(rpc.getOptions(), method::getOptionsBuilder);
      }
    }
    return file;
  }

  /** Wire lists the extensions inside messages among those of the file. */
  static List<ExtendElement> topLevelExtends(ProtoFileElement file) {
    Set<Location> nested = new HashSet<>();
    addExtendsIn(file.getTypes(), nested);
    return file.getExtendDeclarations().stream()
        .filter(extend -> !nested.contains(extend.getLocation()))
        .toList();
  }

  private static void addExtendsIn(List<TypeElement> types, Set<Location> places) {
    for (TypeElement type : types) {
      if (type instanceof MessageElement message) {
        message.getExtendDeclarations().forEach(one -> places.add(one.getLocation()));
        addExtendsIn(message.getNestedTypes(), places);
      }
    }
  }

  private static List<FieldDescriptorProto> extensions(List<ExtendElement> parsed) {
    return parsed.stream()
        .flatMap(extend ->
            extend.getFields().stream()
                .map(field ->
                    addField(DescriptorProto.newBuilder(), field)
                        .setExtendee(extend.getName())
                        .build()))
        .toList();
  }

  private static EnumDescriptorProto.Builder enumeration(EnumElement parsed, boolean isProto3) {
    EnumDescriptorProto.Builder type = EnumDescriptorProto.newBuilder().setName(parsed.getName());
    options(parsed.getOptions(), type::getOptionsBuilder);
    visibilityOf(parsed).ifPresent(type::setVisibility);
    List<EnumConstantElement> constants = new ArrayList<>(parsed.getConstants());
    if (isProto3 && !constants.isEmpty() && constants.get(0).getTag() < 0) {
      // Normalizing has sorted them, but a descriptor takes the first value for the default.
      constants.sort(Comparator.comparing(constant -> constant.getTag() != 0));
    }
    for (EnumConstantElement constant : constants) {
      EnumValueDescriptorProto.Builder value =
          type.addValueBuilder().setName(constant.getName()).setNumber(constant.getTag());
      options(constant.getOptions(), value::getOptionsBuilder);
    }
    for (ReservedElement reserved : parsed.getReserveds()) {
      ranges(
          reserved.getValues(),
          type::addReservedName,
          (first, last) -> type.addReservedRangeBuilder().setStart(first).setEnd(last));
    }
    return type;
  }

  private static Optional<SymbolVisibility> visibilityOf(TypeElement type) {
    return Editions.visibilityOf(type.getOptions())
        .map(word -> SymbolVisibility.valueOf("VISIBILITY_" + word.toUpperCase(Locale.ROOT)));
  }

  private static void ranges(
      List<Object> values, Consumer<String> names, BiConsumer<Integer, Integer> ranges) {
    for (Object value : values) {
      if (value instanceof IntRange range) {
        ranges.accept(range.getFirst(), range.getLast());
      } else if (value instanceof Integer number) {
        ranges.accept(number, number);
      } else {
        names.accept(value.toString().replace(Editions.UNQUOTED, ""));
      }
    }
  }

  private static DescriptorProto.Builder message(MessageElement parsed, boolean isProto3) {
    DescriptorProto.Builder message = DescriptorProto.newBuilder().setName(parsed.getName());
    options(parsed.getOptions(), message::getOptionsBuilder);
    visibilityOf(parsed).ifPresent(message::setVisibility);
    // These come before the entries of maps, because message indexes count them.
    for (TypeElement type : parsed.getNestedTypes()) {
      if (type instanceof MessageElement nested) {
        message.addNestedType(message(nested, isProto3));
      } else {
        message.addEnumType(enumeration((EnumElement) type, isProto3));
      }
    }
    IdentityHashMap<FieldElement, Integer> oneofIndexes = new IdentityHashMap<>();
    List<FieldElement> fields = new ArrayList<>(parsed.getFields());
    for (OneOfElement parsedOneof : parsed.getOneOfs()) {
      parsedOneof
          .getFields()
          .forEach(member -> oneofIndexes.put(member, message.getOneofDeclCount()));
      fields.addAll(parsedOneof.getFields());
      OneofDescriptorProto.Builder oneof =
          message.addOneofDeclBuilder().setName(parsedOneof.getName());
      options(parsedOneof.getOptions(), oneof::getOptionsBuilder);
    }
    fields.sort(
        Comparator.comparing(
            FieldElement::getLocation,
            Comparator.comparingInt(Location::getLine).thenComparingInt(Location::getColumn)));
    for (FieldElement element : fields) {
      FieldDescriptorProto.Builder field = addField(message, element);
      if (oneofIndexes.containsKey(element)) {
        field.setOneofIndex(oneofIndexes.get(element));
      } else if (isProto3 && element.getLabel() == Field.Label.OPTIONAL) {
        field.setProto3Optional(true).setOneofIndex(message.getOneofDeclCount());
        message.addOneofDeclBuilder().setName("_" + element.getName());
      }
    }
    for (ReservedElement reserved : parsed.getReserveds()) {
      ranges(
          reserved.getValues(),
          message::addReservedName,
          (first, last) -> message.addReservedRangeBuilder().setStart(first).setEnd(last + 1));
    }
    for (ExtensionsElement extensions : parsed.getExtensions()) {
      ranges(
          extensions.getValues(),
          name -> {},
          (first, last) -> message.addExtensionRangeBuilder().setStart(first).setEnd(last + 1));
    }
    Stream.concat(
            parsed.getGroups().stream(),
            parsed.getOneOfs().stream().flatMap(oneof -> oneof.getGroups().stream()))
        .map(group -> String.valueOf(group.getLabel()))
        .distinct()
        .forEach(label ->
            message
                .getOptionsBuilder()
                .addUninterpretedOptionBuilder()
                .setAggregateValue(HAS_GROUPS)
                .setIdentifierValue(label));
    return message.addAllExtension(extensions(parsed.getExtendDeclarations()));
  }

  /** The labels of the groups that were left out of a message, such as "REQUIRED". */
  static List<String> groupsOf(Descriptor type) {
    return type.getOptions().getUninterpretedOptionList().stream()
        .filter(option -> option.getAggregateValue().equals(HAS_GROUPS))
        .map(UninterpretedOption::getIdentifierValue)
        .toList();
  }

  private static FieldDescriptorProto.Builder addField(
      DescriptorProto.Builder message, FieldElement parsed) {
    String type = parsed.getType();
    boolean isMap = type.startsWith("map<");
    if (isMap) {
      List<String> types = keyAndValueOf(type);
      type = entryNameOf(parsed.getName());
      DescriptorProto.Builder entry = message.addNestedTypeBuilder().setName(type);
      entry.getOptionsBuilder().setMapEntry(true);
      addField(entry, "key", 1, types.get(0));
      addField(entry, "value", 2, types.get(1));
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
    String value = parsed.getDefaultValue();
    if (value != null) {
      field.setDefaultValue(type.equals("bytes") ? escapedBytes(value) : value);
    }
    options(parsed.getOptions(), field::getOptionsBuilder);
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

  static String jsonNameOf(String field) {
    String[] words = field.split("_", -1);
    return words[0]
        + Stream.of(words)
            .skip(1)
            .filter(word -> !word.isEmpty())
            .map(word -> Character.toUpperCase(word.charAt(0)) + word.substring(1))
            .collect(Collectors.joining());
  }

  static String entryNameOf(String field) {
    return jsonNameOf("_" + field) + "Entry";
  }

  static List<String> keyAndValueOf(String mapType) {
    String types = mapType.substring("map<".length(), mapType.length() - 1);
    return Stream.of(types.split(",", 2)).map(String::strip).toList();
  }

  /** Wire reads each escaped byte as one character. */
  static String escapedBytes(String value) {
    return TextFormat.escapeBytes(value.getBytes(StandardCharsets.ISO_8859_1));
  }

  private static void options(List<OptionElement> parsed, Supplier<Message.Builder> target) {
    for (ProtoOption option : ProtoOption.of(parsed)) {
      Message.Builder options = target.get();
      String value = valueOf(option.value());
      if (option.name().startsWith("(") || !interpret(option.name(), value, options)) {
        options.addRepeatedField(
            options.getDescriptorForType().findFieldByName("uninterpreted_option"),
            UninterpretedOption.newBuilder()
                .setAggregateValue(option.name() + " = " + value)
                .build());
      }
    }
  }

  private static boolean interpret(String name, String value, Message.Builder options) {
    int depth = name.split("\\.", -1).length - 1;
    try {
      TextFormat.merge(name.replace(".", " { ") + ": " + value + " }".repeat(depth), options);
      return true;
    } catch (TextFormat.ParseException unknown) {
      return false;
    }
  }

  private static String valueOf(Object value) {
    if (value instanceof Map<?, ?> map) {
      return map.entrySet().stream()
          .map(one -> one.getKey() + ": " + valueOf(one.getValue()))
          .collect(Collectors.joining(", ", "{", "}"));
    } else if (value instanceof List<?> list) {
      return list.stream().map(ProtoText::valueOf).collect(Collectors.joining(", ", "[", "]"));
    }
    return value.toString();
  }

  static String quoted(String text) {
    return '"'
        + TextFormat.escapeDoubleQuotesAndBackslashes(text)
            .replace("\n", "\\n")
            .replace("\r", "\\r")
            .replace("\0", "\\000")
        + '"';
  }
}
