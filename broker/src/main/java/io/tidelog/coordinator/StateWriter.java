package io.tidelog.coordinator;

import io.tidelog.config.SystemLimits;
import io.tidelog.coordinator.LedPartitions.Led;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.replica.Partition;
import io.tidelog.replica.PartitionListener;
import io.tidelog.replica.Pruning;
import io.tidelog.storage.log.FencedLogException;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.FirstBatch;
import io.tidelog.storage.producer.ProducerStateException;
import io.tidelog.storage.producer.TransactionGuard;
import io.tidelog.storage.producer.TransactionProtocol;
import java.io.IOException;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ObjIntConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.coordinator.common.runtime.PartitionWriter;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.VerificationGuard;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends a coordinator's records to the logs of its topic.
 *
 * <p>The coordinator predicts the end offset of each append and reloads the partition if it is
 * wrong. The prediction holds because clients may not produce to this topic.
 *
 * <p>Appends and the high watermark are bound to the leader epoch of {@link Led#partition}.
 */
public final class StateWriter implements PartitionWriter {
  private static final Logger LOG = LoggerFactory.getLogger(StateWriter.class);

  /**
   * Below this heap the buffers of 50 partitions per coordinator would take over a fourth of it.
   */
  private static final long LEAST_HEAP_FOR_BUFFERS = 200L << 20;

  private final LedPartitions led;
  private final TransactionAdmission admission;
  private final ObjIntConsumer<MemoryRecords> written;
  private final Commits commits;
  private final Set<TopicPartition> unwritable = ConcurrentHashMap.newKeySet();

  /** Keyed by max.message.bytes, the only config that the coordinator reads. */
  private final Map<Integer, LogConfig> configs = new ConcurrentHashMap<>();

  private final Map<Listener, HighWatermarkWatch> watches = new ConcurrentHashMap<>();

  /** Maps Kafka's guard to the log's guard for as long as the coordinator holds it. */
  private final Map<VerificationGuard, TransactionGuard> guards =
      Collections.synchronizedMap(new WeakHashMap<>());

  /** Follows the writes to their commit, and decides which thread applies a new high watermark. */
  public interface Commits {
    Commits ON_POOL = (partition, report) -> report.run();

    /**
     * @param report adds the coordinator's event; it must be run at once
     */
    void report(int partition, Runnable report);

    /** Called before and after each append, which may block. */
    default void setAppending(int partition, boolean isAppending) {}
  }

  /**
   * @param admission consulted before the first batch of a transaction is written
   */
  public StateWriter(LedPartitions led, TransactionAdmission admission) {
    this(led, admission, (records, partition) -> {}, Commits.ON_POOL);
  }

  /**
   * @param written receives each batch after it was appended, and its partition
   */
  public StateWriter(
      LedPartitions led,
      TransactionAdmission admission,
      ObjIntConsumer<MemoryRecords> written,
      Commits commits) {
    this.written = written;
    this.commits = commits;
    this.led = led;
    this.admission = admission;
  }

  /** For a coordinator that writes no transactional batch. */
  public static StateWriter withoutTransactions(
      LedPartitions led, ObjIntConsumer<MemoryRecords> written) {
    return new StateWriter(led, null, written, Commits.ON_POOL);
  }

  /**
   * The largest write buffer that a coordinator may keep for reuse. Kafka's runtime keeps one of
   * 512 KiB for each partition that it has written to; in a small heap it allocates one for each
   * batch.
   */
  public static int cachedBufferBytes(int wantedBytes) {
    return SystemLimits.ofThisProcess().heapBytes() < LEAST_HEAP_FOR_BUFFERS ? 0 : wantedBytes;
  }

  /** The coordinator calls this once it has loaded the partition. */
  @Override
  public void registerListener(TopicPartition partition, Listener listener) {
    Led source = led.requireLed(partition);
    HighWatermarkWatch watch = new HighWatermarkWatch(partition, source, listener);
    watches.put(listener, watch);
    source.partition().addListener(watch);
    watch.changed();
    source.markLoaded();
  }

  @Override
  public void deregisterListener(TopicPartition partition, Listener listener) {
    HighWatermarkWatch watch = watches.remove(listener);
    if (watch != null) {
      watch.stop();
    }
  }

  /** While a new leader epoch is loading, a write can only come from the previous one's state. */
  private Partition writable(TopicPartition partition) {
    Led found = led.find(partition).orElse(null);
    if (found == null || !found.settled().isDone()) {
      throw new NotLeaderOrFollowerException("This broker is not the leader of " + partition);
    }
    return found.partition();
  }

  /**
   * The coordinator calls this before each batch. It is the place to require min.insync.replicas,
   * because the coordinator logs a stack trace for each append that fails with that error.
   */
  @Override
  public LogConfig config(TopicPartition partition) {
    Partition target = writable(partition);
    target.requireMinIsr();
    return configs.computeIfAbsent(
        target.settings().maxMessageBytes(),
        maxBatchBytes -> new LogConfig(Map.of("max.message.bytes", maxBatchBytes)));
  }

  /**
   * Appends one batch and returns the offset after it.
   *
   * @throws RecordTooLargeException if the batch exceeds the topic's max.message.bytes
   * @throws NotLeaderOrFollowerException if this broker does not lead the partition or cannot write
   *     to it. Clients retry this error, and the coordinator does not log a stack trace for it on
   *     every request to a full disk.
   */
  @Override
  public long append(
      TopicPartition partition,
      VerificationGuard guard,
      MemoryRecords records,
      short transactionVersion) {
    Partition target = writable(partition);
    int limitBytes = target.settings().maxMessageBytes();
    if (records.sizeInBytes() > limitBytes) {
      throw new RecordTooLargeException(
          "%s accepts batches of up to %d bytes, but this one has %d. Increase the topic's max.message.bytes."
              .formatted(partition, limitBytes, records.sizeInBytes()));
    }
    commits.setAppending(target.index(), true);
    try {
      long end = append(target, records, guard, transactionVersion);
      unwritable.remove(partition);
      written.accept(records, target.index());
      return end;
    } catch (InvalidBatchException e) {
      if (e.reason() == InvalidBatchException.Reason.TOO_LARGE) {
        throw new RecordTooLargeException(partition + ": " + e.getMessage(), e);
      }
      throw e;
    } catch (ProducerStateException rejected) {
      throw TransactionErrors.of(rejected);
    } catch (LogClosedException | FencedLogException e) {
      throw new NotLeaderOrFollowerException(e.getMessage(), e);
    } catch (IOException e) {
      if (unwritable.add(partition)) {
        LOG.error("The coordinator cannot append to {}: {}", partition, e.getMessage());
      }
      throw new NotLeaderOrFollowerException(e.getMessage(), e);
    } finally {
      commits.setAppending(target.index(), false);
    }
  }

  private long append(
      Partition target, MemoryRecords records, VerificationGuard guard, short transactionVersion)
      throws IOException {
    if (records.firstBatch().isControlBatch()) {
      EndTransactionMarker marker = markerIn(records.firstBatch(), transactionVersion);
      return target.appendMarker(marker).lastOffset() + 1;
    }
    TransactionGuard verified = guards.getOrDefault(guard, TransactionGuard.NONE);
    return target.appendState(records.buffer(), verified).lastOffset() + 1;
  }

  private static EndTransactionMarker markerIn(RecordBatch batch, short transactionVersion) {
    org.apache.kafka.common.record.internal.EndTransactionMarker said =
        org.apache.kafka.common.record.internal.EndTransactionMarker.deserialize(
            batch.iterator().next());
    return new EndTransactionMarker(
        batch.producerId(),
        batch.producerEpoch(),
        said.coordinatorEpoch(),
        said.controlType() == ControlRecordType.COMMIT ? Outcome.COMMIT : Outcome.ABORT,
        TransactionProtocol.ofLevel(transactionVersion));
  }

  @Override
  public CompletableFuture<VerificationGuard> maybeStartTransactionVerification(
      TopicPartition partition,
      String transactionalId,
      long producerId,
      short producerEpoch,
      int apiVersion) {
    PartitionVerificationMode rule = PartitionVerificationMode.ofOffsetCommit(apiVersion);
    FirstBatch first =
        new FirstBatch(
            producerId, producerEpoch, io.tidelog.record.RecordBatch.NO_SEQUENCE, rule.protocol());
    try {
      Optional<TransactionGuard> guard = led.require(partition).guardTransaction(first, null, true);
      if (guard.isEmpty()) {
        return CompletableFuture.completedFuture(VerificationGuard.SENTINEL);
      }
      return admission
          .admit(
              new ProducerClaim(transactionalId, producerId, producerEpoch),
              Set.of(partition),
              rule)
          .thenApply(rejected -> guardOf(rejected.get(partition), guard.get()));
    } catch (ProducerStateException rejected) {
      return CompletableFuture.failedFuture(TransactionErrors.of(rejected));
    } catch (LogClosedException | FencedLogException e) {
      return CompletableFuture.failedFuture(new NotLeaderOrFollowerException(e.getMessage(), e));
    }
  }

  private VerificationGuard guardOf(Errors rejected, TransactionGuard guard) {
    if (rejected != null) {
      throw rejected.exception();
    }
    VerificationGuard kafkas = new VerificationGuard();
    guards.put(kafkas, guard);
    return kafkas;
  }

  /** The share coordinator deletes the records that later snapshots have replaced. */
  @Override
  public CompletableFuture<Void> deleteRecords(TopicPartition partition, long beforeOffset) {
    return led.find(partition)
        .map(found -> Pruning.prune(found.partition(), beforeOffset))
        .orElse(CompletableFuture.completedFuture(null)) // The next leader prunes.
        .exceptionally(failure -> {
          throw new KafkaStorageException(failure.getMessage(), failure);
        });
  }

  /** Reports each increase of the high watermark once and in order, although the callers race. */
  private final class HighWatermarkWatch implements PartitionListener {
    private final TopicPartition partition;
    private final Led source;
    private final Listener listener;
    private volatile long reported = 0;

    HighWatermarkWatch(TopicPartition partition, Led source, Listener listener) {
      this.partition = partition;
      this.source = source;
      this.listener = listener;
    }

    /** Nothing is reported after this returns. */
    void stop() {
      source.partition().removeListener(this);
      synchronized (this) {
        reported = Long.MAX_VALUE;
      }
    }

    @Override
    public void changed() {
      if (source.partition().offsets().highWatermark() > reported) {
        commits.report(partition.partition(), this::report);
      }
    }

    private synchronized void report() {
      long highWatermark = source.partition().offsets().highWatermark();
      // After the epoch has ended, these offsets may hold the records of another leader.
      if (highWatermark > reported && source.partition().isCommitted(highWatermark)) {
        reported = highWatermark;
        listener.onHighWatermarkUpdated(partition, highWatermark);
      }
    }
  }
}
