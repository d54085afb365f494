package io.tidelog.handler.txn;

import io.tidelog.coordinator.txn.Inquiry;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.handler.common.PatternFilter;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsResponseData.TransactionState;
import org.apache.kafka.common.requests.ListTransactionsRequest;

/**
 * ListTransactions, filtered by state, producer id, duration and transactional id. It also carries
 * the {@link Inquiry} of another broker.
 *
 * @param workers applies the ACLs and the pattern, which would hold up the coordinator
 */
record ListTransactionsHandler(
    Transactions transactions, AccessControl access, Function<Request, Executor> workers)
    implements RequestHandler {
  @Override
  public void handle(Request request, Responder responder) {
    ListTransactionsRequestData filters = request.body(ListTransactionsRequest.class).data();
    Optional<Inquiry> inquiry = Inquiry.of(filters);
    if (inquiry.isPresent() && access.allows(request, Permission.CLUSTER_ACTION)) {
      responder.completeWhenDone(transactions.inquire(inquiry.get()), Inquiry.Result::response);
      return;
    }
    responder.completeWhenDone(
        transactions
            .list(filters)
            .thenApplyAsync(
                listed -> filter(request, filters.transactionalIdPattern(), listed),
                workers.apply(request)));
  }

  private ListTransactionsResponseData filter(
      Request request, String pattern, ListTransactionsResponseData listed) {
    List<TransactionState> visible =
        listed.transactionStates().stream()
            .filter(
                state ->
                    access.allowsQuietly(
                        request, Permission.DESCRIBE_TRANSACTIONAL_ID, state.transactionalId()))
            .toList();
    return listed.setTransactionStates(
        pattern == null || pattern.isEmpty()
            ? visible
            : PatternFilter.apply(request, pattern, visible, TransactionState::transactionalId));
  }
}
