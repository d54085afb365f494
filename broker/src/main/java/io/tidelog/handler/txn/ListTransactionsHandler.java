package io.tidelog.handler.txn;

import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import org.apache.kafka.common.requests.ListTransactionsRequest;

/** ListTransactions, filtered by state, producer id, duration and transactional id. */
final class ListTransactionsHandler implements RequestHandler {
  private final Transactions transactions;

  ListTransactionsHandler(Transactions transactions) {
    this.transactions = transactions;
  }

  @Override
  public void handle(Request request, Responder responder) {
    responder.completeWhenDone(
        transactions.list(request.body(ListTransactionsRequest.class).data()));
  }
}
