package io.tidelog.coordinator.txn;

import io.tidelog.coordinator.TransactionErrors;
import io.tidelog.storage.pace.Backoff;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.server.util.timer.Timer;
import org.apache.kafka.server.util.timer.TimerTask;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes the prepared transactions of one shard: writes a marker to every partition, then the
 * COMPLETE state. A failed write is retried until it succeeds, the partition is deleted or the
 * shard is unloaded. The next coordinator then resumes the transaction. Thread-safe.
 *
 * <p>Only the producer's next request needs the COMPLETE state. So that state shares the batch and
 * the replication round of the shard's next write, if one comes soon. The invariant: a write that
 * begins after a transaction's markers have committed follows its COMPLETE state in the log.
 */
final class TransactionCompleter {
  private static final Logger LOG = LoggerFactory.getLogger(TransactionCompleter.class);
  private static final long FIRST_BACKOFF_MS = 50;

  /** The producer and read_committed consumers can wait this much longer than a failover takes. */
  private static final long MAX_BACKOFF_MS = 100;

  /** A little more than the 20 ms after which clients and brokers retry CONCURRENT_TRANSACTIONS. */
  static final long REPLICATED_LINGER_MS = 25;

  /** Starts one attempt to write a marker to each of these partitions. */
  interface Markers {
    Map<TopicPartition, CompletableFuture<Void>> write(
        Collection<TopicPartition> partitions, EndTransactionMarker marker);
  }

  private final Markers markers;
  private final MarkerGate gate;
  private final Timer timer;
  private final int coordinatorEpoch;
  private final Function<TransactionMetadata, CompletableFuture<Void>> complete;
  private final Map<String, Completion> inProgress = new ConcurrentHashMap<>();
  private final long lingerMs;

  /** The writes whose commit will start markers. */
  private final AtomicInteger undecided = new AtomicInteger();

  /** Guarded by this, like the next field. Their COMPLETE states wait for a write. */
  private final List<Completion> finished = new ArrayList<>();

  private Optional<TimerTask> linger = Optional.empty();
  private volatile boolean isStopped;

  /**
   * @param coordinatorEpoch the leader epoch in which the shard was loaded
   * @param lingerMs how long a COMPLETE state waits for another write
   * @param complete writes the COMPLETE state of a transaction
   */
  TransactionCompleter(
      Markers markers,
      MarkerGate gate,
      Timer timer,
      int coordinatorEpoch,
      long lingerMs,
      Function<TransactionMetadata, CompletableFuture<Void>> complete) {
    this.markers = markers;
    this.gate = gate;
    this.timer = timer;
    this.coordinatorEpoch = coordinatorEpoch;
    this.lingerMs = lingerMs;
    this.complete = complete;
  }

  /** Returns a future for the runtime to complete when these states are committed, in log order. */
  CompletableFuture<Void> whenCommitted(List<TransactionMetadata> states) {
    int endings = (int) states.stream().filter(TransactionShard::isEnding).count();
    undecided.addAndGet(endings);
    CompletableFuture<Void> committed = new CompletableFuture<>();
    CompletableFuture<?> unused =
        committed.whenComplete((done, failure) -> {
          undecided.addAndGet(-endings);
          if (failure == null) {
            states.forEach(this::committed);
          }
        });
    return committed;
  }

  /** Whether the next commit may start markers, whose appends can wait for the disk. */
  boolean awaitsDecision() {
    return undecided.get() > 0;
  }

  boolean isAttemptingMarkers(String transactionalId) {
    Completion completion = inProgress.get(transactionalId);
    return completion != null && !completion.attempted.isDone();
  }

  /**
   * Completes when the first attempt to write the markers of an id's transaction has ended, or
   * after a timeout. It is complete if no such attempt is in progress.
   */
  CompletableFuture<Void> markersAttempted(String transactionalId, long timeoutMs) {
    Completion completion = inProgress.get(transactionalId);
    if (completion == null || completion.attempted.isDone()) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> attempted = completion.attempted.copy();
    TimerTask timeout = after(timeoutMs, () -> attempted.complete(null));
    return attempted.thenRun(timeout::cancel);
  }

  /** Writes the COMPLETE states that are waiting. Call it before each write of a request. */
  synchronized void writeFinished() {
    linger.ifPresent(TimerTask::cancel);
    linger = Optional.empty();
    finished.forEach(Completion::finish);
    finished.clear();
  }

  private synchronized void addFinished(Completion completion) {
    finished.add(completion);
  }

  private synchronized void writeFinishedSoon() {
    if (lingerMs == 0) {
      writeFinished();
    } else if (linger.isEmpty() && !finished.isEmpty()) {
      linger = Optional.of(after(lingerMs, this::writeFinished));
    }
  }

  private TimerTask after(long delayMs, Runnable step) {
    TimerTask task =
        new TimerTask(delayMs) {
          @Override
          public void run() {
            step.run();
          }
        };
    timer.add(task);
    return task;
  }

  /**
   * Starts the markers for a PREPARE state, unless they are in progress. Any other state means that
   * the previous transaction is complete.
   */
  private void committed(TransactionMetadata state) {
    if (TransactionShard.isEnding(state)) {
      begin(state);
    } else {
      inProgress.remove(state.transactionalId());
    }
  }

  /**
   * Writes a marker once more, because its partition may have lost it after it was acknowledged.
   *
   * @param isAlone whether this is a single node, where no acknowledgement outlives a crash
   * @return false if it is too late. A completion that has not begun writes all markers anyway.
   */
  boolean repeat(TransactionMetadata ending, TopicPartition partition, boolean isAlone) {
    Completion completion = inProgress.get(ending.transactionalId());
    return completion == null
        || (completion.ending.equals(ending)
            && ((isAlone && completion.left.contains(partition)) || completion.repeat(partition)));
  }

