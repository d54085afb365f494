package io.tidelog.console.bytes;

import io.tidelog.record.Compression;
import io.tidelog.record.ControlType;
import io.tidelog.record.EndTransaction;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.Layout;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordFields;
import io.tidelog.record.TimestampType;
import io.tidelog.storage.scan.LegacyBatch;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;

/** Describes the fields of a batch: their values, and what each value means in this batch. */
final class Fields {
  private static final int PREVIEW_BYTES = 256;
  private static final int MAX_NUMBER_BYTES = 10;

  /**
   * One field of the byte view.
   *
   * @param name as in the format's table; fields of record headers read "header 0 key"
   * @param record the index of its record, or null outside of the records
   * @param at its first byte
   * @param value a number in decimal, or the start of a text; null for opaque bytes
   * @param note what this value means; may be null
   * @param hex its bytes, if it is a number
   */
  record Field(
      String name, Integer record, int at, int size, String value, String note, String hex) {}

  private Fields() {}

  /** Bytes that have no inner structure here. */
  static Field opaque(String name, int from, int to) {
    return new Field(name, null, from, to - from, null, null, null);
  }

  static List<Field> ofHeader(RecordBatch batch) {
    List<Field> fields = new ArrayList<>();
    for (Layout.Field field : RecordBatch.HEADER.fields()) {
      long number = field.valueIn(batch.buffer(), 0);
      String value =
          switch (field.name()) {
            case "crc" -> "0x%08x".formatted(batch.crc());
            case "attributes" -> "0x%04x".formatted(batch.attributes());
            default -> Long.toString(number);
          };
      String hex = hex(batch.buffer(), field.at(), field.size());
      String note = headerNote(batch, field.name(), number);
      fields.add(new Field(field.name(), null, field.at(), field.size(), value, note, hex));
    }
    return fields;
  }

  private static String headerNote(RecordBatch batch, String name, long number) {
    return switch (name) {
      case "batchLength" -> "the batch has " + (number + RecordBatch.LOG_OVERHEAD_BYTES) + " bytes";
      case "attributes" -> String.join(", ", traits(batch));
      case "lastOffsetDelta" -> "last offset " + batch.lastOffset();
      case "baseTimestamp" -> (batch.hasDeleteHorizon() ? "delete horizon " : "") + time(number);
      case "maxTimestamp" -> time(number);
      case "partitionLeaderEpoch", "producerId", "producerEpoch", "baseSequence" ->
          number == -1 ? "not set" : null;
      default -> null;
    };
  }

  private static List<String> traits(RecordBatch batch) {
    List<String> traits = new ArrayList<>();
    traits.add(batch.compressionCode() == 0 ? "uncompressed" : codec(batch));
    traits.add(
        batch.timestampType() == TimestampType.LOG_APPEND_TIME ? "LogAppendTime" : "CreateTime");
    if (batch.isTransactional()) {
      traits.add("transactional");
    }
    if (batch.isControl()) {
      traits.add("control");
    }
    if (batch.hasDeleteHorizon()) {
      traits.add("delete horizon");
    }
    return traits;
  }

  static String codec(RecordBatch batch) {
    int code = batch.compressionCode();
    return Compression.isKnown(code)
        ? Compression.of(code).name().toLowerCase(Locale.ROOT)
        : "unknown codec " + code;
  }

  /**
   * A field of a record of an uncompressed batch.
   *
   * @param origin the byte of the batch from which the view counts
   */
  static Field ofRecord(RecordBatch plain, RecordFields.Field field, int origin) {
    int at = field.at() - origin;
    if (field.bytes() == null) {
      String name = field.name().equals("attributes") ? "recordAttributes" : field.name();
      String hex = hex(plain.buffer(), field.at(), Math.min(field.sizeBytes(), MAX_NUMBER_BYTES));
      String value = Long.toString(field.number());
      return new Field(
          name, field.record(), at, field.sizeBytes(), value, numberNote(plain, field), hex);
    }
    ByteBuffer start = field.bytes().slice(0, Math.min(field.sizeBytes(), PREVIEW_BYTES));
    String text =
        StandardCharsets.UTF_8.decode(start) + (field.sizeBytes() > PREVIEW_BYTES ? "…" : "");
    String note = plain.isControl() ? controlNote(plain, field) : null;
    return new Field(
        field.name(),
        field.record(),
        at,
        field.sizeBytes(),
        note == null ? text : null,
        note,
        null);
  }

  private static String numberNote(RecordBatch batch, RecordFields.Field field) {
    boolean isNull = field.number() == -1;
    return switch (field.name()) {
      case "timestampDelta" ->
          batch.timestampType() == TimestampType.LOG_APPEND_TIME
              ? "ignored: the batch has LogAppendTime"
              : time(batch.baseTimestamp() + field.number());
      case "offsetDelta" -> "offset " + (batch.baseOffset() + field.number());
      case "keyLength" -> isNull ? "null key" : null;
      case "valueLength" -> isNull ? "null value: a tombstone" : null;
      default -> isNull && field.name().endsWith("valueLength") ? "null value" : null;
    };
  }

  private static String controlNote(RecordBatch batch, RecordFields.Field field) {
    try {
      if (field.name().equals("key")) {
        return "control record: " + ControlType.ofKey(field.bytes());
      }
      return field.name().equals("value") && batch.isTransactional()
          ? "coordinator epoch " + EndTransaction.ofValue(field.bytes()).coordinatorEpoch()
          : null;
    } catch (InvalidBatchException malformed) {
      return malformed.getMessage();
    }
  }

  /** The fields of a message in format 0 or 1, of which a buffer holds the first 18 bytes. */
  static List<Field> ofLegacy(ByteBuffer head, int sizeBytes) {
    List<Field> fields = new ArrayList<>();
    for (Layout.Field field : LegacyBatch.HEADER.fields()) {
      String hex = hex(head, field.at(), field.size());
      String value = field.name().equals("crc") ? "0x" + hex : "" + field.valueIn(head, 0);
      fields.add(
          new Field("message " + field.name(), null, field.at(), field.size(), value, null, hex));
    }
    fields.add(opaque("message body", LegacyBatch.HEADER.sizeBytes(), sizeBytes));
    return fields;
  }

  static String hex(ByteBuffer bytes, int from, int length) {
    byte[] copy = new byte[length];
    bytes.get(from, copy);
    return HexFormat.of().formatHex(copy);
  }

  private static String time(long ms) {
    return ms == RecordBatch.NO_TIMESTAMP ? "no timestamp" : Instant.ofEpochMilli(ms).toString();
  }
}
