package io.tidelog.cli.records;

import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.schemas.Decoded;
import io.tidelog.schemas.NumberFormat;
import io.tidelog.schemas.SchemaFile;
import io.tidelog.schemas.Schemas;
import io.tidelog.schemas.format.Schema;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;

/** Decodes keys and values, and reports those that fail. Loads no decoder until one is needed. */
final class Decoding implements AutoCloseable {
  private static final int PREFIX_BYTES = 5;
  private static final int MAX_WARNINGS = 20;

  private final SchemaOptions options;
  private final BrokerOptions broker;
  private final InstantSource clock;
  private final boolean isShown;
  private final Consumer<String> warnings;
  private final SchemaFile keyFile;
  private final SchemaFile valueFile;
  private final NumberFormat keyFormat;
  private final NumberFormat valueFormat;
  private Schemas schemas;
  private long failures;
  private boolean hasGuessed;
  private boolean hasUnchecked;
  private boolean hasHiddenFields;

  /**
   * Reads the schema files.
   *
   * @param isShown whether the output is decoded by schemas, and not only what a filter sees
   * @param isPrefixed whether the data of the files has a prefix; null if the user has not said
   */
  Decoding(
      SchemaOptions options,
      BrokerOptions broker,
      InstantSource clock,
      boolean isShown,
      Boolean isPrefixed,
      Consumer<String> warnings) {
    for (Side side : Side.values()) {
      if (options.message(side) != null && !options.hasFile(side)) {
        throw CommandException.usage(side.option("message") + " needs " + side.option("schema"));
      }
    }
    this.options = options;
    this.broker = broker;
    this.clock = clock;
    this.isShown = isShown;
    this.warnings = warnings;
    this.keyFormat = options.numberFormat(Side.KEY);
    this.valueFormat = options.numberFormat(Side.VALUE);
    this.keyFile = options.file(Side.KEY, isPrefixed);
    this.valueFile = options.file(Side.VALUE, isPrefixed);
    this.schemas = options.isGiven() ? options.open(broker, clock) : null;
  }

  boolean isShown(Side side) {
    return isShown || side.of(keyFormat, valueFormat) != null;
  }

  void noteHiddenFields() {
    hasHiddenFields = true;
  }

  /** Whether a filter or a field's path has met data that could not be decoded. */
  boolean hasHiddenFields() {
    return hasHiddenFields;
  }

  Consumed.Part decode(ConsumerRecord<byte[], byte[]> record, Side side) {
    byte[] bytes = side.of(record.key(), record.value());
    Decoded decoded = bytes == null ? null : decode(record, side, bytes);
    if (decoded == null) {
      return Consumed.Part.plain(bytes);
    }
    if (decoded.error() != null && ++failures <= MAX_WARNINGS) {
      warnings.accept(
          "the %s at offset %d of %s-%d was not decoded: %s"
              .formatted(
                  side.word(),
                  record.offset(),
                  record.topic(),
                  record.partition(),
                  decoded.error()));
    }
    if (decoded.unchecked() != null && !hasUnchecked) {
      hasUnchecked = true;
      warnings.accept(
          "the %s at offset %d of %s-%d is shown without validation, as later ones may be: %s"
              .formatted(
                  side.word(),
                  record.offset(),
                  record.topic(),
                  record.partition(),
                  decoded.unchecked()));
    }
    if (decoded.isGuess() && !hasGuessed) {
      hasGuessed = true;
      warnings.accept(
          "the %s at offset %d of %s-%d fits the schema with and without a prefix. Its id would be unknown, so it is read without; --prefix or --no-prefix decides"
              .formatted(side.word(), record.offset(), record.topic(), record.partition()));
    }
    boolean isProtobuf =
        decoded.json() != null
            && decoded.schema() != null
            && decoded.schema().type() == Schema.Type.PROTOBUF;
    return new Consumed.Part(
        bytes, decoded.json(), decoded.id(), isProtobuf ? decoded.name() : null, decoded.error());
  }

  /** Null if there is nothing to decode. */
  private Decoded decode(ConsumerRecord<byte[], byte[]> record, Side side, byte[] bytes) {
    NumberFormat format = side.of(keyFormat, valueFormat);
    if (format != null) {
      return format.decode(ByteBuffer.wrap(bytes));
    }
    SchemaFile file = side == Side.KEY ? keyFile : valueFile;
    Header header = record.headers().lastHeader(side.of(Schemas.KEY_HEADER, Schemas.VALUE_HEADER));
    ByteBuffer id =
        header == null || header.value() == null ? null : ByteBuffer.wrap(header.value());
    boolean hasPrefix = bytes.length >= PREFIX_BYTES && bytes[0] == 0;
    if (file == null && id == null && !hasPrefix) {
      return null;
    }
    if (schemas == null) {
      schemas = options.open(broker, clock);
    }
    return schemas.decode(ByteBuffer.wrap(bytes), id, file);
  }

  @Override
  public void close() {
    if (failures > MAX_WARNINGS) {
      warnings.accept(
          "%,d keys and values were not decoded; --json gives the reason for each"
              .formatted(failures));
    }
    if (schemas != null) {
      schemas.close();
    }
  }
}
