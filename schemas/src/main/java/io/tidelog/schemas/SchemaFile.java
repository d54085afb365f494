package io.tidelog.schemas;

import io.tidelog.schemas.format.Schema;
import io.tidelog.schemas.format.SchemaException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;

/** A schema that the user names by its file. */
public final class SchemaFile {
  final Schema schema;

  /** Null for the one that a record names, or else the first. */
  final String message;

  private SchemaFile(Schema schema, String message) {
    this.schema = schema;
    this.message = message;
  }

  /**
   * @param message the name of a Protobuf message, or null
   */
  public static SchemaFile read(Path file, String message) throws SchemaException {
    String text;
    try {
      text = text(file);
    } catch (NoSuchFileException e) {
      throw new SchemaException("the schema file " + file + " does not exist");
    } catch (IOException e) {
      throw new SchemaException("the schema file " + file + " cannot be read: " + e.getMessage());
    }
    Schema.Type type = file.toString().endsWith(".avsc") ? Schema.Type.AVRO : Schema.Type.of(text);
    if (message != null && type != Schema.Type.PROTOBUF) {
      throw new SchemaException(file + " is no Protobuf schema, so it has no message " + message);
    }
    Path directory = file.toAbsolutePath().normalize().getParent();
    try {
      Schema schema = Schema.parse(type, text, Map.of(), name -> imported(directory, name, type));
      schema.writer(false, message);
      return new SchemaFile(schema, message);
    } catch (SchemaException e) {
      throw new SchemaException(file + ": " + e.getMessage());
    }
  }

  private static String text(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(Schema.MAX_CHARS + 1);
      if (bytes.length > Schema.MAX_CHARS) {
        throw new IOException("it has more than " + Schema.MAX_CHARS + " bytes");
      }
      boolean isUtf16 = bytes.length > 1 && (bytes[0] == (byte) 0xff || bytes[0] == (byte) 0xfe);
      String text = new String(bytes, isUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8);
      return text.startsWith("\ufeff") ? text.substring(1) : text;
    }
  }

  /**
   * A file beside or below the schema; null if there is none. Protobuf's imports start at the root
   * of a source tree, which may be any directory above.
   */
  private static String imported(Path directory, String name, Schema.Type type) {
    boolean isProto = type == Schema.Type.PROTOBUF && name.endsWith(".proto");
    try {
      for (Path root = directory; root != null; root = isProto ? root.getParent() : null) {
        Path file = root.resolve(name).normalize();
        if (!Path.of(name).normalize().startsWith("..")
            && !Path.of(name).isAbsolute()
            && Files.isRegularFile(file)) {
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

  /**
   * @param id the id for the prefix; null for no prefix
   */
  public Encoder encoder(Integer id) {
    try {
      return new Encoder(schema, id, message);
    } catch (SchemaException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }
}
