package io.tidelog.handler.txn;

import io.tidelog.controller.ControlPlane;
import io.tidelog.coordinator.ProducerClaim;
import io.tidelog.coordinator.txn.ProducerGrant;
import io.tidelog.coordinator.txn.StartingProducer;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.protocol.ClientName;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.record.RecordBatch;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.Optional;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.InitProducerIdRequest;

/**
 * InitProducerId: an idempotent producer always gets a new id with epoch 0, as in Kafka. A
 * transactional producer gets its id and epoch from the coordinator.
 */
final class InitProducerIdHandler implements RequestHandler {
  private static final short FIRST_EPOCH = 0;

  private final ControlPlane controller;
  private final Transactions transactions;
  private final AccessControl access;

  InitProducerIdHandler(ControlPlane controller, Transactions transactions, AccessControl access) {
    this.controller = controller;
    this.transactions = transactions;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    InitProducerIdRequestData requested = request.body(InitProducerIdRequest.class).data();
    Errors denial = authorize(request, requested);
    if (denial != Errors.NONE) {
      responder.fail(denial.exception());
    } else if ((requested.producerId() == RecordBatch.NO_PRODUCER_ID)
        != (requested.producerEpoch() == RecordBatch.NO_PRODUCER_EPOCH)) {
      responder.fail(
          new InvalidRequestException(
              "The request must have both a producer id and a producer epoch, or neither."));
    } else if (requested.transactionalId() == null) {
      responder.completeWhenDone(
          controller.nextProducerId(),
          id -> new InitProducerIdResponseData().setProducerId(id).setProducerEpoch(FIRST_EPOCH));
    } else {
      responder.completeWhenDone(
          transactions.start(
              new StartingProducer(
                  requested.transactionalId(), requested.transactionTimeoutMs(), known(requested)),
              ClientName.of(request)),
          grant -> body(request, grant));
    }
  }

  private Errors authorize(Request request, InitProducerIdRequestData requested) {
    String id = requested.transactionalId();
    if (id == null) {
      boolean isAllowed =
          access.allowsQuietly(request, Permission.IDEMPOTENT_WRITE)
              || access.allowsAny(request, Permission.WRITE_TOPIC);
      return isAllowed ? Errors.NONE : Errors.CLUSTER_AUTHORIZATION_FAILED;
    }
    boolean isAllowed =
        access.allows(request, Permission.WRITE_TRANSACTIONAL_ID, id)
            && (!requested.enable2Pc() || access.allows(request, Permission.TWO_PHASE_COMMIT, id));
    return isAllowed ? Errors.NONE : Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  }

  private static Optional<ProducerClaim> known(InitProducerIdRequestData requested) {
    return requested.producerId() == RecordBatch.NO_PRODUCER_ID
        ? Optional.empty()
        : Optional.of(
            new ProducerClaim(
                requested.transactionalId(), requested.producerId(), requested.producerEpoch()));
  }

  private static InitProducerIdResponseData body(Request request, ProducerGrant grant) {
    return new InitProducerIdResponseData()
        .setErrorCode(FencedErrors.forVersion(request.body(), grant.error()).code())
        .setProducerId(grant.producerId())
        .setProducerEpoch(grant.producerEpoch());
  }
}
