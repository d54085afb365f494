package io.tidelog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.tidelog.producer.ProducerStateException;
import io.tidelog.store.Lab;
import io.tidelog.store.Produced;
import io.tidelog.store.Produced.Producer;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A snapshot has one batch of each producer, but a producer retries up to five. */
class RetriedBatchesTest {
  private static final Path DATA = Path.of("/data");
  private static final Producer PRODUCER = new Producer(11, (short) 4);
  private static final int RECORDS = 3;

  enum Reload {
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
    "CLEAN_RESTART, 0, 1048576",
    "CLEAN_RESTART, 300, 1048576",
    "CLEAN_RESTART, 7, 200",
    "CRASH_AFTER_A_ROLL, 300, 4096",
    "TRUNCATION, 2, 1048576"
  })
  void the_last_five_batches_are_duplicates_after_a_reload(
      Reload reload, int othersBetween, String segmentBytes) throws IOException {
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
    for (int batch = 1; batch < 6; batch++) {
      Appended again = send(log, batch);
      assertThat(again.duplicate()).isTrue();
      assertThat(again.baseOffset()).isEqualTo(offsets.get(batch));
    }
    assertThatExceptionOfType(ProducerStateException.class).isThrownBy(() -> send(log, 0));
    assertThat(send(log, 6).baseOffset()).isEqualTo(end);
    lab.close();
  }
}
