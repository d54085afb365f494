package io.tidelog.console.bytes;

import io.tidelog.handler.common.BatchErrors;
import io.tidelog.http.HttpException;
import io.tidelog.record.BatchRules;
import io.tidelog.record.BatchValidator;
import io.tidelog.record.Compression;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.Origin;
import io.tidelog.record.Packing;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordBatchWriter;
import io.tidelog.record.RecordHeader;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.config.LogSettings;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.OptionalLong;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;

/** Builds a batch from typed records, flips bits in it, and asks the broker's validator. */
final class Playground {
  static final int MAX_RECORDS = 1_000;
  static final int MAX_HEADERS = 100;
  static final int MAX_FLIPS = 64;

  /** Fixed, so that one URL always shows the same bytes. */
  static final long DEFAULT_TIMESTAMP = 1_700_000_000_000L;

  /** A topic without settings. Flipped bits must not make a request decompress a gigabyte. */
  private static final BatchRules RULES =
      new BatchRules(
          BatchRules.DEFAULT.timestamps(),
          new BatchRules.SizeRule(
              BatchRules.DEFAULT.sizes().batchBytes(),
              new UnpackLimits(BatchContents.MAX_BYTES, BatchContents.MAX_BYTES)),
          BatchRules.DEFAULT.packing(),
          BatchRules.DEFAULT.keys());

  /**
   * The request. Numbers of the batch are text, so that they stay exact in JavaScript.
   *
   * @param flips bits to invert: 8 times the byte's position, plus 0 for its lowest bit
   * @param fixCrc whether to recompute the CRC after the flips
   */
  record Draft(
      List<DraftRecord> records,
      String codec,
      String producerId,
      String producerEpoch,
      String baseSequence,
      Boolean transactional,
      List<Integer> flips,
      Boolean fixCrc,
      Integer from,
      Integer decompressedFrom) {}

  record DraftRecord(String key, String value, String timestamp, List<DraftHeader> headers) {}

  record DraftHeader(String key, String value) {}

  /**
   * A broker's response to the batch, for a topic with default settings.
   *
   * @param dependsOnProducer whether the broker also checks the producer's state, which the
   *     playground does not have
   */
  record Verdict(
      String error, short code, String message, boolean retriable, boolean dependsOnProducer) {}

  /**
   * The response.
   *
   * @param flips those of the request that lie inside the batch
   */
  record Result(ByteView view, Verdict verdict, List<Integer> flips) {}

  private Playground() {}

  /** One at a time, because flipped bits can make a small batch decompress to 16 MiB. */
  static synchronized Result run(Draft draft, long nowMs) {
    try (KafkaCodecs codecs = KafkaCodecs.create()) {
      ByteBuffer bytes = copyOf(build(draft, new RecordBatchWriter(new ProducerCodecs())));
      List<Integer> flips = flip(bytes, draft);
      ByteView.Position position =
          new ByteView.Position(
              position("from", draft.from()),
              position("decompressedFrom", draft.decompressedFrom()),
              OptionalLong.empty());
      return new Result(
          ByteView.of(bytes, position), verdict(bytes, new BatchValidator(codecs), nowMs), flips);
    }
  }

  private static ByteBuffer build(Draft draft, RecordBatchWriter writer) {
    List<DraftRecord> records = list("records", draft.records(), MAX_RECORDS);
    if (records.isEmpty()) {
      throw HttpException.badRequest("A batch needs at least one record.");
    }
    long producerId = number("producerId", draft.producerId(), -1, Long.MAX_VALUE);
    long first = producerId < 0 ? -1 : 0;
    writer
        .packing(Packing.of(codec(draft.codec())))
        .producer(
            producerId,
            (short) number("producerEpoch", draft.producerEpoch(), first, Short.MAX_VALUE),
            (int) number("baseSequence", draft.baseSequence(), first, Integer.MAX_VALUE));
    if (Boolean.TRUE.equals(draft.transactional())) {
      writer.transactional();
    }
    for (DraftRecord record : records) {
      writer.append(
          number("timestamp", record.timestamp(), DEFAULT_TIMESTAMP, Long.MAX_VALUE),
          utf8(record.key()),
          utf8(record.value()),
          headers(record));
    }
    RecordBatch batch = writer.finish();
    return batch.buffer().slice(batch.position(), batch.sizeBytes());
  }

