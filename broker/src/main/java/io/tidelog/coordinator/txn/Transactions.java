package io.tidelog.coordinator.txn;

import io.tidelog.controller.ProducerIds;
import io.tidelog.coordinator.LazyCoordinator;
import io.tidelog.coordinator.MarkerWriter;
import io.tidelog.coordinator.OtherBrokers;
import io.tidelog.coordinator.PartitionVerificationMode;
import io.tidelog.coordinator.ProducerClaim;
import io.tidelog.coordinator.TransactionAdmission;
import io.tidelog.coordinator.TransactionErrors;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.replica.TopicsListener;
import io.tidelog.storage.producer.ActiveProducer;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.store.Surroundings;
import java.io.Closeable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TopicData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.TransactionVersion;

/**
 * The broker's entry point to the transaction coordinator.
 *
 * <p>The first call creates {@code __transaction_state} if necessary, loads its logs and completes
 * the prepared transactions. As in Kafka, only FindCoordinator and InitProducerId create the topic;
 * other requests get NOT_COORDINATOR until it exists. In a cluster it serves the transactional ids
 * of the partitions that this broker leads, and passes verifications on to the other coordinators.
 *
 * <p>A rejection is an error in the response; the futures do not fail.
 */
public final class Transactions implements TransactionAdmission, TopicsListener, Closeable {
  /** The states in which a coordinator tracks a transaction. */
  public static final List<String> OPEN_STATES =
      List.of("Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence");

  private static final int MAX_USED_EPOCHS = 10_000;

  private static final String TRANSACTIONS_TOPIC =
      org.apache.kafka.common.internals.Topic.TRANSACTION_STATE_TOPIC_NAME;

  private final MetadataCache topics;
  private final TransactionSettings settings;
  private final TransactionLimits limits;
  private final ProducerIds ids;
  private final MarkerWriter markers;
  private final MarkerGate gate = new MarkerGate();
  private final AtomicReference<
          BiFunction<TopicPartition, EndTransactionMarker, CompletableFuture<Void>>>
      offsetMarkers = new AtomicReference<>();
  private final LazyCoordinator<RunningTransactions> host;
  private final TransactionResolver resolver;
  private final Map<Long, Integer> usedEpochs = new ConcurrentHashMap<>();

  private volatile Consumer<EndTransactionMarker> beforeOffsetMarker = _ -> {};

  /** Null on a single node. */
  private final OtherBrokers others;

  private Transactions(CombinedNode node, TransactionSettings settings, Surroundings around) {
    this.topics = node.cache();
    this.settings = settings;
    this.limits = new TransactionLimits(topics);
    this.ids = node.control().producerIds();
    this.markers = new MarkerWriter(topics, this::writeOffsetMarker);
    this.others = node.cluster().isEmpty() ? null : new OtherBrokers(node.leaders());
    this.host =
        new LazyCoordinator<>(
            node,
            "transaction coordinator",
            TRANSACTIONS_TOPIC,
            "tidelog-transactions",
            around.platform(),
            (topic, executor) ->
                RunningTransactions.start(
                    topic, node, settings, ids, this::writeMarkers, gate, around, executor));
    this.resolver = new TransactionResolver(node, markers, this::inquire, around);
  }

  private CompletableFuture<Void> writeOffsetMarker(
      TopicPartition partition, EndTransactionMarker marker) {
    beforeOffsetMarker.accept(marker);
    return offsetMarkers.get().apply(partition, marker);
  }

  private Map<TopicPartition, CompletableFuture<Void>> writeMarkers(
      Collection<TopicPartition> partitions, EndTransactionMarker marker) {
    return markers.writeAll(
        partitions, marker, others, one -> resolver.examined(one, marker.producerId()));
  }

  /**
   * Creates the entry point; the coordinator starts on first use.
   *
   * @param surroundings the clock and scheduler for timeouts and expiry
   */
  public static Transactions over(
      CombinedNode node, TransactionSettings settings, Surroundings surroundings) {
    Transactions transactions = new Transactions(node, settings, surroundings);
    node.cache().addListener(transactions);
    node.store().resolveTransactionsWith(transactions.resolver::add);
    return transactions;
  }

