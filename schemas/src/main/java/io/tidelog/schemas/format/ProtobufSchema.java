package io.tidelog.schemas.format;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * A .proto file. Behind the schema id, message indexes say which of its messages a record holds: a
 * count, then the index at each level of nesting, all as zigzag varints. A count of 0 stands for
 * the first message.
 */
final class ProtobufSchema extends Schema {
  private final FileDescriptor file;

  /** By full name. Those of the file come before the imported ones. */
  private final Map<String, Descriptor> messages = new LinkedHashMap<>();

  private ProtobufSchema(String text, FileDescriptor file) {
    super(Type.PROTOBUF, text);
    this.file = file;
  }

  static Schema of(String text, UnaryOperator<String> imports) throws SchemaException {
    ProtoFiles files = new ProtoFiles(imports);
    ProtobufSchema schema = new ProtobufSchema(text, files.link("schema", text));
    schema.add(schema.file.getMessageTypes());
    for (FileDescriptor imported : files.imported()) {
      schema.add(imported.getMessageTypes());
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
    }
  }

  /** The name of one of the types that come with Protobuf; empty for any other. */
  static String wellKnownName(Descriptor type) {
    return type.getFile().getName().startsWith("google/protobuf/")
            && ProtoFiles.wellKnown(type.getFile().getName()) == type.getFile()
        ? (type.getFile().getName().endsWith("wrappers.proto") ? "wrapper" : type.getName())
        : "";
  }

  @Override
  String read(Decoding in, boolean isPrefixed, String message) throws SchemaException, IOException {
    Descriptor type = isPrefixed ? readIndexes(in, message) : find(message);
    new ProtobufReader(in, messages).read(type);
    return type.getFullName();
  }

  private Descriptor readIndexes(Decoding in, String message) throws SchemaException {
    int start = in.position;
    long count = in.zigzag();
    if (count < 0 || count > Decoding.MAX_DEPTH) {
      throw in.mismatch("the count of message indexes is " + count);
    }
    List<Long> indexes = new ArrayList<>();
    for (int i = 0; i < Math.max(1, count); i++) {
      indexes.add(count == 0 ? 0 : in.zigzag());
    }
    in.addField("message indexes", start, in.position, indexes.toString());
    if (message != null) {
      return find(message);
    }
    Descriptor type = null;
    for (long index : indexes) {
      List<Descriptor> level = type == null ? file.getMessageTypes() : type.getNestedTypes();
      if (index < 0 || index >= level.size()) {
        throw new SchemaException("the schema has no message with the indexes " + indexes);
      }
      type = level.get((int) index);
      if (type.getOptions().getMapEntry()) {
        // The client counted the entries of maps, as protoc does, and they came first.
        long entries = level.stream().filter(other -> other.getOptions().getMapEntry()).count();
        type = level.get((int) Math.max(0, index - entries));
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
    List<String> own =
        messages.keySet().stream().filter(key -> messages.get(key).getFile() == file).toList();
    throw new SchemaException(
        own.isEmpty()
            ? "the schema has no message"
            : "the schema has no message " + name + ", only " + String.join(", ", own));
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
      new ProtobufWriter(messages).message(type, value).writeTo(coded);
      coded.flush();
    };
  }
}
