package io.tidelog.handler.txn;

import io.tidelog.coordinator.ProducerClaim;
import io.tidelog.coordinator.group.Groups;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.protocol.ClientName;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import java.util.Set;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.requests.AddOffsetsToTxnRequest;
import org.apache.kafka.server.common.TransactionVersion;

/** AddOffsetsToTxn: adds a group's partition of the offsets topic to a transaction. */
final class AddOffsetsToTxnHandler implements RequestHandler {
  private final Transactions transactions;
  private final Groups groups;

  AddOffsetsToTxnHandler(Transactions transactions, Groups groups) {
    this.transactions = transactions;
    this.groups = groups;
  }

  @Override
  public void handle(Request request, Responder responder) {
    AddOffsetsToTxnRequestData requested = request.body(AddOffsetsToTxnRequest.class).data();
    ProducerClaim producer =
        new ProducerClaim(
            requested.transactionalId(),
            requested.producerId(),
            requested.producerEpoch(),
            ClientName.of(request));
    responder.completeWhenDone(
        groups
            .offsetsOf(requested.groupId())
            .thenCompose(partition ->
                transactions.addPartitions(producer, Set.of(partition), TransactionVersion.TV_0)),
        error ->
            new AddOffsetsToTxnResponseData()
                .setErrorCode(FencedErrors.forVersion(request.body(), error).code()));
  }
}
