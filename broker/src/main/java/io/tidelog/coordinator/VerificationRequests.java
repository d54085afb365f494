package io.tidelog.coordinator;

import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransactionCollection;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AddPartitionsToTxnRequest;
import org.apache.kafka.common.requests.AddPartitionsToTxnResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** AddPartitionsToTxn, as the leader of a partition sends it to a transaction coordinator. */
final class VerificationRequests implements LeaderRequests.Api<VerificationRequests.Entry> {
  private static final Logger LOG = LoggerFactory.getLogger(VerificationRequests.class);

  /**
   * @param state the partition of {@code __transaction_state} that holds the transaction
   */
  record Entry(ProducerClaim producer, TopicPartition state, boolean isVerifyOnly) {}

  private volatile boolean hasWarned;

  @Override
  public TopicPartition destination(Entry entry, TopicPartition partition) {
    return entry.state;
  }

  @Override
  public Object key(Entry entry) {
    return entry.producer.transactionalId();
  }

  /** A verification changes nothing, and an addition is fenced by the producer's epoch. */
  @Override
  public boolean mayArriveLate(Entry entry) {
    return true;
  }

  @Override
  public AbstractRequest.Builder<?> request(Map<Entry, Set<TopicPartition>> entries) {
    AddPartitionsToTxnTransactionCollection all = new AddPartitionsToTxnTransactionCollection();
    entries.forEach((entry, partitions) -> all.add(transaction(entry, partitions)));
    return AddPartitionsToTxnRequest.Builder.forBroker(all);
  }

  private static AddPartitionsToTxnTransaction transaction(
      Entry entry, Set<TopicPartition> partitions) {
    AddPartitionsToTxnTransaction transaction =
        new AddPartitionsToTxnTransaction()
            .setTransactionalId(entry.producer.transactionalId())
            .setProducerId(entry.producer.producerId())
            .setProducerEpoch(entry.producer.producerEpoch())
            .setVerifyOnly(entry.isVerifyOnly);
    for (TopicPartition partition : partitions) {
      AddPartitionsToTxnTopic topic = transaction.topics().find(partition.topic());
      if (topic == null) {
        topic = new AddPartitionsToTxnTopic().setName(partition.topic());
        transaction.topics().add(topic);
      }
      topic.partitions().add(partition.partition());
    }
    return transaction;
  }

  @Override
  public BiFunction<Entry, TopicPartition, Errors> results(AbstractResponse response) {
    AddPartitionsToTxnResponse added = (AddPartitionsToTxnResponse) response;
    Errors overall = Errors.forCode(added.data().errorCode());
    if (overall == Errors.CLUSTER_AUTHORIZATION_FAILED) {
      warnOnce();
      // As in Kafka: the producer is not the one that lacks the permission.
      return (entry, partition) -> Errors.INVALID_TXN_STATE;
    }
    if (overall != Errors.NONE) {
      return (entry, partition) -> overall;
    }
    Map<String, Map<TopicPartition, Errors>> errors = added.errors();
    return (entry, partition) ->
        errors.getOrDefault(entry.producer.transactionalId(), Map.of()).get(partition);
  }

  private void warnOnce() {
    if (!hasWarned) {
      hasWarned = true;
      LOG.error(
          "Transactional writes fail, because a transaction coordinator rejects this broker's requests. Allow CLUSTER_ACTION for the principal of the inter-broker listener.");
    }
  }
}
