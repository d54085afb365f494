package io.tidelog.embedded.isolated;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.embedded.isolated.SoakRouter.Call;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.TransactionResult;
import org.jspecify.annotations.Nullable;

/** The requests of ordinary applications that leave state behind, a few hours at a time. */
final class SoakLoad {
  static final int STEP_HOURS = 6;
  static final int STEPS_PER_DAY = 24 / STEP_HOURS;

  private static final int STEP_MINUTES = 60 * STEP_HOURS;
  private static final String ORDERS = "orders";
  private static final String EVENTS = "events";
  private static final String REPARTITION = "counts-repartition";
  private static final String RECREATED = "temporary-job";
  private static final int TASKS = 4;
  private static final int EVENT_PARTITIONS = 100;
  private static final int PURGED_PARTITIONS = 8;
  private static final int EVENTS_PER_STEP = 51;
  private static final int TRANSACTIONS_PER_STEP = 48;
  private static final int TRANSACTION_TIMEOUT_MS = 900_000;
  private static final int REQUEST_TIMEOUT_MS = 30_000;

  private final SoakNodes nodes;
  private final SoakRouter router;
  private final SplittableRandom random = new SplittableRandom(1);
  private final SoakGroups groups;
  private final SoakChurn churn;
  private int step;

  private record Producer(@Nullable String transactionalId, long id, short epoch) {}

  SoakLoad(SoakNodes nodes, SoakRouter router) {
    this.nodes = nodes;
    this.router = router;
    this.groups = new SoakGroups(nodes, router, random, EVENTS, EVENT_PARTITIONS);
    this.churn = new SoakChurn(nodes, router, this);
  }

  /** Creates the topics that stay, including those of the coordinators. */
  void prepare() throws Exception {
    createTopic(ORDERS, TASKS, Map.of());
    createTopic(EVENTS, EVENT_PARTITIONS, Map.of());
    createTopic(REPARTITION, PURGED_PARTITIONS, Map.of("retention.ms", "-1"));
    startCoordinators();
    churn.prepare();
    churn.runRound(RECREATED);
    nodes.advance(Duration.ofMinutes(1)); // Its members expire, and with the next step its group.
  }

  void startCoordinators() throws IOException {
    for (CoordinatorType type : List.of(CoordinatorType.GROUP, CoordinatorType.TRANSACTION)) {
      var find = new FindCoordinatorRequestData().setKey("any").setKeyType(type.id());
      router.send(List.of(new Call(new TopicPartition(ORDERS, 0), 3, find)));
    }
  }

  /** The first step of a day creates the temporary topic, and the last step deletes it. */
  void runStep() throws Exception {
    if (step % STEPS_PER_DAY == 0) {
      createTopic(temporaryTopic(), 3, Map.of("retention.ms", "86400000"));
    }
    runTransactions();
    runShortLivedClients();
    purge();
    groups.runStep();
    churn.runRound(RECREATED);
    churn.runRound(RECREATED + "-" + step);
    if ((step + 1) % STEPS_PER_DAY == 0) {
      nodes.admin().deleteTopics(List.of(temporaryTopic())).all().get();
    }
    step++;
  }

  private String temporaryTopic() {
    return "temporary-" + step / STEPS_PER_DAY;
  }

  private void createTopic(String name, int partitions, Map<String, String> configs)
      throws Exception {
    NewTopic topic = new NewTopic(name, partitions, (short) nodes.ids().size()).configs(configs);
    nodes.admin().createTopics(List.of(topic)).all().get();
  }

  /**
   * Only the first ids get a transaction, which costs several times as much as the id. One times
   * out and one aborts. They and a third commit offsets.
   */
  private void runTransactions() throws IOException {
    List<@Nullable String> ids = new ArrayList<>();
    for (int minute = step * STEP_MINUTES; minute < (step + 1) * STEP_MINUTES; minute++) {
      for (int task = 0; task < TASKS; task++) {
        ids.add("orders-sink-" + task + "-" + minute);
      }
    }
    List<Producer> producers = newProducers(ids).subList(0, TRANSACTIONS_PER_STEP);
    router.send(
        IntStream.range(0, producers.size())
            .mapToObj(i -> produce(producers.get(i), new TopicPartition(ORDERS, i % TASKS)))
            .toList());
    router.send(producers.stream().limit(3).map(this::commitOffsets).toList());
    router.send(List.of(end(producers.get(1), TransactionResult.ABORT)));
    router.send(
        producers.stream()
            .skip(2)
            .map(producer -> end(producer, TransactionResult.COMMIT))
            .toList());
  }

