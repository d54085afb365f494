package io.tidelog.storage.tools.explain;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.producer.ProducerState;
import io.tidelog.storage.readonly.Lookup;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.tools.explain.OffsetExplanation.Place;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Where each offset of a directory lies, and who gets what is there. */
class OffsetsAreExplainedTest {
  private static final Path PARTITION = SampleDirectory.DATA.resolve("orders-0");
  private static final Path LOG = PARTITION.resolve("00000000000000000000.log");
  private static final Path INDEX = PARTITION.resolve("00000000000000000000.index");
  private static final Path TXN_INDEX = PARTITION.resolve("00000000000000000000.txnindex");

  private final SimClock clock = new SimClock();
  private final SimDisk disk = new SimDisk(1, clock);

  @BeforeEach
  void make() throws IOException {
    SampleDirectory.make(disk, clock);
  }

  @AfterEach
  void close() {
    disk.close();
  }

  private ReadOnlyPartition log() throws IOException {
    return ReadOnlyPartition.find(disk, SampleDirectory.DATA, Lab.ORDERS);
  }

  private OffsetExplanation at(long offset) throws IOException {
    return OffsetExplanation.of(log(), offset);
  }

  @Test
  void each_record_is_found_and_each_reader_is_told_what_it_gets() throws IOException {
    for (long offset = 0; offset < SampleDirectory.END; offset++) {
      OffsetExplanation found = at(offset);
      assertThat(found.place()).isEqualTo(offset == 5 ? Place.CONTROL_RECORD : Place.RECORD);
      assertThat(found.isVisible()).isEqualTo(offset != 5);
      assertThat(found.aborted().isPresent())
          .as("offset %d", offset)
          .isIn(offset == 2 || offset == 3);
      assertThat(found.isCommitted())
          .as("offset %d", offset)
          .isEqualTo(offset < SampleDirectory.FIRST_OPEN && !List.of(2L, 3L, 5L).contains(offset));
      assertThat(found.leaderEpoch()).hasValue(offset < 6 ? 4 : 5);
    }
    assertThat(StandardCharsets.UTF_8.decode(at(7).record().orElseThrow().value()).toString())
        .isEqualTo("packed two");
    assertThat(at(10).segment().orElseThrow().file().getFileName().toString())
        .isEqualTo("00000000000000000010.log");
  }

  @ParameterizedTest
  @ValueSource(strings = {"missing", "empty", "torn", "of another producer", "too wide"})
  void a_wrong_transaction_index_changes_no_outcome(String how) throws IOException {
    ByteBuffer entry = SampleDirectory.contents(disk, TXN_INDEX);
    switch (how) {
      case "missing" -> disk.delete(TXN_INDEX);
      case "empty" -> SampleDirectory.replace(disk, TXN_INDEX, entry.limit(0));
      case "torn" -> SampleDirectory.replace(disk, TXN_INDEX, entry.limit(20));
      case "too wide" -> SampleDirectory.replace(disk, TXN_INDEX, entry.putLong(10, 0));
      default -> SampleDirectory.replace(disk, TXN_INDEX, entry.putLong(2, 99));
    }
    each_record_is_found_and_each_reader_is_told_what_it_gets();
  }

  @Test
  void without_its_marker_and_its_index_a_transaction_has_an_unknown_outcome() throws IOException {
    OffsetExplanation marker = at(5);
    ByteBuffer bytes = SampleDirectory.contents(disk, LOG);
    bytes.put(marker.position(), new byte[marker.batch().orElseThrow().sizeBytes()]);
    SampleDirectory.replace(disk, LOG, bytes);
    assertThat(at(2).aborted()).as("by the index").isPresent();

    disk.delete(TXN_INDEX);
    assertThat(at(2).isVisible()).isTrue();
    assertThat(at(2).isCommitted()).isFalse();
    assertThat(at(2).aborted()).isEmpty();
    assertThat(at(2).damage().orElseThrow()).hasMessageContaining("may be lost in offsets 5 to 5");
    assertThat(at(4).isCommitted()).isTrue();
  }

  @Test
  void a_corrupt_marker_that_keeps_its_length_leaves_the_outcome_unknown() throws IOException {
    OffsetExplanation marker = at(5);
    byte[] zeros = new byte[marker.batch().orElseThrow().sizeBytes() - RecordBatch.CRC_AT];
    ByteBuffer bytes = SampleDirectory.contents(disk, LOG);
    SampleDirectory.replace(disk, LOG, bytes.put(marker.position() + RecordBatch.CRC_AT, zeros));
    disk.delete(TXN_INDEX);

    assertThat(at(2).isCommitted()).isFalse();
    assertThat(at(2).damage().orElseThrow())
        .hasMessageContainingAll("may be lost in offsets 5 to 5", "as committed");
  }

  @Test
  void without_the_index_an_abort_marker_does_not_reach_across_a_range_that_may_hold_a_commit()
      throws IOException {
    OffsetExplanation between = at(4);
    ByteBuffer bytes = SampleDirectory.contents(disk, LOG);
    bytes.put(between.position(), new byte[between.batch().orElseThrow().sizeBytes()]);
    SampleDirectory.replace(disk, LOG, bytes);
    assertThat(at(2).aborted()).as("by the index").isPresent();

    disk.delete(TXN_INDEX);
    assertThat(at(2).aborted()).isEmpty();
    assertThat(at(2).damage().orElseThrow()).hasMessageNotContaining("as committed");
  }

