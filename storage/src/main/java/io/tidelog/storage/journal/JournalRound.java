package io.tidelog.storage.journal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.tidelog.record.Layout;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/**
 * What one sync of a journal makes durable. A round starts at a multiple of 4096 bytes, and zeros
 * pad it to the next, so that a torn write cannot reach an earlier round.
 *
 * <pre>
 *  at  size  field      meaning
 *   0     4  magic      "TLJ1"
 *   4     4  crc        CRC-32C from length to the end of the last entry
 *   8     4  length     bytes from magic to the end of the last entry
 *  12     8  journalId  random, and the same as in meta.properties
 *  20     8  sequence   counts the rounds from 1; 0 in the first block of each file
 *  28     8  oldest     the sequence of the first round that a replay needs
 *  36     4  bytesOfA   the durable size of sync-journal.a
 *  40     4  bytesOfB   the durable size of sync-journal.b
 * </pre>
 *
 * <p>Each entry has a topic name (one unsigned byte of length, then ASCII), a partition (int32),
 * and the length of its batches (int32). With a length of 0 it ends there, and voids the earlier
 * entries of that partition. Otherwise there follow the topic id (16 bytes), the base offset of a
 * segment (int64), a position in that segment (int32), and the batches.
 */
@NullMarked
public record JournalRound(Header header, List<Entry> entries) {
  public static final int BLOCK_BYTES = 4096;

  public static final Layout HEADER =
      Layout.empty()
          .then("magic", 4)
          .then("crc", 4)
          .then("length", 4)
          .then("journalId", 8)
          .then("sequence", 8)
          .then("oldest", 8)
          .then("bytesOfA", 4)
          .then("bytesOfB", 4);

  static final int HEADER_BYTES = HEADER.sizeBytes();
  static final int MAX_BYTES = 2 << 20;

  /** An entry without its batches, with the longest topic name. */
  static final int MAX_ENTRY_OVERHEAD_BYTES = 1 + 255 + 4 + 4 + 16 + 8 + 4;

  private static final int MAGIC = 0x544C4A31;
  private static final int CRC_AT = 4;
  private static final int LENGTH_AT = 8;
  private static final byte[] PADDING = new byte[BLOCK_BYTES];

  /** The fields from {@code journalId} on. */
  public record Header(long journalId, long sequence, long oldest, int bytesOfA, int bytesOfB) {}

  /** What a round says about one log. */
  public sealed interface Entry {
    TopicPartition partition();

    /** Its size in the round. */
    default int sizeBytes() {
      int nameBytes = 1 + partition().topic().length() + 4 + 4;
      return nameBytes + (this instanceof Batches batches ? 16 + 8 + 4 + batches.bytes.limit() : 0);
    }
  }

  /** The log's segments have all its earlier entries, and may change from now on. */
  public record Voiding(TopicPartition partition) implements Entry {}

  /** Whole batches, and where they belong. */
  public record Batches(Place place, int position, ByteBuffer bytes) implements Entry {
    @Override
    public TopicPartition partition() {
      return place.partition;
    }

    /** The offset after the last batch. */
    public long nextOffset() {
      long next = 0;
      for (int at = 0; at < bytes.limit(); at += RecordBatch.at(bytes, at).sizeBytes()) {
        next = Math.max(next, RecordBatch.at(bytes, at).nextOffset());
      }
      return next;
    }
  }

  /** A segment of a log. */
  public record Place(TopicPartition partition, TopicId topicId, long baseOffset) {}

  /** Its size in the file. */
  public int paddedBytes() {
    return padded(HEADER_BYTES + entries.stream().mapToInt(Entry::sizeBytes).sum());
  }

  // ---- Writing

  /** Leaves space for the header. */
  static void begin(ByteBuffer round) {
    round.clear().position(HEADER_BYTES);
  }

  static void putVoiding(ByteBuffer round, TopicPartition partition) {
    putName(round, partition).putInt(0);
  }

  /** The caller adds the batches. */
  static void putPlace(ByteBuffer round, Place place, int position, int sizeBytes) {
    putName(round, place.partition)
        .putInt(sizeBytes)
        .putLong(place.topicId.high())
        .putLong(place.topicId.low())
        .putLong(place.baseOffset)
        .putInt(position);
  }

