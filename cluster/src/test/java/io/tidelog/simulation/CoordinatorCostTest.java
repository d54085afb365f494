package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.simulation.Scenario.Extra;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopicCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.Test;

/** Counts the coordinators' batches and hand-offs to their threads, on three nodes. */
class CoordinatorCostTest {
  private static final String GROUP_THREADS = "tidelog-group-events-";
  private static final String TRANSACTION_THREADS = "tidelog-transactions-";
  private static final String ID = "id";

  private final Simulation sim =
      new Simulation(
          new Scenario(
              1,
              3,
              false,
              1 << 20,
              false,
              true,
              -1,
              0,
              Set.of(),
              Set.of(Extra.DEFAULT_INTERVALS, Extra.GROUP_OFFSETS)),
          Flaw.NONE);
  private InitProducerIdResponseData producer;

  @Test
  void a_replicated_commit_and_a_heartbeat_need_no_thread_of_the_coordinator() {
    sim.run(() -> {
      awaitSuccess(this::commitOffset);
      HeartbeatRequestData heartbeat =
          new HeartbeatRequestData().setGroupId(ID).setMemberId("unknown");
      int before = handOffs(offsets(), GROUP_THREADS);

      requireSuccess(commitOffset());
      assertThat(call(offsets(), heartbeat, 4).errorCounts())
          .containsOnlyKeys(Errors.UNKNOWN_MEMBER_ID);

      assertThat(handOffs(offsets(), GROUP_THREADS)).isEqualTo(before);
    });
  }

  /** Each batch is a replication round. A retry is a request and a pause of the client. */
  @Test
  void consecutive_transactions_take_two_batches_and_three_hand_offs_each_and_no_retry() {
    sim.run(() -> {
      startProducer();
      long from = stateLog().view().end();
      int before = handOffs(states(), TRANSACTION_THREADS);

      for (int i = 0; i < 3; i++) {
        requireSuccess(addPartition());
        requireSuccess(askAsBroker(/* isVerifyOnly= */ true));
        requireSuccess(commitTransaction());
      }

      assertThat(handOffs(states(), TRANSACTION_THREADS) - before).isEqualTo(3 * 3);
      assertThat(recordsOfBatches(from)).containsExactly(1, 1, 2, 1, 2, 1);
    });
  }

  @Test
  void a_broker_that_is_ahead_of_the_markers_is_rejected_without_a_hand_off() {
    sim.run(() -> {
      startProducer();
      requireSuccess(addPartition());
      requireSuccess(commitTransaction());
      int before = handOffs(states(), TRANSACTION_THREADS);

      assertThat(askAsBroker(/* isVerifyOnly= */ false).errorCounts())
          .containsKey(Errors.CONCURRENT_TRANSACTIONS);
      assertThat(handOffs(states(), TRANSACTION_THREADS)).isEqualTo(before);
    });
  }

  @Test
  void the_last_transaction_completes_without_a_further_request() {
    sim.run(() -> {
      startProducer();
      requireSuccess(addPartition());
      requireSuccess(commitTransaction());
      long prepared = stateLog().view().end();
      long decidedMs = sim.events.nowMs();

      while (stateLog().view().highWatermark() == prepared) {
        sim.events.runNext();
        assertThat(sim.events.nowMs() - decidedMs).as("simulated time").isLessThan(200);
      }
    });
  }

  private History data() {
    return sim.partitions.get(0);
  }

  private History offsets() {
    return sim.partitions.get(sim.partitions.size() - 2);
  }

  private History states() {
    return sim.partitions.get(sim.partitions.size() - 1);
  }

  private Machine leaderOf(History partition) {
    return sim.machine(sim.controller.state(partition).leader);
  }

  private PartitionLog stateLog() {
    return leaderOf(states()).log(states());
  }

  private int handOffs(History partition, String threads) {
    return leaderOf(partition).process.pools.get(threads).handOffs;
  }

  private List<Integer> recordsOfBatches(long from) {
    List<Integer> counts = new ArrayList<>();
    try {
      for (long offset = from; offset < stateLog().view().end(); ) {
        LogSlice slice = stateLog().read(offset, 1 << 20, ReadUpTo.LOG_END);
        ByteBuffer bytes = ByteBuffer.allocate(slice.sizeBytes());
        slice.read(bytes, 0);
        slice.release();
        for (var batch : MemoryRecords.readableRecords(bytes.flip()).batches()) {
          counts.add(batch.countOrNull());
          offset = batch.nextOffset();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return counts;
  }

  private AbstractResponse commitOffset() {
    OffsetCommitRequestTopic topic =
        new OffsetCommitRequestTopic()
            .setName(data().topic.name())
            .setPartitions(List.of(new OffsetCommitRequestPartition().setCommittedOffset(1)));
    return call(
        offsets(), new OffsetCommitRequestData().setGroupId(ID).setTopics(List.of(topic)), 9);
  }

  private void startProducer() {
    InitProducerIdRequestData request =
        new InitProducerIdRequestData().setTransactionalId(ID).setTransactionTimeoutMs(60_000);
    producer = (InitProducerIdResponseData) awaitSuccess(() -> call(states(), request, 4)).data();
  }

  private AddPartitionsToTxnTopicCollection topics() {
    AddPartitionsToTxnTopicCollection topics = new AddPartitionsToTxnTopicCollection();
    topics.add(
        new AddPartitionsToTxnTopic().setName(data().topic.name()).setPartitions(List.of(0)));
    return topics;
  }

  private AbstractResponse addPartition() {
    return call(
        states(),
        new AddPartitionsToTxnRequestData()
            .setV3AndBelowTransactionalId(ID)
            .setV3AndBelowProducerId(producer.producerId())
            .setV3AndBelowProducerEpoch(producer.producerEpoch())
            .setV3AndBelowTopics(topics()),
        3);
  }

  private AbstractResponse askAsBroker(boolean isVerifyOnly) {
    AddPartitionsToTxnRequestData request = new AddPartitionsToTxnRequestData();
    request
        .transactions()
        .add(
            new AddPartitionsToTxnTransaction()
                .setTransactionalId(ID)
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.producerEpoch())
                .setVerifyOnly(isVerifyOnly)
                .setTopics(topics()));
    return call(states(), request, 4);
  }

  private AbstractResponse commitTransaction() {
    return call(
        states(),
        new EndTxnRequestData()
            .setTransactionalId(ID)
            .setProducerId(producer.producerId())
            .setProducerEpoch(producer.producerEpoch())
            .setCommitted(true),
        3);
  }

  private AbstractResponse call(History to, ApiMessage request, int version) {
    CompletableFuture<AbstractResponse> response =
        sim.network.send(null, leaderOf(to).id, request, (short) version, 5000).response;
    while (!response.isDone()) {
      sim.events.runNext();
    }
    return response.join();
  }

  /** Repeats a request until its coordinator has started. */
  private AbstractResponse awaitSuccess(Supplier<AbstractResponse> request) {
    AbstractResponse[] last = new AbstractResponse[1];
    sim.await(
        "the coordinator",
        () -> {
          last[0] = request.get();
          return last[0].errorCounts().keySet().equals(Set.of(Errors.NONE));
        });
    return last[0];
  }

  private static void requireSuccess(AbstractResponse response) {
    assertThat(response.errorCounts()).as("%s", response).containsOnlyKeys(Errors.NONE);
  }
}
