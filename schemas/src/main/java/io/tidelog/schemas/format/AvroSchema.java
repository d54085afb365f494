package io.tidelog.schemas.format;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema.Parser;

/** An Avro schema. Data is always read with the schema that wrote it. */
final class AvroSchema extends Schema {
  private static final Pattern UNDEFINED =
      Pattern.compile("Undefined (?:schema|name): \"?([\\w.]+)");

  private final org.apache.avro.Schema root;

  /** The named types that its references define. */
  private final Collection<org.apache.avro.Schema> imported;

  /** Limits only the total length, because each type has a copy of its namespace. */
  private static final class AnyName implements NameValidator {
    private long chars;

    @Override
    public Result validate(String part) {
      chars += String.valueOf(part).length() + 1;
      if (chars > MAX_COPIED_CHARS) {
        throw new IllegalArgumentException("its full names are too long");
      }
      return OK;
    }
  }

  private AvroSchema(String text, Parser parser) {
    super(Type.AVRO, text);
    this.imported = List.copyOf(parser.getTypes().values());
    this.root = parser.parse(text);
  }

  /**
   * As lenient as registries have been about names and defaults.
   *
   * @param files returns the text that defines a type, or null
   */
  static Schema of(String text, Collection<String> references, UnaryOperator<String> files)
      throws SchemaException {
    List<String> before = new ArrayList<>(new LinkedHashSet<>(references));
    for (int attempt = 0; ; attempt++) {
      try {
        Parser parser = new Parser(new AnyName()).setValidateDefaults(false);
        before.forEach(parser::parse);
        return new AvroSchema(text, parser);
      } catch (AvroRuntimeException e) {
        if (e.getCause() instanceof JsonProcessingException syntax) {
          throw JsonValue.notJson(syntax);
        }
        Matcher undefined = UNDEFINED.matcher(String.valueOf(e.getMessage()));
        String found =
            undefined.find() && attempt < MAX_REFERENCES ? files.apply(undefined.group(1)) : null;
        if (found == null || found.equals(text)) {
          throw e;
        }
        before.remove(found);
        before.add(0, found);
      }
    }
  }

  @Override
  @SuppressWarnings("deprecation") // Its replacement cannot leave the referenced types out.
  String print(boolean isNormalized) throws SchemaException {
    String printed = root.toString(imported, false);
    return isNormalized ? normalized(printed) : printed;
  }

  private String normalized(String printed) throws SchemaException {
    try {
      JsonNode json = JsonValue.MAPPER.readTree(printed);
      AvroNormalizer.normalize(root, json);
      return json.toString();
    } catch (JsonProcessingException e) {
      throw JsonValue.notJson(e);
    }
  }

  @Override
  String printKey(Key key) throws SchemaException {
    return switch (key) {
      case PRINTED, PRINTED_0_4 -> print(false);
      case EQUIVALENT, DESCRIPTOR -> writtenOut();
      case NORMALIZED_0_4, DESCRIPTOR_0_4 -> JsonValue.sorted(tree()).toString();
    };
  }

  private JsonNode tree() throws SchemaException {
    return JsonValue.parse(print(false).getBytes(StandardCharsets.UTF_8)).node;
  }

  /** Avro defines each type once, so this is no larger than the schema and its references. */
  private String writtenOut() throws SchemaException {
    try {
      return normalized(root.toString());
    } catch (SchemaException | AvroRuntimeException tooDeep) {
      // No request can hold it written out, so only those with references need to find it.
      return print(true);
    }
  }

  @Override
  void checkForRegistry() throws SchemaException {
    tree(); // Applies the limits on JSON.
  }

  /** The default parser of Java's Avro rejects these, also in a namespace. */
  @Override
  Set<String> violations() throws SchemaException {
    Set<String> found = new LinkedHashSet<>();
    NameValidator collecting =
        new NameValidator() {
          @Override
          public Result validate(String part) {
            Result result = UTF_VALIDATOR.validate(part);
            if (!result.isOK()) {
              found.add(result.getErrors());
            }
            return OK;
          }
        };
    Parser parser = new Parser(collecting).setValidateDefaults(false).addTypes(imported);
    Set<String> importedNames =
        imported.stream().map(type -> type.getFullName()).collect(Collectors.toSet());
    parser.parse(text());
    Compatibility work = new Compatibility("checking its defaults");
    for (org.apache.avro.Schema type : parser.getTypes().values()) {
      if (type.getType() == org.apache.avro.Schema.Type.RECORD
          && !importedNames.contains(type.getFullName())) {
        for (org.apache.avro.Schema.Field field : type.getFields()) {
          if (field.hasDefaultValue() && !AvroDefaults.isValid(field, work)) {
            found.add(
                "the default of the field %.200s.%s is not a valid %.200s"
                    .formatted(type.getName(), field.name(), field.schema().getName()));
          }
        }
      }
    }
    return found;
  }

  @Override
  List<String> whyCannotRead(Schema writer, Compatibility check) throws SchemaException {
    return new AvroCompatibility(check).compare(root, ((AvroSchema) writer).root, "the value");
  }

  /** Confluent's serializers write a value of the schema "bytes" without its length. */
  private boolean isRaw(boolean isPrefixed) {
    return isPrefixed
        && root.getType() == org.apache.avro.Schema.Type.BYTES
        && root.getLogicalType() == null;
  }

  @Override
  String read(Decoding in, boolean isPrefixed, String message) throws SchemaException, IOException {
    if (isRaw(isPrefixed)) {
      in.copyBase64(in.limit - in.position);
    } else {
      AvroReader.read(root, in);
    }
    if (in.position < in.limit) {
      throw in.mismatch((in.limit - in.position) + " bytes are left over");
    }
    return root.getType() == org.apache.avro.Schema.Type.RECORD ? root.getFullName() : null;
  }

  @Override
  public Writer writer(boolean isPrefixed, String message) {
    if (isRaw(isPrefixed)) {
      return (value, out) -> out.writeBytes(value.base64());
    }
    return (value, out) -> new AvroWriter().write(root, value, out);
  }

  @Override
  public Set<JsonNodeType> formsOf(String field, String message) {
    return FieldForms.OfAvro.field(root, field);
  }

  @Override
  public Optional<TimeUnit> timestampUnitOf(String field) {
    return FieldForms.OfAvro.timestampUnit(root, field);
  }

  @Override
  public boolean isArray() {
    return root.isUnion()
        ? root.getIndexNamed("array") != null
        : root.getType() == org.apache.avro.Schema.Type.ARRAY;
  }

  @Override
  public String serialized() {
    return root.toString();
  }
}
