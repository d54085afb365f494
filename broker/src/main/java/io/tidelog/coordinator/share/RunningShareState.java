package io.tidelog.coordinator.share;

import io.tidelog.coordinator.ClockTime;
import io.tidelog.coordinator.ClockTimer;
import io.tidelog.coordinator.EventQueues;
import io.tidelog.coordinator.LazyCoordinator;
import io.tidelog.coordinator.LedPartitions;
import io.tidelog.coordinator.MetadataFeed;
import io.tidelog.coordinator.NoRuntimeMetrics;
import io.tidelog.coordinator.StateLoader;
import io.tidelog.coordinator.StateWriter;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.storage.store.Surroundings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.requests.ReadShareGroupStateResponse;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime;
import org.apache.kafka.coordinator.common.runtime.Deserializer;
import org.apache.kafka.coordinator.share.ShareCoordinator;
import org.apache.kafka.coordinator.share.ShareCoordinatorConfig;
import org.apache.kafka.coordinator.share.ShareCoordinatorRecordSerde;
import org.apache.kafka.coordinator.share.ShareCoordinatorService;
import org.apache.kafka.coordinator.share.ShareCoordinatorShard;
import org.apache.kafka.coordinator.share.generated.ShareSnapshotValue;
import org.apache.kafka.coordinator.share.metrics.ShareCoordinatorMetrics;
import org.apache.kafka.server.share.SharePartitionKey;

/** Assembles and runs Kafka's share coordinator for one {@code __share_group_state} topic. */
final class RunningShareState implements LazyCoordinator.Hosted {
  /** A write with up to this many ranges may run on its caller's thread. */
  private static final int MAX_QUICK_RANGES = 1_000;

  private static final int QUICK_BATCH_BYTES = 64 << 10;

  private final MetadataCache topics;
  private final String stateTopic;
  private final int partitionCount;
  private final LedPartitions led = new LedPartitions();
  private final Metrics metrics = new Metrics();
  private final StateLedger ledger;
  private final ClockTimer timer;
  private final EventQueues events;
  private final CoordinatorRuntime<ShareCoordinatorShard, CoordinatorRecord> runtime;
  private final ShareCoordinator coordinator;
  private final MetadataFeed feed;
  private final Executor executor;

  /** With a linger time, a write may have to append the batch of other requests. */
  private final boolean hasQuickWrites;

  /** Starts a coordinator that leads no partition yet and knows no topic. */
  RunningShareState(
      Topic state,
      MetadataCache topics,
      ShareCoordinatorConfig config,
      Surroundings around,
      Executor executor) {
    this.topics = topics;
    this.executor = executor;
    stateTopic = state.name();
    partitionCount = state.partitionCount();
    ledger = new StateLedger(topics.limits().committedOffsetBytes());
    ClockTime time = new ClockTime(around.clock(), around.platform());
    timer = new ClockTimer(time, around.scheduler());
    events =
        new EventQueues(
            led, around.platform(), "tidelog-share-events-", config.shareCoordinatorNumThreads());
    CompressionType codec = config.shareCoordinatorStateTopicCompressionType();
    hasQuickWrites =
        config.shareCoordinatorAppendLingerMs().isEmpty() && codec == CompressionType.NONE;
    String name = "ShareCoordinator id=" + topics.node().nodeId();
    LogContext logging = new LogContext("[" + name + "] ");
    ShareCoordinatorMetrics counters = new ShareCoordinatorMetrics(metrics);
    StateWriter writer = StateWriter.withoutTransactions(led, ledger::written);
    runtime =
        new CoordinatorRuntime.Builder<ShareCoordinatorShard, CoordinatorRecord>()
            .withLogPrefix(name)
            .withLogContext(logging)
            .withTime(time)
            .withTimer(timer)
            .withEventProcessor(events)
            .withExecutorService(around.platform().newPool("tidelog-share-background", 1))
            .withCoordinatorShardBuilderSupplier(() -> new ShareCoordinatorShard.Builder(config))
            .withLoader(
                new StateLoader<CoordinatorRecord>(
                    led,
                    executor,
                    time,
                    config.shareCoordinatorLoadBufferSize(),
                    this::deserializerOf))
            .withPartitionWriter(writer)
            .withSerializer(new ShareCoordinatorRecordSerde())
            .withCompression(Compression.of(codec).build())
            .withAppendLingerMs(config.shareCoordinatorAppendLingerMs())
            .withCachedBufferMaxBytesSupplier(config::shareCoordinatorCachedBufferMaxBytes)
            .withWriteTimeout(Duration.ofMillis(config.shareCoordinatorWriteTimeoutMs()))
            .withCoordinatorMetrics(counters)
            .withCoordinatorRuntimeMetrics(new NoRuntimeMetrics())
            .build();
    coordinator =
        new ShareCoordinatorService(logging, config, runtime, counters, time, timer, writer);
    feed = new MetadataFeed("share coordinator", coordinator::onMetadataUpdate, executor);
    coordinator.startup(state::partitionCount);
  }

