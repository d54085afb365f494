package io.tidelog.schemas.format;

import com.google.protobuf.AnyProto;
import com.google.protobuf.ApiProto;
import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DurationProto;
import com.google.protobuf.EmptyProto;
import com.google.protobuf.FieldMaskProto;
import com.google.protobuf.Message;
import com.google.protobuf.SourceContextProto;
import com.google.protobuf.StructProto;
import com.google.protobuf.TimestampProto;
import com.google.protobuf.TypeProto;
import com.google.protobuf.WrappersProto;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/**
 * Links a .proto text and its imports into descriptors. Options and services do not affect the
 * data, so an import that only they need may be missing.
 */
final class ProtoFiles {
  private final UnaryOperator<String> imports;
  private final Map<String, FileDescriptor> linked = new HashMap<>();
  private final Set<String> started = new HashSet<>();
  private final Set<String> unknown = new TreeSet<>();

  /** The unknown imports that a new schema must supply. */
  private final Set<String> missing = new TreeSet<>();

  /** The names of the references, each after those that it needs. */
  private final List<String> references;

  private final Set<String> importedPaths = new HashSet<>();
  private long chars;
  private long nameChars;

  ProtoFiles(List<String> references, UnaryOperator<String> imports) {
    this.references = references;
    this.imports = imports;
  }

  Collection<FileDescriptor> imported() {
    return linked.values();
  }

  Set<String> missing() {
    return missing;
  }

  private FileDescriptor link(String name, String text) throws SchemaException {
    return link(name, parse(name, text));
  }

  FileDescriptorProto parse(String name, String text) throws SchemaException {
    chars += text.length();
    if (chars > Schema.MAX_CHARS || started.size() > Schema.MAX_REFERENCES) {
      throw new SchemaException("it has too many imports, or too large ones");
    }
    FileDescriptorProto file = ProtoText.parse(name, text);
    countNames(file, file.getPackage().length());
    return file;
  }

  /** Linking and normalizing repeat the name of a scope for everything in it. */
  private void countNames(Message part, long scopeChars) throws SchemaException {
    nameChars += scopeChars;
    if (nameChars > Schema.MAX_COPIED_CHARS) {
      throw new SchemaException("its full names are too long");
    }
    long innerChars =
        scopeChars + (part instanceof DescriptorProto type ? type.getName().length() : 0);
    for (Object value : part.getAllFields().values()) {
      for (Object member : value instanceof List<?> list ? list : List.of()) {
        if (member instanceof Message inner) {
          countNames(inner, innerChars);
        }
      }
    }
  }

  FileDescriptor link(String name, FileDescriptorProto source) throws SchemaException {
    try {
      FileDescriptorProto.Builder file = source.toBuilder();
      List<String> wanted = List.copyOf(file.getDependencyList());
      file.setName(name).clearDependency().clearPublicDependency().clearWeakDependency();
      file.clearService();
      List<FileDescriptor> found = new ArrayList<>();
      for (String path : withStandIns(name, wanted)) {
        FileDescriptor dependency = find(path);
        if (!found.contains(dependency)) {
          file.addPublicDependency(found.size()).addDependency(dependency.getName());
          found.add(dependency);
        }
      }
      return build(file, found.toArray(FileDescriptor[]::new));
    } catch (DescriptorValidationException | IOException e) {
      throw new SchemaException(
          e.getMessage()
              + (unknown.isEmpty() ? "" : " Missing imports: " + String.join(", ", unknown)));
    }
  }

  /** A stored schema may have extensions that do not link. Their data stays in unknown fields. */
  private static FileDescriptor build(FileDescriptorProto.Builder file, FileDescriptor[] imports)
      throws DescriptorValidationException {
    var ofData =
        file.getExtensionList().stream()
            .filter(field -> !field.getExtendee().contains("google.protobuf."))
            .toList();
    FileDescriptorProto plain = file.clearExtension().build();
    try {
      return FileDescriptor.buildFrom(file.addAllExtension(ofData).build(), imports);
    } catch (DescriptorValidationException | IllegalArgumentException _) {
      return FileDescriptor.buildFrom(plain, imports);
    }
  }

  /**
   * A reference need not be named after its import. If imports are missing, the earlier references
   * that no import names replace them.
   */
  private List<String> withStandIns(String name, List<String> paths)
      throws SchemaException, IOException {
    importedPaths.addAll(paths);
    List<String> found = new ArrayList<>();
    List<String> absent = new ArrayList<>();
    for (String path : paths) {
      if (find(path) != null) {
        found.add(path);
      } else if (!path.startsWith("google/protobuf/") && !path.equals("confluent/meta.proto")) {
        absent.add(path);
      }
    }
    List<String> standIns =
        references.stream()
            .takeWhile(other -> !other.equals(name))
            .filter(other -> !importedPaths.contains(other))
            .toList();
    if (standIns.size() < absent.size()) {
      missing.addAll(absent);
    } else if (!absent.isEmpty()) {
      found.addAll(standIns);
    }
    return found;
  }

  private FileDescriptor find(String path) throws SchemaException, IOException {
    if (linked.containsKey(path) || unknown.contains(path)) {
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
      unknown.add(path);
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
}
