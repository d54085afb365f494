package io.tidelog.coordinator.txn;

import io.tidelog.coordinator.ClockTime;
import io.tidelog.coordinator.ClockTimer;
import io.tidelog.coordinator.LazyCoordinator;
import io.tidelog.coordinator.LedPartitions;
import io.tidelog.coordinator.MarkerWriter;
import io.tidelog.coordinator.StateLoader;
import io.tidelog.coordinator.StateWriter;
import io.tidelog.coordinator.TransactionErrors;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.store.Surroundings;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.CoordinatorLoadInProgressException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetrics;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetricsShard;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime.CoordinatorReadOperation;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntimeMetricsImpl;
import org.apache.kafka.coordinator.common.runtime.MultiThreadedEventProcessor;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionStateManagerConfig;
import org.apache.kafka.server.common.TransactionVersion;
import org.apache.kafka.server.util.timer.TimerTask;
import org.apache.kafka.timeline.SnapshotRegistry;

/**
 * One run of the transaction coordinator over one {@code __transaction_state} topic: its shards on
 * Kafka's runtime of coordinators, and what is done for them in the background.
 */
final class RunningTransactions implements LazyCoordinator.Hosted {
  private static final String THREAD = "tidelog-transactions-";
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(30);
  private static final int MOST_BUFFER_BYTES = 1 << 20;

  private final Topic topic;
  private final MetadataCache topics;
  private final TransactionExpiry expiry;
  private final Time time;
  private final ClockTimer timer;
  private final LedPartitions led = new LedPartitions();
  private final Metrics metrics = new Metrics();
  private final CoordinatorRuntime<TransactionShard, TransactionRecord> runtime;
  private final TransactionCompleter completions;

  private RunningTransactions(
      Topic topic,
      MetadataCache topics,
      TransactionSettings settings,
      SpareProducerIds ids,
      MarkerWriter markers,
      Surroundings around,
      Executor executor) {
    this.topic = topic;
    this.topics = topics;
    expiry = new TransactionExpiry(this::transactionVersion, ids::take, settings.idExpirationMs());
    time = new ClockTime(around.clock());
    timer = new ClockTimer(time, around.scheduler());
    runtime = runtime(executor, settings.loadBufferBytes());
    completions =
        new TransactionCompleter(
            markers, timer, id -> led.require(partitionOf(id)).leaderEpoch(), this::complete);
  }

  private CoordinatorRuntime<TransactionShard, TransactionRecord> runtime(
      Executor executor, int loadBufferBytes) {
    TransactionRecordFormat format = new TransactionRecordFormat(this::transactionVersion);
    CoordinatorRuntimeMetricsImpl runtimeMetrics =
        new CoordinatorRuntimeMetricsImpl(
            metrics, TransactionStateManagerConfig.METRICS_GROUP, false);
    LogContext context = new LogContext("[transactions] ");
    return new CoordinatorRuntime.Builder<TransactionShard, TransactionRecord>()
        .withLogContext(context)
        .withTime(time)
        .withTimer(timer)
        .withWriteTimeout(WRITE_TIMEOUT)
        .withEventProcessor(
            new MultiThreadedEventProcessor(context, THREAD, 1, time, runtimeMetrics))
        .withPartitionWriter(
            new StateWriter(
                led,
                (producer, partitions, rule) ->
                    CompletableFuture.failedFuture(
                        new UnsupportedVersionException("transactions do not contain others"))))
        .withLoader(new StateLoader<>(led, executor, time, loadBufferBytes, format))
        .withCoordinatorShardBuilderSupplier(() -> new TransactionShard.Builder(this::resume))
        .withCoordinatorRuntimeMetrics(runtimeMetrics)
        .withCoordinatorMetrics(new NoShardMetrics())
        .withSerializer(format)
        .withExecutorService(Executors.newCachedThreadPool())
        .withCachedBufferMaxBytesSupplier(() -> MOST_BUFFER_BYTES)
        .build();
  }

  /** Starts a coordinator that leads no partition yet. */
  static RunningTransactions start(
      Topic topic,
      MetadataCache topics,
      TransactionSettings settings,
      SpareProducerIds ids,
      MarkerWriter markers,
      Surroundings around,
      Executor executor) {
    RunningTransactions transactions =
        new RunningTransactions(topic, topics, settings, ids, markers, around, executor);
    transactions.repeat(settings.timeoutCheckMs(), transactions::abortTimedOut);
    transactions.repeat(settings.expiryCheckMs(), transactions::forgetExpired);
    return transactions;
  }

  private void repeat(long periodMs, Runnable work) {
    timer.add(
        new TimerTask(periodMs) {
          @Override
          public void run() {
            work.run();
            repeat(periodMs, work);
          }
        });
  }

  @Override
  public void lead(Partition partition) {
    led.add(partition);
    runtime.scheduleLoadOperation(name(partition.index()), partition.leaderEpoch());
  }

  @Override
  public CompletableFuture<Void> settled() {
    return led.settled(timer);
  }

  private TopicPartition name(int partition) {
    return new TopicPartition(topic.name(), partition);
  }

  private TopicPartition partitionOf(String transactionalId) {
    return name(Utils.abs(transactionalId.hashCode()) % topic.partitionCount());
  }

