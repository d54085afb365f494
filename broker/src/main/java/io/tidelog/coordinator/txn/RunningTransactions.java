package io.tidelog.coordinator.txn;

import io.tidelog.controller.ProducerIds;
import io.tidelog.coordinator.ClockTime;
import io.tidelog.coordinator.ClockTimer;
import io.tidelog.coordinator.EventQueues;
import io.tidelog.coordinator.LazyCoordinator;
import io.tidelog.coordinator.LedPartitions;
import io.tidelog.coordinator.NoRuntimeMetrics;
import io.tidelog.coordinator.StateLoader;
import io.tidelog.coordinator.StateWriter;
import io.tidelog.coordinator.TransactionErrors;
import io.tidelog.coordinator.txn.Inquiry.Verdict;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.storage.heal.DoubtedTransaction.LostMarker;
import io.tidelog.storage.store.Surroundings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.CoordinatorLoadInProgressException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetrics;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetricsShard;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime.CoordinatorReadOperation;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.server.common.TransactionVersion;
import org.apache.kafka.timeline.SnapshotRegistry;

/**
 * Runs the transaction coordinator for one {@code __transaction_state} topic: its shards on Kafka's
 * coordinator runtime, and its periodic tasks.
 */
final class RunningTransactions implements LazyCoordinator.Hosted {
  private static final String THREAD = "tidelog-transactions-";
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(30);
  private static final int MAX_BUFFER_BYTES = 1 << 20;

  private final Topic topic;
  private final MetadataCache topics;
  private final TransactionExpiry expiry;
  private final ClockTime time;
  private final ClockTimer timer;
  private final LongSupplier expiryMs;
  private final LedPartitions led = new LedPartitions();
  private final EventQueues events;

  /** Of each partition's latest load. */
  private final Map<Integer, TransactionCompleter> completers = new ConcurrentHashMap<>();

  private final CoordinatorRuntime<TransactionShard, TransactionRecord> runtime;
  private final TransactionCompleter.Markers markers;
  private final MarkerGate gate;
  private final Executor executor;
  private final TransactionSettings settings;

  private RunningTransactions(
      Topic topic,
      CombinedNode node,
      TransactionSettings settings,
      ProducerIds ids,
      TransactionCompleter.Markers markers,
      MarkerGate gate,
      Surroundings around,
      Executor executor) {
    this.topic = topic;
    this.markers = markers;
    this.gate = gate;
    this.settings = settings;
    this.executor = executor;
    this.topics = node.cache();
    this.expiryMs = node.store().expiry()::nowMs;
    expiry = new TransactionExpiry(this::transactionVersion, ids::take, settings.idExpirationMs());
    time = new ClockTime(around.clock(), around.platform());
    timer = new ClockTimer(time, around.scheduler());
    events = new EventQueues(led, time.platform(), THREAD, settings.threads());
    runtime = runtime(settings.loadBufferBytes());
  }

  private TransactionCompleter newCompleter(TopicPartition name) {
    Partition partition = led.require(name);
    // Without followers, a write costs less than its timer.
    long lingerMs =
        partition.state().replicas.length > 1 ? TransactionCompleter.REPLICATED_LINGER_MS : 0;
    TransactionCompleter completer =
        new TransactionCompleter(
            markers, gate, timer, partition.leaderEpoch(), lingerMs, this::complete);
    completers.put(name.partition(), completer);
    return completer;
  }

  private Optional<TransactionCompleter> completerOf(int partition) {
    return Optional.ofNullable(completers.get(partition));
  }

  private void reportCommit(int partition, Runnable report) {
    events.commitOnCaller(
        partition,
        () -> completerOf(partition).filter(TransactionCompleter::awaitsDecision).isEmpty(),
        report);
  }

