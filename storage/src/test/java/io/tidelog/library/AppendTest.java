package io.tidelog.library;

import static io.tidelog.library.SimLibrary.offsets;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.tidelog.storage.config.Durability;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AppendTest {
  private static final NewRecord RECORD = NewRecord.of("k", "v");

  @TempDir Path data;

  private static Log withHeldSyncs(SimLibrary library) throws IOException {
    Log log = library.directory.log("log");
    log.append(RECORD);
    library.syncsAtOnce = false;
    library.syncs.clear();
    return log;
  }

  @Test
  void a_lone_writer_syncs_on_its_own_thread() throws IOException {
    try (SimLibrary library = SimLibrary.opened()) {
      Log log = withHeldSyncs(library);
      assertThat(log.append(RECORD)).isEqualTo(1);
      assertThat(library.syncs).hasSize(1);
      assertThat(library.cutPower(1).log("log").endOffset()).isEqualTo(2);
    }
  }

  @Test
  void asynchronous_appends_share_a_sync_and_complete_after_it_in_order() throws Exception {
    try (SimLibrary library = SimLibrary.opened()) {
      Log log = withHeldSyncs(library);
      List<Long> completed = new CopyOnWriteArrayList<>();
      List<CompletableFuture<?>> appends = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        appends.add(log.appendAsync(RECORD).thenAccept(completed::add));
      }
      assertThat(completed).isEmpty();
      assertThat(log.endOffset()).isEqualTo(1);
      library.background.runDue();
      appends.get(99).get();
      assertThat(completed).isEqualTo(LongStream.rangeClosed(1, 100).boxed().toList());
      assertThat(library.syncs).hasSize(1);
      assertThat(library.cutPower(1).log("log").endOffset()).isEqualTo(101);
    }
  }

  @Test
  void a_failed_sync_fails_the_pending_appends() throws Exception {
    SimLibrary library = SimLibrary.opened();
    CompletableFuture<Long> append = withHeldSyncs(library).appendAsync(RECORD);
    library.disk.failWhen(call -> true);
    library.background.runDue();
    assertThatThrownBy(append::get).hasCauseInstanceOf(IOException.class);
  }

  @Test
  void closing_or_giving_up_fsync_syncs_the_pending_appends_first() throws Exception {
    try (SimLibrary library = SimLibrary.opened()) {
      CompletableFuture<Long> append = withHeldSyncs(library).appendAsync(RECORD);
      Log log = library.reopen().log("log");
      assertThat(append.get()).isEqualTo(1);
      append = log.appendAsync(RECORD);
      library.directory.log("log", LogOptions.defaults().fsync(false));
      assertThat(append.get()).isEqualTo(2);
      assertThat(log.appendAsync(RECORD)).isCompletedWithValue(3L);
      assertThat(library.cutPower(1).log("log").endOffset()).isGreaterThanOrEqualTo(3);
    }
  }

  @Test
  void an_asynchronous_append_waits_at_the_limit_of_pending_ones() throws Exception {
    try (SimLibrary library = SimLibrary.opened()) {
      Log log = withHeldSyncs(library);
      for (int i = 0; i < Log.MAX_PENDING_APPENDS; i++) {
        var unused = log.appendAsync(RECORD);
      }
      Thread.currentThread().interrupt();
      assertThatThrownBy(() -> log.appendAsync(RECORD)).isInstanceOf(InterruptedIOException.class);
      assertThat(Thread.interrupted()).isTrue();
      library.background.runDue();
      CompletableFuture<Long> next = log.appendAsync(RECORD);
      library.background.runDue();
      assertThat(next.get()).isEqualTo(Log.MAX_PENDING_APPENDS + 1);
    }
  }

  @Test
  void a_callback_may_append_and_close() throws Exception {
    LogDirectory directory = LogDirectory.open(data);
    Log log = directory.log("log");
    CompletableFuture<Long> second =
        log.appendAsync(RECORD)
            .thenApply(first -> {
              try (directory) {
                return log.append(RECORD);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            });
    assertThat(second.get()).isEqualTo(1);
  }

  @Test
  void closing_does_not_wait_for_ever_for_a_callback_that_waits_for_it() throws Exception {
    try (SimLibrary library = SimLibrary.opened()) {
      library.syncsAtOnce = false;
      CompletableFuture<Void> closed = new CompletableFuture<>();
      var callback = library.directory.log("log").appendAsync(RECORD).thenRun(closed::join);
      library.directory.close();
      closed.complete(null);
      callback.get();
      assertThat(library.warnings).singleElement().asString().contains("does not return");
    }
  }

  @Test
  void closing_stores_exactly_the_appends_that_succeed_and_waits_for_their_callbacks()
      throws Exception {
    AtomicLong succeeded = new AtomicLong();
    for (int round = 0; round < 10; round++) {
      LogDirectory directory = LogDirectory.open(data);
      Log log = directory.log("log");
      assertThat(log.endOffset()).isEqualTo(succeeded.get());
      CountDownLatch running = new CountDownLatch(100);
      FutureTask<Void> writer =
          new FutureTask<>(() -> {
            while (true) {
              var unused = log.appendAsync(RECORD).thenRun(succeeded::incrementAndGet);
              running.countDown();
            }
          });
      new Thread(writer).start();
      running.await();
      directory.close();
      assertThatThrownBy(writer::get).hasCauseInstanceOf(IllegalStateException.class);
    }
  }

  @Test
  void of_competing_conditional_appends_each_sees_the_previous_one() throws Exception {
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log log = directory.log("counter");
      log.appendAt(0, List.of(NewRecord.of("n", "0")));
      assertThatThrownBy(() -> log.appendAt(2, List.of(RECORD)))
          .isInstanceOfSatisfying(
              OffsetConflictException.class, e -> assertThat(e.endOffset()).isEqualTo(1));
      List<FutureTask<Void>> writers = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        writers.add(new FutureTask<>(() -> increment(log, 10)));
        new Thread(writers.get(i)).start();
      }
      for (FutureTask<Void> writer : writers) {
        writer.get();
      }
      assertThat(log.readFrom(0))
          .hasSize(41)
          .allMatch(record -> record.valueAsString().equals(Long.toString(record.offset())));
    }
  }

  private static Void increment(Log log, int times) throws IOException {
    long end = log.endOffset();
    for (int done = 0; done < times; ) {
      long count = Long.parseLong(log.read(end - 1).orElseThrow().valueAsString());
      try {
        end = log.appendAt(end, List.of(NewRecord.of("n", Long.toString(count + 1)))) + 1;
        done++;
      } catch (OffsetConflictException conflict) {
        end = conflict.endOffset();
      }
    }
    return null;
  }

  @Test
  void an_interrupted_thread_stores_nothing_that_it_would_have_to_wait_for() throws IOException {
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log log = directory.log("log");
      Log cached = directory.log("cached", LogOptions.defaults().fsync(false));
      Thread.currentThread().interrupt();
      assertThatThrownBy(() -> log.append(RECORD)).isInstanceOf(InterruptedIOException.class);
      assertThat(cached.append(RECORD)).isZero();
      assertThat(Thread.interrupted()).isTrue();
      assertThat(log.append(RECORD)).isZero();
    }
  }

  @Test
  void one_record_is_read_by_its_offset_with_little_memory() throws Exception {
    try (LogDirectory directory = LogDirectory.open(data, Durability.PAGE_CACHE)) {
      Log log = directory.log("log");
      for (int i = 0; i < 3000; i += 2) {
        log.appendAll(List.of(NewRecord.of(null, new byte[100]), NewRecord.of("k", "v" + (i + 1))));
      }
      log.deleteBefore(1);
      for (long absent : new long[] {0, 3000, Long.MAX_VALUE}) {
        assertThat(log.read(absent)).isEmpty();
      }
      assertThatThrownBy(() -> log.read(-1)).isInstanceOf(IllegalArgumentException.class);
      assertThat(log.read(1)).map(LogRecord::valueAsString).contains("v1");
      ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
      List<LogRecord> records = new ArrayList<>();
      long before = threads.getCurrentThreadAllocatedBytes();
      for (int i = 1; i <= 50; i++) {
        records.add(log.read(i * 31L).orElseThrow());
        records.add(log.readFrom(i * 31L).take());
      }
      assertThat((threads.getCurrentThreadAllocatedBytes() - before) / 100).isLessThan(16 << 10);
      assertThat(offsets(records)).startsWith(31L, 31L, 62L);
    }
  }
}
