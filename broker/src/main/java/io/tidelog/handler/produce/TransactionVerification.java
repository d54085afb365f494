package io.tidelog.handler.produce;

import io.tidelog.coordinator.PartitionVerificationMode;
import io.tidelog.coordinator.ProducerClaim;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.protocol.ClientName;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.record.RecordBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ProduceRequest;

/**
 * Asks the transaction coordinator about the batches that start a transaction in their partitions,
 * and then appends or rejects them. With transaction.version 2 a producer may be ahead of the
 * markers of its previous transaction; then the verification is retried for a limited time.
 *
 * <p>Runs on the request's event loop and needs the receive buffer until it is done.
 */
final class TransactionVerification implements AppendQueue.Entry {
  private final Request request;
  private final Transactions transactions;
  private final AppendQueue queue;
  private final List<PartitionAppend> pending = new ArrayList<>();
  private final PartitionVerificationMode mode;
  private final ProducerClaim producer;
  private final Runnable onDone;
  private final Responder responder;
  private final long startNanos;

  /**
   * @param appends all batches of the request; at least one needs verification
   * @param onDone runs when every batch is appended or rejected
   * @param responder fails instead after an internal error
   */
  TransactionVerification(
      Request request,
      Transactions transactions,
      AppendQueue queue,
      List<PartitionAppend> appends,
      Runnable onDone,
      Responder responder) {
    this.request = request;
    ProduceRequestData data = request.body(ProduceRequest.class).data();
    this.transactions = transactions;
    this.queue = queue;
    appends.stream().filter(PartitionAppend::needsVerification).forEach(pending::add);
    this.mode = PartitionVerificationMode.ofProduce(request.version());
    RecordBatch header = pending.get(0).batch().header();
    this.producer =
        new ProducerClaim(
            data.transactionalId(),
            header.producerId(),
            header.producerEpoch(),
            ClientName.of(request));
    this.onDone = onDone;
    this.responder = responder;
    this.startNanos = request.loop().nanoTime();
  }

  void start() {
    responder.setWaitingForOthers(true);
    Set<TopicPartition> partitions =
        pending.stream().map(PartitionAppend::name).collect(Collectors.toSet());
    CompletableFuture<?> unused =
        transactions
            .admit(producer, partitions, mode)
            .thenAccept(errors -> {
              try {
                request.loop().execute(guarded(() -> handleResult(errors)));
              } catch (RejectedExecutionException loopEnded) {
                request.releaseBuffer();
              }
            });
  }

  private void handleResult(Map<TopicPartition, Errors> errors) {
    if (mode == PartitionVerificationMode.ADD
        && errors.containsValue(Errors.CONCURRENT_TRANSACTIONS)
        && mayRetry()) {
      request.loop().schedule(guarded(this::retry), transactions.settings().joinBackoffMs());
      return;
    }
    for (PartitionAppend append : pending) {
      Errors error = errors.getOrDefault(append.name(), Errors.NONE);
      if (error == Errors.NONE) {
        append.verified();
      } else {
        append.reject(forProducer(error));
      }
    }
    responder.setWaitingForOthers(false);
    queue.addAndFlush(this);
  }

  private boolean mayRetry() {
    long waitedNanos = request.loop().nanoTime() - startNanos;
    return waitedNanos < TimeUnit.MILLISECONDS.toNanos(transactions.settings().joinPatienceMs());
  }

  /** Markers that were written in the meantime invalidate the guards, so this takes new ones. */
  private void retry() {
    ImmediateAppend.start(this, queue);
  }

  @Override
  public List<PartitionAppend> appends() {
    return pending;
  }

  @Override
  public Request request() {
    return request;
  }

  @Override
  public void fail(Throwable cause) {
    responder.fail(cause);
  }

  @Override
  public void afterAppend() {
    pending.forEach(PartitionAppend::collectResult);
    pending.removeIf(append -> !append.needsVerification());
    if (pending.isEmpty()) {
      onDone.run();
    } else {
      start();
    }
  }

  private Runnable guarded(Runnable step) {
    return () -> {
      try {
        step.run();
      } catch (Throwable thrown) {
        responder.fail(thrown);
      }
    };
  }

  /** Producers do not expect coordinator errors here, so transient ones become a retriable one. */
  private ApiException forProducer(Errors error) {
    return switch (error) {
      case INVALID_TXN_STATE -> error.exception("Partition was not added to the transaction");
      case NETWORK_EXCEPTION,
          COORDINATOR_LOAD_IN_PROGRESS,
          COORDINATOR_NOT_AVAILABLE,
          NOT_COORDINATOR ->
          retriable(error);
      case CONCURRENT_TRANSACTIONS ->
          mode == PartitionVerificationMode.ADD ? error.exception() : retriable(error);
      default -> error.exception();
    };
  }

  private static ApiException retriable(Errors error) {
    return new NotEnoughReplicasException(
        "Unable to verify the partition has been added to the transaction. Underlying error: "
            + error);
  }
}
