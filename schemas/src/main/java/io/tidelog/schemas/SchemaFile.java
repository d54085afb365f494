package io.tidelog.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.disk.TextFile;
import io.tidelog.schemas.format.Schema;
import io.tidelog.schemas.format.SchemaException;
import io.tidelog.schemas.source.Registered;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A schema that the user names by its file. */
public final class SchemaFile {
  private static final int MAX_DEPTH = 20;

  final Schema schema;

  /** Null for the one that a record names, or else the first. */
  final String message;

  /** Whether the data has a prefix; null if each record must show that. */
  final Boolean isPrefixed;

  private SchemaFile(Schema schema, String message, Boolean isPrefixed) {
    this.isPrefixed = isPrefixed;
    this.schema = schema;
    this.message = message;
  }

  /**
   * @param message the name of a Protobuf message, or null
   */
  public static SchemaFile read(Path file, String message) throws SchemaException {
    return read(file, message, List.of(), null);
  }

  /**
   * @param roots further directories that hold imports
   * @param isPrefixed whether the data has a prefix; null if each record must show that
   */
  public static SchemaFile read(Path file, String message, List<Path> roots, Boolean isPrefixed)
      throws SchemaException {
    String text = textOf(file);
    Path directory = file.toAbsolutePath().normalize().getParent();
    try {
      Schema.Type type = Schema.Type.ofFile(file.toString(), text);
      if (message != null && type != Schema.Type.PROTOBUF) {
        throw new SchemaException("it is no Protobuf schema, so it has no message " + message);
      }
      Schema schema =
          Schema.parse(type, text, Map.of(), name -> imported(directory, roots, name, type));
      schema.writer(false, message);
      return new SchemaFile(schema, message, isPrefixed);
    } catch (SchemaException e) {
      throw new SchemaException(file + ": " + e.getMessage());
    }
  }

  /** Reads a schema's file, in UTF-8 or UTF-16. */
  public static String textOf(Path file) throws SchemaException {
    try {
      return text(file);
    } catch (NoSuchFileException e) {
      throw new SchemaException("the schema file " + file + " does not exist");
    } catch (IOException e) {
      throw new SchemaException("the schema file " + file + " cannot be read: " + e.getMessage());
    }
  }

  private static String text(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return TextFile.read(in, Schema.MAX_CHARS);
    } catch (TextFile.InvalidTextException e) {
      throw new IOException(file.getFileName() + " " + e.getMessage(), e);
    }
  }

  /**
   * A file beside or below the schema, or below a root; null if there is none. Protobuf's imports
   * start at the root of a source tree, which may be any directory above. A JSON Schema may refer
   * to a .json file above it.
   */
  private static String imported(Path directory, List<Path> more, String name, Schema.Type type) {
    List<Path> roots = new ArrayList<>(List.of(directory));
    more.forEach(root -> roots.add(root.toAbsolutePath().normalize()));
    try {
      if (type == Schema.Type.AVRO) {
        return defining(name, roots);
      } else if (type == Schema.Type.JSON && name.contains("://")) {
        return withId(name, roots);
      }
      for (Path above = directory.getParent();
          above != null && name.endsWith(".proto");
          above = above.getParent()) {
        roots.add(above);
      }
      for (Path root : roots) {
        Path file = root.resolve(name).normalize();
        boolean isInside =
            !Path.of(name).isAbsolute()
                && (!Path.of(name).normalize().startsWith("..")
                    || (type == Schema.Type.JSON && name.endsWith(".json"))
                    || more.stream()
                        .anyMatch(other -> file.startsWith(other.toAbsolutePath().normalize())));
        if (isInside && Files.isRegularFile(file)) {
          return text(file);
        }
      }
      return null;
    } catch (InvalidPathException e) {
      return null;
    } catch (IOException e) {
      throw new IllegalArgumentException(name + " cannot be read: " + e.getMessage(), e);
    }
  }

  /** The file that is named as the end of an address, if that address is its id. */
  private static String withId(String address, List<Path> roots) throws IOException {
    for (Path root : roots) {
      for (String ending : List.of("", ".json")) {
        Path file = root.resolve(address.substring(address.lastIndexOf('/') + 1) + ending);
        String text = Files.isRegularFile(file) ? text(file) : "";
        String id = Registered.tree(text.getBytes(StandardCharsets.UTF_8)).path("$id").asText();
        if (id.equals(address) || id.equals(address + "#")) {
          return text;
        }
      }
    }
    return null;
  }

  /** The .avsc file whose top-level type has this full name. */
  private static String defining(String name, List<Path> roots) throws IOException {
    for (Path root : roots) {
      try (Stream<Path> files = Files.walk(root, root.equals(roots.get(0)) ? 1 : MAX_DEPTH)) {
        for (Path file :
            files
                .filter(one -> one.toString().endsWith(".avsc") && Files.isRegularFile(one))
                .sorted()
                .toList()) {
          String text = text(file);
          JsonNode type = Registered.tree(text.getBytes(StandardCharsets.UTF_8));
          String own = type.path("name").asText();
          if (name.equals(own) || name.equals(type.path("namespace").asText() + "." + own)) {
            return text;
          }
        }
      }
    }
    return null;
  }

  /**
   * @param id the id for the prefix; null for no prefix
   */
  public SchemaEncoder encoder(Integer id) {
    try {
      return new SchemaEncoder(schema, id, message);
    } catch (SchemaException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }
}
