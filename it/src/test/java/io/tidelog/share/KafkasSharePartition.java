package io.tidelog.share;

import io.tidelog.coordinator.share.ShareGroupSettings;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import kafka.server.share.SharePartition;
import org.apache.kafka.clients.consumer.internals.ShareAcquireMode;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfigProvider;
import org.apache.kafka.server.share.acknowledge.ShareAcknowledgementBatch;
import org.apache.kafka.server.share.dlq.ShareGroupDLQManager;
import org.apache.kafka.server.share.dlq.ShareGroupDLQRecordParameter;
import org.apache.kafka.server.share.fetch.InFlightBatch;
import org.apache.kafka.server.share.fetch.InFlightState;
import org.apache.kafka.server.share.fetch.RecordState;
import org.apache.kafka.server.share.persister.PartitionStateBatchData;
import org.apache.kafka.server.share.persister.Persister;
import org.apache.kafka.server.share.persister.ReadShareGroupStateResult;
import org.apache.kafka.server.share.persister.WriteShareGroupStateParameters;
import org.apache.kafka.server.share.persister.WriteShareGroupStateResult;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchPartitionData;
import org.apache.kafka.server.util.timer.Timer;
import org.apache.kafka.server.util.timer.TimerTask;
import org.apache.kafka.server.util.timer.TimerTaskEntry;

/** Kafka's own SharePartition, with a clock, a persister and a dead-letter queue to step. */
final class KafkasSharePartition implements AutoCloseable {
  private static final Uuid TOPIC = new Uuid(1, 1);
  private static final Map<String, Method> METHODS = new ConcurrentHashMap<>();

  /** The delivery count and the cause of each offset's dead letter. */
  final Map<Long, String> letters = new TreeMap<>();

  StoredState stored;

  private final SharePartition partition;
  private final ShareGroupSettings settings;
  private final Queue<Consumer<Boolean>> writes = new ArrayDeque<>();
  private final NavigableMap<Long, List<TimerTask>> timers = new TreeMap<>();
  private long nowMs;

  KafkasSharePartition(StoredState stored, ShareGroupSettings settings, long nowMs)
      throws ReflectiveOperationException {
    this.stored = stored;
    this.settings = settings;
    this.nowMs = nowMs;
    Constructor<?> constructor =
        Arrays.stream(SharePartition.class.getDeclaredConstructors())
            .filter(each -> each.getParameterCount() == 15)
            .findFirst()
            .orElseThrow();
    constructor.setAccessible(true);
    partition =
        (SharePartition)
            constructor.newInstance(
                "group",
                new TopicIdPartition(TOPIC, 0, "topic"),
                0,
                settings.maxRecordLocks(),
                settings.deliveryCountLimit(),
                settings.lockDurationMs(),
                fake(Timer.class, (method, argument) -> add((TimerTask) argument)),
                fake(Time.class, (method, argument) -> this.nowMs),
                fake(Persister.class, (method, argument) -> persist(argument)),
                null,
                (Consumer<Object>) key -> {},
                new Configs(),
                null,
                (Supplier<Boolean>) () -> true,
                fake(
                    ShareGroupDLQManager.class,
                    (method, argument) -> enqueue((ShareGroupDLQRecordParameter) argument)));
    partition.maybeInitialize().join();
  }

  private interface Answer {
    Object to(String method, Object argument);
  }

