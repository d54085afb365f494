package io.tidelog.storage.append;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.record.Compression;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.TransactionGuard;
import io.tidelog.storage.store.Lab;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Validators are pooled, so they must keep neither large buffers nor a batch that is needed. */
class ValidatorReuseTest {
  @ParameterizedTest
  @CsvSource({
    "ZSTD,   producer, 1, 1000000, true",
    "ZSTD,   producer, 5, 1000000, true",
    "ZSTD,   producer, 1, 5000000, false",
    "ZSTD,   lz4,      5, 1000000, false",
    "SNAPPY, producer, 5, 1000000, false",
    "NONE,   producer, 1, 5000000, false"
  })
  void a_validator_is_reused_unless_it_may_hold_a_large_buffer(
      Compression codec, String topicCodec, int records, int valueBytes, boolean isReused) {
    LogSettings settings =
        LogSettings.of(Map.of("compression.type", topicCodec, "max.message.bytes", "9999999"));
    String[] values = Collections.nCopies(records, "0".repeat(valueBytes)).toArray(String[]::new);
    try (Validations pool = new Validations(KafkaCodecs::create)) {
      Validation first = pool.borrow();
      first.validate(
          Lab.batch(codec, SimClock.START_MS, values),
          AppendSource.CLIENT,
          settings,
          SimClock.START_MS,
          null,
          null,
          null);
      first.close();

      try (Validation next = pool.borrow()) {
        assertThat(next.equals(first)).isEqualTo(isReused);
      }
    }
  }

  @Test
  void a_thread_gets_its_own_validator_back_and_another_only_if_it_has_none() throws Exception {
    ExecutorService other = Executors.newSingleThreadExecutor();
    try (Validations pool = new Validations(KafkaCodecs::create)) {
      Validation ours = pool.borrow();
      Validation theirs = other.submit(pool::borrow).get();
      ours.close();
      other.submit(theirs::close).get();

      try (Validation first = pool.borrow();
          Validation second = pool.borrow()) {
        assertThat(List.of(first, second)).containsExactly(ours, theirs);
      }
    } finally {
      other.shutdown();
    }
  }

  @Test
  void only_a_thread_without_a_budget_loads_zstd() {
    try (Validations pool = new Validations(KafkaCodecs::create);
        Validation loop = pool.borrow();
        Validation worker = pool.borrow()) {
      assertThatThrownBy(() -> validateZstd(loop, new WorkBudget()))
          .isInstanceOf(WouldBlockException.class);

      assertThat(validateZstd(worker, null)).isEqualTo(1);

      assertThat(validateZstd(loop, new WorkBudget())).isEqualTo(1);
    }
  }

  private static int validateZstd(Validation validation, WorkBudget budget) {
    return validation
        .validate(
            Lab.batch(Compression.ZSTD, SimClock.START_MS, "value"),
            AppendSource.CLIENT,
            LogSettings.of(Map.of()),
            SimClock.START_MS,
            budget,
            null,
            null)
        .recordCount();
  }

  @Test
  void a_recompressed_batch_that_was_deferred_keeps_its_records() throws IOException {
    Path data = Path.of("/data");
    try (SimDisk disk = new SimDisk(1);
        Lab lab = Lab.open(disk, data, Map.of("compression.type", "lz4", "flush.messages", "1"))) {
      PartitionLog log = lab.orders();
      Offer deferred =
          new Offer(
              Lab.batch(Compression.NONE, SimClock.START_MS, "deferred"), 0, TransactionGuard.NONE);
      log.tryAppendAll(List.of(deferred));
      assertThat(deferred.isDeferred()).isTrue();

      Lab.append(log, SimClock.START_MS, "meanwhile");
      log.appendAll(List.of(deferred));

      assertThat(Lab.values(log)).containsExactly("meanwhile", "deferred");
    }
  }
}
