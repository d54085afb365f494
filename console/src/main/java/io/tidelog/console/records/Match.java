package io.tidelog.console.records;

import io.tidelog.console.backend.Chunk;
import io.tidelog.console.backend.PartitionRecords;

/**
 * Where a matching record or an unreadable range is. It holds none of the record's bytes, so a
 * merge of many partitions needs little memory.
 *
 * @param unreadable null for a record
 */
record Match(
    PartitionRecords partition,
    long offset,
    long timestampMs,
    int sizeBytes,
    Chunk.Unreadable unreadable) {

  long nextOffset() {
    return unreadable == null ? offset + 1 : unreadable.nextOffset();
  }
}