  /**
   * Starts the coordinator if its logs hold records, so that open transactions complete or time
   * out. In a cluster it starts once this broker leads a partition. Call it once.
   */
  public void resume() {
    host.followLeadership();
    resolver.start();
    boolean holdsAny =
        topics.find(TRANSACTIONS_TOPIC).stream()
            .flatMap(topic -> topic.ledPartitions().stream())
            .anyMatch(partition -> partition.offsets().end() > partition.offsets().start());
    if (holdsAny) {
      CompletableFuture<?> unused = host.started();
    }
  }

  /** Sets the writer of markers to {@code __consumer_offsets}. Call it before the first request. */
  public void setOffsetMarkerWriter(
      BiFunction<TopicPartition, EndTransactionMarker, CompletableFuture<Void>> writer) {
    offsetMarkers.set(writer);
  }

  /** Sets what gets each marker for a group on this broker, before the next transaction begins. */
  public void beforeOffsetMarker(Consumer<EndTransactionMarker> listener) {
    beforeOffsetMarker = listener;
  }

  /**
   * Returns a hold that has not begun. First it starts the markers that an earlier coordinator may
   * have left half written, so that the hold waits for them. Fails while a partition is not loaded.
   */
  public CompletableFuture<MarkerGate.Hold> prepareHold() {
    MarkerGate.Hold hold = gate.newHold();
    return CompletableFuture.allOf(
            topics.find(TRANSACTIONS_TOPIC).stream()
                .flatMap(topic -> topic.ledPartitions().stream())
                .filter(partition -> partition.offsets().end() > partition.offsets().start())
                .map(partition -> existing(running -> running.startDecided(partition)))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> hold);
  }

  public TransactionSettings settings() {
    return settings;
  }

  /** Starts the coordinator if necessary, and completes when it accepts requests. */
  public CompletableFuture<Void> ready() {
    return host.started().thenApply(running -> null);
  }

  /** Returns {@code __transaction_state}, and creates it if necessary. */
  public CompletableFuture<Topic> topic() {
    return host.topic();
  }

  /**
   * Aborts timed-out transactions and expires unused ids now, instead of at the next periodic
   * check. Completes when the decisions are committed or have failed; their markers follow.
   */
  public CompletableFuture<?> expireNow() {
    return existing(running -> running.expireNow().thenApply(done -> Errors.NONE))
        .exceptionally(TransactionErrors::of);
  }

  /**
   * InitProducerId: returns the id and the next epoch of a transactional id, which this client then
   * holds.
   */
  public CompletableFuture<ProducerGrant> start(StartingProducer producer, String client) {
    if (producer.transactionalId().isEmpty()) {
      return CompletableFuture.completedFuture(ProducerGrant.of(Errors.INVALID_REQUEST));
    }
    if (producer.timeoutMs() <= 0 || producer.timeoutMs() > settings.maxTimeoutMs()) {
      return CompletableFuture.completedFuture(
          ProducerGrant.of(Errors.INVALID_TRANSACTION_TIMEOUT));
    }
    // A known transactional id keeps its producer id, so it must not wait for the controller.
    CompletableFuture<Void> available = ids.available();
    return grant(producer, client)
        .exceptionallyCompose(failure ->
            TransactionErrors.cause(failure) instanceof ProducerIds.NoneReservedException
                ? available.thenCompose(done -> grant(producer, client))
                : CompletableFuture.failedFuture(failure))
        .exceptionally(failure -> ProducerGrant.of(TransactionErrors.of(failure)));
  }

  private CompletableFuture<ProducerGrant> grant(StartingProducer producer, String client) {
    return host.started()
        .thenCompose(running ->
            running.change(
                "start",
                producer.transactionalId(),
                shard -> {
                  Optional<TransactionMetadata> known = shard.find(producer.transactionalId());
                  if (known.isEmpty()) {
                    limits.checkNewId(producer.transactionalId(), client);
                  }
                  shard.writing(producer.transactionalId(), client);
                  return new InitProducerId(
                          producer,
                          ids::take,
                          this::usedEpoch,
                          running.transactionVersion(),
                          running.nowMs())
                      .decide(known);
                }));
  }

  /** A single node forgets only epochs from before startup, so each producer needs one search. */
  private int usedEpoch(long producerId) {
    if (others != null) {
      return highestEpochInPartitions(producerId); // A replica may have caught up since.
    }
    if (usedEpochs.size() >= MAX_USED_EPOCHS) {
      usedEpochs.clear();
    }
    return usedEpochs.computeIfAbsent(producerId, this::highestEpochInPartitions);
  }

