package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.protocol.WorkerPool;
import io.tidelog.protocol.Workers;
import io.tidelog.replica.Topic;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.Platform;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.DescribeProducersRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** While a worker is held in the middle of heavy work, a bystander on the same loop is served. */
class FairLoopsTest extends WithHeldWork {
  private static final Map<String, String> RECOMPRESSES = Map.of("compression.type", "gzip");

  /** Any batch with a later timestamp rolls the segment. */
  private static final Map<String, String> ROLLS = Map.of("segment.ms", "1");

  private static final String HEAVY = "heavy-0/";

  private static Stream<Arguments> heavyAppends() {
    Compression zstd = Compression.zstd().build();
    Compression gzip = Compression.gzip().build();
    return Stream.of(
        Arguments.of("recompression", RECOMPRESSES, Batches.of("v"), COMPUTE_WORKER),
        Arguments.of(
            "a tiny batch that inflates",
            Map.of(),
            Batches.of(zstd, "0".repeat(2_000_000)),
            COMPUTE_WORKER),
        Arguments.of(
            "a large compressed batch", Map.of(), Batches.of(gzip, text(300_000)), COMPUTE_WORKER),
        Arguments.of("a large request", Map.of(), Batches.sized(3, 100_000), DISK_WORKER),
        Arguments.of(
            "a huge plain batch",
            Map.of("max.message.bytes", "4000000"),
            Batches.sized(3, 1_000_000),
            COMPUTE_WORKER),
        Arguments.of(
            "flush.messages", Map.of("flush.messages", "1"), Batches.of("v"), DISK_WORKER));
  }

