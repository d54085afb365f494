package io.tidelog.cli.records;

import org.apache.kafka.clients.consumer.ConsumerRecord;

/** A record that was read. Its key and value are each decoded once, when they are first needed. */
final class Consumed {
  private final ConsumerRecord<byte[], byte[]> record;
  private final Decoding decoding;
  private final Part[] parts = new Part[2];

  /**
   * A key or a value.
   *
   * @param bytes as stored
   * @param json null unless a schema or a number format decoded the bytes
   * @param schemaId null without a prefix
   * @param message null unless it is Protobuf
   * @param error null unless decoding failed
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Part(byte[] bytes, byte[] json, Integer schemaId, String message, String error) {
    static Part plain(byte[] bytes) {
      return new Part(bytes, null, null, null, null);
    }

    byte[] jsonOrBytes() {
      return json == null ? bytes : json;
    }
  }

  Consumed(ConsumerRecord<byte[], byte[]> record, Decoding decoding) {
    this.record = record;
    this.decoding = decoding;
  }

  ConsumerRecord<byte[], byte[]> record() {
    return record;
  }

  /** What a filter or a field's path looks into: the JSON of decoded data, or else the bytes. */
  byte[] content(Side side) {
    Part part = decoded(side);
    if (part.error() != null) {
      decoding.noteHiddenFields();
    }
    return part.jsonOrBytes();
  }

  /** Decoded if it has a schema or a number format. */
  private Part decoded(Side side) {
    if (parts[side.ordinal()] == null) {
      parts[side.ordinal()] = decoding.decode(record, side);
    }
    return parts[side.ordinal()];
  }

  /** Decoded only if the output is to be. */
  Part shown(Side side) {
    return decoding.isShown(side)
        ? decoded(side)
        : Part.plain(side.of(record.key(), record.value()));
  }
}
