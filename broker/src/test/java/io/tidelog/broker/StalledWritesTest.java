package io.tidelog.broker;

import static io.tidelog.net.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replica.Topic;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.Scheduler;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceRequest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** After one write has stalled a loop, the next ones wait on a worker, and stay in order. */
class StalledWritesTest extends WithHeldWork {
  private static final String BULK = "bulk-0/";
  private static final int VALUE_BYTES = 8 << 10;
  private static final long STALL_NANOS = 20_000_000;

  private final AtomicInteger started = new AtomicInteger();
  private final AtomicLong skippedNanos = new AtomicLong();
  private Topic topic;

  /** The loop's clock runs ahead of the system's by the time that the test has skipped. */
  @Override
  Scheduler scheduler() {
    Platform platform =
        replacing(
            Platform.class,
            Platform.SYSTEM,
            "nanoTime",
            arguments -> System.nanoTime() + skippedNanos.get());
    return replacing(Scheduler.class, super.scheduler(), "platform", arguments -> platform);
  }

  @BeforeEach
  void stallOnce() throws Exception {
    Topic warmUp = broker.create("warm-up");
    Topic stalling = broker.create("stalling");
    topic = broker.create("bulk");
    for (int i = 0; i < 90; i++) {
      client.produce(warmUp, 0, Batches.sized(1, 200_000));
    }
    Hold hold = hold("write", "stalling-0/");
    client.wire().send(client.produceRequest(stalling, 0, Batches.of("small")));
    hold.awaitThreadOf("tidelog-loop-");
    skippedNanos.addAndGet(STALL_NANOS);
    hold.release();
    assertThat(produced(client).errorCode()).isZero();
    client.wire().as("bulk");
    beforeRequest = request -> started.addAndGet(request.clientId().equals("bulk") ? 1 : 0);
  }

  private SimpleRecord record(int number, int keyBytes) {
    return new SimpleRecord(
        nowMs.get(), new byte[keyBytes], Batches.bytes(Integer.toString(number)));
  }

  private MemoryRecords batch(int sequence, int keyBytes) {
    return MemoryRecords.withIdempotentRecords(
        Compression.NONE, 1, (short) 0, sequence, record(sequence, keyBytes));
  }

  private Hold holdFirstBatch() throws Exception {
    Hold hold = hold("write", BULK);
    client.wire().send(client.produceRequest(topic, 0, batch(0, VALUE_BYTES)));
    hold.awaitThreadOf(DISK_WORKER);
    return hold;
  }

  private void requireAppendedInOrder(int batches) throws IOException {
    List<String> expected = new ArrayList<>();
    for (int i = 0; i < batches; i++) {
      assertThat(produced(client).baseOffset()).isEqualTo(i);
      expected.add(Integer.toString(i));
    }
    assertThat(Batches.values(connect().fetch(topic, 0, 0))).isEqualTo(expected);
  }

  @Test
  void a_bystander_is_served_on_the_loop_while_the_next_write_stalls() throws Exception {
    Hold hold = holdFirstBatch();
    requireBystanderIsServed();

    assertThat(workerCalls).noneMatch(call -> call.contains("bystander"));
    assertThat(client.wire().available()).isZero();
    hold.release();
    requireAppendedInOrder(1);
  }

  @Test
  void requests_return_to_the_loop_while_it_has_no_tiny_ones() throws Exception {
    Topic other = broker.create("other");
    for (int i = 0; i < 1024; i++) {
      client.produce(other, 0, Batches.sized(1, 5000));
    }
    DataClient gone = connect();
    gone.produce(broker.create("tiny"), 0, Batches.of("counts only while its connection is open"));
    disconnect(gone);
    Hold onLoop = hold("write", "other-0/");
    client.wire().send(client.produceRequest(other, 0, Batches.sized(1, 5000)));
    onLoop.awaitThreadOf("tidelog-loop-");
    skippedNanos.addAndGet(
        STALL_NANOS); // Another stall, in case the first one has been forgotten by now.
    onLoop.release();
    assertThat(produced(client).baseOffset()).isEqualTo(1024);
    requireBystanderIsServed();

    holdFirstBatch().release();
    requireAppendedInOrder(1);
  }

  @Test
  void sixteen_requests_gather_behind_a_job_and_small_ones_overtake_nothing() throws Exception {
    Hold hold = holdFirstBatch();
    for (int i = 1; i < 40; i++) {
      client.wire().send(client.produceRequest(topic, 0, batch(i, i == 3 ? VALUE_BYTES : 1)));
    }
    await(() -> started.get() == 17);
    requireBystanderIsServed();

    assertThat(started).hasValue(17);
    hold.release();
    requireAppendedInOrder(40);
  }

  @Test
  void no_request_gathers_behind_a_megabyte() throws Exception {
    Hold hold = holdFirstBatch();
    for (int i = 1; i < 4; i++) {
      client.wire().send(client.produceRequest(topic, 0, batch(i, i < 3 ? 501_000 : 1)));
    }
    await(() -> started.get() == 3);
    requireBystanderIsServed();

    assertThat(started).hasValue(3);
    hold.release();
    requireAppendedInOrder(4);
  }

  @Test
  void a_transaction_waits_for_the_requests_that_gathered_before_it() throws Exception {
    TransactionClient producer = new TransactionClient(connect().wire(), "id", 13);
    assertThat(producer.start()).isEqualTo(Errors.NONE);
    Hold hold = holdFirstBatch();
    client.wire().send(client.produceRequest(topic, 0, batch(1, VALUE_BYTES)));
    ProduceRequest transactional =
        client.produceRequest(
            topic,
            0,
            MemoryRecords.withTransactionalRecords(
                Compression.NONE, producer.producerId(), producer.epoch(), 0, record(2, 1)));
    transactional.data().setTransactionalId("id");
    client.wire().send(transactional);
    client.wire().send(client.produceRequest(topic, 0, Batches.of("3")));
    await(() -> started.get() == 3);
    requireBystanderIsServed();

    assertThat(started).hasValue(3);
    hold.release();
    requireAppendedInOrder(4);
  }

  @Test
  void a_batch_without_acks_waits_for_the_requests_that_gathered_before_it() throws Exception {
    Hold hold = holdFirstBatch();
    client.wire().send(client.produceRequest(topic, 0, batch(1, VALUE_BYTES)));
    client.wire().sendUnanswered(client.acks(0).produceRequest(topic, 0, Batches.of("2")));
    await(() -> started.get() == 3);
    hold.release();

    await(() -> broker.log(topic, 0).view().end() == 3);
    assertThat(Batches.values(connect().fetch(topic, 0, 0))).containsExactly("0", "1", "2");
  }

  @Test
  void a_lost_connection_keeps_the_buffers_of_gathered_requests() throws Exception {
    Hold hold = holdFirstBatch();
    for (int i = 1; i < 4; i++) {
      client.wire().send(client.produceRequest(topic, 0, batch(i, VALUE_BYTES)));
    }
    await(() -> started.get() == 4);
    client.wire().vanish();
    await(() -> server.openConnections() == 1);
    requireBystanderIsServed(); // These requests would overwrite a buffer that is back in the pool.
    hold.release();

    await(() -> server.receiveMemoryUsedBytes() == 0);
    assertThat(Batches.values(connect().fetch(topic, 0, 0))).containsExactly("0", "1", "2", "3");
  }
}
