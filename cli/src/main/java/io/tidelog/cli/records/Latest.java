package io.tidelog.cli.records;

import io.tidelog.cli.terminal.CommandException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the last record of each key, in bounded memory. What does not fit goes to temporary files
 * by the hash of its key. Each file then has all candidates of its keys in their order, and is
 * reduced in the same way with the next bits of the hash.
 */
@NullMarked
final class Latest implements AutoCloseable {
  private static final long MEMORY_BYTES = 16 << 20;
  private static final int BITS_PER_LEVEL = 7;

  /** Estimates of what the objects around the bytes take. */
  private static final int RECORD_BYTES = 360;

  private static final int HEADER_BYTES = 120;

  private static final BinaryOperator<ConsumerRecord<byte[], byte[]>> NEWER =
      BinaryOperator.maxBy(
          Comparator.<ConsumerRecord<byte[], byte[]>>comparingLong(ConsumerRecord::timestamp)
              .thenComparingInt(ConsumerRecord::partition));

  private final Path directory;
  private final long memoryBytes;
  private final int usedBits;
  private final Map<Key, ConsumerRecord<byte[], byte[]>> last = new LinkedHashMap<>();
  private final Map<Integer, RecordSpool> files = new TreeMap<>();
  private long bytes;
  private long keyless;

  private record Key(String topic, int partition, ByteBuffer bytes) {}

  Latest(Path directory) {
    this(directory, MEMORY_BYTES, 0);
  }

  Latest(Path directory, long memoryBytes, int usedBits) {
    this.directory = directory;
    this.memoryBytes = memoryBytes;
    this.usedBits = usedBits;
  }

  /** Takes the records of each partition in the order of their offsets. */
  void add(ConsumerRecord<byte[], byte[]> record) {
    if (record.key() == null) {
      keyless++;
      return;
    }
    Key key = new Key(record.topic(), record.partition(), ByteBuffer.wrap(record.key()));
    ConsumerRecord<byte[], byte[]> older = last.remove(key);
    last.put(key, record);
    bytes += sizeOf(record) - (older == null ? 0 : sizeOf(older));
    if (bytes > memoryBytes && usedBits < Integer.SIZE) {
      spill();
    }
  }

  /** The number of records that were left out because their key is null. */
  long keyless() {
    return keyless;
  }

  /** Passes on the last records that are no tombstones, until the receiver returns false. */
  boolean drain(Predicate<ConsumerRecord<byte[], byte[]>> receiver) {
    if (files.isEmpty()) {
      // A key moves when partitions are added. Only timestamps order the records of two partitions.
      Map<Key, ConsumerRecord<byte[], byte[]>> newest = LinkedHashMap.newLinkedHashMap(last.size());
      last.forEach((key, record) -> newest.merge(new Key(key.topic, 0, key.bytes), record, NEWER));
      return newest.values().stream().filter(record -> record.value() != null).allMatch(receiver);
    }
    spill();
    for (RecordSpool file : files.values()) {
      try (Latest part = new Latest(directory, memoryBytes, usedBits + BITS_PER_LEVEL)) {
        try (file) {
          file.replay(part::add);
        } catch (IOException e) {
          throw failure(e);
        }
        if (!part.drain(receiver)) {
          return false;
        }
      }
    }
    return true;
  }

  private void spill() {
    try {
      for (ConsumerRecord<byte[], byte[]> record : last.values()) {
        CRC32C hash = new CRC32C();
        hash.update(record.key());
        int index = (int) (hash.getValue() >>> usedBits) & ((1 << BITS_PER_LEVEL) - 1);
        RecordSpool file = files.get(index);
        if (file == null) {
          file = new RecordSpool(directory);
          files.put(index, file);
        }
        file.append(record);
      }
    } catch (IOException e) {
      throw failure(e);
    }
    last.clear();
    bytes = 0;
  }

  private static long sizeOf(ConsumerRecord<byte[], byte[]> record) {
    long size = (long) RECORD_BYTES + record.serializedKeySize() + record.serializedValueSize();
    for (Header header : record.headers()) {
      // Reading both parts also ends the header's reference to the whole fetch response.
      size += HEADER_BYTES + header.key().length();
      size += header.value() == null ? 0 : header.value().length;
    }
    return size;
  }

  private CommandException failure(IOException cause) {
    return CommandException.failed(
        "--latest could not use a temporary file in %s (%s); TMPDIR names another directory"
            .formatted(directory, cause));
  }

  @Override
  public void close() {
    try {
      for (RecordSpool file : files.values()) {
        file.close();
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }
}
