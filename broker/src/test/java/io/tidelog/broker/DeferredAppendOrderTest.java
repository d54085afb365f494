package io.tidelog.broker;

import static io.tidelog.net.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replica.Topic;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceRequest;
import org.junit.jupiter.api.Test;

/** Nothing overtakes a batch that a worker appends, and its bytes stay until it is written. */
class DeferredAppendOrderTest extends WithHeldWork {
  private static final Compression ZSTD = Compression.zstd().build();

  /** With this key, a batch decompresses to more than a loop accepts. */
  private static final byte[] HEAVY_KEY = new byte[600_000];

  private SimpleRecord record(int number, boolean isHeavy) {
    return new SimpleRecord(
        nowMs.get(), isHeavy ? HEAVY_KEY : null, Batches.bytes(Integer.toString(number)));
  }

  private MemoryRecords batch(int number, boolean isHeavy) {
    return MemoryRecords.withRecords(ZSTD, record(number, isHeavy));
  }

  private MemoryRecords idempotent(long producerId, int sequence, boolean isHeavy) {
    return MemoryRecords.withIdempotentRecords(
        ZSTD, producerId, (short) 0, sequence, record(sequence, isHeavy));
  }

  private List<String> values(Topic topic) throws IOException {
    return Batches.values(connect().fetch(topic, 0, 0));
  }

  @Test
  void light_batches_that_arrive_with_or_after_a_heavy_one_wait_for_it() throws Exception {
    Topic topic = broker.create("heavy");
    client.produce(topic, 0, idempotent(1, 0, false));
    Hold hold = hold("write", "heavy-0/");
    ByteArrayOutputStream together = new ByteArrayOutputStream();
    for (int i = 1; i <= 3; i++) {
      together.write(
          client.wire().frame(client.produceRequest(topic, 0, idempotent(1, i, i == 1))));
    }
    client.wire().sendBytes(together.toByteArray());
    hold.awaitThreadOf(COMPUTE_WORKER);
    for (int i = 4; i <= 5; i++) {
      client.wire().send(client.produceRequest(topic, 0, idempotent(1, i, false)));
    }
    client.wire().send(client.fetchRequest(topic, 0, 0));
    requireBystanderIsServed();
    hold.release();

    for (int i = 1; i <= 5; i++) {
      assertThat(produced(client).baseOffset()).isEqualTo(i);
    }
    assertThat(Batches.values(fetched(client).get(0)))
        .containsExactly("0", "1", "2", "3", "4", "5");
  }

  @Test
  void idempotent_producers_with_five_requests_in_flight_stay_in_sequence() throws IOException {
    Topic topic = broker.create("mixed", 1, Map.of("flush.messages", "7", "segment.ms", "20"));
    List<DataClient> producers = List.of(connect(), connect(), connect());
    Random random = new Random(1);
    int batches = 60;
    for (int sequence = 0; sequence < batches + 5; sequence++) {
      nowMs.incrementAndGet();
      for (int id = 0; id < producers.size(); id++) {
        DataClient producer = producers.get(id);
        if (sequence >= 5) {
          assertThat(Errors.forCode(produced(producer).errorCode())).isEqualTo(Errors.NONE);
        }
        if (sequence < batches) {
          MemoryRecords batch = idempotent(id, sequence, random.nextInt(6) == 0);
          producer.wire().send(producer.produceRequest(topic, 0, batch));
        }
      }
    }
    assertThat(broker.log(topic, 0).view().end()).isEqualTo(3L * batches);
    assertThat(broker.log(topic, 0).segmentInfos()).hasSizeGreaterThan(1);
  }

  @Test
  void batches_without_acks_are_appended_in_order_after_their_client_has_left() throws Exception {
    Topic topic = broker.create("heavy");
    Hold hold = hold("write", "heavy-0/");
    for (int i = 0; i < 4; i++) {
      client.wire().sendUnanswered(client.acks(0).produceRequest(topic, 0, batch(i, i % 2 == 0)));
    }
    client.close();
    hold.awaitThreadOf(COMPUTE_WORKER);
    requireBystanderIsServed();
    hold.release();

    await(() -> broker.log(topic, 0).view().end() == 4);
    assertThat(values(topic)).containsExactly("0", "1", "2", "3");
  }

