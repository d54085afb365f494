package io.tidelog.coordinator.txn;

import io.tidelog.config.Limits;
import io.tidelog.storage.limit.Holding;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorExecutor;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataImage;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetrics;
import org.apache.kafka.coordinator.common.runtime.CoordinatorShard;
import org.apache.kafka.coordinator.common.runtime.CoordinatorShardBuilder;
import org.apache.kafka.coordinator.common.runtime.CoordinatorTimer;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.timeline.SnapshotRegistry;
import org.apache.kafka.timeline.TimelineHashMap;
import org.apache.kafka.timeline.TimelineLong;

/**
 * The transactions of one partition of {@code __transaction_state}, both the latest and the
 * committed states. States are replaced, never modified.
 *
 * <p>Used by one thread of the coordinator runtime at a time.
 */
final class TransactionShard implements CoordinatorShard<TransactionRecord> {
  private static final int FIRST_CAPACITY = 16;

  /** Stands for the producers of loaded ids whose requests only other brokers have passed on. */
  private static final String UNKNOWN_CLIENT = "an unknown client";

  /** An id is in one of these two, so that the periodic checks do not visit the idle ones. */
  private final TimelineHashMap<String, TransactionMetadata> active;

  private final TimelineHashMap<String, IdleId> idle;
  private final Runnable whenLoaded;
  private final TransactionCompleter completer;
  private final Limits limits;
  private final LongSupplier elapsedMs;
  private final long loadedAtMs;

  /**
   * The monotonic start times of the open transactions that began since the shard was loaded. A
   * failed write reverts them with the states.
   */
  private final TimelineHashMap<String, Long> beganMs;

  private boolean isLoaded;

  /** What each id takes of the limits. */
  private final Map<String, Holding> idUses = new HashMap<>();

  private final Map<String, Holding> partitionUses = new HashMap<>();

  /** These two differ after a failed write, which reverts the states but not their uses. */
  private final TimelineLong changes;

  private long countedChanges;

  /** The id that the latest request was about, and its client. */
  private String writtenId;

  private String writer;

  /**
   * @param whenLoaded called after all records are replayed
   * @param elapsedMs a monotonic clock
   */
  TransactionShard(
      SnapshotRegistry snapshots,
      Limits limits,
      LongSupplier elapsedMs,
      TransactionCompleter completer,
      Runnable whenLoaded) {
    this.completer = completer;
    this.limits = limits;
    this.changes = new TimelineLong(snapshots);
    this.elapsedMs = elapsedMs;
    this.loadedAtMs = elapsedMs.getAsLong();
    this.active = new TimelineHashMap<>(snapshots, FIRST_CAPACITY);
    this.idle = new TimelineHashMap<>(snapshots, FIRST_CAPACITY);
    this.beganMs = new TimelineHashMap<>(snapshots, FIRST_CAPACITY);
    this.whenLoaded = whenLoaded;
    limits.transactionReserve().addShards(1);
  }

  @Override
  public void replay(long offset, long producerId, short producerEpoch, TransactionRecord record) {
    replace(record.transactionalId(), record.state());
  }

  /**
   * @param state null to remove the id
   */
  private void replace(String id, TransactionMetadata state) {
    TransactionMetadata before = active.remove(id);
    idle.remove(id);
    if (state != null && state.state().isExpirationAllowed() && state.topicPartitions().isEmpty()) {
      idle.put(id, IdleId.of(state));
    } else if (state != null) {
      active.put(id, state);
    }
    if (changes.get() != countedChanges) {
      List.copyOf(idUses.keySet()).forEach(counted -> count(counted, find(counted).orElse(null)));
      all(SnapshotRegistry.LATEST_EPOCH).forEach(kept -> count(kept.transactionalId(), kept));
    }
    count(id, state);
    changes.set(++countedChanges);
    if (!isOpen(state)) {
      beganMs.remove(id);
    } else if (isLoaded && !isOpen(before)) {
      beganMs.put(id, elapsedMs.getAsLong());
    }
  }

  /**
   * Charges the next change of an id to a client.
   *
   * @param client null for the id's holder
   * @return whom the id's new partitions are charged to
   */
  String writing(String id, String client) {
    writtenId = id;
    writer = client;
    return partitionWriterOf(id);
  }

  private String writerOf(String id) {
    return id.equals(writtenId) ? writer : null;
  }

  private String partitionWriterOf(String id) {
    if (writerOf(id) != null) {
      return writer;
    }
    Holding use = idUses.get(id);
    return use == null || use.holder() == null ? UNKNOWN_CLIENT : use.holder();
  }

  private void count(String id, TransactionMetadata state) {
    int weight = state == null ? 0 : TransactionLimits.weightOf(id);
    int partitions = state == null ? 0 : state.topicPartitions().size();
    long idsBefore = idUses.size();
    long openBefore = partitionUses.size();
    Holding.resize(idUses, id, limits.transactionalIds(), weight, writerOf(id));
    Holding.resize(
        partitionUses,
        id,
        limits.transactionPartitions(),
        partitions,
        isLoaded ? partitionWriterOf(id) : null);
    limits.transactionalIds().addBytes((idUses.size() - idsBefore) * TransactionLimits.bytesOf(id));
    limits
        .transactionPartitions()
        .addBytes((partitionUses.size() - openBefore) * TransactionLimits.OPEN_BYTES);
  }

