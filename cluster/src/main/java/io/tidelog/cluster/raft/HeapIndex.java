package io.tidelog.cluster.raft;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.storage.internals.log.AbstractIndex;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A copy of one of Kafka's index files on the heap, which updates the file with ordinary writes.
 * Kafka's object still sizes, syncs and deletes the file. It counts no entries, so it has no mapped
 * page to read. Only the Raft thread changes an index, and any thread may search it.
 */
@NullMarked
final class HeapIndex {
  private static final Logger LOG = LoggerFactory.getLogger(HeapIndex.class);

  private final AbstractIndex mapped;
  private final int entryBytes;
  private final int offsetAt;

  /** The entries end at its position. */
  private ByteBuffer entries;

  /** {@code offsetAt} is the position of the relative offset in an entry. */
  HeapIndex(AbstractIndex mapped, int entryBytes, int offsetAt) throws IOException {
    this.mapped = mapped;
    this.entryBytes = entryBytes;
    this.offsetAt = offsetAt;
    byte[] recovered = new byte[mapped.sizeInBytes()];
    try (RandomAccessFile file = new RandomAccessFile(mapped.file(), "r")) {
      file.readFully(recovered);
    }
    entries = ByteBuffer.wrap(recovered).position(recovered.length);
    mapped.truncateTo(mapped.baseOffset()); // It changes only the count.
  }

  void append(ByteBuffer entry) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(mapped.file(), "rw")) {
      file.seek(sizeBytes());
      file.write(entry.array());
    } catch (FileNotFoundException e) {
      // Without a free descriptor the node must go on. Each startup rebuilds the file.
      LOG.warn("An entry is missing from an index of the metadata log: {}", e.getMessage());
    }
    synchronized (this) {
      if (!entries.hasRemaining()) {
        entries = ByteBuffer.allocate(2 * entries.capacity() + entryBytes).put(entries.flip());
      }
      entries.put(entry.array());
    }
  }

  /** The last entry whose offset is not above this one. */
  synchronized Optional<ByteBuffer> floor(long offset) {
    int end = endOfEntriesUpTo(offset);
    return end == 0 ? Optional.empty() : Optional.of(entries.slice(end - entryBytes, entryBytes));
  }

  /** As in Kafka, the removed entries stay in the file until it is trimmed. */
  synchronized void truncateTo(long offset) {
    entries.position(endOfEntriesUpTo(offset - 1));
  }

  void trim() throws IOException {
    mapped.resize(sizeBytes());
  }

  private synchronized int sizeBytes() {
    return entries.position();
  }

  private int endOfEntriesUpTo(long offset) {
    int low = 0;
    int high = entries.position() / entryBytes;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (mapped.baseOffset() + entries.getInt(middle * entryBytes + offsetAt) <= offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low * entryBytes;
  }
}
