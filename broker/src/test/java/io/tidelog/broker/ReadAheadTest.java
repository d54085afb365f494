package io.tidelog.broker;

import static io.tidelog.net.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.replica.Topic;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A consumer fetches cold records, one batch of 100 kB at a time. */
class ReadAheadTest extends WithHeldWork {
  private static final int BATCHES = 60;

  private Topic topic;
  private long next;

  @BeforeEach
  void fill() throws IOException {
    topic = broker.create("cold");
    for (int i = 0; i < BATCHES; i++) {
      client.produce(topic, 0, Batches.sized(1, 100_000));
    }
    client.limits(110_000, 110_000);
    letDataGoCold();
  }

  @Test
  void only_the_first_two_fetches_of_a_slow_reader_wait_for_a_worker() throws IOException {
    fetchUpTo(2);
    while (next < BATCHES) {
      awaitIdleDiskWorkers();
      Hold hold = holdWorkers();
      fetchUpTo(next + 1);
      hold.release();
    }
  }

  @Test
  void a_reader_that_overtakes_the_read_ahead_does_not_wait_for_it() throws Exception {
    holdReadAhead().admitOtherWorkers();

    fetchUpTo(BATCHES);
  }

  @Test
  void a_second_reader_of_the_partition_gets_a_read_ahead_of_its_own() throws Exception {
    holdReadAhead().admitOtherWorkers();
    next = BATCHES / 2;
    fetchUpTo(next + 2);

    await(() -> isCached(next));
  }

  private boolean isCached(long offset) {
    try {
      broker.log(topic, 0).tryRead(offset, 110_000, ReadUpTo.LOG_END).release();
      return true;
    } catch (IOException | WouldBlockException cold) {
      return false;
    }
  }

  @Test
  void a_failed_read_ahead_changes_no_response() throws Exception {
    Hold hold = holdReadAhead();
    AtomicInteger failures = new AtomicInteger();
    disk.failWhen(call ->
        Thread.currentThread().getName().startsWith(DISK_WORKER)
            && failures.getAndIncrement() == 0);
    hold.release();
    awaitIdleDiskWorkers();

    assertThat(failures).hasPositiveValue();
    fetchUpTo(BATCHES);
  }

  @Test
  void a_topic_can_be_deleted_and_created_again_during_a_read_ahead() throws Exception {
    Hold hold = holdReadAhead();
    broker.delete(topic);
    hold.release();
    topic = broker.create("cold");
    client.produce(topic, 0, Batches.of("new"));
    awaitIdleDiskWorkers();

    assertThat(Batches.values(client.fetch(topic, 0, 0))).containsExactly("new");
  }

  @Test
  void records_that_replace_truncated_ones_during_a_read_ahead_are_all_served() throws Exception {
    Hold hold = holdReadAhead();
    hold.admitOtherWorkers();
    broker.log(topic, 0).truncateTo(next);
    for (long offset = next; offset < BATCHES; offset++) {
      assertThat(client.produce(topic, 0, Batches.sized(1, 70_000)).baseOffset()).isEqualTo(offset);
    }
    hold.release();
    awaitIdleDiskWorkers();

    fetchUpTo(BATCHES);
    letDataGoCold();
    next = 0;
    fetchUpTo(BATCHES);
  }

  @Test
  void a_first_fetch_gets_no_read_ahead() throws IOException {
    fetchUpTo(1);
    awaitIdleDiskWorkers();

    assertThat(workerCalls).filteredOn(call -> call.startsWith("transferTo")).hasSize(1);
  }

  @Test
  void records_in_the_page_cache_are_not_loaded_and_get_no_read_ahead() throws IOException {
    isAllCached = true;
    fetchUpTo(1);
    awaitIdleDiskWorkers();
    assertThat(workerCalls).isNotEmpty().noneMatch(call -> call.startsWith("transferTo"));
    workerCalls.clear();

    fetchUpTo(BATCHES);
    awaitIdleDiskWorkers();

    assertThat(workerCalls).isEmpty();
  }

  @Test
  void a_reader_that_skips_some_records_in_the_page_cache_stays_on_the_loop() throws IOException {
    isAllCached = true;
    fetchUpTo(1);
    awaitIdleDiskWorkers();
    workerCalls.clear();

    for (long offset = 3; offset < BATCHES; offset += 3) {
      assertThat(Batches.offsets(client.fetch(topic, 0, offset))).containsExactly(offset);
    }

    assertThat(workerCalls).isEmpty();
  }

  @Test
  void a_response_of_more_than_16_mebibytes_gets_no_read_ahead() throws IOException {
    for (int i = BATCHES; i < 400; i++) {
      client.produce(topic, 0, Batches.sized(1, 100_000));
    }
    letDataGoCold();
    fetchUpTo(1);
    client.limits(17_500_000, 17_500_000);
    int count = Batches.values(client.fetch(topic, 0, next)).size();
    awaitIdleDiskWorkers();

    assertThat(count).isGreaterThan(170);
    assertThat(isCached(next + count - 2)).isTrue();
    assertThat(isCached(next + count + 10)).isFalse();
  }

  private Hold holdReadAhead() throws Exception {
    fetchUpTo(2);
    awaitIdleDiskWorkers();
    Hold hold = holdWorkers();
    fetchUpTo(3);
    hold.awaitThreadOf(DISK_WORKER);
    return hold;
  }

  private Hold holdWorkers() {
    return hold("transferTo", "cold-0/").exceptLoop();
  }

  private void fetchUpTo(long end) throws IOException {
    for (; next < end; next++) {
      assertThat(Batches.offsets(client.fetch(topic, 0, next))).containsExactly(next);
    }
  }
}