  private static ByteBuffer putName(ByteBuffer round, TopicPartition partition) {
    byte[] topic = partition.topic().getBytes(US_ASCII);
    return round.put((byte) topic.length).put(topic).putInt(partition.partition());
  }

  /** Adds the header and the padding, and flips the buffer. */
  static ByteBuffer finish(ByteBuffer round, Header header) {
    int length = round.position();
    round.put(PADDING, 0, padded(length) - length).flip();
    round
        .putInt(MAGIC)
        .putInt(0)
        .putInt(length)
        .putLong(header.journalId)
        .putLong(header.sequence)
        .putLong(header.oldest)
        .putInt(header.bytesOfA)
        .putInt(header.bytesOfB);
    return round.putInt(CRC_AT, crcOf(round, length)).position(0);
  }

  static int padded(int length) {
    return Math.ceilDiv(length, BLOCK_BYTES) * BLOCK_BYTES;
  }

  private static int crcOf(ByteBuffer round, int length) {
    CRC32C crc = new CRC32C();
    crc.update(round.slice(LENGTH_AT, length - LENGTH_AT));
    return (int) crc.getValue();
  }

  /** Whether the bytes from a position to the limit are whole batches with the right CRCs. */
  static boolean areBatches(ByteBuffer bytes, int from) {
    for (int at = from; at < bytes.limit(); at += RecordBatch.at(bytes, at).sizeBytes()) {
      if (!isBatch(bytes, at)) {
        return false;
      }
    }
    return true;
  }

  static boolean isBatch(ByteBuffer bytes, int at) {
    if (bytes.limit() - at < RecordBatch.HEADER_BYTES) {
      return false;
    }
    RecordBatch batch = RecordBatch.at(bytes, at);
    return batch.isComplete() && batch.computeCrc() == batch.crc();
  }

  // ---- Reading

  /** The length that a block claims for its round; 0 if no round starts there. */
  static int lengthIn(ByteBuffer block) {
    if (block.limit() < HEADER_BYTES || block.getInt(0) != MAGIC) {
      return 0;
    }
    int length = block.getInt(LENGTH_AT);
    return length >= HEADER_BYTES && length <= MAX_BYTES ? length : 0;
  }

  /** The round at the start of a buffer, whose bytes its entries share. Empty if it is invalid. */
  public static Optional<JournalRound> parse(ByteBuffer bytes) {
    int length = lengthIn(bytes);
    if (length == 0 || length > bytes.limit() || bytes.getInt(CRC_AT) != crcOf(bytes, length)) {
      return Optional.empty();
    }
    ByteBuffer in = bytes.slice(0, length).position(LENGTH_AT + Integer.BYTES);
    Header header = new Header(in.getLong(), in.getLong(), in.getLong(), in.getInt(), in.getInt());
    List<Entry> entries = new ArrayList<>();
    try {
      while (in.hasRemaining()) {
        entries.add(entry(in));
      }
    } catch (BufferUnderflowException | IllegalArgumentException _) {
      return Optional.empty();
    }
    return Optional.of(new JournalRound(header, entries));
  }

  private static Entry entry(ByteBuffer in) {
    byte[] topic = new byte[Byte.toUnsignedInt(in.get())];
    in.get(topic);
    TopicPartition partition = new TopicPartition(new String(topic, US_ASCII), in.getInt());
    int sizeBytes = in.getInt();
    if (sizeBytes == 0) {
      return new Voiding(partition);
    }
    Place place = new Place(partition, new TopicId(in.getLong(), in.getLong()), in.getLong());
    int position = in.getInt();
    if (place.baseOffset < 0
        || position < 0
        || sizeBytes < 0
        || sizeBytes > Math.min(in.remaining(), Integer.MAX_VALUE - position)
        || !areBatches(in.slice(in.position(), sizeBytes), 0)) {
      throw new IllegalArgumentException("invalid entry of " + partition);
    }
    ByteBuffer batches = in.slice(in.position(), sizeBytes);
    in.position(in.position() + sizeBytes);
    return new Batches(place, position, batches);
  }
}
