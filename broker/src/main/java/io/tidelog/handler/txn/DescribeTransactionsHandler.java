package io.tidelog.handler.txn;

import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.requests.DescribeTransactionsRequest;

/** DescribeTransactions: returns the state of each transactional id. */
final class DescribeTransactionsHandler implements RequestHandler {
  private final Transactions transactions;

  DescribeTransactionsHandler(Transactions transactions) {
    this.transactions = transactions;
  }

  @Override
  public void handle(Request request, Responder responder) {
    List<CompletableFuture<TransactionState>> found =
        request.body(DescribeTransactionsRequest.class).data().transactionalIds().stream()
            .map(transactions::describe)
            .toList();
    responder.completeWhenDone(
        CompletableFuture.allOf(found.toArray(CompletableFuture<?>[]::new)),
        done ->
            new DescribeTransactionsResponseData()
                .setTransactionStates(found.stream().map(CompletableFuture::join).toList()));
  }
}