  /** The finalized level of the feature {@code transaction.version}. */
  TransactionVersion transactionVersion() {
    return TransactionVersion.fromFeatureLevel(
        topics
            .image()
            .features()
            .finalizedVersions()
            .getOrDefault(TransactionVersion.FEATURE_NAME, (short) 0));
  }

  /** The time by which decisions are made. */
  long nowMs() {
    return time.milliseconds();
  }

  /**
   * Decides on a change of a transaction. The answer comes when the change is committed; if it ends
   * the transaction, the partitions are told from then on.
   */
  <T> CompletableFuture<T> change(
      String what, String transactionalId, Function<TransactionShard, Decision<T>> decide) {
    return runtime.scheduleWriteOperation(
        what,
        partitionOf(transactionalId),
        shard -> {
          Decision<T> decision = decide.apply(shard);
          return carriedOut(
              decision.next().stream().toList(), decision.records(), decision.answer());
        });
  }

  /**
   * A result whose states are carried out as they are committed, on the coordinator's thread. A
   * step that the caller adds to the operation's future may run any time later: its markers would
   * end the producer's next transaction.
   */
  private <T> CoordinatorResult<T, TransactionRecord> carriedOut(
      List<TransactionMetadata> states, List<TransactionRecord> records, T answer) {
    CompletableFuture<Void> committed = new CompletableFuture<>();
    CompletableFuture<?> unused = committed.thenRun(() -> states.forEach(completions::committed));
    return new CoordinatorResult<>(
        records, answer, committed, /* replayRecords= */ true, /* isAtomic= */ true);
  }

  /** Asks one shard for what is committed. */
  <T> CompletableFuture<T> ask(
      String what, String transactionalId, CoordinatorReadOperation<TransactionShard, T> question) {
    return runtime.scheduleReadOperation(what, partitionOf(transactionalId), question);
  }

  /** Asks every shard for what is committed. */
  <T> List<CompletableFuture<T>> askAll(
      String what, CoordinatorReadOperation<TransactionShard, T> question) {
    return runtime.scheduleReadAllOperation(what, question);
  }

  /** A decided transaction whose partitions all know is over. */
  private CompletableFuture<?> complete(TransactionMetadata ending) {
    return change(
        "complete",
        ending.transactionalId(),
        shard ->
            shard
                .find(ending.transactionalId())
                .filter(TransactionShard::isEnding)
                .filter(state -> state.producerId() == ending.producerId())
                .filter(state -> state.producerEpoch() == ending.producerEpoch())
                .map(
                    state ->
                        Decision.<Void>move(
                            Transition.after(state, last -> last.prepareComplete(nowMs())), null))
                .orElse(Decision.stay(null)));
  }

  /** Goes on with what was decided before these transactions were loaded. */
  private void resume(TopicPartition loaded, TransactionShard shard) {
    shard.recall(new ForgottenPartitions(topics), led.require(loaded).log().view().end());
    CompletableFuture<?> unused = runtime.scheduleWriteOperation("resume", loaded, this::decided);
  }

  /** All that is decided and may have to be carried out: what is under way already stays so. */
  private CoordinatorResult<Void, TransactionRecord> decided(TransactionShard shard) {
    return carriedOut(shard.select(TransactionShard::isEnding), List.of(), null);
  }

  private void abortTimedOut() {

    runtime
        .scheduleWriteAllOperation("abort", shard -> expiry.abort(shard, nowMs()))
        .forEach(
            aborted -> {
              CompletableFuture<?> unused = aborted.thenAccept(TransactionExpiry::tell);
            });
    runtime.scheduleWriteAllOperation("resume", this::decided);
  }

  private void forgetExpired() {

    runtime.scheduleWriteAllOperation("forget", shard -> expiry.forget(shard, nowMs()));
  }

  @Override
  public void close() {
    Utils.closeQuietly(runtime, "the transaction coordinator");
    metrics.close();
  }

  /** Asks every shard something, which each answers once what was asked before is written. */
  @Override
  public CompletableFuture<?> finish() {
    return CompletableFuture.allOf(
        runtime
            .scheduleWriteAllOperation(
                "finish", shard -> new CoordinatorResult<Void, TransactionRecord>(List.of()))
            .stream()
            .map(answer -> answer.exceptionally(RunningTransactions::unlessNotLoaded))
            .toArray(CompletableFuture<?>[]::new));
  }

  /** What is still being loaded was asked nothing that could be unfinished. */
  private static Void unlessNotLoaded(Throwable failure) {
    if (TransactionErrors.cause(failure) instanceof CoordinatorLoadInProgressException) {
      return null;
    }
    throw new CompletionException(TransactionErrors.cause(failure));
  }

  /**
   * The runtime of coordinators wants a place to count what a shard holds; nobody reads it here.
   */
  private static final class NoShardMetrics extends CoordinatorMetrics {

    @Override
    public CoordinatorMetricsShard newMetricsShard(
        SnapshotRegistry snapshots, TopicPartition name) {
      throw new UnsupportedOperationException("our shards count nothing");
    }

    @Override
    public void activateMetricsShard(CoordinatorMetricsShard shard) {}

    @Override
    public void deactivateMetricsShard(CoordinatorMetricsShard shard) {}

    @Override
    public void onUpdateLastCommittedOffset(TopicPartition partition, long offset) {}
  }
}