  private static <T> T fake(Class<T> type, Answer answer) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, all) -> answer.to(method.getName(), all == null ? null : all[0])));
  }

  private final class Configs extends ShareGroupConfigProvider {
    Configs() {
      super(null);
    }

    @Override
    public int recordLockDurationMsOrDefault(String group, int standard) {
      return standard;
    }

    @Override
    public int deliveryCountLimitOrDefault(String group, int standard) {
      return standard;
    }

    @Override
    public int partitionMaxRecordLocksOrDefault(String group, int standard) {
      return standard;
    }

    @Override
    public boolean isRenewAcknowledgeEnabled(String group) {
      return settings.allowsRenewal();
    }

    @Override
    public Optional<String> errorsDLQTopicName(String group) {
      return Optional.of(settings.deadLetterTopic()).filter(name -> !name.isEmpty());
    }
  }

  private Object add(TimerTask task) {
    TimerTaskEntry entry = new TimerTaskEntry(task, nowMs + task.delayMs); // Else it is cancelled.
    return timers.computeIfAbsent(entry.expirationMs, due -> new ArrayList<>()).add(task);
  }

  private Object enqueue(ShareGroupDLQRecordParameter letter) {
    boolean isRejected = letter.cause().orElseThrow() == ShareGroupDLQManager.CLIENT_REJECT;
    for (long offset = letter.firstOffset(); offset <= letter.lastOffset(); offset++) {
      letters.put(offset, letter.deliveryCount().orElseThrow() + " " + isRejected);
    }
    return CompletableFuture.completedFuture(null);
  }

  private Object persist(Object request) {
    if (!(request instanceof WriteShareGroupStateParameters write)) {
      var result =
          new ReadShareGroupStateResponseData.ReadStateResult()
              .setTopicId(TOPIC)
              .setPartitions(List.of(stored.read()));
      return CompletableFuture.completedFuture(
          ReadShareGroupStateResult.from(
              new ReadShareGroupStateResponseData().setResults(List.of(result))));
    }
    PartitionStateBatchData data =
        write.groupTopicPartitionData().topicsData().get(0).partitions().get(0);
    CompletableFuture<WriteShareGroupStateResult> response = new CompletableFuture<>();
    writes.add(succeeds -> {
      if (succeeds) {
        stored = stored.with(data.startOffset(), data.deliveryCompleteCount(), data.stateBatches());
      }
      Errors error = succeeds ? Errors.NONE : Errors.COORDINATOR_NOT_AVAILABLE;
      var result =
          new WriteShareGroupStateResponseData.WriteStateResult()
              .setTopicId(TOPIC)
              .setPartitions(
                  List.of(
                      new WriteShareGroupStateResponseData.PartitionResult()
                          .setErrorCode(error.code())));
      response.complete(
          WriteShareGroupStateResult.from(
              new WriteShareGroupStateResponseData().setResults(List.of(result))));
    });
    return response;
  }

  void endWrites(boolean succeed) {
    while (!writes.isEmpty()) {
      writes.remove().accept(succeed);
    }
  }

  void advanceTo(long laterMs) {
    nowMs = laterMs;
    while (!timers.isEmpty() && timers.firstKey() <= nowMs) {
      timers.pollFirstEntry().getValue().stream()
          .filter(task -> !task.isCancelled())
          .forEach(TimerTask::run);
    }
  }

  long nextOffset() {
    return (Boolean) call("canAcquireRecords") ? partition.nextFetchOffset() : -1;
  }

  List<AcquiredRecords> acquire(Demand demand, long offset, List<Batch> batches) {
    ByteBuffer bytes = ByteBuffer.allocate(100 * batches.size() + 100);
    List<AbortedTransaction> aborted = new ArrayList<>();
    for (Batch batch : batches) {
      try (MemoryRecordsBuilder builder =
          MemoryRecords.builder(
              bytes,
              RecordBatch.MAGIC_VALUE_V2,
              Compression.NONE,
              TimestampType.CREATE_TIME,
              batch.first(),
              0,
              batch.first(),
              (short) 0,
              0,
              batch.isAborted(),
              0)) {
        builder.appendWithOffset(batch.last(), 0, (byte[]) null, null);
      }
      if (batch.isAborted()) {
        aborted.add(
            new AbortedTransaction().setProducerId(batch.first()).setFirstOffset(batch.first()));
      }
    }
    FetchPartitionData read =
        new FetchPartitionData(
            Errors.NONE,
            0,
            0,
            MemoryRecords.readableRecords(bytes.flip()),
            Optional.empty(),
            OptionalLong.empty(),
            Optional.of(aborted),
            OptionalInt.empty(),
            false);
    return partition
        .acquire(
            demand.member(),
            demand.isRecordLimit()
                ? ShareAcquireMode.RECORD_LIMIT
                : ShareAcquireMode.BATCH_OPTIMIZED,
            demand.batchSize(),
            demand.maxRecords(),
            offset,
            read,
            FetchIsolation.TXN_COMMITTED)
        .acquiredRecords();
  }

  /** The error that is known before the write. */
  Errors acknowledge(String member, List<Acknowledgement> all) {
    return partition
        .acknowledge(
            member,
            all.stream()
                .map(each -> new ShareAcknowledgementBatch(each.first(), each.last(), each.types()))
                .toList())
        .handle((done, failure) -> failure == null ? Errors.NONE : Errors.forException(failure))
        .getNow(Errors.NONE);
  }

  void release(String member) {
    CompletableFuture<?> unused = partition.releaseAcquiredRecords(member);
  }

  void logStartsAt(long offset) {
    call("updateCacheAndOffsets", offset);
  }

  /**
   * Kafka moves its start offset only after a write, and after a load not beyond what it has
   * fetched since. Tidelog moves it at once.
   */
  void moveStart() {
    if ((Boolean) call("isPersisterReadGapWindowActive")) {
      long gap = start();
      for (Object value : ((Map<?, ?>) call("cachedState")).values()) {
        InFlightBatch batch = (InFlightBatch) value;
        if (batch.firstOffset() > gap) {
          break;
        }
        gap = Math.max(gap, batch.lastOffset() + 1);
      }
      call("maybeUpdatePersisterGapWindowStartOffset", gap);
    }
    call("maybeUpdateCachedStateAndOffsets");
  }

  long start() {
    return (Long) call("startOffset");
  }

  /** The unfinished records that have been delivered, by offset. */
  Map<Long, String> unfinished() {
    Map<Long, String> found = new TreeMap<>();
    for (Object value : ((Map<?, ?>) call("cachedState")).values()) {
      InFlightBatch batch = (InFlightBatch) value;
      for (long offset = batch.firstOffset(); offset <= batch.lastOffset(); offset++) {
        InFlightState state =
            batch.offsetState() != null
                ? batch.offsetState().get(offset)
                : new InFlightState(
                    batch.batchState(), batch.batchDeliveryCount(), batch.batchMemberId());
        if (state.deliveryCount() > 0
            && state.state() != RecordState.ACKNOWLEDGED
            && state.state() != RecordState.ARCHIVED) {
          found.put(offset, state.state() + " " + state.deliveryCount() + " " + state.memberId());
        }
      }
    }
    return found;
  }

  private Object call(String name, Object... arguments) {
    Method method =
        METHODS.computeIfAbsent(
            name,
            key ->
                Arrays.stream(SharePartition.class.getDeclaredMethods())
                    .filter(each -> each.getName().equals(key))
                    .findFirst()
                    .orElseThrow());
    method.setAccessible(true);
    try {
      return method.invoke(partition, arguments);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    partition.close();
  }
}
