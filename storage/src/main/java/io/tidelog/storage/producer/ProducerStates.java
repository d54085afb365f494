package io.tidelog.storage.producer;

import io.tidelog.record.Origin;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.limit.Limit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The state of a partition's producers. An append takes two steps, so that only written batches
 * change the state: {@link #check} before the write, {@link #apply} after it. A batch that is read
 * back during recovery is only applied.
 *
 * <p>Rules for a producer's next batch, where the partition knows the producer:
 *
 * <ul>
 *   <li>A copy of one of its last five batches (same epoch, same first and last sequence number) is
 *       a duplicate, unless it begins a transaction: a coordinator that has lost its last records
 *       grants an epoch twice.
 *   <li>A lower epoch than the last is rejected.
 *   <li>In the same epoch its first sequence number is the one after the last; 0 follows 2^31-1. In
 *       a higher epoch it is 0.
 *   <li>While its transaction is open, each of its batches must be transactional.
 *   <li>While that transaction {@linkplain #noteGap may have lost its marker}, no batch is
 *       accepted, because the next marker would end both.
 * </ul>
 *
 * <p>An unknown or expired producer may begin at any sequence number. A batch that opens a
 * transaction needs a {@link #guard}.
 *
 * <p>At its {@link #limitTo limit} it rejects producers that it does not know. It never evicts one,
 * because a retry of the evicted producer's batch would be stored twice.
 */
public final class ProducerStates {
  /** Transactions that wait for their first batch; about 1 MiB. */
  static final int MOST_PENDING = 8_192;

  private static final ProducerState NOBODY = new ProducerState(RecordBatch.NO_PRODUCER_ID);

  private static final int SMALLEST_REPLAY_SWEEP = 4_096;

  private final TopicPartition partition;
  private final AppendRules rules;
  private boolean isReloading;
  private Map<Long, ProducerState> producers = new HashMap<>();

  /** The most entries that this map has had. A hash map never shrinks. */
  private int mostProducers;

  private Map<Long, PendingTransaction> pending = new Pending();
  private UnstableTransactions unstable = new UnstableTransactions();

  /** Null if there is none. */
  private Limit limit;

  private int counted;
  private long replayCutoffMs = Long.MIN_VALUE;
  private int sweepAbove = SMALLEST_REPLAY_SWEEP;

  /** Clients may request guards and never use them, so the map is bounded and evicts the oldest. */
  @SuppressWarnings("serial") // never serialized
  private final class Pending extends LinkedHashMap<Long, PendingTransaction> {
    @Override
    protected boolean removeEldestEntry(Map.Entry<Long, PendingTransaction> eldest) {
      return size() > MOST_PENDING && release(eldest.getValue().holder);
    }
  }

  /**
   * @param partition for messages
   */
  public ProducerStates(TopicPartition partition) {
    this.partition = partition;
    this.rules = new AppendRules(partition);
  }

  /**
   * Counts the states and guards against a limit that other partitions share. Those that exist
   * stay, however many they are.
   *
   * @param shared null to stop counting
   */
  public void limitTo(Limit shared) {
    if (limit != null) {
      limit.add(-counted);
      for (ProducerState state : producers.values()) {
        release(state.holder);
        state.holder = null;
      }
      for (PendingTransaction transaction : pending.values()) {
        release(transaction.holder);
        transaction.holder = null;
      }
    }
    counted = 0;
    limit = shared;
    recount();
  }

  private void recount() {
    int count = producers.size() + pending.size();
    if (limit != null && count != counted) {
      limit.add((long) count - counted);
      counted = count;
    }
  }

  /** Takes one state off its holder's account. Returns true, for use in a removal's condition. */
  private boolean release(String holder) {
    if (holder != null) {
      limit.charge(holder, -1);
    }
    return true;
  }

  private boolean knows(long producerId) {
    return producers.containsKey(producerId) || pending.containsKey(producerId);
  }

  private void requireRoom(long producerId, String client) {
    if (limit != null
        && !limit.hasRoomFor(1)
        && !knows(producerId)
        && !limit.hasRoomFor(1, client)) {
      throw new ProducerStateException(
          ProducerStateException.Reason.TOO_MANY_PRODUCERS,
          limit.reject("the new producer " + producerId + " of " + partition, client));
    }
  }

  /**
   * Reserves space for a producer whose transaction will write here, and charges it to a client.
   * The transaction's marker creates a state even without a batch, and cannot be rejected.
   *
   * @throws ProducerStateException if the producer is new and the limit is reached
   */
  public void claim(long producerId, String client, long nowMs) {
    if (limit != null && !knows(producerId)) {
      requireRoom(producerId, client);
      PendingTransaction claim = PendingTransaction.claim(producerId, nowMs);
      pending.put(producerId, claim);
      recount();
      claim.holder = limit.charge(client, 1);
    }
  }

  /**
   * Drops expired producers while batches are replayed. A segment can hold many times the producers
   * that the broker knew at any one time.
   *
   * @param cutoffMs as for {@link #removeExpired}; {@code Long.MIN_VALUE} ends the replay
   */
  public void expireDuringReplay(long cutoffMs) {
    replayCutoffMs = cutoffMs;
    sweepAbove = SMALLEST_REPLAY_SWEEP;
  }

  private ProducerState stateToChange(long producerId) {
    if (replayCutoffMs != Long.MIN_VALUE && producers.size() > sweepAbove) {
      producers
          .values()
          .removeIf(state -> isExpired(state, replayCutoffMs) && release(state.holder));
      sweepAbove = producers.size() + Math.max(SMALLEST_REPLAY_SWEEP, producers.size() / 4);
    }
    ProducerState state = producers.get(producerId);
    if (state == null) {
      state = new ProducerState(producerId);
      producers.put(producerId, state);
      PendingTransaction claim = pending.get(producerId);
      if (claim != null) {
        state.holder = claim.holder;
        claim.holder = null;
      }
    }
    return state;
  }

  /**
   * Sets whether the state is being loaded again. The batches and markers of that replay are older
   * than the issued guards, and end none of them.
   */
  public void setReloading(boolean reloading) {
    isReloading = reloading;
    // A restored batch may have begun the transaction that a guard was waiting for.
    for (long producerId : List.copyOf(pending.keySet())) {
      if (stateOf(producerId).isInTransaction(pending.get(producerId).epoch())) {
        endPending(producerId);
      }
    }
    recount();
  }

  private void endPending(long producerId) {
    PendingTransaction ended = isReloading ? null : pending.remove(producerId);
    if (ended != null) {
      release(ended.holder);
    }
  }

  /** The state of a producer; one without an epoch if it is unknown. */
  public ProducerState stateOf(long producerId) {
    return producers.getOrDefault(producerId, NOBODY);
  }

  /**
   * Returns the guard for a batch that begins a transaction.
   *
   * @param nowMs the current time, from which an unused guard expires
   * @return the guard to append it with; empty if the transaction is already open
   * @throws ProducerStateException if the epoch is stale
   */
  public Optional<TransactionGuard> guard(FirstBatch batch, long nowMs) {
    return guard(batch, null, nowMs);
  }

  /** Like {@link #guard(FirstBatch, long)}, and charges a new producer to a client. */
  public Optional<TransactionGuard> guard(FirstBatch batch, String client, long nowMs) {
    ProducerState state = stateOf(batch.producerId());
    rules.requireEpoch(state, batch.producerId(), batch.epoch());
    rules.requireNoDoubt(state, batch.epoch());
    if (state.isInTransaction(batch.epoch())) {
      return Optional.empty();
    }
    claim(batch.producerId(), client, nowMs);
    PendingTransaction transaction = pending.get(batch.producerId());
    if (transaction == null || transaction.isClaim()) {
      String holder = transaction == null ? null : transaction.holder;
      transaction = new PendingTransaction(batch, nowMs);
      transaction.holder = holder;
      pending.put(batch.producerId(), transaction);
    }
    transaction.note(batch);
    recount();
    return Optional.of(transaction.guard());
  }

  /**
   * Checks whether a data batch may be written. Changes nothing.
   *
   * @param guard the guard of a batch that opens a transaction
   * @return the original batch if this one is a duplicate; empty if it may be written
   * @throws ProducerStateException if the batch is rejected
   */
  public Optional<WrittenBatch> check(RecordBatch batch, Origin origin, TransactionGuard guard) {
    return check(batch, origin, guard, null);
  }

  /** Like {@link #check(RecordBatch, Origin, TransactionGuard)}, within a client's share. */
  public Optional<WrittenBatch> check(
      RecordBatch batch, Origin origin, TransactionGuard guard, String client) {
    if (!batch.hasProducerId()) {
      return Optional.empty();
    }
    ProducerState state = stateOf(batch.producerId());
    PendingTransaction transaction = pending.get(batch.producerId());
    if (transaction != null && transaction.isClaim()) {
      transaction = null;
    }
    boolean beginsTransaction =
        transaction != null && transaction.guard() == guard && !state.hasOpenTransaction();
    if (origin == Origin.CLIENT && !beginsTransaction) {
      Optional<WrittenBatch> written = state.find(batch);
      if (written.isPresent()) {
        return written;
      }
    }
    rules.requireEpoch(state, batch.producerId(), batch.producerEpoch());
    rules.requireNoDoubt(state, batch.producerEpoch());
    rules.requireVerified(batch, state, transaction, guard);
    if (origin == Origin.CLIENT) {
      rules.requireSequence(batch, state, transaction);
    }
    rules.requireInTransaction(batch, state);
    requireRoom(batch.producerId(), client);
    return Optional.empty();
  }

  /**
   * Whether a client's batch is sure to pass {@link #check} once an earlier one of its producer,
   * which has passed, is applied.
   */
  public boolean continues(RecordBatch earlier, RecordBatch batch) {
    return batch.producerEpoch() == earlier.producerEpoch()
        && batch.baseSequence() == RecordBatch.addToSequence(earlier.lastSequence(), 1)
        && batch.isTransactional() == earlier.isTransactional()
        && !pending.containsKey(batch.producerId());
  }

  /**
   * Whether a marker may be written; changes nothing.
   *
   * @throws ProducerStateException if it may not
   */
  public void check(EndTransactionMarker marker) {
    rules.requireCurrent(marker, stateOf(marker.producerId()));
  }

  /** Applies a written data batch. */
  public void apply(RecordBatch batch) {
    apply(batch, null);
  }

  /** Like {@link #apply(RecordBatch)}, and charges a state that has no holder to a client. */
  public void apply(RecordBatch batch, String client) {
    if (!batch.hasProducerId()) {
      return;
    }
    if (batch.isControl()) {
      throw new IllegalArgumentException(
          "the control batch at offset "
              + batch.baseOffset()
              + " must be passed to endTransaction");
    }
    int known = producers.size();
    ProducerState state = stateToChange(batch.producerId());
    state.add(batch);
    if (batch.isTransactional()) {
      state.transactionStart().ifPresent(unstable::begin);
      endPending(batch.producerId());
    }
    recount();
    if (state.holder == null && limit != null) {
      state.holder = producers.size() > known ? limit.charge(client, 1) : limit.adopt(client, 1);
    }
  }

  /**
   * Applies the marker that ends a producer's transaction.
   *
   * @param marker the control batch that was written
   * @param coordinatorEpoch the coordinator epoch in its record
   * @return the transaction, if one was open
   */
  public Optional<EndedTransaction> endTransaction(RecordBatch marker, int coordinatorEpoch) {
    long producerId = marker.producerId();
    ProducerState state = stateToChange(producerId);
    OptionalLong start = state.transactionStart();
    state.endTransaction(marker, coordinatorEpoch);
    PendingTransaction next = pending.get(producerId);
    if (next != null && !next.isAfter(marker.producerEpoch())) {
      endPending(producerId);
    }
    recount();
    if (start.isEmpty()) {
      return Optional.empty();
    }
    long offset = marker.baseOffset();
    unstable.end(start.getAsLong(), offset);
    return Optional.of(
        new EndedTransaction(
            producerId, start.getAsLong(), offset, unstable.firstOpen().orElse(offset + 1)));
  }

  /**
   * Ends the open transaction of a producer, if there is one, with a marker that is lost.
   *
   * @param offset of that marker
   * @return the transaction
   */
  public Optional<EndedTransaction> endWithoutMarker(long producerId, long offset) {
    ProducerState state = stateOf(producerId);
    OptionalLong start = state.transactionStart();
    if (start.isEmpty() || start.getAsLong() >= offset) {
      return Optional.empty();
    }
    state.forgetTransaction();
    unstable.end(start.getAsLong(), offset);
    return Optional.of(
        new EndedTransaction(
            producerId, start.getAsLong(), offset, unstable.firstOpen().orElse(offset + 1)));
  }

  /**
   * Notes that markers may be missing from this offset on. The transactions that are open before it
   * are then in doubt: their producers' batches are rejected until a marker is applied.
   */
  public void noteGap(long offset) {
    if (unstable.firstOpen().orElse(offset) < offset) {
      for (ProducerState state : inTransaction()) {
        state.isInDoubt |= state.transactionStart().getAsLong() < offset;
      }
    }
  }

  /** Whether the open transaction of a producer is in doubt; see {@link #noteGap}. */
  public boolean mayHaveEnded(ProducerState producer) {
    return producer.isInDoubt;
  }

  /** Ends the doubt about a transaction that is known to be still open. */
  public void confirmOpen(long producerId, long start) {
    ProducerState state = stateOf(producerId);
    if (state.transactionStart().equals(OptionalLong.of(start))) {
      state.isInDoubt = false;
    }
  }

  /** The producers that have an open transaction, in the order of their last batches. */
  public List<ProducerState> inTransaction() {
    List<ProducerState> open = new ArrayList<>();
    for (ProducerState state : producers.values()) {
      if (state.hasOpenTransaction()) {
        open.add(state);
      }
    }
    if (open.size() > 1) {
      open.sort(Comparator.comparingLong(ProducerState::lastOffset));
    }
    return List.copyOf(open);
  }

  /** The lowest offset at which a transaction that is still open begins. */
  public OptionalLong firstOpenTransaction() {
    return unstable.firstOpen();
  }

  /**
   * The offset below which every transaction has ended for good, with a marker below the high
   * watermark; at most {@code highWatermark}.
   */
  public long stableBelow(long highWatermark) {
    unstable.commitTo(highWatermark);
    return unstable.firstUnstable(highWatermark);
  }

  /**
   * Removes the producers without an open transaction whose last timestamp is at or before a time,
   * and the guards that were issued by then.
   *
   * @param cutoffMs the current time minus {@code producer.id.expiration.ms}
   */
  public void removeExpired(long cutoffMs) {
    mostProducers = Math.max(mostProducers, producers.size());
    producers.values().removeIf(state -> isExpired(state, cutoffMs) && release(state.holder));
    if (producers.size() < mostProducers / 4) {
      producers = new HashMap<>(producers);
      mostProducers = producers.size();
    }
    pending.values().removeIf(next -> next.sinceMs() <= cutoffMs && release(next.holder));
    recount();
  }

  private static boolean isExpired(ProducerState state, long cutoffMs) {
    return !state.hasOpenTransaction() && state.lastTimestampMs() <= cutoffMs;
  }

  /**
   * Removes all producers, and all transactions except those that ended below the log end offset.
   * Issued guards stay valid.
   */
  void clear(long end) {
    producers.values().forEach(state -> release(state.holder));
    producers.clear();
    unstable.startAgain(end);
    recount();
  }

  /** Frees all producers and guards. Open transactions still hold the last stable offset. */
  public void discard() {
    limitTo(null);
    producers = new HashMap<>();
    pending = new Pending();
  }

  /**
   * Replaces the producers and transactions with those of a replay, which must not be used
   * afterwards. The high watermark stays. Call it before {@link #limitTo}.
   */
  public void takeOver(ProducerStates replayed) {
    replayed.unstable.commitTo(unstable.committedTo());
    unstable = replayed.unstable;
    producers = replayed.producers;
  }

  /** Adds these producers, except the expired ones. */
  public void remember(Collection<ProducerState> states, long cutoffMs) {
    for (ProducerState state : states) {
      if (!isExpired(state, cutoffMs)) {
        ProducerState replaced = producers.put(state.producerId(), state);
        state.holder = replaced == null ? null : replaced.holder;
        state.transactionStart().ifPresent(unstable::begin);
      }
    }
    recount();
  }

  /** All producers, as a view. */
  public Collection<ProducerState> all() {
    return Collections.unmodifiableCollection(producers.values());
  }

  /** One producer as it is now. */
  public Optional<ActiveProducer> active(long producerId) {
    return Optional.ofNullable(producers.get(producerId))
        .map(state -> ActiveProducer.of(state, mayHaveEnded(state)));
  }

  /** All producers as they are now. */
  public List<ActiveProducer> active() {
    return producers.values().stream()
        .map(state -> ActiveProducer.of(state, mayHaveEnded(state)))
        .toList();
  }
}
