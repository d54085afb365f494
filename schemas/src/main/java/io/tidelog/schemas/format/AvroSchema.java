package io.tidelog.schemas.format;

import java.io.IOException;
import java.util.Collection;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema.Parser;

/** An Avro schema. Data is always read with the schema that wrote it. */
final class AvroSchema extends Schema {
  private final org.apache.avro.Schema root;

  private AvroSchema(String text, org.apache.avro.Schema root) {
    super(Type.AVRO, text);
    this.root = root;
  }

  /** As lenient as registries have been about names and defaults. */
  static Schema of(String text, Collection<String> references) {
    Parser parser = new Parser(NameValidator.NO_VALIDATION).setValidateDefaults(false);
    references.stream().distinct().forEach(parser::parse);
    return new AvroSchema(text, parser.parse(text));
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
  public boolean isArray() {
    return root.isUnion()
        ? root.getIndexNamed("array") != null
        : root.getType() == org.apache.avro.Schema.Type.ARRAY;
  }
}