  private static String text(int length) {
    StringBuilder text = new StringBuilder();
    new Random(1).ints(length, 'a', 'z').forEach(text::appendCodePoint);
    return text.toString();
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("heavyAppends")
  void a_heavy_append_leaves_the_loop(
      String what, Map<String, String> configs, MemoryRecords batch, String pool) throws Exception {
    Topic topic = broker.create("heavy", 1, configs);
    Hold hold = hold(configs.containsKey("flush.messages") ? "sync" : "write", HEAVY);
    client.wire().send(client.produceRequest(topic, 0, batch));

    requireOnlyTheClientWaits(hold, pool);

    assertThat(produced(client).errorCode()).as(what).isZero();
    assertThat(Batches.values(client.fetch(topic, 0, 0)))
        .isEqualTo(Batches.values(new PartitionData().setRecords(batch)));
  }

  private void requireOnlyTheClientWaits(Hold hold, String pool) throws Exception {
    hold.awaitThreadOf(pool);
    requireBystanderIsServed();
    assertThat(client.wire().available()).isZero();
    hold.release();
  }

  @Test
  void large_requests_stay_on_the_loop_only_while_it_has_no_small_ones() throws Exception {
    Topic topic = broker.create("heavy");
    for (int i = 0; i < 35; i++) {
      workerCalls.clear();
      assertThat(client.produce(topic, 0, Batches.sized(1, 270_000)).baseOffset()).isEqualTo(i);
      assertThat(workerCalls.isEmpty()).as("request %d is on the loop", i).isEqualTo(i >= 32);
    }
    requireBystanderIsServed();
    Hold hold = hold("write", HEAVY);

    client.wire().send(client.produceRequest(topic, 0, Batches.sized(1, 270_000)));

    requireOnlyTheClientWaits(hold, DISK_WORKER);
    assertThat(produced(client).baseOffset()).isEqualTo(35);
  }

  @Test
  void a_small_request_counts_only_until_its_connection_closes() throws Exception {
    Topic topic = broker.create("heavy");
    DataClient first = connect();
    DataClient second = connect();
    client.produce(topic, 0, Batches.of("forgotten after 32 large ones"));
    for (int i = 0; i < 33; i++) {
      client.produce(topic, 0, Batches.sized(1, 270_000));
      first.produce(topic, 0, Batches.of("small"));
      second.produce(topic, 0, Batches.of("small"));
    }

    disconnect(first);
    workerCalls.clear();
    client.produce(topic, 0, Batches.sized(1, 270_000));
    assertThat(workerCalls).isNotEmpty();

    disconnect(second);
    workerCalls.clear();
    client.produce(topic, 0, Batches.sized(1, 270_000));
    assertThat(workerCalls).isEmpty();
  }

  @Test
  void small_requests_use_no_worker_once_zstd_is_loaded() throws IOException {
    Topic topic = broker.create("small");
    List<Compression> codecs =
        List.of(
            Compression.NONE,
            Compression.lz4().build(),
            Compression.zstd().build(),
            Compression.snappy().build(),
            Compression.gzip().build());
    Topic other = broker.create("loads-zstd");
    client.wire().send(client.produceRequest(other, 0, Batches.of(codecs.get(2), "first")));
    assertThat(produced(client).errorCode()).isZero();
    assertThat(workerCalls).isNotEmpty();
    workerCalls.clear();

    for (int round = 0; round < 3; round++) {
      for (Compression codec : codecs) {
        client.wire().send(client.produceRequest(topic, 0, Batches.of(codec, text(16 << 10))));
      }
      for (int i = 0; i < codecs.size(); i++) {
        assertThat(produced(client).errorCode()).isZero();
      }
      assertThat(Batches.values(client.readCommitted().fetch(topic, 0, 5L * round))).hasSize(5);
      nowMs.addAndGet(700);
    }
    assertThat(workerCalls).isEmpty();
  }

  @Test
  void a_roll_leaves_the_loop_with_a_batch_that_was_already_stamped() throws Exception {
    Topic topic =
        broker.create(
            "heavy", 1, Map.of("segment.ms", "1", "message.timestamp.type", "LogAppendTime"));
    client.produce(topic, 0, Batches.of("first"));
    nowMs.addAndGet(10);
    Hold hold = hold("create", HEAVY);
    client.wire().send(client.produceRequest(topic, 0, Batches.of("second")));

    requireOnlyTheClientWaits(hold, DISK_WORKER);

    assertThat(produced(client).logAppendTimeMs()).isEqualTo(nowMs.get());
    assertThat(broker.log(topic, 0).segmentInfos()).hasSize(2);
  }

  @Test
  void a_transactional_offset_commit_does_not_wait_for_a_lock_on_the_loop() throws Exception {
    Topic offsets = broker.create("__consumer_offsets", 1, Map.of());
    TransactionClient producer = new TransactionClient(client.wire(), "id", 5);
    assertThat(producer.start()).isEqualTo(Errors.NONE);
    var topic = new TxnOffsetCommitRequestTopic().setName("bystander");
    topic.partitions().add(new TxnOffsetCommitRequestPartition());
    var commit =
        new TxnOffsetCommitRequestData()
            .setTransactionalId("id")
            .setGroupId("group")
            .setProducerId(producer.producerId())
            .setProducerEpoch(producer.epoch())
            .setTopics(List.of(topic));
    Errors first;
    do {
      first = client.wire().errorOf(commit, 5);
    } while (first == Errors.COORDINATOR_LOAD_IN_PROGRESS);
    assertThat(first).isEqualTo(Errors.NONE);
    PartitionLog log =
        broker
            .broker()
            .internals()
            .store()
            .find(offsets.partitions().get(0).topicPartition())
            .orElseThrow();
    Hold hold = hold("create", "__consumer_offsets-0/");
    FutureTask<Void> roll =
        new FutureTask<>(() -> {
          log.rollIfNotEmpty();
          return null;
        });
    new Thread(roll, DISK_WORKER + "roll").start();
    hold.awaitThreadOf(DISK_WORKER);

    client.wire().send(commit, 5);
    requireBystanderIsServed();
    hold.release();

    roll.get();
    assertThat(client.wire().receive().errorCounts()).containsOnlyKeys(Errors.NONE);
  }

  @Test
  void the_loop_does_not_wait_for_a_lock_that_a_worker_holds() throws Exception {
    Topic topic = broker.create("heavy", 1, ROLLS);
    client.produce(topic, 0, Batches.of("first"));
    DataClient plain = connect();
    DataClient transactional = connect();
    DataClient admin = connect();
    TransactionClient producer = new TransactionClient(transactional.wire(), "id", 13);
    assertThat(producer.start()).isEqualTo(Errors.NONE);
    Hold hold = hold("create", HEAVY);
    client.wire().send(client.produceRequest(topic, 0, Batches.at(Compression.NONE, nowMs.get())));
    hold.awaitThreadOf(DISK_WORKER);

    plain.wire().send(plain.produceRequest(topic, 0, Batches.of("plain")));
    MemoryRecords batch =
        MemoryRecords.withTransactionalRecords(
            Compression.NONE,
            producer.producerId(),
            producer.epoch(),
            0,
            new SimpleRecord(nowMs.get(), Batches.bytes("in a transaction")));
    ProduceRequest request = transactional.produceRequest(topic, 0, batch);
    request.data().setTransactionalId("id");
    transactional.wire().send(request);
    DescribeProducersRequest.Builder describe =
        new DescribeProducersRequest.Builder(new DescribeProducersRequestData());
    describe.addTopic("heavy").partitionIndexes().add(0);
    admin.wire().send(describe.build());
    requireBystanderIsServed();
    hold.release();

    assertThat(produced(client).baseOffset()).isOne();
    assertThat(List.of(produced(plain).baseOffset(), produced(transactional).baseOffset()))
        .containsExactlyInAnyOrder(2L, 3L);
    assertThat(admin.wire().receive().errorCounts()).containsOnlyKeys(Errors.NONE);
    assertThat(producer.commit()).isEqualTo(Errors.NONE);
  }

  @Test
  void cold_records_are_loaded_off_the_loop() throws Exception {
    Topic topic = filled();
    letDataGoCold();
    requireFetchLeavesTheLoop(topic, hold("transferTo", HEAVY));
  }

  @Test
  void cold_partitions_are_loaded_at_the_same_time_and_the_response_waits_for_all()
      throws Exception {
    Topic topic = broker.create("heavy", 2, Map.of());
    client.produce(topic, 0, Batches.sized(1, 100_000));
    client.produce(topic, 1, Batches.sized(2, 100_000));
    letDataGoCold();
    Hold first = hold("transferTo", "heavy-0/");
    Hold second = hold("transferTo", "heavy-1/");
    var request = client.limits(1 << 20, 1 << 20).fetchRequest(topic, 0, 0);
    var partitions = request.data().topics().get(0).partitions();
    request
        .data()
        .topics()
        .get(0)
        .setPartitions(List.of(partitions.get(0), partitions.get(0).duplicate().setPartition(1)));
    client.wire().send(request);

    first.awaitThreadOf(DISK_WORKER);
    second.awaitThreadOf(DISK_WORKER);
    second.release();
    requireBystanderIsServed();
    assertThat(client.wire().available()).isZero();
    first.release();

    assertThat(fetched(client))
        .extracting(data -> Batches.offsets(data).size())
        .containsExactly(1, 2);
  }

  @Test
  void the_first_read_after_startup_checks_crcs_off_the_loop() throws Exception {
    Topic topic = filled();
    stop();
    start();
    requireFetchLeavesTheLoop(topic, hold("read", HEAVY));
  }

  @Test
  void a_fetch_rebuilds_an_index_off_the_loop() throws Exception {
    Topic topic = filled();
    broker.log(topic, 0).rollIfNotEmpty();
    stop();
    // Startup uses only the last entry. This makes the entry of offset 2 point into a batch.
    try (var index = disk.open(SimBroker.DIRECTORY.resolve(HEAVY + "00000000000000000000.index"))) {
      index.write(ByteBuffer.allocate(Integer.BYTES).putInt(0, 15_000), 12);
    }
    start();
    requireFetchLeavesTheLoop(topic, hold("create", HEAVY));
  }

  @Test
  void the_first_append_after_startup_reads_the_age_of_its_segment_off_the_loop() throws Exception {
    Topic topic = filled();
    stop();
    start();
    Hold hold = hold("read", HEAVY);
    client.wire().send(client.produceRequest(topic, 0, Batches.of("next")));

    requireOnlyTheClientWaits(hold, DISK_WORKER);

    assertThat(produced(client).baseOffset()).isEqualTo(10);
  }

  private Topic filled() throws IOException {
    Topic topic = broker.create("heavy");
    for (int i = 0; i < 10; i++) {
      client.produce(topic, 0, Batches.sized(1, 10_000));
    }
    return topic;
  }

  private void requireFetchLeavesTheLoop(Topic topic, Hold hold) throws Exception {
    client.wire().send(client.fetchRequest(topic, 0, 2));
    requireOnlyTheClientWaits(hold, DISK_WORKER);
    assertThat(Batches.offsets(fetched(client).get(0))).hasSize(8).startsWith(2L);
  }

  @Test
  void aborted_transactions_are_scanned_off_the_loop_even_if_the_records_are_cached()
      throws Exception {
    Topic topic = broker.create("heavy");
    Transaction transaction = new Transaction(broker.log(topic, 0), 7);
    transaction.write(nowMs.get(), "aborted");
    transaction.abort();
    broker.log(topic, 0).rollIfNotEmpty();
    stop();
    start();
    client.fetch(topic, 0, 0);
    Hold hold = hold("read", HEAVY);
    client.wire().send(client.readCommitted().fetchRequest(topic, 0, 0));

    requireOnlyTheClientWaits(hold, DISK_WORKER);

    assertThat(fetched(client).get(0).abortedTransactions()).hasSize(1);
  }

  @Test
  void a_sequential_reader_of_cold_records_needs_few_workers() throws IOException {
    assertThat(handOffsToRead(oldRecords())).isBetween(2, 10);
  }

  @Test
  void old_records_in_the_page_cache_need_a_worker_only_for_the_first_lookup() throws IOException {
    isAllCached = true;

    assertThat(handOffsToRead(oldRecords())).isOne();
  }

  @Test
  void records_in_the_page_cache_get_their_first_crc_check_off_the_loop() throws IOException {
    Topic topic = oldRecords();
    broker.log(topic, 0).rollIfNotEmpty();
    stop();
    isAllCached = true;
    start();

    assertThat(handOffsToRead(topic)).isBetween(2, 10);
  }

  private Topic oldRecords() throws IOException {
    Topic topic = broker.create("heavy");
    for (int i = 0; i < 200; i++) {
      client.produce(topic, 0, Batches.sized(1, 10_000));
    }
    letDataGoCold();
    return topic;
  }

  private int handOffsToRead(Topic topic) throws IOException {
    int handOffs = 0;
    for (long offset = 0; offset < 200; offset++) {
      workerCalls.clear();
      assertThat(Batches.offsets(client.limits(11_000, 11_000).fetch(topic, 0, offset)))
          .containsExactly(offset);
      handOffs += workerCalls.isEmpty() ? 0 : 1;
    }
    return handOffs;
  }

  @Test
  void a_worker_reads_the_same_bytes_in_the_same_order_as_the_loop() throws IOException {
    Topic topic = broker.create("heavy", 4, Map.of());
    for (int i = 0; i < 12; i++) {
      client.produce(topic, i % 4, Batches.sized(1, 1000));
    }
    for (int maxBytes : new int[] {0, 2500, 3300, 6000, 100_000}) {
      client.limits(maxBytes, 2500);
      FetchRequest request =
          client.fetchRequest(
              List.of(
                  client.fetchTopic(
                      topic, IntStream.of(2, 9, 0, 3, 1).mapToObj(p -> client.at(p, 0)).toList())));
      letDataGoCold();
      workerCalls.clear();
      client.wire().send(request);
      List<PartitionData> cold = fetched(client);
      assertThat(workerCalls).isNotEmpty();

      client.limits(100_000, 100_000);
      for (int partition = 0; partition < 4; partition++) {
        client.fetch(topic, partition, 0);
      }
      workerCalls.clear();
      client.wire().send(request);
      assertThat(fetched(client)).isEqualTo(cold);
      assertThat(workerCalls).isEmpty();
    }
  }

  @Test
  void an_append_during_a_cold_read_completes_a_fetch_that_waits_for_more() throws Exception {
    Topic topic = filled();
    letDataGoCold();
    Hold hold = hold("transferTo", HEAVY);
    client.wire().send(client.waiting(600_000, 105_000).fetchRequest(topic, 0, 0));
    hold.awaitThreadOf(DISK_WORKER);
    connect().produce(topic, 0, Batches.sized(1, 10_000));
    hold.release();

    assertThat(Batches.offsets(fetched(client).get(0))).hasSize(11);
  }

  @Test
  void a_large_metadata_response_waits_for_a_worker_and_a_small_one_does_not() throws Exception {
    broker.create("wide", 501, Map.of());
    WorkerPool compute = broker.broker().internals().components().metrics().workers().compute();
    CompletableFuture<Void> hold = new CompletableFuture<Void>().orTimeout(1, TimeUnit.MINUTES);
    beforeRequest =
        request -> {
          beforeRequest = later -> {};
          for (int i = 0; i < compute.threads(); i++) {
            compute.submit(request, hold::join, failure -> {});
          }
        };
    client.wire().send(MetadataRequest.Builder.allTopics().build());

    requireBystanderIsServed();
    MetadataRequest small = new MetadataRequest.Builder(List.of("bystander"), false).build();
    assertThat(connect().wire().call(small, MetadataResponse.class).topicMetadata()).hasSize(1);
    assertThat(client.wire().available()).isZero();
    hold.complete(null);

    MetadataResponse large = (MetadataResponse) client.wire().receive();
    assertThat(large.data().topics().find("wide").partitions()).hasSize(501);
  }

  @Test
  void long_jobs_let_another_connection_in_between_their_batches() throws Exception {
    Topic topic = broker.create("heavy", 1, RECOMPRESSES);
    Hold first = hold("write", ".busy-0/");
    Hold second = hold("write", ".busy-1/");
    List<DataClient> busy = occupyComputeWorkers(first);
    client.wire().send(client.produceRequest(topic, 0, Batches.of("v")));
    requireBystanderIsServed();
    first.release();

    assertThat(produced(client).errorCode()).isZero();
    second.release();
    for (DataClient each : busy) {
      assertThat(produced(each).errorCode()).isZero();
    }
  }

  /** Gives each compute worker a request for two partitions, and waits until all are held. */
  private List<DataClient> occupyComputeWorkers(Hold hold) throws Exception {
    List<DataClient> busy = new ArrayList<>();
    for (int i = new Workers(Platform.SYSTEM).compute().threads(); i > 0; i--) {
      Topic topic = broker.create("busy" + i + ".busy", 2, RECOMPRESSES);
      DataClient each = connect();
      ProduceRequest request = each.produceRequest(topic, 0, Batches.of("v"));
      request
          .data()
          .topicData()
          .iterator()
          .next()
          .setPartitionData(
              List.of(
                  new PartitionProduceData().setIndex(0).setRecords(Batches.of("v")),
                  new PartitionProduceData().setIndex(1).setRecords(Batches.of("v"))));
      each.wire().send(request);
      hold.awaitThreadOf(COMPUTE_WORKER);
      busy.add(each);
    }
    return busy;
  }
}