  private static boolean isOpen(TransactionMetadata state) {
    return state != null && state.state() == TransactionState.ONGOING;
  }

  /**
   * How long a transaction has been open. Only one from before the load needs the wall clock. It is
   * at least as old as the load, whatever the clocks of the two coordinators say.
   */
  long ageMs(TransactionMetadata open, long nowMs) {
    Long began = beganMs.get(open.transactionalId());
    return began == null
        ? Math.max(elapsedMs.getAsLong() - loadedAtMs, nowMs - open.txnStartTimestamp())
        : elapsedMs.getAsLong() - began;
  }

  TransactionCompleter completer() {
    return completer;
  }

  @Override
  public void onUnloaded() {
    completer.stop();
    List.copyOf(idUses.keySet()).forEach(id -> count(id, null));
    limits.transactionReserve().addShards(-1);
  }

  @Override
  public void onLoaded(CoordinatorMetadataImage image) {
    isLoaded = true;
    whenLoaded.run();
  }

  /** The newest state, committed or not. */
  Optional<TransactionMetadata> find(String transactionalId) {
    return find(transactionalId, SnapshotRegistry.LATEST_EPOCH);
  }

  /**
   * As {@link #find(String)}.
   *
   * @throws org.apache.kafka.common.errors.InvalidPidMappingException if the id is unknown
   */
  TransactionMetadata require(String transactionalId) {
    return find(transactionalId).orElseThrow(Errors.INVALID_PRODUCER_ID_MAPPING::exception);
  }

  /** The state as of a committed offset. */
  Optional<TransactionMetadata> find(String transactionalId, long committedOffset) {
    return Optional.ofNullable(active.get(transactionalId, committedOffset))
        .or(() ->
            Optional.ofNullable(idle.get(transactionalId, committedOffset))
                .map(state -> state.toKafka(transactionalId)));
  }

  /** All states as of an offset. Those of idle ids are copies, so do not collect them all. */
  Stream<TransactionMetadata> all(long offset) {
    return Stream.concat(
        active(offset),
        idle.entrySet(offset).stream().map(entry -> entry.getValue().toKafka(entry.getKey())));
  }

  /** The states as of an offset, without the idle ids. */
  Stream<TransactionMetadata> active(long offset) {
    return active.values(offset).stream();
  }

  /** The matching latest states, without the idle ids. */
  List<TransactionMetadata> selectActive(Predicate<TransactionMetadata> wanted) {
    return active.values().stream().filter(wanted).toList();
  }

  /** Whether the transaction is in a PREPARE state, so that markers may still be missing. */
  static boolean isEnding(TransactionMetadata state) {
    return state.state() == TransactionState.PREPARE_COMMIT
        || state.state() == TransactionState.PREPARE_ABORT;
  }

  /**
   * Rejects a request that must wait until all markers are written.
   *
   * @throws org.apache.kafka.common.errors.ConcurrentTransactionsException in a PREPARE state
   */
  static void requireNotEnding(TransactionMetadata state) {
    if (isEnding(state)) {
      throw Errors.CONCURRENT_TRANSACTIONS.exception();
    }
  }

  /** Builds shards, which need only the snapshot registry and the partition of Kafka's runtime. */
  static final class Builder
      implements CoordinatorShardBuilder<TransactionShard, TransactionRecord> {
    private final Consumer<TopicPartition> whenLoaded;
    private final Function<TopicPartition, TransactionCompleter> completers;
    private final Limits limits;
    private final LongSupplier elapsedMs;
    private SnapshotRegistry snapshots;
    private TopicPartition partition;

    /**
     * @param completers called for each partition before it is loaded
     * @param whenLoaded called for each partition after it is loaded
     */
    Builder(
        Limits limits,
        LongSupplier elapsedMs,
        Function<TopicPartition, TransactionCompleter> completers,
        Consumer<TopicPartition> whenLoaded) {
      this.completers = completers;
      this.limits = limits;
      this.elapsedMs = elapsedMs;
      this.whenLoaded = whenLoaded;
    }

    @Override
    public Builder withSnapshotRegistry(SnapshotRegistry registry) {
      snapshots = registry;
      return this;
    }

    @Override
    public Builder withTopicPartition(TopicPartition name) {
      partition = name;
      return this;
    }

    @Override
    public Builder withLogContext(LogContext context) {
      return this;
    }

    @Override
    public Builder withTime(Time time) {
      return this;
    }

    @Override
    public Builder withTimer(CoordinatorTimer<TransactionRecord> timer) {
      return this;
    }

    @Override
    public Builder withExecutor(CoordinatorExecutor<TransactionRecord> executor) {
      return this;
    }

    @Override
    public Builder withCoordinatorMetrics(CoordinatorMetrics metrics) {
      return this;
    }

    @Override
    public TransactionShard build() {
      TopicPartition loaded = partition;
      return new TransactionShard(
          snapshots, limits, elapsedMs, completers.apply(loaded), () -> whenLoaded.accept(loaded));
    }
  }
}
