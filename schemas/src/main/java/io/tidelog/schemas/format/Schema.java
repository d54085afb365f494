package io.tidelog.schemas.format;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.function.UnaryOperator;

/** A parsed schema. The library of a type is loaded when its first schema is parsed. */
public abstract class Schema {
  /** The most text in a schema and all that it refers to. */
  public static final int MAX_CHARS = Decoding.MAX_BYTES / 4;

  /** The most schemas that one refers to, directly or not. */
  public static final int MAX_REFERENCES = 500;

  /** The names are those of the registry's API. */
  public enum Type {
    AVRO("Avro"),
    PROTOBUF("Protobuf"),
    JSON("JSON");

    private final String title;

    Type(String title) {
      this.title = title;
    }

    /** Guesses the type of a schema that does not come with one. */
    public static Type of(String text) {
      String start = text.stripLeading();
      if (!start.startsWith("{") && !start.startsWith("[") && !start.startsWith("\"")) {
        return PROTOBUF;
      }
      return JsonSchema.isOne(text) ? JSON : AVRO;
    }
  }

  /** Writes the encoding of a JSON text. */
  public interface Writer {
    void write(JsonValue value, ByteArrayOutputStream out) throws SchemaException, IOException;
  }

  private final Type type;
  private final String text;

  Schema(Type type, String text) {
    this.type = type;
    this.text = text;
  }

  /**
   * @param references the texts that it refers to, by name, each after those that it needs
   * @param files returns the text of another import, or null
   */
  public static Schema parse(
      Type type, String text, Map<String, String> references, UnaryOperator<String> files)
      throws SchemaException {
    UnaryOperator<String> imports =
        name -> references.containsKey(name) ? references.get(name) : files.apply(name);
    String problem;
    try {
      return switch (type) {
        case AVRO -> AvroSchema.of(text, references.values());
        case PROTOBUF -> ProtobufSchema.of(text, imports);
        case JSON -> JsonSchema.of(text, imports);
      };
    } catch (SchemaException | RuntimeException e) {
      // The parsers throw many unchecked types.
      problem = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
    } catch (StackOverflowError e) {
      // The parsers recurse without a limit, and keep no state.
      problem = "it is nested too deeply";
    }
    throw new SchemaException("the " + type.title + " schema is invalid: " + problem);
  }

  public final Type type() {
    return type;
  }

  public final String text() {
    return text;
  }

  /** Whether the schema's type, or one of its types, is an array. */
  public boolean isArray() {
    return false;
  }

  /**
   * Decodes the rest of the input.
   *
   * @param isPrefixed whether the input stands behind a schema id
   * @param message the Protobuf message; null for the one that the prefix names, or else the first
   * @return the full name of the record or message, or null
   */
  abstract String read(Decoding in, boolean isPrefixed, String message)
      throws SchemaException, IOException;

  /**
   * @param isPrefixed whether the output will stand behind a schema id
   * @param message the Protobuf message; null for the first
   */
  public abstract Writer writer(boolean isPrefixed, String message) throws SchemaException;
}
