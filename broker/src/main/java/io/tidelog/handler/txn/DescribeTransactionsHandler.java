package io.tidelog.handler.txn;

import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeTransactionsRequest;

/** DescribeTransactions: returns the state of each transactional id. */
final class DescribeTransactionsHandler implements RequestHandler {
  private final Transactions transactions;
  private final AccessControl access;

  DescribeTransactionsHandler(Transactions transactions, AccessControl access) {
    this.transactions = transactions;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    List<CompletableFuture<TransactionState>> found =
        request.body(DescribeTransactionsRequest.class).data().transactionalIds().stream()
            .map(id -> describe(request, id))
            .toList();
    responder.completeWhenDone(
        CompletableFuture.allOf(found.toArray(CompletableFuture<?>[]::new)),
        done ->
            new DescribeTransactionsResponseData()
                .setTransactionStates(found.stream().map(CompletableFuture::join).toList()));
  }

  /** Leaves out the topics that the client may not describe. */
  private CompletableFuture<TransactionState> describe(Request request, String id) {
    if (!access.allows(request, Permission.DESCRIBE_TRANSACTIONAL_ID, id)) {
      return CompletableFuture.completedFuture(
          new TransactionState()
              .setTransactionalId(id)
              .setErrorCode(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.code()));
    }
    return transactions
        .describe(id)
        .thenApply(state -> {
          state
              .topics()
              .removeIf(topic ->
                  !access.allowsQuietly(request, Permission.DESCRIBE_TOPIC, topic.topic()));
          return state;
        });
  }
}
