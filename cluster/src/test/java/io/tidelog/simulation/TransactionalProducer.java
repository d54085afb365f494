package io.tidelog.simulation;

import java.util.List;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Commits and aborts transactions over all partitions, and now and then leaves one to time out. */
final class TransactionalProducer extends Producer {
  private static final int TIMEOUT_MS = 2000;
  private static final int VERSION = 5;

  private final String id;
  private final History coordinator;
  private final List<History> partitions;

  /** Whether it has stopped, with no request in flight. */
  boolean isDone;

  TransactionalProducer(Simulation sim, String id, History coordinator, List<History> partitions) {
    super(sim);
    this.id = id;
    this.coordinator = coordinator;
    this.partitions = partitions;
  }

  /** Starts as a new instance, which aborts the open transaction of the previous one. */
  void run() {
    InitProducerIdRequestData request =
        new InitProducerIdRequestData().setTransactionalId(id).setTransactionTimeoutMs(TIMEOUT_MS);
    send(
        coordinator,
        request,
        VERSION,
        InitProducerIdResponseData.class,
        response -> {
          Errors error = errorOf(response.errorCode(), ApiKeys.INIT_PRODUCER_ID);
          if (error == Errors.NONE) {
            become(response.producerId(), response.producerEpoch());
            begin();
          } else {
            backOff(this::run);
          }
        },
        this::run);
  }

  private void begin() {
    isDone = !isActive;
    if (isActive && events.nowMs() < sim.quietUntilMs) {
      events.after(sim.quietUntilMs - events.nowMs(), this::begin);
    } else if (isActive) {
      writeMore(events.random.nextInt(1, 4));
    }
  }

  private void writeMore(int batches) {
    write(
        events.oneOf(partitions),
        -1,
        id,
        error -> {
          if (error != Errors.NONE) {
            boolean isFenced =
                error == Errors.INVALID_PRODUCER_EPOCH
                    || error == Errors.PRODUCER_FENCED
                    || error == Errors.TRANSACTION_ABORTABLE
                    || error == Errors.INVALID_TXN_STATE;
            events.check(isFenced, "Transactional producer %s got %s", id, error);
            backOff(this::run);
          } else if (batches > 1) {
            events.after(events.random.nextInt(100), () -> writeMore(batches - 1));
          } else if (events.fault(5)) {
            events.after(events.random.nextInt(2 * TIMEOUT_MS), this::run);
          } else {
            end(events.percent(60));
          }
        });
  }

  private void end(boolean isCommit) {
    Entry.Transaction transaction = new Entry.Transaction(producerId, epoch);
    if (isCommit) {
      sim.outcomes.commitRequested(transaction);
    }
    EndTxnRequestData request =
        new EndTxnRequestData()
            .setTransactionalId(id)
            .setProducerId(producerId)
            .setProducerEpoch(epoch)
            .setCommitted(isCommit);
    Runnable retry = () -> end(isCommit);
    send(
        coordinator,
        request,
        VERSION,
        EndTxnResponseData.class,
        response -> {
          Errors error = errorOf(response.errorCode(), ApiKeys.END_TXN);
          if (error == Errors.NONE) {
            sim.outcomes.marked(transaction, isCommit, "producer " + id);
            become(response.producerId(), response.producerEpoch());
            events.after(events.random.nextInt(200), this::begin);
          } else {
            backOff(isRetriable(error) ? retry : this::run);
          }
        },
        retry);
  }
}
