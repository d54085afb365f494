package io.tidelog.library;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReaderTest {
  private SimLibrary library;
  private Log log;

  @BeforeEach
  void appendThree() throws IOException {
    library = SimLibrary.opened();
    log = library.directory.log("jobs");
    log.appendAll(Collections.nCopies(3, NewRecord.of("k", "job")));
  }

  @AfterEach
  void close() throws IOException {
    library.close();
  }

  @Test
  void a_loop_ends_where_the_log_did_and_the_next_one_continues() throws IOException {
    RecordReader reader = log.readFrom(0);
    for (LogRecord record : reader) {
      assertThat(record.offset()).isLessThan(3);
      log.append(record.key(), record.value());
    }
    assertThat(reader.stream().map(LogRecord::offset)).containsExactly(3L, 4L, 5L);
  }

  @Test
  void a_range_may_end_inside_a_batch_or_beyond_the_log() throws Exception {
    RecordReader reader = log.readRange(0, 2);
    assertThat(SimLibrary.offsets(reader)).containsExactly(0L, 1L);
    assertThat(reader.poll(Duration.ofDays(1))).isEmpty();
    assertThat(SimLibrary.offsets(log.readRange(2, 100))).containsExactly(2L);
    assertThat(SimLibrary.offsets(log.readRange(50, 100))).isEmpty();
    assertThatThrownBy(() -> log.readRange(2, 1)).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void an_interrupted_poll_throws_although_records_wait_and_loses_none() throws Exception {
    Cursor cursor = log.cursor("worker");
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> cursor.poll(9, Duration.ZERO))
        .isInstanceOf(InterruptedException.class);
    assertThat(cursor.poll(9, Duration.ZERO)).hasSize(3);
  }
}
