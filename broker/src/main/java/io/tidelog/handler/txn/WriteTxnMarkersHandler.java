package io.tidelog.handler.txn;

import io.tidelog.config.ClusterSettings;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.protocol.EventLoop;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest.TxnMarkerEntry;
import org.apache.kafka.common.requests.WriteTxnMarkersResponse;

/**
 * WriteTxnMarkers: writes commit or abort markers, for another coordinator or for an administrator
 * who ends a hanging transaction. The response waits, up to a timeout, until the high watermark has
 * passed every marker.
 */
final class WriteTxnMarkersHandler implements RequestHandler {
  private static final long TIMEOUT_MS = 30_000;

  /** The suffix of the client id of Kafka's coordinators. Nothing else identifies their markers. */
  private static final String KAFKA_COORDINATOR = "-txn-marker-sender";

  private final Transactions transactions;
  private final AccessControl access;

  WriteTxnMarkersHandler(Transactions transactions, AccessControl access) {
    this.transactions = transactions;
    this.access = access;
  }

  private record Write(
      long producerId, TopicPartition partition, CompletableFuture<Errors> outcome) {}

  @Override
  public void handle(Request request, Responder responder) {
    if (!access.allowsQuietly(request, Permission.ALTER_CLUSTER)
        && !access.allows(request, Permission.CLUSTER_ACTION)) {
      responder.fail(Errors.CLUSTER_AUTHORIZATION_FAILED.exception());
      return;
    }
    boolean isFromOperator =
        !request.clientId().startsWith(ClusterSettings.CLIENT_ID_PREFIX)
            && !request.clientId().endsWith(KAFKA_COORDINATOR);
    List<Write> writes = new ArrayList<>();
    for (TxnMarkerEntry entry : request.body(WriteTxnMarkersRequest.class).markers()) {
      for (TopicPartition partition : entry.partitions()) {
        writes.add(
            new Write(entry.producerId(), partition, write(partition, entry, isFromOperator)));
      }
    }
    CompletableFuture<Void> written =
        CompletableFuture.allOf(
            writes.stream().map(Write::outcome).toArray(CompletableFuture<?>[]::new));
    if (!written.isDone()) {
      EventLoop loop = request.loop();
      loop.execute(() -> {
        EventLoop.Timeout timeout = loop.schedule(() -> timeOut(writes), TIMEOUT_MS);
        CompletableFuture<?> unused = written.thenRunAsync(timeout::cancel, loop);
      });
    }
    responder.completeWhenDone(written, done -> body(writes));
  }

  private static boolean isOfProducer(TxnMarkerEntry entry) {
    return entry.producerId() >= 0 && entry.producerEpoch() >= 0;
  }

  /** The transaction coordinator's own log has no transactions, and no other writer. */
  private CompletableFuture<Errors> write(
      TopicPartition partition, TxnMarkerEntry entry, boolean isFromOperator) {
    if (partition.topic().equals(Topic.TRANSACTION_STATE_TOPIC_NAME)) {
      return CompletableFuture.completedFuture(Errors.INVALID_TOPIC_EXCEPTION);
    }
    if (!isOfProducer(entry)) {
      return CompletableFuture.completedFuture(Errors.INVALID_PRODUCER_EPOCH);
    }
    return transactions
        .writeMarker(partition, marker(entry), isFromOperator)
        .handle((done, failure) -> error(failure));
  }

  private static EndTransactionMarker marker(TxnMarkerEntry entry) {
    return new EndTransactionMarker(
        entry.producerId(),
        entry.producerEpoch(),
        entry.coordinatorEpoch(),
        entry.transactionResult() == TransactionResult.COMMIT ? Outcome.COMMIT : Outcome.ABORT,
        TransactionProtocol.ofLevel(entry.transactionVersion()));
  }

  private static Errors error(Throwable failure) {
    if (failure == null) {
      return Errors.NONE;
    }
    return Errors.forException(
        failure instanceof CompletionException ? failure.getCause() : failure);
  }

  private static void timeOut(List<Write> writes) {
    writes.forEach(write -> write.outcome().complete(Errors.REQUEST_TIMED_OUT));
  }

  private static ApiMessage body(List<Write> writes) {
    Map<Long, Map<TopicPartition, Errors>> results = new HashMap<>();
    for (Write write : writes) {
      results
          .computeIfAbsent(write.producerId(), id -> new HashMap<>())
          .put(write.partition(), write.outcome().join());
    }
    return new WriteTxnMarkersResponse(results).data();
  }
}