  private int highestEpochInPartitions(long producerId) {
    return topics.all().stream()
        .flatMap(topic -> topic.localPartitions().stream())
        .flatMap(partition -> partition.activeProducer(producerId).stream())
        .mapToInt(ActiveProducer::epoch)
        .max()
        .orElse(-1);
  }

  /**
   * Adds partitions to a producer's transaction; the first ones begin it. A client's request waits
   * briefly for the markers of its previous transaction, which is quicker than its retry. A
   * broker's does not, because it would delay the other transactions and markers of its connection.
   */
  public CompletableFuture<Errors> addPartitions(
      ProducerClaim producer, Set<TopicPartition> partitions, TransactionVersion version) {
    if (!producer.isNamed()) {
      return CompletableFuture.completedFuture(Errors.INVALID_REQUEST);
    }
    return existing(
            running -> {
              String id = producer.transactionalId();
              if (!running.isAttemptingMarkers(id)) {
                return add(running, producer, partitions, version);
              } else if (producer.client() == null) {
                return CompletableFuture.completedFuture(Errors.CONCURRENT_TRANSACTIONS);
              }
              return running
                  .markersAttempted(id)
                  .thenCompose(done -> add(running, producer, partitions, version));
            })
        .exceptionally(TransactionErrors::of);
  }

  private CompletableFuture<Errors> add(
      RunningTransactions running,
      ProducerClaim producer,
      Set<TopicPartition> partitions,
      TransactionVersion version) {
    TransactionMembership members = new TransactionMembership(producer, partitions);
    return running.change(
        "add partitions",
        producer.transactionalId(),
        shard -> {
          TransactionMetadata state = shard.require(producer.transactionalId());
          Decision<Errors> decision = members.add(state, version, running.nowMs());
          String client = shard.writing(producer.transactionalId(), producer.client());
          limits.checkPartitions(state, partitions, client);
          return decision;
        });
  }

  /** Returns for each partition whether it is in the producer's transaction. */
  public CompletableFuture<Map<TopicPartition, Errors>> verify(
      ProducerClaim producer, Set<TopicPartition> partitions) {
    if (!producer.isNamed()) {
      return CompletableFuture.completedFuture(all(partitions, Errors.INVALID_REQUEST));
    }
    TransactionMembership members = new TransactionMembership(producer, partitions);
    return existing(running ->
            running.read(
                "verify",
                producer.transactionalId(),
                (shard, committed) ->
                    members.verify(
                        shard
                            .find(producer.transactionalId(), committed)
                            .orElseThrow(Errors.INVALID_PRODUCER_ID_MAPPING::exception))))
        .exceptionally(failure -> all(partitions, TransactionErrors.of(failure)));
  }

  private static Map<TopicPartition, Errors> all(Set<TopicPartition> partitions, Errors error) {
    Map<TopicPartition, Errors> errors = new HashMap<>();
    partitions.forEach(partition -> errors.put(partition, error));
    return errors;
  }

  @Override
  public CompletableFuture<Map<TopicPartition, Errors>> admit(
      ProducerClaim producer, Set<TopicPartition> partitions, PartitionVerificationMode rule) {
    if (rule != PartitionVerificationMode.ADD
        && !TransactionSettings.verifiesPartitions(topics.currentSettings())) {
      return CompletableFuture.completedFuture(Map.of());
    }
    Optional<Topic> states = topics.find(TRANSACTIONS_TOPIC);
    if (states.isEmpty()) {
      return CompletableFuture.completedFuture(all(partitions, Errors.COORDINATOR_NOT_AVAILABLE));
    }
    if (others != null && producer.isNamed()) {
      int index =
          LazyCoordinator.partitionFor(producer.transactionalId(), states.get().partitionCount());
      TopicPartition state = new TopicPartition(TRANSACTIONS_TOPIC, index);
      if (others.lead(state)) {
        return others
            .admit(producer, state, partitions, rule)
            .thenApply(errors -> rejections(errors, rule));
      }
    }
    return rule == PartitionVerificationMode.ADD
        ? addPartitions(producer, partitions, TransactionVersion.TV_2)
            .thenApply(error -> rejections(all(partitions, error), rule))
        : verify(producer, partitions).thenApply(errors -> rejections(errors, rule));
  }