  /** Each producer writes one record. A consumer reads the first record in a fetch session. */
  private void runShortLivedClients() throws IOException {
    List<TopicPartition> targets = new ArrayList<>();
    random
        .ints(EVENTS_PER_STEP, 0, EVENT_PARTITIONS)
        .forEach(index -> targets.add(new TopicPartition(EVENTS, index)));
    targets.add(new TopicPartition(temporaryTopic(), 0));
    targets.addAll(purgedPartitions());
    List<ApiMessage> responses = write(targets);
    var written = ((ProduceResponseData) responses.get(0)).responses().iterator().next();
    read(targets.get(0), written.partitionResponses().get(0).baseOffset());
  }

  /** Writes one record to each partition, each from a new producer. */
  List<ApiMessage> write(List<TopicPartition> targets) throws IOException {
    List<Producer> producers = newProducers(Collections.nCopies(targets.size(), null));
    return router.send(
        IntStream.range(0, targets.size())
            .mapToObj(i -> produce(producers.get(i), targets.get(i)))
            .toList());
  }

  private void read(TopicPartition partition, long offset) throws IOException {
    var position =
        new FetchPartition()
            .setPartition(partition.partition())
            .setFetchOffset(offset)
            .setPartitionMaxBytes(1 << 20);
    var open =
        new FetchRequestData()
            .setSessionEpoch(FetchMetadata.INITIAL_EPOCH)
            .setTopics(
                List.of(
                    new FetchTopic().setTopic(partition.topic()).setPartitions(List.of(position))));
    var response = (FetchResponseData) router.send(List.of(new Call(partition, 12, open))).get(0);
    assertThat(response.responses().get(0).partitions().get(0).records().sizeInBytes())
        .isPositive();
    var close =
        new FetchRequestData()
            .setSessionId(response.sessionId())
            .setSessionEpoch(FetchMetadata.FINAL_EPOCH);
    router.send(List.of(new Call(partition, 12, close)));
  }

  private static List<TopicPartition> purgedPartitions() {
    return IntStream.range(0, PURGED_PARTITIONS)
        .mapToObj(index -> new TopicPartition(REPARTITION, index))
        .toList();
  }

  /** Deletes the records of earlier steps. */
  private void purge() throws Exception {
    Map<TopicPartition, RecordsToDelete> offsets = new HashMap<>();
    purgedPartitions()
        .forEach(partition -> offsets.put(partition, RecordsToDelete.beforeOffset(step)));
    nodes.admin().deleteRecords(offsets).all().get();
  }

  private List<Producer> newProducers(List<@Nullable String> transactionalIds) throws IOException {
    List<Call> calls = new ArrayList<>();
    for (String id : transactionalIds) {
      var request =
          new InitProducerIdRequestData()
              .setTransactionalId(id)
              .setTransactionTimeoutMs(TRANSACTION_TIMEOUT_MS);
      calls.add(Call.toTransaction(Objects.requireNonNullElse(id, "any"), 5, request));
    }
    List<Producer> producers = new ArrayList<>();
    for (ApiMessage response : router.send(calls)) {
      var given = (InitProducerIdResponseData) response;
      producers.add(
          new Producer(
              transactionalIds.get(producers.size()), given.producerId(), given.producerEpoch()));
    }
    return producers;
  }

  private Call produce(Producer producer, TopicPartition partition) {
    SimpleRecord record = new SimpleRecord(nodes.nowMs(), new byte[100]);
    MemoryRecords batch =
        producer.transactionalId == null
            ? MemoryRecords.withIdempotentRecords(
                Compression.NONE, producer.id, producer.epoch, 0, record)
            : MemoryRecords.withTransactionalRecords(
                Compression.NONE, producer.id, producer.epoch, 0, record);
    var request =
        new ProduceRequestData()
            .setTransactionalId(producer.transactionalId)
            .setAcks((short) -1)
            .setTimeoutMs(REQUEST_TIMEOUT_MS);
    var data = new PartitionProduceData().setIndex(partition.partition()).setRecords(batch);
    request
        .topicData()
        .add(new TopicProduceData().setName(partition.topic()).setPartitionData(List.of(data)));
    return new Call(partition, 12, request);
  }

  private Call commitOffsets(Producer producer) {
    String group = "source-of-" + producer.transactionalId;
    var request =
        new TxnOffsetCommitRequestData()
            .setTransactionalId(producer.transactionalId)
            .setProducerId(producer.id)
            .setProducerEpoch(producer.epoch)
            .setGroupId(group);
    for (String topic : List.of(EVENTS, temporaryTopic())) {
      request
          .topics()
          .add(
              new TxnOffsetCommitRequestTopic()
                  .setName(topic)
                  .setPartitions(List.of(new TxnOffsetCommitRequestPartition())));
    }
    return Call.toGroup(group, 5, request);
  }

  private static Call end(Producer producer, TransactionResult result) {
    return Call.toTransaction(
        producer.transactionalId,
        5,
        new EndTxnRequestData()
            .setTransactionalId(producer.transactionalId)
            .setProducerId(producer.id)
            .setProducerEpoch(producer.epoch)
            .setCommitted(result.id));
  }
}
