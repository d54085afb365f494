package io.tidelog.handler.txn;

import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import org.apache.kafka.common.requests.ListTransactionsRequest;

/** ListTransactions, filtered by state, producer id, duration and transactional id. */
final class ListTransactionsHandler implements RequestHandler {
  private final Transactions transactions;
  private final AccessControl access;

  ListTransactionsHandler(Transactions transactions, AccessControl access) {
    this.transactions = transactions;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    responder.completeWhenDone(
        transactions.list(request.body(ListTransactionsRequest.class).data()),
        listed ->
            listed.setTransactionStates(
                listed.transactionStates().stream()
                    .filter(
                        state ->
                            access.allowsQuietly(
                                request,
                                Permission.DESCRIBE_TRANSACTIONAL_ID,
                                state.transactionalId()))
                    .toList()));
  }
}
