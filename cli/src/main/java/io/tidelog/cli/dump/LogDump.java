package io.tidelog.cli.dump;

import io.tidelog.cli.decode.LegacyRecords;
import io.tidelog.cli.terminal.Progress;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Rows;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.inspect.InternalRecords;
import io.tidelog.record.Compression;
import io.tidelog.record.ControlType;
import io.tidelog.record.EndTransaction;
import io.tidelog.record.HeaderCursor;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.TimestampType;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.scan.LegacyBatch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.segment.SegmentInspector;
import io.tidelog.storage.segment.SegmentInspector.Item;
import io.tidelog.storage.txn.Filler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Dumps the batches and records of a segment or a metadata snapshot. A corrupt range is reported
 * and skipped, after its header if that is plausible.
 */
final class LogDump implements FileDump {

  /** How much is shown. */
  enum Detail {
    BATCHES,
    RECORDS,
    /** Records, without the raw key and value of those that are decoded. */
    READABLE_RECORDS
  }

  private final Disk disk;
  private final Path file;
  private final Detail detail;
  private final String internalTopic;
  private final boolean showsSecrets;
  private final Progress progress;

  /**
   * @param internalTopic the topic whose schemas decode the records; null for an ordinary topic
   */
  LogDump(
      Disk disk,
      Path file,
      Detail detail,
      String internalTopic,
      boolean showsSecrets,
      Progress progress) {
    this.disk = disk;
    this.file = file;
    this.detail = detail;
    this.internalTopic = internalTopic;
    this.showsSecrets = showsSecrets;
    this.progress = progress;
  }

  @Override
  public void to(Findings rows) throws IOException {
    try (DiskFile log = disk.openReadOnly(file);
        KafkaCodecs codecs = KafkaCodecs.create()) {
      int sizeBytes = (int) Math.min(log.sizeBytes(), Integer.MAX_VALUE);
      RecordCursor records = new RecordCursor(codecs);
      // The file may be a copy or a fragment, so its name says nothing about its offsets.
      SegmentInspector segment =
          new SegmentInspector(log, new LogPart(0, sizeBytes, 0, LogPart.OPEN), null);
      for (int at = 0; at < sizeBytes; ) {
        Item item = segment.at(at);
        if (item.kind() == SegmentInspector.Kind.LEGACY) {
          showLegacy(log, at, LegacyBatch.at(log, at, sizeBytes), rows);
        } else if (item.problem() != null && LegacyBatch.at(log, item.end(), sizeBytes) != null) {
          damage(at, "no valid message up to byte " + item.end(), rows);
        } else {
          show(segment, item, records, rows);
        }
        at = item.end();
        progress.at(at, sizeBytes);
      }
    }
  }

  private void show(SegmentInspector segment, Item item, RecordCursor records, Findings rows)
      throws IOException {
    RecordBatch header = item.header() == null ? segment.headerAt(item.position()) : item.header();
    if (header != null) {
      rows.row(batchRow(item.position(), header));
    }
    if (item.problem() != null) {
      damage(item.position(), item.problem(), rows);
    }
    // The records of a batch whose offsets are out of order are intact.
    if (detail != Detail.BATCHES
        && (item.problem() == null || segment.isWholeBatchAt(item.position()))) {
      try {
        showRecords(segment.contents(item), records, rows);
      } catch (InvalidBatchException malformed) {
        damage(item.position(), malformed.getMessage(), rows);
      }
    }
  }

  private void damage(int position, String problem, Findings rows) {
    rows.damage(file, "%s at byte %d: %s".formatted(file, position, problem));
  }

