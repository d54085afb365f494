package io.tidelog.handler.txn;

import io.tidelog.coordinator.group.Groups;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.handler.common.ResponseBudget;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiKeys;

/** The entry point of this package. */
public final class TransactionApis {
  private TransactionApis() {}

  public static Map<ApiKeys, RequestHandler> handlers(
      CombinedNode node,
      Transactions transactions,
      Groups groups,
      Function<Request, Executor> workers,
      ResponseBudget responses) {
    MetadataCache cache = node.cache();
    AccessControl access = node.access();
    LateRequests late = new LateRequests();
    transactions.beforeOffsetMarker(late::ended);
    return Map.of(
        ApiKeys.INIT_PRODUCER_ID, new InitProducerIdHandler(node.control(), transactions, access),
        ApiKeys.ADD_PARTITIONS_TO_TXN,
            late.guard(new AddPartitionsToTxnHandler(transactions, cache, access)),
        ApiKeys.ADD_OFFSETS_TO_TXN, late.guard(new AddOffsetsToTxnHandler(transactions, groups)),
        ApiKeys.TXN_OFFSET_COMMIT, late.guard(new TxnOffsetCommitHandler(groups, cache, access)),
        ApiKeys.END_TXN, late.guard(new EndTxnHandler(transactions)),
        ApiKeys.WRITE_TXN_MARKERS, late.guard(new WriteTxnMarkersHandler(transactions, access)),
        ApiKeys.DESCRIBE_PRODUCERS,
            responses.handler(new DescribeProducersHandler(cache, access)::describe),
        ApiKeys.DESCRIBE_TRANSACTIONS, new DescribeTransactionsHandler(transactions, access),
        ApiKeys.LIST_TRANSACTIONS,
            responses.handler(new ListTransactionsHandler(transactions, access, workers)::list));
  }
}
