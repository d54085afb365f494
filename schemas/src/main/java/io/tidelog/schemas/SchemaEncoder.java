package io.tidelog.schemas;

import com.fasterxml.jackson.databind.node.JsonNodeType;
import io.tidelog.schemas.format.JsonValue;
import io.tidelog.schemas.format.Schema;
import io.tidelog.schemas.format.SchemaException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Encodes with an Avro, Protobuf or JSON schema. */
public final class SchemaEncoder implements Encoder {
  private final byte[] prefix;
  private final Schema.Writer writer;
  private final boolean takesArrays;
  private final Schema schema;
  private final Integer id;
  private final String message;

  /**
   * @param id null for no prefix
   */
  SchemaEncoder(Schema schema, Integer id, String message) throws SchemaException {
    this.prefix =
        id == null ? new byte[0] : ByteBuffer.allocate(Schemas.PREFIX_BYTES).putInt(1, id).array();
    this.writer = schema.writer(id != null, message);
    this.takesArrays = schema.isArray();
    this.schema = schema;
    this.id = id;
    this.message = message;
  }

  public Schema.Type type() {
    return schema.type();
  }

  /** Null if it writes no prefix. */
  public Integer id() {
    return id;
  }

  /** The Protobuf messages that {@link #of} can choose from; none if one is already chosen. */
  public List<String> messageNames() {
    return message == null ? schema.messageNames() : List.of();
  }

  @Override
  public String target() {
    return "the schema";
  }

  @Override
  public Encoder of(String message) throws SchemaException {
    return message == null || this.message != null || schema.type() != Schema.Type.PROTOBUF
        ? this
        : new SchemaEncoder(schema, id, message);
  }

  @Override
  public Set<JsonNodeType> formsOf(String field) throws SchemaException {
    return schema.formsOf(field, message);
  }

  @Override
  public Optional<TimeUnit> timestampUnitOf(String field) {
    return schema.timestampUnitOf(field);
  }

  @Override
  public boolean takesArrays() {
    return takesArrays;
  }

  @Override
  public byte[] encode(byte[] json) throws SchemaException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(prefix);
    try {
      writer.write(JsonValue.parseForEncoding(json), out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }
}