  private static List<RecordHeader> headers(DraftRecord record) {
    List<RecordHeader> headers = new ArrayList<>();
    for (DraftHeader header : list("headers", record.headers(), MAX_HEADERS)) {
      if (header.key() == null) {
        throw HttpException.badRequest("A header needs a key; it may be empty.");
      }
      headers.add(new RecordHeader(utf8(header.key()), utf8(header.value())));
    }
    return headers;
  }

  /** A flip past the end is ignored: the user may have shortened the batch since. */
  private static List<Integer> flip(ByteBuffer bytes, Draft draft) {
    List<Integer> flips =
        list("flips", draft.flips(), MAX_FLIPS).stream()
            .filter(bit -> position("A flipped bit", bit) / Byte.SIZE < bytes.limit())
            .distinct()
            .toList();
    for (int bit : flips) {
      int at = bit / Byte.SIZE;
      bytes.put(at, (byte) (bytes.get(at) ^ (1 << (bit % Byte.SIZE))));
    }
    RecordBatch batch = RecordBatch.at(bytes, 0);
    if (Boolean.TRUE.equals(draft.fixCrc()) && batch.isComplete()) {
      bytes.putInt(RecordBatch.CRC_AT, (int) batch.computeCrc());
    }
    return flips;
  }

  private static Verdict verdict(ByteBuffer bytes, BatchValidator validator, long nowMs) {
    RecordBatch header = RecordBatch.at(bytes, 0);
    try {
      validator.validate(copyOf(bytes), Origin.CLIENT, RULES, nowMs); // it may stamp the copy
      return new Verdict(Errors.NONE.name(), (short) 0, null, false, header.hasProducerId());
    } catch (InvalidBatchException invalid) {
      Errors error = BatchErrors.of(invalid, bytes, LogSettings.DEFAULTS);
      return new Verdict(
          error.name(),
          error.code(),
          invalid.getMessage(),
          error.exception() instanceof RetriableException,
          header.isTransactional());
    }
  }

  private static Compression codec(String name) {
    for (Compression codec : Compression.values()) {
      if (codec.name().toLowerCase(Locale.ROOT).equals(name == null ? "none" : name)) {
        return codec;
      }
    }
    throw HttpException.badRequest("codec must be none, gzip, snappy, lz4 or zstd.");
  }

  private static long number(String name, String text, long fallback, long max) {
    if (text == null || text.isBlank()) {
      return fallback;
    }
    String rule = "%s must be a whole number from -1 to %d.".formatted(name, max);
    try {
      long number = Long.parseLong(text.strip());
      if (number < -1 || number > max) {
        throw HttpException.badRequest(rule);
      }
      return number;
    } catch (NumberFormatException notANumber) {
      throw HttpException.badRequest(rule);
    }
  }

  private static int position(String name, Integer given) {
    if (given != null && given < 0) {
      throw HttpException.badRequest(name + " must be 0 or more.");
    }
    return given == null ? 0 : given;
  }

  private static <T> List<T> list(String name, List<T> given, int max) {
    if (given == null) {
      return List.of();
    }
    if (given.size() > max || given.stream().anyMatch(Objects::isNull)) {
      throw HttpException.badRequest(
          "%s must be a list of at most %d entries, none of them null.".formatted(name, max));
    }
    return given;
  }

  private static ByteBuffer utf8(String text) {
    return text == null ? null : ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  private static ByteBuffer copyOf(ByteBuffer bytes) {
    return ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();
  }
}
