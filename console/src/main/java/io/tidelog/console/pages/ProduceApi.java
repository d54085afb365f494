package io.tidelog.console.pages;

import static io.tidelog.console.pages.TopicChangesApi.required;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tidelog.console.backend.Cluster;
import io.tidelog.console.backend.Clusters;
import io.tidelog.console.backend.TopicData;
import io.tidelog.console.records.Decoders;
import io.tidelog.console.records.TopicEncoders;
import io.tidelog.http.Call;
import io.tidelog.http.HttpException;
import io.tidelog.http.Reply;
import io.tidelog.http.Routes;
import io.tidelog.schemas.Encoder;
import io.tidelog.schemas.NumberFormat;
import io.tidelog.schemas.Schemas;
import io.tidelog.schemas.format.SchemaException;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** Encodes and produces records. */
final class ProduceApi {
  private static final int MAX_RECORD_BODY_BYTES = 4 << 20;

  private final Clusters clusters;
  private final Decoders decoders;
  private final InstantSource clock;
  private final AtomicInteger nextPartition = new AtomicInteger();

  enum Encoding {
    TEXT,
    BASE64,
    HEX,
    INTEGER,
    LONG,
    DOUBLE,
    SCHEMA
  }

  record NewHeader(String key, String value, Encoding valueEncoding) {}

  record NewRecord(
      Integer partition,
      String key,
      Encoding keyEncoding,
      Integer keySchemaId,
      String keyMessage,
      String value,
      Encoding valueEncoding,
      Integer valueSchemaId,
      String valueMessage,
      List<NewHeader> headers) {}

  /** The key or the value of a {@link NewRecord}. */
  private record Part(
      boolean isKey, String text, Encoding encoding, Integer schemaId, String message) {
    String name() {
      return isKey ? "key" : "value";
    }

    boolean is(Encoding wanted) {
      return text != null && Objects.requireNonNullElse(encoding, Encoding.TEXT) == wanted;
    }

    /** Whether a header holds a schema id, which would contradict the newly encoded bytes. */
    boolean replaces(String header) {
      return is(Encoding.SCHEMA)
          && header.equals(isKey ? Schemas.KEY_HEADER : Schemas.VALUE_HEADER);
    }
  }

  record Produced(
      int partition,
      long offset,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> warnings) {}

  /**
   * @param type AVRO, PROTOBUF or JSON; null if there is an error
   * @param id null for a schema file
   * @param messages the Protobuf messages to choose from
   * @param error why it is unknown whether there is a schema
   */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  record SchemaRow(String type, Integer id, List<String> messages, String error) {}

  /** Each is null if there is no schema. */
  record TopicSchemas(SchemaRow key, SchemaRow value) {}

  ProduceApi(Clusters clusters, Decoders decoders, InstantSource clock) {
    this.clusters = clusters;
    this.decoders = decoders;
    this.clock = clock;
  }

  void register(Routes routes) {
    routes
        .write("POST", "/api/topics/{topic}/records", "Produces one record.", this::produce)
        .needs(Permission.WRITE_TOPIC)
        .maxBodyBytes(MAX_RECORD_BODY_BYTES)
        .example("/api/topics/orders/records", "{\"key\": \"order-7\", \"value\": \"paid\"}");
    routes
        .get(
            "/api/topics/{topic}/schemas",
            "Names the schemas that encode the keys and values of new records.",
            this::schemas)
        .needs(Permission.DESCRIBE_TOPIC)
        .example("/api/topics/orders/schemas");
  }

  private TopicSchemas schemas(Call call) throws IOException {
    Cluster cluster = clusters.of(call.user());
    TopicEncoders encoders =
        decoders.encoders(call, cluster, cluster.topic(call.path("topic")), clock);
    return new TopicSchemas(schema(encoders, true), schema(encoders, false));
  }

  private static SchemaRow schema(TopicEncoders encoders, boolean isKey) {
    try {
      return encoders
          .latest(isKey)
          .map(encoder ->
              new SchemaRow(encoder.type().name(), encoder.id(), encoder.messageNames(), null))
          .orElse(null);
    } catch (SchemaException unknown) {
      return new SchemaRow(null, null, List.of(), unknown.getMessage());
    }
  }

