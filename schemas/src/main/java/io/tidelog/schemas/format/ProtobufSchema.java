package io.tidelog.schemas.format;

import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.Message;
import io.tidelog.schemas.format.ProtoLayout.Style;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A .proto file. After the schema id, message indexes say which of its messages a record holds: a
 * count, then the index at each level of nesting, all as zigzag varints. A count of 0 stands for
 * the first message.
 */
final class ProtobufSchema extends Schema {
  /** Finds an extension that is data, and not the definition of an option. */
  private static final Pattern DATA_EXTENSION =
      Pattern.compile("\\bextend (?!\\.?google\\.protobuf\\.)");

  private static final Set<String> OWN_FORMS =
      Set.of("Any", "Duration", "FieldMask", "ListValue", "Struct", "Timestamp", "Value");

  private static final int MAX_NANOS = 999_999_999;
  private static final long MAX_DURATION_SECONDS = 315_576_000_000L;

  private final FileDescriptor file;
  private final ExtensionRegistry extensions = ExtensionRegistry.newInstance();

  /** By full name. Those of the file come before the imported ones. */
  private final Map<String, Descriptor> messages = new LinkedHashMap<>();

  /** As it was written. */
  private final FileDescriptorProto source;

  private final Set<String> missingImports;
  private final List<FileDescriptor> imported;

  private ProtobufSchema(String text, ProtoFiles files) throws SchemaException {
    super(Type.PROTOBUF, text);
    this.source = files.parse("schema", text);
    this.file = files.link("schema", source);
    this.missingImports = files.missing();
    this.imported = List.copyOf(files.imported());
  }

  static Schema of(String text, List<String> references, UnaryOperator<String> imports)
      throws SchemaException {
    ProtoFiles files = new ProtoFiles(references, imports);
    ProtobufSchema schema = new ProtobufSchema(text, files);
    schema.add(schema.file.getMessageTypes());
    schema.addExtensions(schema.file.getExtensions());
    for (FileDescriptor imported : schema.imported) {
      schema.add(imported.getMessageTypes());
      schema.addExtensions(imported.getExtensions());
    }
    return schema;
  }

  private void add(List<Descriptor> types) throws SchemaException {
    for (Descriptor type : types) {
      if (!type.getOptions().getMapEntry()) {
        messages.putIfAbsent(type.getFullName(), type);
      } else if (type.findFieldByNumber(1) == null || type.findFieldByNumber(2) == null) {
        throw new SchemaException("the map entry " + type.getName() + " lacks a key or a value");
      }
      add(type.getNestedTypes());
      addExtensions(type.getExtensions());
    }
  }

