package io.tidelog.coordinator.txn;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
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

/**
 * The transactions of one partition of {@code __transaction_state}, both the latest and the
 * committed states. States are replaced, never modified.
 *
 * <p>Used by one thread of the coordinator runtime at a time.
 */
final class TransactionShard implements CoordinatorShard<TransactionRecord> {
  private static final int FIRST_CAPACITY = 16;

  private final TimelineHashMap<String, TransactionMetadata> states;
  private final Consumer<TransactionShard> whenLoaded;

  /** While loading: the ids whose last record is followed by no offset gap. Null afterwards. */
  private Set<String> sure = new HashSet<>();

  private long nextOffset;

  /**
   * @param whenLoaded called after all records are replayed
   */
  TransactionShard(SnapshotRegistry snapshots, Consumer<TransactionShard> whenLoaded) {
    this.states = new TimelineHashMap<>(snapshots, FIRST_CAPACITY);
    this.whenLoaded = whenLoaded;
  }

  @Override
  public void replay(long offset, long producerId, short producerEpoch, TransactionRecord record) {
    if (sure != null) {
      passTo(offset);
      sure.add(record.transactionalId());
    }
    if (record.state() == null) {
      states.remove(record.transactionalId());
    } else {
      states.put(record.transactionalId(), record.state());
    }
  }

  @Override
  public void onLoaded(CoordinatorMetadataImage image) {
    whenLoaded.accept(this);
    sure = null;
  }

  private void passTo(long offset) {
    if (offset != nextOffset) {
      sure = new HashSet<>();
    }
    nextOffset = offset + 1;
  }

  /** The last step of loading: reconciles the states with the partitions after corruption. */
  void reconcile(TransactionRecovery recovery, long endOffset) {
    passTo(endOffset);
    recovery
        .commitAgain(select(state -> sure.contains(state.transactionalId())))
        .forEach(state -> states.put(state.transactionalId(), state));
    recovery
        .addTo(select(state -> !sure.contains(state.transactionalId())))
        .forEach(state -> states.put(state.transactionalId(), state));
  }

  /** The newest state, committed or not. */
  Optional<TransactionMetadata> find(String transactionalId) {
    return Optional.ofNullable(states.get(transactionalId));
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
    return Optional.ofNullable(states.get(transactionalId, committedOffset));
  }

  /** The matching states as of a committed offset. */
  List<TransactionMetadata> select(Predicate<TransactionMetadata> wanted, long committedOffset) {
    List<TransactionMetadata> selected = new ArrayList<>();
    for (TransactionMetadata state : states.values(committedOffset)) {
      if (wanted.test(state)) {
        selected.add(state);
      }
    }
    return selected;
  }

  /** The matching latest states. */
  List<TransactionMetadata> select(Predicate<TransactionMetadata> wanted) {
    return states.values().stream().filter(wanted).toList();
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

  /** Builds shards, which need only the snapshot registry and the partition. */
  static final class Builder
      implements CoordinatorShardBuilder<TransactionShard, TransactionRecord> {
    private final BiConsumer<TopicPartition, TransactionShard> whenLoaded;
    private SnapshotRegistry snapshots;
    private TopicPartition partition;

    /**
     * @param whenLoaded called for each partition after it is loaded
     */
    Builder(BiConsumer<TopicPartition, TransactionShard> whenLoaded) {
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
      return new TransactionShard(snapshots, shard -> whenLoaded.accept(loaded, shard));
    }
  }
}
