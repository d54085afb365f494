package io.tidelog.cli.records;

import java.util.List;
import org.apache.kafka.common.header.Header;

/**
 * A record to send. Every component but the headers may be null.
 *
 * @param partition null to leave it to the partitioner
 * @param timestamp null for the current time
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record Input(byte[] key, byte[] value, List<Header> headers, Integer partition, Long timestamp) {

  /** The bytes of its key, value and headers. A header's name counts in characters. */
  long sizeBytes() {
    long size = lengthOf(key) + lengthOf(value);
    for (int i = 0; i < headers.size(); i++) {
      size += headers.get(i).key().length() + lengthOf(headers.get(i).value());
    }
    return size;
  }

  private static long lengthOf(byte[] bytes) {
    return bytes == null ? 0 : bytes.length;
  }
}
