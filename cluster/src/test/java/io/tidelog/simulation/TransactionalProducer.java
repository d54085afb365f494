package io.tidelog.simulation;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Commits and aborts transactions over all partitions, with offsets of its group. Now and then it
 * restarts in the middle of one, or leaves one to time out.
 */
final class TransactionalProducer extends Producer {
  private static final int TRANSACTION_TIMEOUT_MS = 3000;
  private static final long EVENT_TIME_MS = 1_800_000;

  /** What a producer gets after the coordinator has aborted its transaction. */
  private static final Set<Errors> ABORTED =
      Set.of(
          Errors.INVALID_PRODUCER_EPOCH,
          Errors.PRODUCER_FENCED,
          Errors.TRANSACTION_ABORTABLE,
          Errors.INVALID_TXN_STATE);

  private final String id;
  private final History coordinator;
  private final List<History> partitions;

  /** Null without group offsets. */
  final GroupOffsets group;

  /** Whether it has stopped, with no request in flight. */
  boolean isDone;

  /**
   * Whether it repeats a transaction over all partitions until one is committed, and then stops.
   */
  private boolean owesCommit;

  /** Counts the restarts. The responses to an earlier instance are dropped. */
  private int instance;

  private Entry.Transaction transaction;
  private long beganMs;

  /** The attempts of InitProducerId, which must not arrive late. */
  private final List<Network.Call> attempts = new ArrayList<>();

  /** The partitions that protocol version 1 has added to the transaction. */
  private final Set<History> added = new HashSet<>();

  /** Null unless the transaction waits for its batches before it ends. */
  private Runnable whenFlushed;

  /**
   * Creates a producer.
   *
   * @param offsets the partition of __consumer_offsets, or null
   */
  TransactionalProducer(
      Simulation sim, String id, History coordinator, History offsets, List<History> partitions) {
    super(sim, -1, id);
    this.id = id;
    this.coordinator = coordinator;
    this.partitions = partitions;
    this.group = offsets == null ? null : new GroupOffsets(sim, id, offsets, partitions.get(0));
    if (sim.scenario.has(Scenario.Extra.EVENT_TIME)) {
      eventTimeShiftMs =
          sim.scenario.retentionMs() < 0 && events.percent(40) ? EVENT_TIME_MS : -EVENT_TIME_MS;
    }
  }

  private boolean isVersion1() {
    return library == Library.LIBRDKAFKA;
  }

  /** Starts as a new instance, which aborts the open transaction of the previous one. */
  void run() {
    stop();
    initialize(new InitProducerIdRequestData());
  }

  private void initialize(InitProducerIdRequestData request) {
    request.setTransactionalId(id).setTransactionTimeoutMs(TRANSACTION_TIMEOUT_MS);
    call(
        coordinator,
        request,
        isVersion1() ? 4 : 5,
        InitProducerIdResponseData.class,
        InitProducerIdResponseData::errorCode,
        response -> {
          become(response.producerId(), response.producerEpoch());
          if (group == null) {
            begin();
          } else {
            group.fetch(this::begin);
          }
        });
  }

  /** Continues after it was inactive. */
  void resume() {
    isActive = true;
    begin();
  }

  /** Continues until it has committed a transaction in all partitions. */
  void commitOneMore() {
    owesCommit = true;
    resume();
  }

  private void stop() {
    instance++;
    whenFlushed = null;
    dropBatches();
  }

  private void later(long delayMs, Runnable step) {
    int current = instance;
    events.after(
        delayMs,
        () -> {
          if (current == instance) {
            step.run();
          }
        });
  }

  private void begin() {
    isDone = !isActive;
    if (isActive && events.nowMs() < sim.quietUntilMs) {
      later(200, this::begin);
    } else if (isActive) {
      transaction = new Entry.Transaction(producerId, sim.nextValue());
      beganMs = events.nowMs();
      added.clear();
      if (isVersion1()) {
        sim.outcomes.beganWithVersion1(transaction);
      }
      if (owesCommit) {
        writeMore(partitions.size(), 1);
        return;
      }
      boolean isLong = events.percent(15);
      writeMore(events.random.nextInt(1, isLong ? 8 : 4), isLong ? 500 : 60);
    }
  }

  private void writeMore(int bursts, int gapMs) {
    History partition = owesCommit ? partitions.get(bursts - 1) : events.oneOf(partitions);
    addPartition(
        partition,
        () -> {
          for (int left = events.percent(20) ? events.random.nextInt(2, 7) : 1; left > 0; left--) {
            write(partition, transaction, this::continueIfFlushed);
          }
          if (events.fault(3)) {
            stop();
            later(
                events.percent(50) ? 0 : events.random.nextInt(2 * TRANSACTION_TIMEOUT_MS),
                this::run);
          } else if (bursts > 1) {
            later(events.random.nextInt(gapMs), () -> writeMore(bursts - 1, gapMs));
          } else if (group != null && (owesCommit || events.percent(70))) {
            addOffsets(() -> commitOffset(this::flushAndEnd));
          } else {
            flushAndEnd();
          }
        });
  }

  private void flushAndEnd() {
    whenFlushed = () -> end(owesCommit || events.percent(60), this::beginNext);
    continueIfFlushed();
  }

  private void continueIfFlushed() {
    if (whenFlushed != null && pending() == 0) {
      Runnable next = whenFlushed;
      whenFlushed = null;
      next.run();
    }
  }