  private CoordinatorRuntime<TransactionShard, TransactionRecord> runtime(int loadBufferBytes) {
    TransactionRecordFormat format = new TransactionRecordFormat(this::transactionVersion);
    NoRuntimeMetrics runtimeMetrics = new NoRuntimeMetrics();
    LogContext context = new LogContext("[transactions] ");
    return new CoordinatorRuntime.Builder<TransactionShard, TransactionRecord>()
        .withLogContext(context)
        .withTime(time)
        .withTimer(timer)
        .withWriteTimeout(WRITE_TIMEOUT)
        .withEventProcessor(events)
        .withPartitionWriter(
            new StateWriter(
                led,
                (producer, partitions, rule) ->
                    CompletableFuture.failedFuture(
                        new UnsupportedVersionException(
                            "__transaction_state does not accept transactional writes")),
                (records, partition) -> {},
                this::reportCommit))
        .withLoader(new StateLoader<>(led, executor, time, loadBufferBytes, format))
        .withCoordinatorShardBuilderSupplier(() ->
            new TransactionShard.Builder(
                topics.limits(), timer::nowMs, this::newCompleter, this::resume))
        .withCoordinatorRuntimeMetrics(runtimeMetrics)
        .withCoordinatorMetrics(new NoShardMetrics())
        .withSerializer(format)
        .withExecutorService(time.platform().newPool(THREAD + "background-", 1))
        .withCachedBufferMaxBytesSupplier(() -> StateWriter.cachedBufferBytes(MAX_BUFFER_BYTES))
        .build();
  }

  /** Starts a coordinator that leads no partition yet. */
  static RunningTransactions start(
      Topic topic,
      CombinedNode node,
      TransactionSettings settings,
      ProducerIds ids,
      TransactionCompleter.Markers markers,
      MarkerGate gate,
      Surroundings around,
      Executor executor) {
    RunningTransactions transactions =
        new RunningTransactions(topic, node, settings, ids, markers, gate, around, executor);
    transactions.timer.every(settings.timeoutCheckMs(), transactions::abortTimedOut);
    transactions.timer.every(settings.expiryCheckMs(), transactions::forgetExpired);
    return transactions;
  }

  /** Markers carry the epoch of the load as their coordinator epoch. */
  @Override
  public boolean loadsInEachEpoch() {
    return true;
  }

  @Override
  public LedPartitions.Led lead(Partition partition) {
    LedPartitions.Led added = led.add(partition);
    runtime.scheduleLoadOperation(name(partition.index()), partition.leaderEpoch());
    return added;
  }

  @Override
  public void resign(int partition) {
    led.remove(partition);
    runtime.scheduleUnloadOperation(name(partition), OptionalInt.empty());
  }

  @Override
  public CompletableFuture<Void> settled() {
    return led.settled(timer);
  }

  private TopicPartition name(int partition) {
    return new TopicPartition(topic.name(), partition);
  }