  /** Reads the records of one load, and counts them. */
  private Deserializer<CoordinatorRecord> deserializerOf(int partition) {
    ShareCoordinatorRecordSerde records = new ShareCoordinatorRecordSerde();
    ledger.unloaded(partition);
    return (key, value) -> {
      CoordinatorRecord record =
          records.deserialize(key.duplicate(), value == null ? null : value.duplicate());
      ledger.count(partition, key, value);
      return record;
    };
  }

  /**
   * Passes a request of one of the five APIs to the coordinator, which needs nothing of its sender.
   *
   * @throws org.apache.kafka.common.errors.PolicyViolationException if the state would not fit
   */
  CompletableFuture<? extends ApiMessage> serve(ApiMessage request) {
    if (request instanceof WriteShareGroupStateRequestData write) {
      ledger.check(write);
      return write(write);
    } else if (request instanceof InitializeShareGroupStateRequestData initialize) {
      ledger.check(initialize);
      return coordinator
          .initializeState(null, initialize)
          .thenCompose(done -> stamp(initialize, done));
    } else if (request instanceof ReadShareGroupStateRequestData read) {
      return read(read);
    } else if (request instanceof DeleteShareGroupStateRequestData delete) {
      return coordinator.deleteState(null, delete);
    }
    return coordinator.readStateSummary(null, (ReadShareGroupStateSummaryRequestData) request);
  }

  /**
   * Kafka stores a reset with leader epoch 0. This stores it again with the current one, so that
   * {@link TruncatedState} does not mistake it for older state. The group has no members meanwhile.
   */
  private CompletableFuture<InitializeShareGroupStateResponseData> stamp(
      InitializeShareGroupStateRequestData request,
      InitializeShareGroupStateResponseData response) {
    List<CompletableFuture<InitializeShareGroupStateResponseData>> writes = new ArrayList<>();
    for (var topic : request.topics()) {
      for (var partition : topic.partitions()) {
        int index = partition.partition();
        int epoch =
            topics
                .find(topic.topicId())
                .flatMap(found -> found.partition(index))
                .map(Partition::leaderEpoch)
                .orElse(0);
        if (epoch > 0 && partition.startOffset() >= 0) {
          var one =
              new InitializeShareGroupStateRequestData.InitializeStateData()
                  .setTopicId(topic.topicId())
                  .setPartitions(List.of(partition));
          var again =
              new InitializeShareGroupStateRequestData()
                  .setGroupId(request.groupId())
                  .setTopics(List.of(one));
          var stored =
              new TopicPartition(
                  stateTopic, partitionFor(request.groupId(), topic.topicId(), index));
          writes.add(
              runtime.scheduleWriteOperation(
                  "stamp", stored, shard -> withEpoch(shard.initializeState(again), epoch)));
        }
      }
    }
    return StateClient.allOf(writes).thenApply(all -> response);
  }

  private static <T> CoordinatorResult<T, CoordinatorRecord> withEpoch(
      CoordinatorResult<T, CoordinatorRecord> reset, int leaderEpoch) {
    reset
        .records()
        .forEach(
            record -> ((ShareSnapshotValue) record.value().message()).setLeaderEpoch(leaderEpoch));
    return reset;
  }

  private int partitionFor(String group, Uuid topicId, int index) {
    return LazyCoordinator.partitionFor(
        SharePartitionKey.asCoordinatorKey(group, topicId, index), partitionCount);
  }