  private void addExtensions(List<FieldDescriptor> fields) {
    for (FieldDescriptor field : fields) {
      if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        extensions.add(field, DynamicMessage.getDefaultInstance(field.getMessageType()));
      } else {
        extensions.add(field);
      }
    }
  }

  /** The name of a type that has a JSON form of its own; empty for any other. */
  static String wellKnownName(Descriptor type) {
    String path = type.getFile().getName();
    if (!path.startsWith("google/protobuf/") || ProtoFiles.wellKnown(path) != type.getFile()) {
      return "";
    }
    return path.endsWith("wrappers.proto")
        ? "wrapper"
        : OWN_FORMS.contains(type.getName()) ? type.getName() : "";
  }

  /** Whether a Timestamp or a Duration is within the range that its .proto file states. */
  static boolean isValidTime(String name, long seconds, long nanos) {
    if (name.equals("Timestamp")) {
      return seconds >= -62_135_596_800L
          && seconds <= 253_402_300_799L
          && nanos >= 0
          && nanos <= MAX_NANOS;
    }
    return seconds >= -MAX_DURATION_SECONDS
        && seconds <= MAX_DURATION_SECONDS
        && Math.abs(nanos) <= MAX_NANOS
        && Long.signum(seconds) * Long.signum(nanos) >= 0;
  }

  @Override
  String read(Decoding in, boolean isPrefixed, String message) throws SchemaException, IOException {
    Descriptor type = isPrefixed ? readIndexes(in, message) : find(message);
    new ProtobufReader(in, messages, extensions).read(type);
    return type.getFullName();
  }

  /** Older versions of Confluent's Python client, such as 1.7, write plain varints. */
  private Descriptor readIndexes(Decoding in, String message) throws SchemaException {
    int start = in.position;
    List<Long> indexes = indexes(in, true);
    boolean isTagNext = in.position == in.limit || (in.bytes[in.position] & 0xf8) != 0;
    if (!isTagNext || indexes.isEmpty() || (message == null && at(indexes) == null)) {
      in.position = start;
      List<Long> plain = indexes(in, false);
      if (plain.isEmpty() || (message == null && at(plain) == null)) {
        throw new SchemaException("the schema has no message with the indexes " + indexes);
      }
      indexes = plain;
    }
    in.addField(Decoding.INDEXES, start, in.position, indexes.toString());
    return message == null ? at(indexes) : find(message);
  }

  /** Empty if they are impossible. */
  private static List<Long> indexes(Decoding in, boolean isZigzag) throws SchemaException {
    long count = isZigzag ? in.zigzag() : in.varint();
    if (count < 0 || count > Math.min(Decoding.MAX_DEPTH, in.limit - in.position)) {
      return List.of();
    }
    List<Long> indexes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      indexes.add(isZigzag ? in.zigzag() : in.varint());
    }
    return count == 0 ? List.of(0L) : indexes.stream().allMatch(i -> i >= 0) ? indexes : List.of();
  }

  /** Null if there is no such message. */
  private Descriptor at(List<Long> indexes) {
    Descriptor type = null;
    for (long index : indexes) {
      List<Descriptor> level = type == null ? file.getMessageTypes() : type.getNestedTypes();
      if (index >= level.size()) {
        return null;
      }
      type = level.get((int) index);
      if (type.getOptions().getMapEntry()) {
        // Clients differ in whether they count the entries of maps, and no record is one.
        List<Descriptor> declared =
            level.stream().filter(other -> !other.getOptions().getMapEntry()).toList();
        long other = index < declared.size() ? index : index - (level.size() - declared.size());
        if (other < 0) {
          return null;
        }
        type = declared.get((int) other);
      }
    }
    return type;
  }

  /** By its full name, or the end of it. */
  private Descriptor find(String name) throws SchemaException {
    if (messages.containsKey(name)) {
      return messages.get(name);
    }
    for (Descriptor type : messages.values()) {
      if (name == null ? type.getFile() == file : type.getFullName().endsWith("." + name)) {
        return type;
      }
    }
    List<String> own = messageNames();
    throw new SchemaException(
        own.isEmpty()
            ? "the schema has no message"
            : "the schema has no message " + name + ", only " + String.join(", ", own));
  }

  @Override
  public List<String> messageNames() {
    return messages.keySet().stream().filter(key -> messages.get(key).getFile() == file).toList();
  }

  @Override
  public Set<JsonNodeType> formsOf(String field, String message) throws SchemaException {
    return FieldForms.OfProtobuf.field(find(message), field);
  }

  @Override
  public Writer writer(boolean isPrefixed, String message) throws SchemaException {
    Descriptor type = find(message);
    if (isPrefixed && type.getFile() != file) {
      throw new SchemaException(type.getFullName() + " is imported; use the schema that has it");
    }
    List<Integer> indexes = new ArrayList<>();
    for (Descriptor at = type; at != null; at = at.getContainingType()) {
      indexes.add(0, at.getIndex());
    }
    if (indexes.equals(List.of(0))) {
      indexes.clear();
    }
    return (value, out) -> {
      CodedOutputStream coded = CodedOutputStream.newInstance(out, 256);
      if (isPrefixed) {
        coded.writeSInt32NoTag(indexes.size());
        for (int index : indexes) {
          coded.writeSInt32NoTag(index);
        }
      }
      new ProtobufWriter(messages, extensions).message(type, value).writeTo(coded);
      coded.flush();
    };
  }

  @Override
  void checkForRegistry() throws SchemaException {
    if (!missingImports.isEmpty()) {
      throw new SchemaException(
          "the import " + missingImports.iterator().next() + " is not among its references");
    }
    // Rejects groups, and messages that are nested too deeply.
    DescriptorPrinter.print(source, DescriptorPrinter.Style.COMPLETE);
  }

  private boolean isDescriptor() {
    return ProtoText.isDescriptor(text());
  }

  @Override
  String print(boolean isNormalized) throws SchemaException {
    Style plain = isDescriptor() ? Style.AS_COMPILED : Style.AS_WRITTEN;
    return layOut(isNormalized ? Style.NORMALIZED : plain);
  }

  @Override
  String printInPlace() throws SchemaException {
    return layOut(shiftedMessage().isPresent() ? Style.SORTED : Style.NORMALIZED);
  }

  @Override
  public Optional<String> shiftedMessage() {
    return messages.values().stream()
        .filter(type -> type.getFile() == file && followsMapEntry(type))
        .map(Descriptor::getFullName)
        .findFirst();
  }

  private static boolean followsMapEntry(Descriptor type) {
    Descriptor outer = type.getContainingType();
    return outer != null
        && type.getIndex() > 0
        && outer.getNestedTypes().get(type.getIndex() - 1).getOptions().getMapEntry();
  }

  private String layOut(Style style) throws SchemaException {
    Set<String> names =
        Stream.concat(Stream.of(file), imported.stream())
            .flatMap(part -> typesIn(part.getMessageTypes(), part.getEnumTypes()).stream())
            .map(type -> "." + type.getFullName())
            .collect(Collectors.toSet());
    return new ProtoLayout(style, names)
        .print(
            isDescriptor()
                ? DescriptorPrinter.print(source, DescriptorPrinter.Style.COMPLETE)
                : text());
  }

  private static List<GenericDescriptor> typesIn(
      List<Descriptor> messages, List<EnumDescriptor> enums) {
    List<GenericDescriptor> types = new ArrayList<>(enums);
    for (Descriptor message : messages) {
      types.add(message);
      types.addAll(typesIn(message.getNestedTypes(), message.getEnumTypes()));
    }
    return types;
  }

  @Override
  String printKey(Key key) throws SchemaException {
    return switch (key) {
      case PRINTED -> print(false);
      case EQUIVALENT -> layOut(Style.COMPARABLE) + positions();
      case DESCRIPTOR -> layOut(Style.WITHOUT_CUSTOM_OPTIONS) + positions();
      case PRINTED_0_4 -> DescriptorPrinter.print(source, DescriptorPrinter.Style.RELEASE_0_4);
      case NORMALIZED_0_4 ->
          DescriptorPrinter.print(resolved().build(), DescriptorPrinter.Style.SORTED_0_4);
      case DESCRIPTOR_0_4 -> {
        String whole = printKey(Key.NORMALIZED_0_4);
        yield DATA_EXTENSION.matcher(whole).find()
            ? whole
            : DescriptorPrinter.print(bare(), DescriptorPrinter.Style.SORTED_0_4);
      }
    };
  }

  /** What records depend on and normalizing can change: message indexes, and defaults of enums. */
  private List<Integer> positions() {
    List<Integer> positions = new ArrayList<>();
    for (GenericDescriptor type : typesIn(file.getMessageTypes(), file.getEnumTypes())) {
      if (type instanceof EnumDescriptor enumeration) {
        positions.add(enumeration.getValues().get(0).getNumber());
      } else if (type instanceof Descriptor message && !message.getOptions().getMapEntry()) {
        positions.add(message.getIndex());
      }
    }
    return positions;
  }

  @Override
  public List<Key> lookupKeys(boolean isNormalized) {
    if (!isDescriptor()) {
      return super.lookupKeys(isNormalized);
    }
    // What serialized() returned must find its schema, although it lacks the services.
    return source.equals(bare())
        ? List.of(Key.PRINTED, Key.EQUIVALENT, Key.DESCRIPTOR, Key.DESCRIPTOR_0_4)
        : List.of(Key.PRINTED, Key.EQUIVALENT, Key.DESCRIPTOR);
  }

  @Override
  public Key keyOfRelease04(boolean isNormalized) {
    return isDescriptor() ? Key.DESCRIPTOR_0_4 : super.keyOfRelease04(isNormalized);
  }

  /** Drops services, extensions and custom options, which are unresolved and unused by records. */
  @Override
  public String serialized() {
    return Base64.getEncoder().encodeToString(bare().toByteArray());
  }

  private FileDescriptorProto bare() {
    return (FileDescriptorProto)
        withoutCustomOptions(resolved().setName("default").clearService().build());
  }

  private static Message withoutCustomOptions(Message part) {
    Message.Builder bare = part.newBuilderForType();
    part.getAllFields()
        .forEach((field, value) -> {
          if (!field.getName().equals("uninterpreted_option")
              && !field.getName().equals("extension")) {
            UnaryOperator<Object> clean =
                one -> one instanceof Message inner ? withoutCustomOptions(inner) : one;
            bare.setField(
                field,
                value instanceof List<?> list
                    ? list.stream().map(clean).toList()
                    : clean.apply(value));
          }
        });
    return bare.build();
  }

  /** The source with the full name of each field's type. */
  private FileDescriptorProto.Builder resolved() {
    FileDescriptorProto.Builder resolved = source.toBuilder();
    resolve(resolved.getMessageTypeBuilderList(), file.getMessageTypes());
    return resolved;
  }

  private static void resolve(List<DescriptorProto.Builder> messages, List<Descriptor> linked) {
    for (Descriptor type : linked) {
      DescriptorProto.Builder message = messages.get(type.getIndex());
      for (FieldDescriptor field : type.getFields()) {
        FieldDescriptorProto.Builder written = message.getFieldBuilder(field.getIndex());
        if (field.getJavaType() == FieldDescriptor.JavaType.ENUM) {
          written
              .setType(FieldDescriptorProto.Type.TYPE_ENUM)
              .setTypeName("." + field.getEnumType().getFullName());
        } else if (written.hasTypeName()) {
          written
              .setType(
                  written.hasType() ? written.getType() : FieldDescriptorProto.Type.TYPE_MESSAGE)
              .setTypeName("." + field.getMessageType().getFullName());
        }
      }
      resolve(message.getNestedTypeBuilderList(), type.getNestedTypes());
    }
  }

  @Override
  List<String> whyCannotRead(Schema writer, Compatibility check) throws SchemaException {
    return new ProtobufCompatibility(check).compare(file, ((ProtobufSchema) writer).file);
  }
}
