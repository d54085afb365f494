package io.tidelog.handler.txn;

import io.tidelog.coordinator.ProducerClaim;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.protocol.ClientName;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AddPartitionsToTxnRequest;
import org.apache.kafka.common.requests.AddPartitionsToTxnResponse;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.server.common.TransactionVersion;

/**
 * AddPartitionsToTxn: a producer adds partitions to its transaction (up to v3), or a broker adds or
 * verifies them for several transactions (from v4). If one partition is rejected, the others of
 * that transaction get OPERATION_NOT_ATTEMPTED.
 */
final class AddPartitionsToTxnHandler implements RequestHandler {
  static final int FIRST_VERSION_OF_BROKERS = 4;
  private final Transactions transactions;
  private final MetadataCache cache;
  private final AccessControl access;

  AddPartitionsToTxnHandler(Transactions transactions, MetadataCache cache, AccessControl access) {
    this.transactions = transactions;
    this.cache = cache;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    AddPartitionsToTxnRequest sent = request.body(AddPartitionsToTxnRequest.class);
    boolean isOfBroker = request.version() >= FIRST_VERSION_OF_BROKERS;
    Permission permission =
        isOfBroker ? Permission.CLUSTER_ACTION : Permission.WRITE_TRANSACTIONAL_ID;
    String resource = isOfBroker ? Resource.CLUSTER_NAME : sent.data().v3AndBelowTransactionalId();
    if (!access.allows(request, permission, resource)) {
      responder.fail(permission.error().exception());
      return;
    }
    AddPartitionsToTxnRequest requested = isOfBroker ? sent : sent.normalizeRequest();
    List<CompletableFuture<AddPartitionsToTxnResult>> results = new ArrayList<>();
    Map<String, List<TopicPartition>> partitions = requested.partitionsByTransaction();
    for (AddPartitionsToTxnTransaction transaction : requested.data().transactions()) {
      results.add(
          result(request, requested, transaction, partitions.get(transaction.transactionalId())));
    }
    responder.completeWhenDone(
        CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new)),
        done -> {
          AddPartitionsToTxnResponseData response = new AddPartitionsToTxnResponseData();
          for (CompletableFuture<AddPartitionsToTxnResult> result : results) {
            if (isOfBroker) {
              response.resultsByTransaction().add(result.join());
            } else {
              response.setResultsByTopicV3AndBelow(result.join().topicResults());
            }
          }
          return response;
        });
  }

  private CompletableFuture<AddPartitionsToTxnResult> result(
      Request request,
      AddPartitionsToTxnRequest requested,
      AddPartitionsToTxnTransaction transaction,
      List<TopicPartition> partitions) {
    String id = transaction.transactionalId();
    Map<TopicPartition, Errors> rejected = rejected(request, partitions);
    if (!rejected.isEmpty()) {
      return CompletableFuture.completedFuture(
          AddPartitionsToTxnResponse.resultForTransaction(id, rejected));
    }
    String client = request.version() < FIRST_VERSION_OF_BROKERS ? ClientName.of(request) : null;
    ProducerClaim producer =
        new ProducerClaim(id, transaction.producerId(), transaction.producerEpoch(), client);
    if (transaction.verifyOnly()) {
      return transactions
          .verify(producer, Set.copyOf(partitions))
          .thenApply(errors -> AddPartitionsToTxnResponse.resultForTransaction(id, errors));
    }
    return transactions
        .addPartitions(
            producer,
            Set.copyOf(partitions),
            TransactionVersion.transactionVersionForAddPartitionsToTxn(requested))
        .thenApply(error ->
            requested.errorResponseForTransaction(id, FencedErrors.forVersion(requested, error)));
  }

  /** Empty if all may be added, else an error for each. */
  private Map<TopicPartition, Errors> rejected(Request request, List<TopicPartition> partitions) {
    Map<TopicPartition, Errors> errors = new HashMap<>();
    for (TopicPartition partition : partitions) {
      if (request.version() < FIRST_VERSION_OF_BROKERS
          && (Topic.isInternal(partition.topic())
              || !access.allows(request, Permission.WRITE_TOPIC, partition.topic()))) {
        errors.put(partition, Errors.TOPIC_AUTHORIZATION_FAILED);
      } else if (!exists(partition)) {
        errors.put(partition, Errors.UNKNOWN_TOPIC_OR_PARTITION);
      }
    }
    if (!errors.isEmpty()) {
      partitions.forEach(
          partition -> errors.putIfAbsent(partition, Errors.OPERATION_NOT_ATTEMPTED));
    }
    return errors;
  }

  private boolean exists(TopicPartition partition) {
    return cache
        .find(partition.topic())
        .flatMap(topic -> topic.partition(partition.partition()))
        .isPresent();
  }
}
