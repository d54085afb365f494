package io.tidelog.storage.journal;

import static io.tidelog.storage.journal.JournalRound.HEADER_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.record.Compression;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.JournalRound.Batches;
import io.tidelog.storage.journal.JournalRound.Entry;
import io.tidelog.storage.journal.JournalRound.Header;
import io.tidelog.storage.journal.JournalRound.Place;
import io.tidelog.storage.journal.JournalRound.Voiding;
import io.tidelog.storage.store.Lab;
import io.tidelog.testkit.fuzz.FuzzTarget;
import io.tidelog.testkit.fuzz.KnownInputs;
import io.tidelog.testkit.fuzz.MemoryBound;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.junit.jupiter.api.Test;

/**
 * Any bytes are a round or are rejected. A round is written again as the same bytes, and its
 * entries have whole batches that fit into a segment.
 *
 * <p>The first byte of an input says whether the length and the CRC of the round are made right.
 */
class JournalRoundFuzzTest implements FuzzTarget {
  private static final MemoryBound MEMORY = MemoryBound.of(64 << 10, 64);
  private static final int CRC_AT = 4;
  private static final int LENGTH_AT = 8;

  @Test
  void every_known_input_is_parsed_or_rejected() throws Exception {
    KnownInputs.replay(this);
  }

  @Test
  void a_flipped_bit_is_rejected_unless_the_crc_is_made_right() throws Exception {
    byte[] seed = seeds().getLast();
    assertThat(JournalRound.parse(roundOf(seed)).orElseThrow().entries()).hasSize(3);
    for (int at = 1; at < seed.length; at++) {
      byte[] input = seed.clone();
      input[at] ^= (byte) (1 << at % 8);
      check(input);
      input[0] = 0;
      assertThat(JournalRound.parse(roundOf(input))).isEmpty();
    }
  }

  @Override
  public List<String> guidedBy() {
    return List.of(
        "io.tidelog.storage.journal.**", "io.tidelog.storage.ids.**", "io.tidelog.record.*");
  }

  @Override
  public List<byte[]> seeds() {
    ByteBuffer batch = Lab.batch(Compression.NONE, 1000, "a:1", "b:2");
    ByteBuffer two =
        ByteBuffer.allocate(2 * batch.limit()).put(batch.duplicate()).put(batch.duplicate()).flip();
    Entry first = new Batches(new Place(Script.ORDERS, Node.TOPIC_ID, 0), 0, batch);
    Entry second = new Batches(new Place(Script.TABLE, Node.TOPIC_ID, 1L << 40), 70_000, two);
    Entry voiding = new Voiding(new TopicPartition("t".repeat(249), 7));
    return List.of(seed(), seed(voiding), seed(first), seed(first, voiding, second));
  }

  private static byte[] seed(Entry... entries) {
    ByteBuffer round =
        write(new JournalRound(new Header(5, 9, 3, 8192, 4096), List.of(entries)), 4096);
    return ByteBuffer.allocate(1 + round.limit()).put((byte) 1).put(round).array();
  }

  /** Without its padding. */
  private static ByteBuffer write(JournalRound round, int maxBytes) {
    ByteBuffer out = ByteBuffer.allocate(JournalRound.padded(maxBytes));
    JournalRound.begin(out);
    for (Entry entry : round.entries()) {
      switch (entry) {
        case Voiding(TopicPartition partition) -> JournalRound.putVoiding(out, partition);
        case Batches(Place place, int position, ByteBuffer bytes) -> {
          JournalRound.putPlace(out, place, position, bytes.limit());
          out.put(bytes.duplicate());
        }
      }
    }
    int length = out.position();
    return JournalRound.finish(out, round.header()).limit(length);
  }

  private static ByteBuffer roundOf(byte[] input) {
    ByteBuffer bytes =
        ByteBuffer.wrap(Arrays.copyOfRange(input, Math.min(1, input.length), input.length));
    if (bytes.limit() >= HEADER_BYTES && (input[0] & 1) == 1) {
      bytes.putInt(LENGTH_AT, bytes.limit());
      bytes.putInt(CRC_AT, crcOf(bytes, LENGTH_AT, bytes.limit()));
    }
    return bytes;
  }

  private static int crcOf(ByteBuffer bytes, int from, int to) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(from, to - from));
    return (int) crc.getValue();
  }

  @Override
  public void check(byte[] input) throws Exception {
    ByteBuffer bytes = roundOf(input);
    MEMORY.check(input.length, () -> JournalRound.parse(bytes));
    Optional<JournalRound> round = JournalRound.parse(bytes);
    if (round.isEmpty()) {
      return;
    }
    assertThat(write(round.get(), bytes.limit()))
        .isEqualTo(bytes.slice(0, bytes.getInt(LENGTH_AT)));
    for (Entry entry : round.get().entries()) {
      if (entry instanceof Batches(Place place, int position, ByteBuffer batches)) {
        assertThat(place.baseOffset()).isNotNegative();
        assertThat(position).isBetween(0, Integer.MAX_VALUE - batches.limit());
        requireWhole(batches);
      }
    }
  }

  private static void requireWhole(ByteBuffer batches) {
    for (int at = 0; at < batches.limit(); ) {
      int end = at + Records.LOG_OVERHEAD + batches.getInt(at + Records.SIZE_OFFSET);
      int crcAt = at + DefaultRecordBatch.CRC_OFFSET;
      assertThat(end).isBetween(at + DefaultRecordBatch.RECORD_BATCH_OVERHEAD, batches.limit());
      assertThat(batches.getInt(crcAt)).isEqualTo(crcOf(batches, crcAt + Integer.BYTES, end));
      at = end;
    }
  }
}