  private void addPartition(History partition, Runnable then) {
    if (!isVersion1() || !added.add(partition)) {
      then.run();
      return;
    }
    AddPartitionsToTxnRequestData request =
        new AddPartitionsToTxnRequestData()
            .setV3AndBelowTransactionalId(id)
            .setV3AndBelowProducerId(producerId)
            .setV3AndBelowProducerEpoch(epoch);
    request
        .v3AndBelowTopics()
        .add(
            new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                .setName(partition.topic.name())
                .setPartitions(List.of(partition.index)));
    call(
        coordinator,
        request,
        3,
        AddPartitionsToTxnResponseData.class,
        response ->
            response
                .resultsByTopicV3AndBelow()
                .iterator()
                .next()
                .resultsByPartition()
                .iterator()
                .next()
                .partitionErrorCode(),
        response -> then.run());
  }

  private void addOffsets(Runnable then) {
    if (!isVersion1()) {
      then.run();
      return;
    }
    call(
        coordinator,
        new AddOffsetsToTxnRequestData()
            .setTransactionalId(id)
            .setGroupId(id)
            .setProducerId(producerId)
            .setProducerEpoch(epoch),
        3,
        AddOffsetsToTxnResponseData.class,
        AddOffsetsToTxnResponseData::errorCode,
        response -> then.run());
  }

  private void commitOffset(Runnable then) {
    call(
        group.partition,
        group.commitOf(transaction).setTransactionalId(id).setProducerEpoch(epoch),
        isVersion1() ? 3 : 5,
        TxnOffsetCommitResponseData.class,
        response -> response.topics().get(0).partitions().get(0).errorCode(),
        response -> {
          group.acknowledged(transaction);
          then.run();
        });
  }

  private void end(boolean isCommit, Runnable then) {
    if (isCommit) {
      sim.outcomes.commitRequested(transaction);
    }
    call(
        coordinator,
        new EndTxnRequestData()
            .setTransactionalId(id)
            .setProducerId(producerId)
            .setProducerEpoch(epoch)
            .setCommitted(isCommit),
        isVersion1() ? 3 : 5,
        EndTxnResponseData.class,
        EndTxnResponseData::errorCode,
        response -> {
          sim.outcomes.marked(transaction, isCommit, "producer " + id);
          if (!isVersion1()) {
            become(response.producerId(), response.producerEpoch());
          }
          if (isCommit && owesCommit) {
            owesCommit = false;
            isActive = false;
          }
          then.run();
        });
  }

  private void beginNext() {
    Runnable next =
        group != null && events.percent(30) ? () -> group.fetch(this::begin) : this::begin;
    later(events.random.nextInt(200), next);
  }

  /** What both libraries do after an abortable error. With version 2 the abort bumps the epoch. */
  private void abortAndBumpEpoch() {
    events.count("abort after a lost tail");
    stop();
    end(
        false,
        isVersion1()
            ? () ->
                initialize(
                    new InitProducerIdRequestData()
                        .setProducerId(producerId)
                        .setProducerEpoch(epoch))
            : this::beginNext);
  }

  /** A late InitProducerId fences its own sender. */
  @Override
  void sent(Network.Call call) {
    if (call.request instanceof InitProducerIdRequestData) {
      attempts.forEach(attempt -> attempt.isDropped = true);
      attempts.add(call);
    }
  }

  /** Repeats a request until it has a response that is not retriable. */
  private <T extends ApiMessage> void call(
      History partition,
      ApiMessage request,
      int version,
      Class<T> type,
      Function<T, Short> toError,
      Consumer<T> then) {
    int current = instance;
    Runnable retry =
        () -> {
          if (current == instance) {
            call(partition, request, version, type, toError, then);
          }
        };
    waitsFor(coordinator);
    send(
        partition,
        request,
        version,
        type,
        response -> {
          if (current != instance) {
            return;
          }
          ApiKeys api = ApiKeys.forId(request.apiKey());
          Errors error = errorOf(toError.apply(response), api);
          if (error == Errors.NONE) {
            progressed(coordinator);
            attempts.forEach(attempt -> attempt.isDropped = true);
            attempts.clear();
            then.accept(response);
          } else if (isRetriable(error)) {
            backOff(retry);
          } else {
            restartAfter(api.name, error, false);
          }
        },
        retry);
  }

  @Override
  void failed(History partition, Errors error) {
    boolean isOutOfOrder = error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
    if (isOutOfOrder && sim.scenario.isOrdinaryDay() && events.percent(70)) {
      abortAndBumpEpoch();
    } else {
      restartAfter("Produce to " + partition, error, isOutOfOrder);
    }
  }

  /**
   * A real application loses its transaction here. Only its timeout may cause that, or, as in
   * Kafka, a replaced coordinator that verifies a write by its old state, or a coordinator that has
   * lost its tail. So may a start time from a clock that is behind.
   */
  private void restartAfter(String request, Errors error, boolean isExplained) {
    events.check(
        isExplained
            || coordinator.lostTails > 0
            || (ABORTED.contains(error)
                && (events.nowMs() - beganMs >= TRANSACTION_TIMEOUT_MS
                    || coordinator.staleLeaderMs >= beganMs
                    || sim.machines.stream().anyMatch(one -> one.clockShiftMs < 0))),
        "%s of producer %s (%s, id %d, epoch %d) got %s in %s",
        request,
        id,
        library,
        producerId,
        epoch,
        error,
        transaction);
    events.count("producer restart after an error");
    sim.outcomes.rejected(transaction);
    stop();
    later(events.random.nextInt(50, 250), this::run);
  }
}