  private void showLegacy(DiskFile log, int position, LegacyBatch message, Findings rows)
      throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(message.sizeBytes());
    log.read(bytes, position);
    LegacyRecords contents;
    try {
      contents = LegacyRecords.parse(bytes.flip());
    } catch (IllegalArgumentException malformed) {
      damage(position, malformed.getMessage(), rows);
      return;
    }
    List<LegacyRecords.Entry> entries = contents.entries();
    rows.row(
        Row.of("batch")
            .with("position", position)
            .with("bytes", message.sizeBytes())
            .with("baseOffset", entries.isEmpty() ? message.offset() : entries.get(0).offset())
            .with("lastOffset", message.offset())
            .with("records", entries.size())
            .with("magic", message.magic())
            .with("compression", contents.compression())
            .with("timestampType", contents.timestampType()));
    if (detail != Detail.BATCHES) {
      entries.forEach(entry -> rows.row(withData(entry.row(), entry.key(), entry.value())));
    }
  }

  private static Row batchRow(int position, RecordBatch batch) {
    int codecCode = batch.attributes() & 0x07;
    Row row =
        Row.of("batch")
            .with("position", position)
            .with("bytes", batch.sizeBytes())
            .with("baseOffset", batch.baseOffset())
            .with("lastOffset", batch.lastOffset())
            .with("records", batch.recordCount())
            .with("leaderEpoch", batch.leaderEpoch())
            .with("compression", compression(codecCode))
            .with("timestampType", timestampType(batch))
            .with(
                batch.hasDeleteHorizon() ? "deleteHorizon" : "baseTimestamp",
                Instant.ofEpochMilli(batch.baseTimestamp()))
            .with("maxTimestamp", Instant.ofEpochMilli(batch.maxTimestamp()));
    if (batch.hasProducerId()) {
      row.with("producerId", batch.producerId())
          .with("producerEpoch", batch.producerEpoch())
          .with("baseSequence", batch.baseSequence())
          .with("lastSequence", batch.lastSequence());
    }
    return row.with("transactional", batch.isTransactional())
        .with("control", batch.isControl())
        .with("givenUp", Filler.is(batch))
        .with("crc", String.format("0x%08x", batch.crc()));
  }

  private static String compression(int code) {
    return Compression.isKnown(code)
        ? Compression.of(code).name().toLowerCase(Locale.ROOT)
        : "unknown code " + code;
  }

  private static String timestampType(RecordBatch batch) {
    return batch.timestampType() == TimestampType.CREATE_TIME ? "CreateTime" : "LogAppendTime";
  }

  private void showRecords(RecordBatch batch, RecordCursor records, Rows rows) {
    records.open(batch, UnpackLimits.DEFAULT);
    while (records.next()) {
      Row row =
          Row.under("record")
              .with("offset", records.offset())
              .with("timestamp", Instant.ofEpochMilli(records.timestamp()));
      if (batch.isControl()) {
        addControl(row, records);
      } else {
        withData(row, records.key(), records.value());
      }
      if (records.headerCount() > 0) {
        row.with("headers", headers(records.headers()));
      }
      rows.row(row);
    }
  }

  private Row withData(Row row, ByteBuffer key, ByteBuffer value) {
    row.with("key", key).with("value", value);
    if (internalTopic != null && InternalRecords.addData(row.fields(), internalTopic, key, value)) {
      hideRawBytes(row);
    }
    if (!showsSecrets && InternalRecords.METADATA.equals(internalTopic)) {
      MetadataSecrets.hideIn(row.fields());
    }
    return row;
  }

  private void hideRawBytes(Row decoded) {
    if (detail == Detail.READABLE_RECORDS) {
      decoded.fields().keySet().removeAll(Set.of("key", "value"));
    }
  }

  private void addControl(Row row, RecordCursor record) {
    ControlType type = ControlType.ofKey(record.key());
    row.with("control", type.name());
    if (type == ControlType.ABORT || type == ControlType.COMMIT) {
      row.with("coordinatorEpoch", EndTransaction.ofValue(record.value()).coordinatorEpoch());
    } else {
      row.with("key", record.key()).with("value", record.value());
      if (InternalRecords.addControl(row.fields(), type, record.value())) {
        hideRawBytes(row);
      }
    }
  }

  private static List<Row> headers(HeaderCursor headers) {
    List<Row> rows = new ArrayList<>();
    while (headers.next()) {
      rows.add(Row.of("header").with("key", headers.key()).with("value", headers.value()));
    }
    return rows;
  }
}
