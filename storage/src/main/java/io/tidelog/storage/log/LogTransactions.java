package io.tidelog.storage.log;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.storage.limit.Limit;
import io.tidelog.storage.log.Replication.Kind;
import io.tidelog.storage.producer.ActiveProducer;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.FirstBatch;
import io.tidelog.storage.producer.ProducerState;
import io.tidelog.storage.producer.ProducerStateException;
import io.tidelog.storage.producer.ProducerStates;
import io.tidelog.storage.producer.TransactionGuard;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.txn.Decisions;
import io.tidelog.storage.txn.LastBatch;
import io.tidelog.storage.txn.LogProducers;
import io.tidelog.storage.txn.TransactionReplay;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a log knows of its producers and their transactions. An append changes that state, and this
 * class reads it between appends. Thread-safe.
 */
@NullMarked
public final class LogTransactions {
  private final PartitionLog log;
  private final LogState state;
  private final AbortedCheck abortedCheck;
  private final AbortedTransactions aborts;

  /** The end at startup, or of the tail that this replica has copied after its election. */
  private volatile long inheritedEnd;

  private volatile boolean hasInheritedTail;

  LogTransactions(PartitionLog log) {
    this.log = log;
    this.state = log.state();
    this.inheritedEnd = state.view().end();
    this.abortedCheck = new AbortedCheck(log, state.producers, state.host()::repaired);
    this.aborts = new AbortedTransactions(abortedCheck, state.view());
  }

  /**
   * Returns the guard that the first batch of a transaction needs. Take it before asking the
   * transaction coordinator whether this partition is part of the transaction.
   *
   * @return empty if the transaction is already open here in that epoch
   * @throws ProducerStateException the producer epoch is stale
   */
  public Optional<TransactionGuard> guardTransaction(FirstBatch batch) {
    return state.withProducers(states -> states.guard(batch, state.nowMs()));
  }

  /**
   * Like {@link #guardTransaction}, and charges a new producer to a client.
   *
   * @throws WouldBlockException another thread holds the lock for long, and this one may not wait
   */
  public Optional<TransactionGuard> guardTransactionOf(
      String client, FirstBatch batch, boolean mayWait) {
    if (!state.lockAppends(mayWait)) {
      throw new WouldBlockException();
    }
    try {
      return state.producers.states().guard(batch, client, state.nowMs());
    } finally {
      state.appendLock().unlock();
    }
  }

  /** See {@link ProducerStates#claim}. */
  public void claimProducer(long producerId, String client) {
    state.betweenAppends(() -> state.producers.states().claim(producerId, client, state.nowMs()));
  }

  /** A consistent snapshot of the state of all producers. */
  public List<ActiveProducer> activeProducers() {
    return state.withProducers(ProducerStates::active);
  }

  /** The state of one producer. */
  public Optional<ActiveProducer> activeProducer(long producerId) {
    return state.withProducers(states -> states.active(producerId));
  }

  /**
   * Puts all open transactions in doubt, if the log has a host that resolves them. Call it whenever
   * the log may have come to lack a marker, before its producers can write.
   */
  public void doubtTransactions() {
    BiConsumer<PartitionLog, ActiveProducer> resolver = state.host().resolver().orElse(null);
    state.betweenAppends(() -> {
      ProducerStates states = state.producers.states();
      if (resolver != null
          && states.firstOpenTransaction().isPresent()
          && state.replication.kind() == Kind.LEADER) {
        states.noteGap(Long.MAX_VALUE);
        for (ProducerState open : states.inTransaction()) {
          resolver.accept(log, states.active(open.producerId()).orElseThrow());
        }
      }
    });
  }

  /**
   * Makes the log sync its {@link Decisions}. The invariant: <b>a decision commits only when every
   * in-sync replica has synced it.</b> Until then the log behaves as with fsync durability.
   */
  public void syncDecisions(Decisions declared) {
    state.betweenAppends(() -> {
      log.appender().syncDecisions(declared);
      if (hasOwnDecisions() || hasMarkers()) {
        // The last run may have been killed before its sync.
        state.flusher.decided(state.view().end());
      }
    });
  }