  /** Gives up all transactions. Markers that are not sent yet are dropped. */
  void stop() {
    isStopped = true;
    gate.unloading();
    inProgress.values().forEach(Completion::cancel);
    inProgress.clear();
  }

  private void begin(TransactionMetadata ending) {
    Completion completion = new Completion(ending);
    if (!isStopped && inProgress.putIfAbsent(ending.transactionalId(), completion) == null) {
      gate.enter(completion);
    }
  }

  private EndTransactionMarker markerFor(TransactionMetadata ending) {
    return new EndTransactionMarker(
        ending.producerId(),
        ending.producerEpoch(),
        coordinatorEpoch,
        ending.state() == TransactionState.PREPARE_COMMIT ? Outcome.COMMIT : Outcome.ABORT,
        TransactionProtocol.ofLevel(ending.clientTransactionVersion().featureLevel()));
  }

  /** The completion of one transaction. Its steps never overlap. */
  private final class Completion implements MarkerGate.Markers {
    private final TransactionMetadata ending;
    private final EndTransactionMarker marker;
    private final Set<TopicPartition> left = ConcurrentHashMap.newKeySet();

    /** Guarded by this, like the next field. An attempt in flight does not count for these. */
    private final Set<TopicPartition> repeated = new HashSet<>();

    private boolean hasAllMarkers;

    private final Backoff backoff = new Backoff(FIRST_BACKOFF_MS);
    private final CompletableFuture<Void> attempted = new CompletableFuture<>();
    private volatile boolean isRejected;
    private volatile Map<TopicPartition, CompletableFuture<Void>> attempt = Map.of();

    Completion(TransactionMetadata ending) {
      this.ending = ending;
      this.marker = markerFor(ending);
      left.addAll(ending.topicPartitions());
    }

    @Override
    public synchronized Set<TopicPartition> uncommitted() {
      Set<TopicPartition> all = new HashSet<>(left);
      all.addAll(repeated);
      return marker.outcome() == Outcome.COMMIT ? all : Set.of();
    }

    @Override
    public void write() {
      if (isStopped) {
        return;
      }
      attempt = markers.write(List.copyOf(left), marker);
      CompletableFuture<?>[] writes =
          attempt.entrySet().stream()
              .map(each -> each.getValue().handle((done, failure) -> note(each.getKey(), failure)))
              .toArray(CompletableFuture<?>[]::new);
      CompletableFuture<?> unused = CompletableFuture.allOf(writes).thenRun(this::proceed);
    }

    synchronized boolean repeat(TopicPartition partition) {
      repeated.add(partition);
      return !hasAllMarkers;
    }

    private synchronized boolean hasAllMarkers() {
      left.addAll(repeated);
      repeated.clear();
      hasAllMarkers = left.isEmpty();
      return hasAllMarkers;
    }

    void cancel() {
      gate.leave(this);
      attempt.values().forEach(write -> write.cancel(false));
      attempted.complete(null);
    }

    private Void note(TopicPartition partition, Throwable failure) {
      if (isStopped) {
        return null;
      }
      Errors error =
          failure == null ? Errors.NONE : Errors.forException(TransactionErrors.cause(failure));
      switch (error) {
        // A later epoch shows that it ended in the partition, and a power cut lost that record
        // here.
        case NONE, UNKNOWN_TOPIC_OR_PARTITION, INVALID_PRODUCER_EPOCH -> left.remove(partition);
        case TRANSACTION_COORDINATOR_FENCED -> {
          isRejected = true;
          LOG.warn(
              "{} is left to the next coordinator, because {} rejected its marker: {}",
              this,
              partition,
              TransactionErrors.cause(failure).getMessage());
        }
        default -> {
          if (backoff.isAtStart()) {
            LOG.info(
                "{} could not write its marker to {} and will retry: {}",
                this,
                partition,
                TransactionErrors.cause(failure).getMessage());
          }
        }
      }
      return null;
    }

    private void proceed() {
      if (!isRejected && !isStopped) {
        if (hasAllMarkers()) {
          gate.leave(this);
          addFinished(this);
        } else {
          again(this::write);
        }
      }
      attempted.complete(null); // A request that has waited takes the COMPLETE state along.
      writeFinishedSoon();
    }

    private void finish() {
      if (isStopped) {
        return;
      }
      CompletableFuture<?> unused =
          CompletableFuture.completedFuture(ending)
              .thenCompose(complete) // It throws at shutdown.
              .whenComplete((done, failure) -> {
                if (failure == null || isOver(failure)) {
                  inProgress.remove(ending.transactionalId(), this);
                } else {
                  again(this::finish);
                }
              });
    }

    /** Whether this coordinator no longer owns the transaction. */
    private boolean isOver(Throwable failure) {
      Errors error = Errors.forException(TransactionErrors.cause(failure));
      return error == Errors.NOT_COORDINATOR || error == Errors.COORDINATOR_LOAD_IN_PROGRESS;
    }

    private void again(Runnable step) {
      after(backoff.nextMs(MAX_BACKOFF_MS), step);
    }

    @Override
    public String toString() {
      return "The "
          + (marker.outcome() == Outcome.COMMIT ? "commit" : "abort")
          + " of transaction \""
          + ending.transactionalId()
          + "\"";
    }
  }
}
