package io.tidelog.cli.records;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A temporary file with the printable fields of records. Only its owner can read it, and the system
 * deletes it even if the process is killed.
 */
@NullMarked
final class RecordSpool implements Closeable {
  private final FileChannel file;
  private final DataOutputStream out;
  private long count;

  RecordSpool(Path directory) throws IOException {
    Path path = Files.createTempFile(directory, "tidelog-", ".records");
    file = FileChannel.open(path, READ, WRITE, DELETE_ON_CLOSE);
    out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file)));
  }

  void append(ConsumerRecord<byte[], byte[]> record) throws IOException {
    out.writeUTF(record.topic());
    out.writeInt(record.partition());
    out.writeLong(record.offset());
    out.writeLong(record.timestamp());
    write(record.key());
    write(record.value());
    Header[] headers = record.headers().toArray();
    out.writeInt(headers.length);
    for (Header header : headers) {
      write(header.key().getBytes(StandardCharsets.UTF_8));
      write(header.value());
    }
    count++;
  }

  /** Reads all records, in the order in which they were appended. */
  void replay(Consumer<ConsumerRecord<byte[], byte[]>> receiver) throws IOException {
    out.flush();
    var in =
        new DataInputStream(new BufferedInputStream(Channels.newInputStream(file.position(0))));
    for (long i = 0; i < count; i++) {
      String topic = in.readUTF();
      int partition = in.readInt();
      long offset = in.readLong();
      long timestamp = in.readLong();
      byte[] key = read(in);
      byte[] value = read(in);
      Headers headers = new RecordHeaders();
      for (int left = in.readInt(); left > 0; left--) {
        headers.add(new String(in.readNBytes(in.readInt()), StandardCharsets.UTF_8), read(in));
      }
      receiver.accept(
          new ConsumerRecord<>(
              topic,
              partition,
              offset,
              timestamp,
              TimestampType.NO_TIMESTAMP_TYPE,
              sizeOf(key),
              sizeOf(value),
              key,
              value,
              headers,
              Optional.empty()));
    }
  }

  private void write(byte @Nullable [] bytes) throws IOException {
    out.writeInt(sizeOf(bytes));
    if (bytes != null) {
      out.write(bytes);
    }
  }

  private static byte @Nullable [] read(DataInputStream in) throws IOException {
    int size = in.readInt();
    if (size == ConsumerRecord.NULL_SIZE) {
      return null;
    }
    byte[] bytes = new byte[size];
    in.readFully(bytes);
    return bytes;
  }

  private static int sizeOf(byte @Nullable [] bytes) {
    return bytes == null ? ConsumerRecord.NULL_SIZE : bytes.length;
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
