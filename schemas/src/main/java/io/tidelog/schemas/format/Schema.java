package io.tidelog.schemas.format;

import com.fasterxml.jackson.databind.node.JsonNodeType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** A parsed schema. The library of a type is loaded when its first schema is parsed. */
public abstract class Schema {
  /** The most text in a schema and all that it refers to. */
  public static final int MAX_CHARS = Decoding.MAX_BYTES / 4;

  /** The most schemas that one refers to, directly or not. */
  public static final int MAX_REFERENCES = 500;

  /** The most text that spelling out a schema's full names, or printing it, may produce. */
  static final long MAX_COPIED_CHARS = 8L * MAX_CHARS;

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
      try {
        return JsonSchema.typeOf(text) == JSON ? JSON : AVRO;
      } catch (SchemaException avroAllowsComments) {
        return AVRO;
      }
    }

    /** The type of a file, by its name and then by its keywords. */
    public static Type ofFile(String name, String text) throws SchemaException {
      if (name.endsWith(".avsc") || name.endsWith(".proto")) {
        return name.endsWith(".avsc") ? AVRO : PROTOBUF;
      } else if (name.endsWith("schema.json") && !text.contains("\"fields\"")) {
        return JSON;
      } else if (!name.endsWith(".json") && of(text) == PROTOBUF) {
        return PROTOBUF;
      }
      Type type = JsonSchema.typeOf(text);
      if (type == null) {
        throw new SchemaException(
            "it is valid as Avro and as JSON Schema; name it .avsc, or add a $schema");
      }
      return type;
    }
  }

  /** A way to compare schemas. Two schemas match if they have the same {@link #key}. */
  public enum Key {
    /** Ignores layout and comments. */
    PRINTED,
    /**
     * Also ignores what normalizing changes, except for Protobuf's message indexes. Avro's
     * references are written out.
     */
    EQUIVALENT,
    /** Also ignores the custom options that a Protobuf descriptor loses when it is printed. */
    DESCRIPTOR,
    /** The text that release 0.4 stored. */
    PRINTED_0_4,
    /** The text that release 0.4 stored when it normalized. */
    NORMALIZED_0_4,
    /** What release 0.4 compared when a client sent a Protobuf descriptor. */
    DESCRIPTOR_0_4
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
    return guarded(
        type,
        () ->
            switch (type) {
              case AVRO -> AvroSchema.of(text, references.values(), files);
              case PROTOBUF -> ProtobufSchema.of(text, List.copyOf(references.keySet()), imports);
              case JSON -> JsonSchema.of(text, imports);
            });
  }

  private interface Work<T> {
    T run() throws SchemaException;
  }

  private static <T> T guarded(Type type, Work<T> work) throws SchemaException {
    String problem;
    try {
      return work.run();
    } catch (SchemaException | RuntimeException e) {
      // The parsers throw many unchecked types.
      problem = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
    } catch (StackOverflowError e) {
      // The parsers recurse without a limit, and keep no state.
      problem = "it is nested too deeply";
    }
    throw new SchemaException("the " + type.title + " schema is invalid: " + problem);
  }

  /**
   * The text that a registry stores. It does not depend on layout and comments.
   *
   * @param isNormalized whether it does not depend on the spelling of names and on meaningless
   *     orders either
   */
  public final String canonical(boolean isNormalized) throws SchemaException {
    return guarded(type, () -> print(isNormalized));
  }

  abstract String print(boolean isNormalized) throws SchemaException;

  /** The normalized text for a client that does not expect a message index to change. */
  public final String normalizedInPlace() throws SchemaException {
    return guarded(type, this::printInPlace);
  }

  String printInPlace() throws SchemaException {
    return print(true);
  }

  /** The first Protobuf message whose index differs in the normalized {@link #canonical} text. */
  public Optional<String> shiftedMessage() {
    return Optional.empty();
  }

  /** A text that matching schemas share. It need not be a schema. */
  public final String key(Key key) throws SchemaException {
    return guarded(type, () -> printKey(key));
  }

  String printKey(Key key) throws SchemaException {
    return print(key != Key.PRINTED && key != Key.PRINTED_0_4);
  }

  /** How a request with this schema finds a stored version, with the strictest key first. */
  public List<Key> lookupKeys(boolean isNormalized) {
    return List.of(Key.PRINTED, Key.EQUIVALENT);
  }

  /** How a request with this schema found a stored version in release 0.4. */
  public Key keyOfRelease04(boolean isNormalized) {
    return isNormalized ? Key.NORMALIZED_0_4 : Key.PRINTED_0_4;
  }

  /**
   * Applies the rules for new schemas. Parsing does not, because stored ones may break them.
   *
   * @param earlier the schemas whose invalid names and defaults it may keep
   */
  public final void requireComplete(Schema... earlier) throws SchemaException {
    guarded(
        type,
        () -> {
          checkForRegistry();
          Set<String> added = new LinkedHashSet<>(violations());
          for (Schema schema : earlier) {
            added.removeAll(schema.violations());
          }
          if (!added.isEmpty()) {
            throw new SchemaException(added.iterator().next());
          }
          return this;
        });
  }

  void checkForRegistry() throws SchemaException {}

  /** Describes each invalid name and default. */
  Set<String> violations() throws SchemaException {
    return Set.of();
  }

  /** For Protobuf, a descriptor in Base64. For Avro, a text that includes its references. */
  public String serialized() {
    return text;
  }

  /** The writer has the same type. */
  abstract List<String> whyCannotRead(Schema writer, Compatibility check) throws SchemaException;

  public final Type type() {
    return type;
  }

  public final String text() {
    return text;
  }

  /** The full names of a Protobuf schema's own messages. The first is the default. */
  public List<String> messageNames() {
    return List.of();
  }

  /** Whether the schema's type, or one of its types, is an array. */
  public boolean isArray() {
    return false;
  }

  /**
   * The kinds of JSON that a top-level field accepts; empty if the schema does not say.
   *
   * @param message the Protobuf message; null for the first
   */
  public abstract Set<JsonNodeType> formsOf(String field, String message) throws SchemaException;

  /** What a number counts in a top-level field that is a timestamp. */
  public Optional<TimeUnit> timestampUnitOf(String field) {
    return Optional.empty();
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
