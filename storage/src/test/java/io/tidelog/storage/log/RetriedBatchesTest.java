package io.tidelog.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.tidelog.storage.append.Appended;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.ProducerStateException;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.store.Produced;
import io.tidelog.storage.store.Produced.Producer;
import io.tidelog.testkit.DiskCall.Kind;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A producer can retry a batch that the cache lacks. The log then decides. */
class RetriedBatchesTest {
  private static final Path DATA = Path.of("/data");
  private static final Producer PRODUCER = new Producer(11, (short) 4);
  private static final int RECORDS = 3;

  enum Reload {
    NONE,
    CLEAN_RESTART,
    CRASH_AFTER_A_ROLL,
    TRUNCATION
  }

  private static Appended send(PartitionLog log, int batch) throws IOException {
    return log.append(
        Produced.by(PRODUCER, batch * RECORDS, SimClock.START_MS, RECORDS), 0, AppendSource.CLIENT);
  }

  @ParameterizedTest
  @CsvSource({
    "NONE, 0, 1048576",
    "NONE, 300, 4096",
    "CLEAN_RESTART, 0, 1048576",
    "CLEAN_RESTART, 300, 1048576",
    "CLEAN_RESTART, 7, 200",
    "CRASH_AFTER_A_ROLL, 300, 4096",
    "TRUNCATION, 2, 1048576"
  })
  void earlier_batches_are_duplicates(Reload reload, int othersBetween, String segmentBytes)
      throws IOException {
    Map<String, String> settings = Map.of("segment.bytes", segmentBytes);
    SimDisk disk = new SimDisk(1);
    disk.createDirectories(DATA);
    Lab lab = Lab.open(disk, DATA, settings);
    List<Long> offsets = new ArrayList<>();
    for (int batch = 0; batch < 6; batch++) {
      offsets.add(send(lab.orders(), batch).baseOffset());
      for (int i = 0; i < othersBetween; i++) {
        Lab.append(lab.orders(), SimClock.START_MS, "other");
      }
    }
    long end = lab.orders().view().end();
    switch (reload) {
      case NONE -> {}
      case CLEAN_RESTART -> {
        lab.close();
        lab = Lab.open(disk, DATA, settings);
      }
      case CRASH_AFTER_A_ROLL -> {
        lab.orders().rollIfNotEmpty();
        lab.orders().flush();
        lab = Lab.open(disk.restart(2), DATA, settings);
      }
      case TRUNCATION -> {
        lab.orders().rollIfNotEmpty();
        send(lab.orders(), 6);
        lab.orders().truncateTo(end);
      }
    }

    PartitionLog log = lab.orders();
    for (int batch = 0; batch < 6; batch++) {
      Appended again = send(log, batch);
      assertThat(again.duplicate()).isTrue();
      assertThat(again.baseOffset()).isEqualTo(offsets.get(batch));
    }
    assertThat(send(log, 6).baseOffset()).isEqualTo(end);
    lab.close();
  }

  private static Lab open(SimDisk disk, Map<String, String> settings) throws IOException {
    disk.createDirectories(DATA);
    return Lab.open(disk, DATA, settings);
  }

  @Test
  void a_batch_that_the_log_lacks_is_no_duplicate_whatever_its_sequence() throws IOException {
    try (Lab lab = open(new SimDisk(1), Map.of())) {
      PartitionLog log = lab.orders();
      Lab.append(log, SimClock.START_MS, "a", "b", "c");
      for (int batch = 1; batch < 10; batch++) { // They have overtaken the producer's first batch.
        send(log, batch);
      }
      List<ByteBuffer> others =
          List.of(
              Produced.by(PRODUCER, 0, SimClock.START_MS, RECORDS),
              Produced.by(PRODUCER, RECORDS, SimClock.START_MS + 1, RECORDS),
              Produced.by(PRODUCER, RECORDS, SimClock.START_MS, RECORDS - 1),
              Produced.by(PRODUCER, RECORDS, SimClock.START_MS, 2 * RECORDS));
      for (ByteBuffer other : others) {
        assertThatExceptionOfType(ProducerStateException.class)
            .isThrownBy(() -> log.append(other, 0, AppendSource.CLIENT));
      }
      assertThat(send(log, 1).duplicate()).isTrue();
    }
  }

  @Test
  void the_search_skips_segments_and_finds_a_batch_that_the_broker_has_rewritten()
      throws IOException {
    SimDisk disk = new SimDisk(1);
    try (Lab lab =
        open(disk, Map.of("message.timestamp.type", "LogAppendTime", "compression.type", "gzip"))) {
      PartitionLog log = lab.orders();
      for (int batch = 0; batch < 20; batch++) {
        send(log, batch);
        log.rollIfNotEmpty();
        lab.scheduler.advanceMs(1000);
      }
      Set<Path> read = new HashSet<>();
      disk.failWhen(call -> {
        if (call.kind() == Kind.READ && call.path().toString().endsWith(".log")) {
          read.add(call.path());
        }
        return false;
      });

      assertThat(send(log, 2).baseOffset()).isEqualTo(2 * RECORDS);
      assertThat(read).hasSize(1);
    }
  }
}
