package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.cli.terminal.JsonLine;
import io.tidelog.cli.terminal.JsonRows;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Rows;
import io.tidelog.cli.terminal.TextRows;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;

/** Writes each consumed record on one line. */
interface RecordFormat {

  void write(Consumed record);

  /** Called only if the output is complete, with the number of its records. */
  default void finish(long count) {}

  /** No record, and their number at the end. */
  static RecordFormat total(PrintStream out) {
    return new RecordFormat() {
      @Override
      public void write(Consumed record) {}

      @Override
      public void finish(long count) {
        out.println(count);
      }
    };
  }

  /** The value. */
  static RecordFormat value(PrintStream out, Display display) {
    return record -> {
      out.writeBytes(display.of(record.shown(Side.VALUE)));
      out.write('\n');
    };
  }

  /** The key, the separator, and the value. */
  static RecordFormat keyValue(PrintStream out, Display display, byte[] separator) {
    return record -> {
      byte[] key = display.of(record.shown(Side.KEY));
      byte[] value = display.of(record.shown(Side.VALUE));
      out.writeBytes(key);
      out.writeBytes(separator);
      out.writeBytes(value);
      out.write('\n');
    };
  }

  /** All there is about a record, for people. Decoded data replaces the bytes. */
  static RecordFormat text(PrintStream out) {
    Rows rows = new TextRows(out);
    return record -> rows.row(row(record, false));
  }

  /**
   * All there is about a record, for programs. Decoded data is added, so the line can be replayed.
   */
  static RecordFormat json(PrintStream out) {
    Rows rows = new JsonRows(out);
    return record -> rows.row(row(record, true));
  }

  private static Row row(Consumed consumed, boolean isJson) {
    ConsumerRecord<byte[], byte[]> record = consumed.record();
    Row row =
        Row.of("record")
            .with("topic", record.topic())
            .with("partition", record.partition())
            .with("offset", record.offset())
            .with("timestamp", Instant.ofEpochMilli(record.timestamp()));
    record.deliveryCount().ifPresent(count -> row.with("deliveryCount", count));
    add(row, "key", consumed.shown(Side.KEY), isJson);
    add(row, "value", consumed.shown(Side.VALUE), isJson);
    List<Row> headers = new ArrayList<>();
    for (Header header : record.headers()) {
      headers.add(Row.of("header").with("key", header.key()).with("value", wrap(header.value())));
    }
    return headers.isEmpty() ? row : row.with("headers", headers);
  }

  private static void add(Row row, String name, Consumed.Part part, boolean isJson) {
    row.with(name, wrap(part.bytes()));
    if (part.json() != null) {
      row.with(isJson ? name + "Decoded" : name, new JsonLine.Raw(new String(part.json(), UTF_8)));
    }
    if (part.schemaId() != null) {
      row.with(name + "SchemaId", part.schemaId());
    }
    if (part.message() != null && isJson) {
      row.with(name + "Message", part.message());
    }
    if (part.error() != null) {
      row.with(name + "Error", isJson ? part.error() : JsonLine.of(part.error()));
    }
  }

  static ByteBuffer wrap(byte[] bytes) {
    return bytes == null ? null : ByteBuffer.wrap(bytes);
  }
}
