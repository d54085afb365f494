package io.tidelog.handler.txn;

import io.tidelog.coordinator.txn.Inquiry;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.handler.common.PatternFilter;
import io.tidelog.handler.common.ResponseBudget;
import io.tidelog.protocol.Request;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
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
    Transactions transactions, AccessControl access, Function<Request, Executor> workers) {
  CompletableFuture<ListTransactionsResponseData> list(Request request, ResponseBudget.Claim heap) {
    ListTransactionsRequestData filters = request.body(ListTransactionsRequest.class).data();
    Optional<Inquiry> inquiry = Inquiry.of(filters);
    if (inquiry.isPresent() && access.allows(request, Permission.CLUSTER_ACTION)) {
      return transactions.inquire(inquiry.get()).thenApply(Inquiry.Result::response);
    }
    return transactions
        .list(filters, rows -> heap.add(ResponseBudget.ROW_BYTES * rows))
        .thenApplyAsync(
            listed -> {
              List<TransactionState> rows =
                  filter(request, filters.transactionalIdPattern(), listed);
              rows.forEach(row -> heap.add(ResponseBudget.encodingBytes(row.transactionalId())));
              return listed.setTransactionStates(rows);
            },
            workers.apply(request));
  }

  private List<TransactionState> filter(
      Request request, String pattern, ListTransactionsResponseData listed) {
    List<TransactionState> visible =
        listed.transactionStates().stream()
            .filter(state ->
                access.allowsQuietly(
                    request, Permission.DESCRIBE_TRANSACTIONAL_ID, state.transactionalId()))
            .toList();
    return pattern == null || pattern.isEmpty()
        ? visible
        : PatternFilter.apply(request, pattern, visible, TransactionState::transactionalId);
  }
}
