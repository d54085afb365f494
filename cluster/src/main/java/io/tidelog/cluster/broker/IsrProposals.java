package io.tidelog.cluster.broker;

import io.tidelog.cluster.net.ControllerChannel;
import io.tidelog.cluster.net.NodeContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterPartitionRequest;
import org.apache.kafka.common.requests.AlterPartitionResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends AlterPartition requests, one at a time. The proposals that arrive meanwhile share the next.
 */
final class IsrProposals {
  private static final Logger LOG = LoggerFactory.getLogger(IsrProposals.class);

  /** The controller writes at most 10,000 records for one request. */
  private static final int MAX_PARTITIONS = 2000;

  private static final long ATTEMPT_MS = 10_000;
  private static final long RETRY_MS = 100;

  private record Key(Uuid topicId, int partition) {}

  private record Proposal(
      Uuid topicId,
      AlterPartitionRequestData.PartitionData isr,
      CompletableFuture<AlterPartitionResponseData.PartitionData> decision) {}

  private final NodeContext context;
  private final ControllerChannel channel;
  private final LongSupplier brokerEpoch;

  /** The undecided proposals, oldest first. Guarded by this, like the flags. */
  private final List<Proposal> proposals = new ArrayList<>();

  private boolean isSending;
  private boolean isClosed;

  IsrProposals(NodeContext context, ControllerChannel channel, LongSupplier brokerEpoch) {
    this.context = context;
    this.channel = channel;
    this.brokerEpoch = brokerEpoch;
  }

  synchronized CompletableFuture<AlterPartitionResponseData.PartitionData> propose(
      Uuid topicId, AlterPartitionRequestData.PartitionData isr) {
    if (isClosed) {
      return CompletableFuture.failedFuture(closed());
    }
    Proposal proposal = new Proposal(topicId, isr, new CompletableFuture<>());
    proposals.add(proposal);
    if (!isSending) {
      isSending = true;
      context.after(0, this::send);
    }
    return proposal.decision();
  }

  /** A partition appears once in a request. */
  private synchronized Map<Key, Proposal> nextBatch() {
    proposals.removeIf(proposal -> proposal.decision().isDone());
    Map<Key, Proposal> batch = new LinkedHashMap<>();
    for (Proposal proposal : proposals) {
      if (batch.size() < MAX_PARTITIONS) {
        batch.putIfAbsent(new Key(proposal.topicId(), proposal.isr().partitionIndex()), proposal);
      }
    }
    isSending = !batch.isEmpty();
    return batch;
  }

  private void send() {
    Map<Key, Proposal> batch = nextBatch();
    if (batch.isEmpty()) {
      return;
    }
    Map<Uuid, AlterPartitionRequestData.TopicData> topics = new LinkedHashMap<>();
    for (Proposal proposal : batch.values()) {
      // The builder rewrites the partitions for an older controller.
      topics
          .computeIfAbsent(
              proposal.topicId(), id -> new AlterPartitionRequestData.TopicData().setTopicId(id))
          .partitions()
          .add(proposal.isr().duplicate());
    }
    AlterPartitionRequestData request =
        new AlterPartitionRequestData()
            .setBrokerId(context.nodeId())
            .setBrokerEpoch(brokerEpoch.getAsLong())
            .setTopics(new ArrayList<>(topics.values()));
    channel
        .send(new AlterPartitionRequest.Builder(request), ATTEMPT_MS)
        .whenComplete((response, failure) -> {
          if (failure == null) {
            decided(batch, ((AlterPartitionResponse) response).data());
          }
          context.after(batch.isEmpty() ? 0 : RETRY_MS, this::send);
        });
  }

  /** Removes the decided proposals from the batch. */
  private static void decided(Map<Key, Proposal> batch, AlterPartitionResponseData response) {
    if (response.errorCode() != Errors.NONE.code()) {
      LOG.debug(
          "AlterPartition failed with {} and is repeated", Errors.forCode(response.errorCode()));
      return;
    }
    for (AlterPartitionResponseData.TopicData topic : response.topics()) {
      for (AlterPartitionResponseData.PartitionData partition : topic.partitions()) {
        Proposal proposal = batch.remove(new Key(topic.topicId(), partition.partitionIndex()));
        if (proposal != null) {
          proposal.decision().complete(partition);
        }
      }
    }
  }

  private static TimeoutException closed() {
    return new TimeoutException("This node is shutting down.");
  }

  void close() {
    List<Proposal> open;
    synchronized (this) {
      isClosed = true;
      open = List.copyOf(proposals);
      proposals.clear();
    }
    open.forEach(proposal -> proposal.decision().completeExceptionally(closed()));
  }
}