  private TopicPartition partitionOf(String transactionalId) {
    return name(LazyCoordinator.partitionFor(transactionalId, topic.partitionCount()));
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

  long nowMs() {
    return time.milliseconds();
  }

  /**
   * Changes a transaction and completes when the change is committed. If the change ends the
   * transaction, the markers are written afterwards.
   */
  <T> CompletableFuture<T> change(
      String what, String transactionalId, Function<TransactionShard, Decision<T>> decide) {
    TopicPartition name = partitionOf(transactionalId);
    // The pool gets these events together, so they share a batch.
    return events.runOnCaller(
        name.partition(),
        () -> false,
        () -> {
          completerOf(name.partition()).ifPresent(TransactionCompleter::writeFinished);
          return write(what, name, decide);
        });
  }

  /** Whether the first attempt to write the markers of an id's transaction is in progress. */
  boolean isAttemptingMarkers(String transactionalId) {
    return completerOf(partitionOf(transactionalId).partition())
        .filter(completer -> completer.isAttemptingMarkers(transactionalId))
        .isPresent();
  }

  /** Completes when that attempt has ended, or when a produce would stop waiting for it. */
  CompletableFuture<Void> markersAttempted(String transactionalId) {
    return completerOf(partitionOf(transactionalId).partition())
        .map(completer -> completer.markersAttempted(transactionalId, settings.joinPatienceMs()))
        .orElseGet(() -> CompletableFuture.completedFuture(null));
  }

  private <T> CompletableFuture<T> write(
      String what, TopicPartition name, Function<TransactionShard, Decision<T>> decide) {
    return runtime.scheduleWriteOperation(
        what,
        name,
        shard -> {
          Decision<T> decision = decide.apply(shard);
          return completing(
              shard, decision.next().stream().toList(), decision.records(), decision.response());
        });
  }

  /**
   * A result whose markers start in the shard's turn, as soon as it is committed. A stage added to
   * the operation's future could run much later, and its markers would then end the producer's next
   * transaction.
   */
  private <T> CoordinatorResult<T, TransactionRecord> completing(
      TransactionShard shard,
      List<TransactionMetadata> states,
      List<TransactionRecord> records,
      T response) {
    CompletableFuture<Void> committed = shard.completer().whenCommitted(states);
    return new CoordinatorResult<>(
        records, response, committed, /* replayRecords= */ true, /* isAtomic= */ true);
  }

  /** Reads the committed state of one id, on this thread if its shard is idle. */
  <T> CompletableFuture<T> read(
      String what,
      String transactionalId,
      CoordinatorReadOperation<TransactionShard, T> operation) {
    TopicPartition name = partitionOf(transactionalId);
    return events.runOnCaller(
        name.partition(), () -> true, () -> runtime.scheduleReadOperation(what, name, operation));
  }

  /** Reads the committed state of every shard. */
  <T> List<CompletableFuture<T>> readAll(
      String what, CoordinatorReadOperation<TransactionShard, T> operation) {
    return runtime.scheduleReadAllOperation(what, operation);
  }

  /** Returns a transaction's outcome to a leader, if one of the shards knows its producer. */
  CompletableFuture<Inquiry.Result> inquire(Inquiry inquiry) {
    List<CompletableFuture<List<TransactionMetadata>>> shards =
        readAll("inquire", (shard, committed) -> statesFor(inquiry, shard, committed));
    return CompletableFuture.allOf(shards.toArray(CompletableFuture<?>[]::new))
        .handle((done, anyFailure) ->
            shards.stream()
                .filter(shard -> !shard.isCompletedExceptionally())
                .map(CompletableFuture::join)
                .toList())
        .thenCompose(served ->
            served.stream()
                .flatMap(List::stream)
                .findFirst()
                .map(state -> verdictOn(inquiry, state))
                .orElse(CompletableFuture.completedFuture(Verdict.NOT_HERE))
                .thenApply(verdict -> new Inquiry.Result(verdict, served.size())));
  }

  /** A transaction that is ending counts as open, so its marker must still be on the way. */
  private static List<TransactionMetadata> statesFor(
      Inquiry inquiry, TransactionShard shard, long committed) {
    List<TransactionMetadata> states = shard.all(committed).filter(inquiry::isAbout).toList();
    for (TransactionMetadata state : states) {
      if ((inquiry.isSuspect() || inquiry.lostMarker() == LostMarker.COMMIT)
          && TransactionShard.isEnding(state)
          && state.topicPartitions().contains(inquiry.partition())
          && !shard.completer().repeat(state, inquiry.partition(), inquiry.nowMs() < 0)) {
        throw Errors.CONCURRENT_TRANSACTIONS.exception(); // The leader asks again.
      }
    }
    return states;
  }

  private CompletableFuture<Verdict> verdictOn(Inquiry inquiry, TransactionMetadata state) {
    DecisionSearch search =
        new DecisionSearch(
            inquiry, this::nowMs, settings.recordsAllTransactions(topics.currentSettings()));
    if (search.isPlainlyOpen(state)) {
      return CompletableFuture.completedFuture(Verdict.OPEN);
    }
    return CompletableFuture.supplyAsync(
            () ->
                search.in(
                    led.require(partitionOf(state.transactionalId())),
                    new TransactionRecordFormat(this::transactionVersion),
                    state),
            executor)
        .thenCompose(verdict -> confirmed(verdict, state.transactionalId()));
  }

  /**
   * A replaced coordinator does not know the current transaction, and would take it for a committed
   * one. It cannot commit a write, so this writes the state again.
   */
  private CompletableFuture<Verdict> confirmed(Verdict verdict, String id) {
    return verdict == Verdict.COMMITTED
        ? change("confirm", id, shard -> Decision.move(shard.require(id), verdict))
        : CompletableFuture.completedFuture(verdict);
  }

  /**
   * Moves a transaction whose markers are all written to its COMPLETE state. A retry after a
   * timeout may find the producer's next transaction, which must not be completed.
   */
  private CompletableFuture<Void> complete(TransactionMetadata ending) {
    return write(
        "complete",
        partitionOf(ending.transactionalId()),
        shard ->
            shard
                .find(ending.transactionalId())
                .filter(ending::equals)
                .map(state ->
                    Decision.<Void>move(
                        Transition.after(state, last -> last.prepareComplete(nowMs())), null))
                .orElse(Decision.stay(null)));
  }

  /** Completes the transactions that were in a PREPARE state when the partition was loaded. */
  private void resume(TopicPartition loaded) {
    CompletableFuture<?> unused = runtime.scheduleWriteOperation("resume", loaded, this::decided);
  }

  /** Starts the markers of all transactions in a PREPARE state, unless they are in progress. */
  private CoordinatorResult<Void, TransactionRecord> decided(TransactionShard shard) {
    return completing(shard, shard.selectActive(TransactionShard::isEnding), List.of(), null);
  }

  /** Completes when every decided transaction of a led partition has reached the gate. */
  CompletableFuture<Void> startDecided(Partition partition) {
    TopicPartition name = name(partition.index());
    return led.isSettled(partition.index()) && !led.require(name).isFenced()
        ? runtime.scheduleWriteOperation("resume", name, this::decided)
        : CompletableFuture.failedFuture(Errors.COORDINATOR_LOAD_IN_PROGRESS.exception());
  }

  /** Runs the periodic checks now. Completes when their changes are committed. */
  CompletableFuture<?> expireNow() {
    abortTimedOut();
    forgetExpired();
    return finish();
  }

  private void abortTimedOut() {

    runtime
        .scheduleWriteAllOperation(
            "abort", shard -> expiry.abort(shard, nowMs(), expiryMs.getAsLong()))
        .forEach(aborted -> {
          CompletableFuture<?> unused = aborted.thenAccept(TransactionExpiry::log);
        });
    runtime.scheduleWriteAllOperation("resume", this::decided);
  }

  private void forgetExpired() {

    runtime.scheduleWriteAllOperation(
        "forget", shard -> expiry.forget(shard, expiryMs.getAsLong()));
  }

  @Override
  public void close() {
    Utils.closeQuietly(runtime, "the transaction coordinator");
  }

  /** Sends an empty write to every shard, which responds after all earlier writes. */
  @Override
  public CompletableFuture<?> finish() {
    completers.values().forEach(TransactionCompleter::writeFinished);
    return CompletableFuture.allOf(
        runtime
            .scheduleWriteAllOperation(
                "finish", shard -> new CoordinatorResult<Void, TransactionRecord>(List.of()))
            .stream()
            .map(response -> response.exceptionally(RunningTransactions::unlessNotLoaded))
            .toArray(CompletableFuture<?>[]::new));
  }

  /** A shard that is still loading has no pending writes. */
  private static Void unlessNotLoaded(Throwable failure) {
    if (TransactionErrors.cause(failure) instanceof CoordinatorLoadInProgressException) {
      return null;
    }
    throw new CompletionException(TransactionErrors.cause(failure));
  }

  /** The coordinator runtime requires shard metrics; these shards record none. */
  private static final class NoShardMetrics extends CoordinatorMetrics {

    @Override
    public CoordinatorMetricsShard newMetricsShard(
        SnapshotRegistry snapshots, TopicPartition name) {
      throw new UnsupportedOperationException("Transaction shards have no metrics");
    }

    @Override
    public void activateMetricsShard(CoordinatorMetricsShard shard) {}

    @Override
    public void deactivateMetricsShard(CoordinatorMetricsShard shard) {}

    @Override
    public void onUpdateLastCommittedOffset(TopicPartition partition, long offset) {}
  }
}