  /** Keeps the rejected partitions, with the errors that Produce and TxnOffsetCommit return. */
  private static Map<TopicPartition, Errors> rejections(
      Map<TopicPartition, Errors> outcomes, PartitionVerificationMode rule) {
    Map<TopicPartition, Errors> rejections = new HashMap<>();
    outcomes.forEach((partition, error) -> {
      if (error == Errors.PRODUCER_FENCED) {
        rejections.put(partition, Errors.INVALID_PRODUCER_EPOCH);
      } else if (error == Errors.TRANSACTION_ABORTABLE
          && rule == PartitionVerificationMode.VERIFY_OLD) {
        rejections.put(partition, Errors.INVALID_TXN_STATE);
      } else if (error != Errors.NONE) {
        rejections.put(partition, error);
      }
    });
    return rejections;
  }

  /** Commits or aborts a transaction. Completes when the PREPARE state is committed. */
  public CompletableFuture<ProducerGrant> end(
      ProducerClaim producer, TransactionResult result, TransactionVersion version) {
    if (!producer.isNamed()) {
      return CompletableFuture.completedFuture(ProducerGrant.of(Errors.INVALID_REQUEST));
    }
    return existing(running ->
            running.change(
                "end",
                producer.transactionalId(),
                shard ->
                    new TransactionEnd(producer, result, version, ids::take, running.nowMs())
                        .decide(shard.require(producer.transactionalId()))))
        .exceptionally(failure -> ProducerGrant.of(TransactionErrors.of(failure)));
  }

  /**
   * WriteTxnMarkers: writes a marker, even for a transaction that this coordinator does not know.
   * Unlike the other futures, this one fails if the log rejects the write.
   *
   * @param isFromOperator whether it may end a transaction that is in doubt
   */
  public CompletableFuture<Void> writeMarker(
      TopicPartition partition, EndTransactionMarker marker, boolean isFromOperator) {
    if (!isFromOperator) {
      return markers.writeForOther(partition, marker, false);
    }
    synchronized (resolver) {
      return markers.writeForOther(partition, marker, true);
    }
  }

  /** Returns a transaction's outcome to a leader. Fails while the coordinator cannot start. */
  public CompletableFuture<Inquiry.Result> inquire(Inquiry inquiry) {
    return existing(running -> running.inquire(inquiry));
  }

  /** The led partitions that have asked the coordinators about a transaction for this long. */
  public List<TopicPartition> inDoubtFor(long ms) {
    return resolver.inDoubtFor(ms);
  }

  /** Whether {@link #isUndecided} may hold for any transaction. */
  public boolean hasUndecided() {
    return resolver.hasUndecided();
  }

  /** Whether only an operator can end the open transaction of a producer in a led partition. */
  public boolean isUndecided(Partition partition, ActiveProducer producer) {
    TopicPartition name = new TopicPartition(partition.topicPartition().topic(), partition.index());
    return resolver.isUndecided(name, producer.producerId());
  }

  /** Describes the transaction of one transactional id. */
  public CompletableFuture<DescribeTransactionsResponseData.TransactionState> describe(
      String transactionalId) {
    DescribeTransactionsResponseData.TransactionState row =
        new DescribeTransactionsResponseData.TransactionState().setTransactionalId(transactionalId);
    if (transactionalId.isEmpty()) {
      return CompletableFuture.completedFuture(row.setErrorCode(Errors.INVALID_REQUEST.code()));
    }
    return existing(running ->
            running.read(
                "describe",
                transactionalId,
                (shard, committed) ->
                    shard
                        .find(transactionalId, committed)
                        .map(state -> fill(row, state))
                        .orElseThrow(Errors.TRANSACTIONAL_ID_NOT_FOUND::exception)))
        .exceptionally(failure -> row.setErrorCode(TransactionErrors.of(failure).code()));
  }

  private static DescribeTransactionsResponseData.TransactionState fill(
      DescribeTransactionsResponseData.TransactionState row, TransactionMetadata state) {
    for (TopicPartition partition : state.topicPartitions()) {
      TopicData topic = row.topics().find(partition.topic());
      if (topic == null) {
        topic = new TopicData().setTopic(partition.topic());
        row.topics().add(topic);
      }
      topic.partitions().add(partition.partition());
    }
    return row.setProducerId(state.producerId())
        .setProducerEpoch(state.producerEpoch())
        .setTransactionState(state.state().stateName())
        .setTransactionTimeoutMs(state.txnTimeoutMs())
        .setTransactionStartTimeMs(state.txnStartTimestamp());
  }

