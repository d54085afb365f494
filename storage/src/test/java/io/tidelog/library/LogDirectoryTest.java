package io.tidelog.library;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.DiskLockedException;
import io.tidelog.disk.NioDisk;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.store.ManualScheduler;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogDirectoryTest {
  private static final Path SIMULATED = Path.of("/data");

  @TempDir Path data;

  private static List<String> values(RecordReader reader) {
    List<String> values = new ArrayList<>();
    reader.forEach(record -> values.add(record.valueAsString()));
    return values;
  }

  private static Surroundings around(SimDisk disk, SimClock clock, ManualScheduler scheduler) {
    return new Surroundings(disk, clock, new SplittableRandom(1), scheduler, StoreEvents.SILENT);
  }

  /** Starts a call on another thread and returns when it waits for the log. */
  private static <T> FutureTask<T> blocked(Log log, Callable<T> call) {
    FutureTask<T> task = new FutureTask<>(call);
    new Thread(task).start();
    while (!log.writable().hasWaiter() && !task.isDone()) {
      Thread.onSpinWait();
    }
    assertThat(task).isNotDone();
    return task;
  }

  @Test
  void the_metadata_log_of_a_broker_causes_no_warning() throws IOException {
    Path metadata = Files.createDirectory(data.resolve("__cluster_metadata-0"));
    Files.writeString(
        metadata.resolve("partition.metadata"), "version: 0\ntopic_id: " + TopicId.METADATA);
    List<String> events = new ArrayList<>();
    Surroundings around =
        new Surroundings(
            new NioDisk(),
            InstantSource.system(),
            new SplittableRandom(1),
            new ManualScheduler(new SimClock()),
            (kind, message) -> events.add(message));
    LogDirectory.open(data, Durability.FSYNC, around).close();
    assertThat(events)
        .noneMatch(
            message -> message.contains("partition.metadata") || message.contains("topic id"));
  }

  @Test
  void keys_values_headers_and_nulls_survive_reopening() throws IOException {
    Instant time = Instant.parse("2020-02-03T04:05:06.007Z");
    try (LogDirectory directory = LogDirectory.open(data)) {
      NewRecord record =
          NewRecord.of("ключ", "")
              .withHeader("h", "1")
              .withHeader("h", (byte[]) null)
              .withTimestamp(time);
      assertThat(directory.log("orders").append(record)).isZero();
    }
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log log = directory.log("orders");
      assertThat(log.append((byte[]) null, null)).isEqualTo(1);
      RecordReader reader = log.readFrom(0);
      LogRecord first = reader.iterator().next();
      assertThat(first.keyAsString()).isEqualTo("ключ");
      assertThat(first.value()).isEmpty();
      assertThat(first.timestamp()).isEqualTo(time);
      assertThat(first.headers())
          .containsExactly(new Header("h", new byte[] {'1'}), new Header("h", null));
      assertThat(reader.position()).isEqualTo(1);
      LogRecord second = reader.iterator().next();
      assertThat(second.key()).isNull();
      assertThat(second.value()).isNull();
      assertThat(directory.logs()).containsExactly(log);
      assertThat(directory.find("other", 0)).isEmpty();
    }
  }

  @Test
  void a_reader_starts_inside_a_batch_by_offset_or_time_and_continues_later() throws IOException {
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log log = directory.log("orders");
      log.appendAll(
          LongStream.range(0, 3)
              .mapToObj(i -> NewRecord.of("k", "v" + i).withTimestamp(Instant.ofEpochSecond(i)))
              .toList());
      assertThat(values(log.readFrom(2))).containsExactly("v2");
      assertThat(values(log.readFrom(Instant.ofEpochMilli(1)))).containsExactly("v1", "v2");
      assertThat(values(log.readFrom(Instant.MIN))).hasSize(3);
      RecordReader atEnd = log.readFrom(Instant.MAX);
      assertThat(values(atEnd)).isEmpty();
      log.append("k", "v3");
      assertThat(values(atEnd)).containsExactly("v3");
    }
  }

  @Test
  void a_batch_larger_than_the_readers_buffer_is_read_whole() throws IOException {
    try (LogDirectory directory = LogDirectory.open(data, Durability.PAGE_CACHE)) {
      Log log = directory.log("large");
      log.appendAll(Collections.nCopies(5, NewRecord.of(null, new byte[6 << 20])));
      assertThat(log.readFrom(0)).extracting(LogRecord::offset).containsExactly(0L, 1L, 2L, 3L, 4L);
    }
  }

  @Test
  void a_waiting_reader_wakes_on_an_append_and_on_close() throws Exception {
    FutureTask<LogRecord> second;
    Log log;
    try (LogDirectory directory = LogDirectory.open(data)) {
      log = directory.log("orders");
      RecordReader reader = log.readFrom(0);
      assertThat(reader.poll(Duration.ofMillis(1))).isEmpty();
      FutureTask<LogRecord> first = blocked(log, reader::take);
      log.append("k", "v");
      assertThat(first.get().valueAsString()).isEqualTo("v");
      second = blocked(log, reader::take);
    }
    assertThatThrownBy(second::get).hasCauseInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> log.append("k", "v")).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void an_append_returns_and_is_visible_only_after_its_fsync() throws Exception {
    SimClock clock = new SimClock();
    ManualScheduler scheduler = new ManualScheduler(clock);
    Surroundings around = around(new SimDisk(1), clock, scheduler);
    try (LogDirectory directory = LogDirectory.open(SIMULATED, Durability.FSYNC, around)) {
      Log log = directory.log("orders");
      var unused = log.appendAsync(NewRecord.of("k", "first")); // So the next one is not alone.
      FutureTask<Long> append = blocked(log, () -> log.append("k", "v"));
      assertThat(values(log.readFrom(0))).isEmpty();
      scheduler.runDue();
      assertThat(append.get()).isEqualTo(1);
      assertThat(values(log.readFrom(0))).containsExactly("first", "v");
    }
  }

  @Test
  void concurrent_appends_get_the_offsets_of_their_own_records() throws Exception {
    try (LogDirectory directory = LogDirectory.open(data)) {
      List<FutureTask<Long>> appends = new ArrayList<>();
      for (int i = 0; i < 16; i++) {
        String value = "v" + i;
        appends.add(new FutureTask<>(() -> directory.log("orders").append("k", value)));
        new Thread(appends.get(i)).start();
      }
      for (int i = 0; i < appends.size(); i++) {
        assertThat(values(directory.log("orders").readFrom(appends.get(i).get())))
            .startsWith("v" + i);
      }
    }
  }

  @Test
  void old_records_stay_until_the_user_deletes_them() throws IOException {
    SimClock clock = new SimClock();
    SimDisk disk = new SimDisk(1, clock);
    ManualScheduler scheduler = new ManualScheduler(clock);
    try (LogDirectory directory =
        LogDirectory.open(SIMULATED, Durability.PAGE_CACHE, around(disk, clock, scheduler))) {
      Log log = directory.log("orders");
      log.append(NewRecord.of("k", "old").withTimestamp(Instant.ofEpochSecond(1)));
      log.append("k", "new");
      scheduler.advanceMs(Duration.ofMinutes(11).toMillis());
      assertThat(values(log.readFrom(0))).containsExactly("old", "new");
      RecordReader overtaken = log.readFrom(0);
      log.deleteBefore(1);
      assertThat(values(overtaken)).containsExactly("new");
      assertThat(disk.exists(SIMULATED.resolve("orders-0/00000000000000000000.log"))).isFalse();
      log.flush();
    }
    Surroundings again = around(disk, clock, new ManualScheduler(clock));
    try (LogDirectory directory = LogDirectory.open(SIMULATED, Durability.FSYNC, again)) {
      assertThat(directory.log("orders").startOffset()).isEqualTo(1);
    }
  }

  @Test
  void a_full_disk_rejects_appends_until_there_is_space_again() throws IOException {
    SimClock clock = new SimClock();
    SimDisk disk = new SimDisk(1, clock);
    ManualScheduler scheduler = new ManualScheduler(clock);
    try (LogDirectory directory =
        LogDirectory.open(SIMULATED, Durability.PAGE_CACHE, around(disk, clock, scheduler))) {
      Log log = directory.log("orders");
      log.append("k", "before");
      disk.limitSpace(0);
      assertThatThrownBy(() -> log.append("k", "x".repeat(100_000)))
          .isInstanceOf(IOException.class);
      assertThatThrownBy(() -> directory.log("other")).isInstanceOf(IOException.class);
      assertThat(values(log.readFrom(0))).containsExactly("before");
      disk.limitSpace(1L << 40);
      scheduler.advanceMs(Duration.ofMinutes(1).toMillis());
      assertThat(log.append("k", "after")).isEqualTo(1);
      assertThat(directory.log("other").append("k", "v")).isZero();
    }
  }

  @Test
  void bad_input_is_rejected_and_changes_nothing() throws IOException {
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log log = directory.log("a.b");
      for (String name :
          List.of("", "../up", "a b", "__consumer_offsets", "a_b", "x".repeat(250))) {
        assertThatThrownBy(() -> directory.log(name)).isInstanceOf(IllegalArgumentException.class);
      }
      NewRecord valid = NewRecord.of("k", "v");
      NewRecord future = valid.withTimestamp(Instant.now().plus(Duration.ofDays(1)));
      NewRecord large = NewRecord.of(null, new byte[Log.MAX_APPEND_BYTES]);
      for (List<NewRecord> records :
          List.of(List.<NewRecord>of(), List.of(valid, future), List.of(large))) {
        assertThatThrownBy(() -> log.appendAll(records))
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessageStartingWith("Cannot append to a.b-0");
      }
      assertThatThrownBy(() -> log.readFrom(1)).hasMessageContaining("expected 0 to 0");
      assertThatThrownBy(() -> log.deleteBefore(-1)).isInstanceOf(IllegalArgumentException.class);
      assertThatThrownBy(() -> LogDirectory.open(data)).isInstanceOf(DiskLockedException.class);
      assertThat(directory.logs()).containsExactly(log);
      assertThat(log.endOffset()).isZero();
    }
  }

  @Test
  void a_corrupt_record_is_reported_and_the_others_stay_readable() throws IOException {
    try (LogDirectory directory = LogDirectory.open(data)) {
      for (String value : List.of("a", "b", "c")) {
        directory.log("orders").append("k", value);
      }
    }
    Path segment = data.resolve("orders-0/00000000000000000000.log");
    byte[] bytes = Files.readAllBytes(segment);
    bytes[bytes.length / 3 * 2 - 2] ^= 1;
    Files.write(segment, bytes);
    try (LogDirectory directory = LogDirectory.open(data)) {
      RecordReader reader = directory.log("orders").readFrom(0);
      assertThat(reader.iterator().next().valueAsString()).isEqualTo("a");
      assertThatThrownBy(() -> values(reader))
          .isInstanceOf(UncheckedIOException.class)
          .hasMessageContaining(segment.getFileName().toString());
      assertThat(values(directory.log("orders").readFrom(2))).containsExactly("c");
    }
  }

  @Test
  void a_truncated_list_of_logs_is_rejected() throws IOException {
    try (LogDirectory directory = LogDirectory.open(data)) {
      directory.log("orders");
    }
    Path file = data.resolve("pending-topics");
    String whole = Files.readString(file);
    for (int length = 0; length < whole.length() - 1; length++) {
      Files.writeString(file, whole.substring(0, length));
      assertThatThrownBy(() -> LogDirectory.open(data))
          .isInstanceOf(MalformedFileException.class)
          .hasMessageContaining("pending-topics line");
    }
  }
}