  /** Any client can fetch for a group without state, and Kafka's shard logs that as an error. */
  private CompletableFuture<ReadShareGroupStateResponseData> read(
      ReadShareGroupStateRequestData request) {
    var topic = request.topics().get(0);
    if (request.topics().size() > 1 || topic.partitions().size() > 1) {
      return coordinator.readState(null, request);
    }
    int index = topic.partitions().get(0).partition();
    var partition = new ReadShareGroupStateSummaryRequestData.PartitionData().setPartition(index);
    var summary =
        new ReadShareGroupStateSummaryRequestData.ReadStateSummaryData()
            .setTopicId(topic.topicId())
            .setPartitions(List.of(partition));
    return coordinator
        .readStateSummary(
            null,
            new ReadShareGroupStateSummaryRequestData()
                .setGroupId(request.groupId())
                .setTopics(List.of(summary)))
        .thenCompose(response -> {
          var stored =
              response.results().stream()
                  .flatMap(result -> result.partitions().stream())
                  .filter(found -> found.errorCode() == 0)
                  .toList();
          if (stored.stream()
              .anyMatch(found -> found.stateEpoch() == 0 && found.startOffset() < 0)) {
            return CompletableFuture.completedFuture(
                ReadShareGroupStateResponse.toErrorResponseData(
                    topic.topicId(),
                    index,
                    Errors.INVALID_REQUEST,
                    "The group has not subscribed to this partition."));
          }
          int leaderEpoch = topic.partitions().get(0).leaderEpoch();
          var read = coordinator.readState(null, request);
          return stored.stream().anyMatch(found -> found.leaderEpoch() < leaderEpoch)
              ? read.thenCompose(state -> synced(state, request.groupId(), topic.topicId(), index))
              : read;
        });
  }

  /**
   * Only a read stores its leader epoch. If a power cut took that record while the leader kept
   * running, {@link TruncatedState} would later drop all acknowledgements of that epoch.
   */
  private CompletableFuture<ReadShareGroupStateResponseData> synced(
      ReadShareGroupStateResponseData response, String group, Uuid topicId, int index) {
    TopicPartition name = new TopicPartition(stateTopic, partitionFor(group, topicId, index));
    return CompletableFuture.completedFuture(name)
        .thenCompose(stored -> led.require(stored).flush())
        .handle((done, failure) ->
            failure == null
                ? response
                : ReadShareGroupStateResponse.toErrorResponseData(
                    topicId, index, Errors.NOT_COORDINATOR, Errors.NOT_COORDINATOR.message()));
  }

  /** Each acknowledgement is a small write, and two hand-offs would cost more than the write. */
  private CompletableFuture<? extends ApiMessage> write(WriteShareGroupStateRequestData request) {
    var topic = request.topics().get(0);
    var first = topic.partitions().get(0);
    if (!hasQuickWrites
        || request.topics().size() > 1
        || topic.partitions().size() > 1
        || first.stateBatches().size() > MAX_QUICK_RANGES) {
      return coordinator.writeState(null, request);
    }
    int partition = partitionFor(request.groupId(), topic.topicId(), first.partition());
    return events.writeOnCaller(
        partition,
        () -> led.canAppendAtOnce(partition, QUICK_BATCH_BYTES),
        () -> coordinator.writeState(null, request));
  }

  MetadataFeed feed() {
    return feed;
  }

  @Override
  public void isCurrent() {
    feed.open(topics::image, image -> {});
  }

  @Override
  public LedPartitions.Led lead(Partition partition) {
    LedPartitions.Led added = led.add(partition);
    coordinator.onElection(partition.index(), partition.leaderEpoch());
    return added;
  }

  @Override
  public void resign(int partition) {
    led.remove(partition);
    ledger.unloaded(partition);
    coordinator.onResignation(partition, OptionalInt.empty());
  }

  @Override
  public CompletableFuture<Void> settled() {
    return led.settled(timer);
  }

  /** An empty write to each shard completes after all earlier ones. */
  @Override
  public CompletableFuture<?> finish() {
    return feed.close()
        .thenCompose(done ->
            CompletableFuture.allOf(
                runtime
                    .scheduleWriteAllOperation(
                        "finish", shard -> new CoordinatorResult<>(List.of()))
                    .toArray(CompletableFuture<?>[]::new)));
  }

  @Override
  public void close() {
    coordinator.shutdown();
    metrics.close();
    IntStream.range(0, partitionCount).forEach(ledger::unloaded);
  }
}