  @Test
  void nothing_is_appended_after_a_batch_without_acks_that_a_worker_rejects() throws IOException {
    Topic topic = broker.create("heavy", 1, Map.of("compression.type", "gzip"));
    client.acks(0);
    ByteArrayOutputStream together = new ByteArrayOutputStream();
    for (MemoryRecords batch : List.of(Batches.damaged(Batches.of("a"), 30), Batches.of("b"))) {
      together.write(client.wire().frame(client.produceRequest(topic, 0, batch)));
    }
    client.wire().sendBytes(together.toByteArray());

    assertThat(client.wire().isClosedByBroker()).isTrue();
    assertThat(values(topic)).isEmpty();
  }

  @Test
  void a_heavy_batch_that_starts_a_transaction_is_not_overtaken() throws Exception {
    Topic topic = broker.create("heavy");
    TransactionClient producer = new TransactionClient(client.wire(), "id", 13);
    assertThat(producer.start()).isEqualTo(Errors.NONE);
    Hold hold = hold("write", "heavy-0/");
    for (int i = 0; i < 4; i++) {
      MemoryRecords batch =
          MemoryRecords.withTransactionalRecords(
              ZSTD, producer.producerId(), producer.epoch(), i, record(i, i % 2 == 0));
      ProduceRequest request = client.produceRequest(topic, 0, batch);
      request.data().setTransactionalId("id");
      client.wire().send(request);
    }
    hold.awaitThreadOf(COMPUTE_WORKER);
    requireBystanderIsServed();
    hold.release();

    for (int i = 0; i < 4; i++) {
      assertThat(produced(client).baseOffset()).isEqualTo(i);
    }
    assertThat(producer.commit()).isEqualTo(Errors.NONE);
  }

  @Test
  void a_connection_with_a_job_starts_one_more_request_at_most() throws Exception {
    Topic topic = broker.create("heavy");
    Hold hold = hold("write", "heavy-0/");
    client.wire().as("heavy").send(client.produceRequest(topic, 0, batch(0, true)));
    hold.awaitThreadOf(COMPUTE_WORKER);
    AtomicInteger started = new AtomicInteger();
    beforeRequest = request -> started.addAndGet(request.clientId().equals("heavy") ? 1 : 0);
    for (int i = 1; i < 50; i++) {
      client.wire().send(client.produceRequest(topic, 0, batch(i, false)));
    }
    requireBystanderIsServed();

    assertThat(started).hasValue(1);
    hold.release();
    for (int i = 0; i < 50; i++) {
      assertThat(produced(client).baseOffset()).isEqualTo(i);
    }
  }

  @Test
  void a_lost_connection_keeps_its_buffer_until_the_worker_has_written() throws Exception {
    Topic topic = broker.create("heavy", 1, Map.of("flush.messages", "1"));
    Hold hold = hold("write", "heavy-0/");
    client.wire().send(client.produceRequest(topic, 0, Batches.of("kept")));
    hold.awaitThreadOf(DISK_WORKER);
    client.wire().vanish();
    await(() -> server.openConnections() == 1);
    requireBystanderIsServed(); // These requests would overwrite a buffer that is back in the pool.
    assertThat(server.receiveMemoryUsedBytes()).isPositive();
    hold.release();

    await(() -> server.receiveMemoryUsedBytes() == 0);
    assertThat(values(topic)).containsExactly("kept");
  }

  @Test
  void shutdown_waits_for_workers_and_sends_their_responses() throws Exception {
    stop();
    Set<Thread> before = TestBroker.threads();
    start();
    Topic topic = broker.create("heavy");
    Topic cold = broker.create("cold");
    client.produce(cold, 0, Batches.of("old"));
    letDataGoCold();
    Hold append = hold("write", "heavy-0/");
    Hold read = hold("transferTo", "cold-0/");
    DataClient reader = connect();
    DataClient idle = connect();
    idle.fetch(topic, 0, 0);
    client.wire().send(client.produceRequest(topic, 0, batch(0, true)));
    reader.wire().send(reader.fetchRequest(cold, 0, 0));
    append.awaitThreadOf(COMPUTE_WORKER);
    read.awaitThreadOf(DISK_WORKER);

    FutureTask<Void> shutdown =
        new FutureTask<>(() -> {
          broker.broker().close();
          return null;
        });
    new Thread(shutdown).start();
    assertThat(idle.wire().isClosedByBroker()).isTrue();
    append.release();
    read.release();

    assertThat(produced(client).errorCode()).isZero();
    assertThat(Batches.values(fetched(reader).get(0))).containsExactly("old");
    shutdown.get();
    TestBroker.requireNoThreadButThose(before);
    stop();
    start();
    assertThat(values(topic)).containsExactly("0");
  }
}