  /** Lists transactions. The caller applies the pattern, which may be slow. */
  public CompletableFuture<ListTransactionsResponseData> list(ListTransactionsRequestData request) {
    return list(request, rows -> {});
  }

  /** Also reports the number of rows of each shard to a callback, which may reject the listing. */
  public CompletableFuture<ListTransactionsResponseData> list(
      ListTransactionsRequestData request, IntConsumer onRows) {
    if (!host.hasTopic()) {
      TransactionListing nothing = new TransactionListing(request, 0);
      return CompletableFuture.completedFuture(
          new ListTransactionsResponseData().setUnknownStateFilters(nothing.unknownStates()));
    }
    return host.started()
        .thenCompose(running -> {
          TransactionListing listing = new TransactionListing(request, running.nowMs());
          return gather(listing, running, onRows);
        })
        .exceptionally(failure ->
            new ListTransactionsResponseData().setErrorCode(TransactionErrors.of(failure).code()));
  }

  /**
   * The start times of the transactions that have begun and are not complete, in epoch
   * milliseconds. It does not start the coordinator, which runs whenever there may be any.
   */
  public CompletableFuture<List<Long>> openSinceMs() {
    RunningTransactions running = host.current();
    List<CompletableFuture<List<TransactionMetadata>>> found =
        running == null
            ? List.of()
            : running
                .readAll(
                    "open",
                    (shard, committed) ->
                        shard.active(committed).filter(Transactions::isOpen).toList())
                .stream()
                .map(some -> some.exceptionally(Transactions::unlessNotServed))
                .toList();
    return CompletableFuture.allOf(found.toArray(CompletableFuture<?>[]::new))
        .thenApply(done ->
            found.stream()
                .flatMap(some -> some.join().stream())
                .map(TransactionMetadata::txnStartTimestamp)
                .toList());
  }

  private static boolean isOpen(TransactionMetadata state) {
    return state.state() == TransactionState.ONGOING || TransactionShard.isEnding(state);
  }

  private static CompletableFuture<ListTransactionsResponseData> gather(
      TransactionListing listing, RunningTransactions running, IntConsumer onRows) {
    List<CompletableFuture<List<ListTransactionsResponseData.TransactionState>>> found =
        running
            .readAll(
                "list",
                (shard, committed) -> {
                  var rows = listing.select(shard, committed).map(TransactionListing::row).toList();
                  onRows.accept(rows.size());
                  return rows;
                })
            .stream()
            .map(some -> some.exceptionally(Transactions::unlessNotServed))
            .toList();
    return CompletableFuture.allOf(found.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> {
          List<ListTransactionsResponseData.TransactionState> rows = new ArrayList<>();
          found.forEach(ofShard -> rows.addAll(ofShard.join()));
          return new ListTransactionsResponseData()
              .setUnknownStateFilters(listing.unknownStates())
              .setTransactionStates(rows);
        });
  }

  /** Skips a partition that failed to load or has just moved. */
  private static <T> List<T> unlessNotServed(Throwable failure) {
    Errors error = TransactionErrors.of(failure);
    if (error == Errors.NOT_COORDINATOR) {
      return List.of();
    }
    throw error.exception();
  }

  private <T> CompletableFuture<T> existing(
      Function<RunningTransactions, CompletableFuture<T>> operation) {
    return host.hasTopic()
        ? host.started().thenCompose(operation)
        : CompletableFuture.failedFuture(
            Errors.NOT_COORDINATOR.exception("__transaction_state does not exist yet."));
  }

  @Override
  public void changed(MetadataDelta delta, MetadataImage image) {
    if (others != null && delta.topicsDelta() != null) {
      others.leadersChanged();
    }
  }

  @Override
  public void deleted(Topic topic) {
    host.deleted(topic);
  }

  /**
   * Fails the pending calls and stops all threads. Call it before the groups and the node are
   * closed.
   */
  @Override
  public void close() {
    resolver.close();
    host.close();
  }
}