  @Test
  void an_abort_stays_known_across_an_unsynced_corrupt_batch_if_the_index_lists_it()
      throws IOException {
    int between = at(4).position() + RecordBatch.HEADER_BYTES;
    SampleDirectory.replace(disk, LOG, SampleDirectory.contents(disk, LOG).put(between, (byte) 1));
    disk.delete(SampleDirectory.DATA.resolve(".kafka_cleanshutdown"));
    disk.delete(SampleDirectory.DATA.resolve("recovery-point-offset-checkpoint"));

    assertThat(at(4).place()).isEqualTo(Place.DAMAGED);
    assertThat(at(2).aborted()).isPresent();
  }

  @Test
  void a_torn_last_batch_is_damage_although_the_log_ends_before_it() throws IOException {
    Path last = PARTITION.resolve("00000000000000000010.log");
    ByteBuffer bytes = SampleDirectory.contents(disk, last);
    SampleDirectory.replace(disk, last, bytes.put(bytes.limit() - 2, (byte) 0x55));
    disk.delete(SampleDirectory.DATA.resolve(".kafka_cleanshutdown"));
    disk.delete(SampleDirectory.DATA.resolve("recovery-point-offset-checkpoint"));

    assertThat(log().endOffset()).isEqualTo(10);
    assertThat(at(10).place()).isEqualTo(Place.DAMAGED);
    assertThat(at(11).place()).isEqualTo(Place.PAST_END);
  }

  @Test
  void outside_of_the_log_nothing_is_searched() throws IOException {
    assertThat(at(-1).place()).isEqualTo(Place.BELOW_START);
    assertThat(at(SampleDirectory.END).place()).isEqualTo(Place.PAST_END);
    assertThat(at(SampleDirectory.END).steps()).isEmpty();
  }

  @Test
  void the_index_entry_at_or_below_the_offset_is_used_and_a_wrong_index_is_named()
      throws IOException {
    Lookup.Steps lookup = at(6).steps().orElseThrow();
    assertThat(lookup.usedEntry()).isGreaterThanOrEqualTo(0);
    assertThat(lookup.from()).isPositive();
    assertThat(at(6).position()).isGreaterThanOrEqualTo(lookup.from());

    ByteBuffer index = SampleDirectory.contents(disk, INDEX);
    index.putInt(4, 33);
    SampleDirectory.replace(disk, INDEX, index);
    OffsetExplanation misled = at(3);
    assertThat(misled.place()).isEqualTo(Place.RECORD);
    assertThat(misled.indexProblem()).isPresent();
    assertThat(misled.steps().orElseThrow().from()).isZero();

    disk.delete(INDEX);
    assertThat(at(6).steps().orElseThrow().usedEntry()).isEqualTo(-1);
    assertThat(at(6).place()).isEqualTo(Place.RECORD);
  }

  @Test
  void a_batch_with_a_flipped_bit_is_damage_and_its_neighbours_are_not() throws IOException {
    ByteBuffer bytes = SampleDirectory.contents(disk, LOG);
    int second = RecordBatch.at(bytes, 0).sizeBytes();
    bytes.put(second + RecordBatch.HEADER_BYTES + 3, (byte) 0x55);
    SampleDirectory.replace(disk, LOG, bytes);

    assertThat(at(2).place()).isEqualTo(Place.DAMAGED);
    assertThat(at(2).damage().orElseThrow())
        .hasMessageContainingAll("batch CRC is 0x", "offsets 2 to 3 cannot be read");
    assertThat(at(1).place()).isEqualTo(Place.RECORD);
    assertThat(at(4).place()).isEqualTo(Place.RECORD);
  }

  @Test
  void past_a_damaged_header_the_next_batches_are_found() throws IOException {
    ByteBuffer bytes = SampleDirectory.contents(disk, LOG);
    int second = RecordBatch.at(bytes, 0).sizeBytes();
    bytes.putInt(second + RecordBatch.BATCH_LENGTH_AT, 7);
    SampleDirectory.replace(disk, LOG, bytes);
    disk.delete(INDEX);

    assertThat(at(3).place()).isEqualTo(Place.DAMAGED);
    assertThat(at(3).damage().orElseThrow())
        .hasMessageContaining("batch length is 7")
        .hasMessageContaining("the next valid offset is 4");
    assertThat(at(4).place()).isEqualTo(Place.RECORD);
    assertThat(at(7).place()).isEqualTo(Place.RECORD);
    assertThat(log().openTransactions()).extracting(ProducerState::producerId).containsExactly(8L);
  }

  @Test
  void the_open_transaction_is_named_with_its_time_with_and_without_a_snapshot()
      throws IOException {
    assertTheOpenTransaction(log());
    for (String name : disk.list(PARTITION)) {
      if (name.endsWith(".snapshot")) {
        disk.delete(PARTITION.resolve(name));
      }
    }
    assertTheOpenTransaction(log());
  }

  private static void assertTheOpenTransaction(ReadOnlyPartition log) throws IOException {
    assertThat(log.openTransactions()).hasSize(1);
    ProducerState open = log.openTransactions().getFirst();
    assertThat(open.producerId()).isEqualTo(8);
    assertThat(open.epoch()).isZero();
    assertThat(open.transactionStart()).hasValue(SampleDirectory.FIRST_OPEN);
    assertThat(Lookup.headerAt(log, SampleDirectory.FIRST_OPEN).orElseThrow().baseTimestamp())
        .isEqualTo(SimClock.START_MS + 4);
    assertThat(open.lastOffset()).isEqualTo(9);
    assertThat(open.lastTimestampMs()).isEqualTo(SimClock.START_MS + 4);
    assertThat(open.coordinatorEpoch()).isEqualTo(-1);
  }
}