  private Reply produce(Call call) throws IOException {
    NewRecord record = call.body(NewRecord.class);
    Cluster cluster = clusters.of(call.user());
    TopicData topic = cluster.topic(call.path("topic"));
    Part key =
        new Part(
            true, record.key(), record.keyEncoding(), record.keySchemaId(), record.keyMessage());
    Part value =
        new Part(
            false,
            record.value(),
            record.valueEncoding(),
            record.valueSchemaId(),
            record.valueMessage());
    if (key.is(Encoding.SCHEMA) || value.is(Encoding.SCHEMA)) {
      // The broker checks this too, but an encoder's error would first reveal the schema's fields.
      call.user().require(Permission.WRITE_TOPIC, topic.name());
    }
    TopicEncoders encoders = decoders.encoders(call, cluster, topic, clock);
    byte[] keyBytes = bytes(key, encoders);
    byte[] valueBytes = bytes(value, encoders);
    Header[] headers =
        Objects.requireNonNullElse(record.headers(), List.<NewHeader>of()).stream()
            .map(header -> header(required("headers[]", header)))
            .filter(header -> !key.replaces(header.key()) && !value.replaces(header.key()))
            .toArray(Header[]::new);
    int partition =
        record.partition() == null
            ? partitionOf(keyBytes, topic.partitionCount())
            : topic.requireIndex(record.partition());
    List<String> warnings = warnings(List.of(key, value), encoders);
    long offset =
        clusters
            .changesBy(call.user())
            .produce(
                topic.name(),
                partition,
                new SimpleRecord(clock.millis(), keyBytes, valueBytes, headers));
    return Reply.json(201, new Produced(partition, offset, warnings));
  }

  private static Header header(NewHeader header) {
    return new RecordHeader(
        required("headers[].key", header.key()),
        bytes("header", header.value(), header.valueEncoding()));
  }

  private static List<String> warnings(List<Part> parts, TopicEncoders encoders) {
    List<String> warnings = new ArrayList<>(encoders.doubts());
    for (Part part : parts) {
      SchemaRow schema = part.is(Encoding.TEXT) ? schema(encoders, part.isKey()) : null;
      if (schema != null && schema.error() == null) {
        warnings.add(
            "The %1$s was stored as text, but the topic has a schema for %1$ss, so its consumers may fail. To encode JSON, choose the schema as its format (%1$sEncoding)."
                .formatted(part.name()));
      }
    }
    return warnings;
  }

  /** A key goes where the Java client would send it. */
  private int partitionOf(byte[] key, int partitions) {
    return Utils.toPositive(key == null ? nextPartition.getAndIncrement() : Utils.murmur2(key))
        % partitions;
  }

  private static byte[] bytes(Part part, TopicEncoders encoders) {
    if (part.encoding() != Encoding.SCHEMA && (part.schemaId() != null || part.message() != null)) {
      throw HttpException.badRequest(
          "The fields %1$sSchemaId and %1$sMessage need the %1$sEncoding schema."
              .formatted(part.name()));
    }
    return part.is(Encoding.SCHEMA)
        ? encode(part.name(), part.text(), encoder(part, encoders))
        : bytes(part.name(), part.text(), part.encoding());
  }

  private static Encoder encoder(Part part, TopicEncoders encoders) {
    try {
      Encoder encoder =
          part.schemaId() == null
              ? encoders.latest(part.isKey()).orElse(null)
              : encoders.byId(part.schemaId());
      if (encoder == null) {
        throw new SchemaException("there is no subject " + encoders.subject(part.isKey()));
      }
      return encoder.of(part.message());
    } catch (SchemaException missing) {
      throw HttpException.badRequest(
          "The %s cannot be encoded: %s.".formatted(part.name(), missing.getMessage()));
    }
  }

  private static byte[] bytes(String field, String text, Encoding encoding) {
    if (text == null) {
      return null;
    }
    try {
      return switch (Objects.requireNonNullElse(encoding, Encoding.TEXT)) {
        case TEXT -> text.getBytes(UTF_8);
        case BASE64 -> Base64.getDecoder().decode(text.replaceAll("\\s", ""));
        case HEX -> HexFormat.of().parseHex(text.replaceAll("\\s", ""));
        case INTEGER -> encode(field, text, NumberFormat.INTEGER);
        case LONG -> encode(field, text, NumberFormat.LONG);
        case DOUBLE -> encode(field, text, NumberFormat.DOUBLE);
        case SCHEMA -> throw HttpException.badRequest("A " + field + " has no schema.");
      };
    } catch (IllegalArgumentException e) {
      throw HttpException.badRequest(
          "Invalid value for %s: expected %s."
              .formatted(field, encoding == Encoding.HEX ? "pairs of hex digits" : "Base64"));
    }
  }

  private static byte[] encode(String field, String text, Encoder encoder) {
    try {
      return encoder.encodeText(text.getBytes(UTF_8));
    } catch (SchemaException mismatch) {
      throw HttpException.badRequest(
          "The %s does not fit %s: %s.".formatted(field, encoder.target(), mismatch.getMessage()));
    }
  }
}