  /** Whether the topic's owner has declared decisions. */
  boolean hasOwnDecisions() {
    return !log.appender()
        .decisions()
        .orElse(Decisions.ABORT_MARKERS)
        .equals(Decisions.ABORT_MARKERS);
  }

  /** This elected replica now ends where another one did after a crash. */
  public void inheritTail() {
    inheritedEnd = state.view().end();
    hasInheritedTail = true;
  }

  /** Whether the log continues after a crash of brokers that synced their decisions. */
  public boolean followsSyncedCrash() {
    return state.host().hadSyncedDecisions(state.directory())
        || (hasInheritedTail && log.appender().decisions().isPresent());
  }

  /** Whether a transaction from before this startup is still open. */
  public boolean hasInheritedTransaction() {
    return state.withProducers(ProducerStates::firstOpenTransaction).orElse(inheritedEnd)
        < inheritedEnd;
  }

  /** Whether a known producer has ended a transaction here. */
  public boolean hasMarkers() {
    return state.withProducers(
        states -> states.all().stream().anyMatch(one -> one.coordinatorEpoch() >= 0));
  }

  /** Counts this log's producers against a shared limit until the log is closed; null ends that. */
  public void limitProducers(@Nullable Limit limit) {
    state.limitProducers(limit);
  }

  /** Removes producers that have been idle for longer than producer.id.expiration.ms. */
  public void expireProducers() {
    long nowMs = state.nowMs();
    if (state.host().clockCheck().confirms(nowMs)) {
      long cutoffMs = state.settings().producerCutoffMs(nowMs);
      state.betweenAppends(() -> state.producers.states().removeExpired(cutoffMs));
    }
  }

  /**
   * The outcome of the transaction that contains a producer's batch, as read_committed consumers
   * see it. This holds even if the marker is lost; {@link TransactionReplay} has the rule.
   *
   * @param offset the base offset of a transactional batch of this producer
   * @return empty while the transaction is open
   */
  public Optional<EndTransactionMarker.Outcome> transactionOutcome(long producerId, long offset)
      throws IOException {
    boolean isOpen =
        offset >= state.view().stable()
            && activeProducer(producerId)
                .filter(producer -> producer.transactionStart().orElse(Long.MAX_VALUE) <= offset)
                .isPresent();
    if (isOpen) {
      return Optional.empty();
    }
    boolean isAborted =
        abortedBetween(offset, offset + 1).stream()
            .anyMatch(aborted -> aborted.producerId() == producerId);
    return Optional.of(
        isAborted ? EndTransactionMarker.Outcome.ABORT : EndTransactionMarker.Outcome.COMMIT);
  }

  /** The aborted transactions that have records in a range of offsets, and perhaps others. */
  public List<AbortedTransaction> abortedBetween(long from, long upTo) throws IOException {
    return abortedBetween(from, upTo, bytes -> {});
  }

  /** The same, and reports about the bytes that it reads from segments. */
  public List<AbortedTransaction> abortedBetween(long from, long upTo, LongConsumer scanned)
      throws IOException {
    return log.query(now -> aborts.between(now, Math.max(from, now.start()), upTo, scanned));
  }

  /** All that overlap a range, also if the log lacks their records. It may read the whole log. */
  public List<AbortedTransaction> abortedByScanning(long from, long upTo) throws IOException {
    return log.query(now -> aborts.betweenByScanning(now, Math.max(from, now.localStart()), upTo));
  }

  /** The last batch of each known producer, by producer id. */
  public Map<Long, LastBatch> lastBatches() {
    return state.withProducers(states ->
        states.all().stream()
            .collect(
                Collectors.toMap(
                    ProducerState::producerId,
                    one -> new LastBatch(one.lastOffset(), one.epoch()))));
  }

  /** A copy of the producer state at the start of a segment. */
  public LogProducers producersBefore(LogView at, int index) throws IOException {
    try {
      return state.producers.before(
          at.segment(index).baseOffset(), at.segmentList().subList(0, index));
    } catch (IOException e) {
      throw at.hasRetiredSegment() ? LogChangedException.byRestore(log.topicPartition()) : e;
    }
  }

  public AbortedTransactions aborts() {
    return aborts;
  }

  public AbortedCheck abortedCheck() {
    return abortedCheck;
  }
}
