package io.tidelog.handler.txn;

import io.tidelog.coordinator.ProducerClaim;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.requests.EndTxnRequest;
import org.apache.kafka.server.common.TransactionVersion;

/** EndTxn: commits or aborts a transaction. From v5 the response has the producer's next epoch. */
final class EndTxnHandler implements RequestHandler {
  private final Transactions transactions;

  EndTxnHandler(Transactions transactions) {
    this.transactions = transactions;
  }

  @Override
  public void handle(Request request, Responder responder) {
    EndTxnRequest requested = request.body(EndTxnRequest.class);
    ProducerClaim producer =
        new ProducerClaim(
            requested.data().transactionalId(),
            requested.data().producerId(),
            requested.data().producerEpoch());
    responder.completeWhenDone(
        transactions.end(
            producer,
            requested.result(),
            TransactionVersion.transactionVersionForEndTxn(requested)),
        grant ->
            new EndTxnResponseData()
                .setErrorCode(FencedErrors.forVersion(request.body(), grant.error()).code())
                .setProducerId(grant.producerId())
                .setProducerEpoch(grant.producerEpoch()));
  }
}
