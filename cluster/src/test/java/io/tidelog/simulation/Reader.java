package io.tidelog.simulation;

import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.PartitionLog;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.metadata.PartitionRegistration;

/** A consumer of one partition. It compares all that it gets and skips with the {@link History}. */
final class Reader extends Client {
  private static final int FETCH_VERSION = 15;
  private static final int LIST_OFFSETS_VERSION = 7;

  final History partition;

  /** The latest value of each key that this pass has read. */
  final Map<String, String> values = new TreeMap<>();

  boolean isActive = true;
  boolean stopsAtEnd;

  long position;

  /** The broker that served the last response. */
  int servedBy = -1;

  private final IsolationLevel isolation;

  /** Whether it reads the log once. It then starts again after any error, to be one quick pass. */
  private final boolean isOnePass;

  /** The lost ranges of the leader when this pass began. */
  private List<OffsetRange> lostAtFirst = List.of();

  Reader(Simulation sim, History partition, IsolationLevel isolation, boolean isOnePass) {
    super(sim);
    this.partition = partition;
    this.isolation = isolation;
    this.isOnePass = isOnePass;
    // A real consumer finds the truncation by the leader epoch.
    partition.whenTruncated.add(end -> position = Math.min(position, end));
  }

  void run() {
    if (!isActive || (stopsAtEnd && position >= partition.end())) {
      isActive = false;
      progressed(partition);
      return;
    }
    if (position < partition.end()) {
      waitsFor(partition);
    }
    int lostTails = partition.lostTails;
    PartitionRegistration state = stateOf(partition);
    if (isOnePass && position == 0 && state.leader >= 0) {
      lostAtFirst = lostRanges(state.leader);
    }
    FetchPartition wanted =
        new FetchPartition()
            .setPartition(partition.index)
            .setCurrentLeaderEpoch(state.leaderEpoch)
            .setFetchOffset(position)
            .setPartitionMaxBytes(events.percent(20) ? 300 : 100_000);
    FetchRequestData request =
        new FetchRequestData()
            .setMinBytes(sim.scenario.has(Scenario.Extra.TUNED) && events.percent(50) ? 1000 : 1)
            .setMaxWaitMs(isOnePass ? 0 : 300)
            .setIsolationLevel(isolation.id())
            .setTopics(
                List.of(
                    new FetchTopic()
                        .setTopicId(partition.topic.id())
                        .setPartitions(List.of(wanted))));
    send(
        partition,
        request,
        FETCH_VERSION,
        FetchResponseData.class,
        response -> {
          if (lostTails == partition.lostTails) {
            fetched(state.leader, response.responses().get(0).partitions().get(0));
          } else {
            retry();
          }
        },
        this::retry);
  }

  /** Continues after it has stopped at the end. */
  void resume() {
    isActive = true;
    run();
  }

  /**
   * Whether its values must be the partition's present ones. A record may have been committed since
   * the pass ended. And a restore replaces compacted offsets with those of another replica, which
   * may have removed the expired tombstone of a value that the pass had read, as after a failover.
   */
  boolean hasOneView() {
    return !partition.topic.isCompacted()
        || (position >= partition.end() && lostRanges(servedBy).equals(lostAtFirst));
  }

  private List<OffsetRange> lostRanges(int brokerId) {
    PartitionLog log = sim.machine(brokerId).anyLog(partition);
    return log == null ? List.of() : LogHealing.of(log).awaited();
  }

  private void retry() {
    if (isOnePass) {
      rewind();
    }
    run();
  }

  private void rewind() {
    position = 0;
    values.clear();
  }

  private void fetched(int brokerId, PartitionData data) {
    Errors error = errorOf(data.errorCode(), ApiKeys.FETCH);
    if (error == Errors.OFFSET_OUT_OF_RANGE) {
      reset();
      return;
    }
    if (error != Errors.NONE) {
      backOff(this::retry);
      return;
    }
    servedBy = brokerId;
    long before = position;
    consume(brokerId, data);
    if (position > before) {
      progressed(partition);
    }
    if (isOnePass) {
      isActive = position < partition.end();
      events.after(position == before ? 100 : 0, this::run);
      return;
    }
    if (events.fault(4)) {
      rewind();
    }
    events.after(events.random.nextInt(position < data.highWatermark() ? 20 : 400), this::run);
  }

  /** Drops aborted records as the Java consumer does. */
  private void consume(int brokerId, PartitionData data) {
    Queue<AbortedTransaction> aborts =
        new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));
    aborts.addAll(Objects.requireNonNullElse(data.abortedTransactions(), List.of()));
    Set<Long> aborting = new HashSet<>();
    for (RecordBatch batch : FetchResponse.recordsOrFail(data).batches()) {
      events.check(
          batch.isValid(),
          "Broker %d serves a corrupt batch of %s at offset %d",
          brokerId,
          partition,
          position);
      while (batch.hasProducerId()
          && !aborts.isEmpty()
          && aborts.peek().firstOffset() <= batch.lastOffset()) {
        aborting.add(aborts.remove().producerId());
      }
      for (Entry entry : Entry.allOf(batch)) {
        if (entry.marker() == ControlRecordType.ABORT) {
          aborting.remove(batch.producerId());
        }
        if (entry.offset() >= position) {
          skipTo(brokerId, entry.offset());
          partition.served(brokerId, entry);
          position++;
          deliver(
              brokerId,
              entry,
              entry.transaction() != null && aborting.contains(batch.producerId()));
        }
      }
      skipTo(brokerId, batch.nextOffset());
    }
  }

  private void deliver(int brokerId, Entry entry, boolean isAborted) {
    if (entry.marker() != null || isolation != IsolationLevel.READ_COMMITTED) {
      return;
    }
    if (entry.transaction() != null) {
      partition.filtered(brokerId, entry, !isAborted);
    }
    if (!isAborted && entry.key() != null) {
      values.compute(entry.key(), (key, old) -> entry.value());
    }
  }

  private void skipTo(int brokerId, long offset) {
    if (offset > position) {
      partition.skipped(brokerId, position, offset);
      position = offset;
    }
  }

  /** auto.offset.reset=earliest. */
  private void reset() {
    int lostTails = partition.lostTails;
    PartitionRegistration state = stateOf(partition);
    ListOffsetsPartition wanted =
        new ListOffsetsPartition()
            .setPartitionIndex(partition.index)
            .setCurrentLeaderEpoch(state.leaderEpoch)
            .setTimestamp(ListOffsetsRequest.EARLIEST_TIMESTAMP);
    ListOffsetsRequestData request =
        new ListOffsetsRequestData()
            .setReplicaId(-1)
            .setTopics(
                List.of(
                    new ListOffsetsTopic()
                        .setName(partition.topic.name())
                        .setPartitions(List.of(wanted))));
    send(
        partition,
        request,
        LIST_OFFSETS_VERSION,
        ListOffsetsResponseData.class,
        response -> {
          if (lostTails != partition.lostTails) {
            retry();
            return;
          }
          ListOffsetsPartitionResponse start = response.topics().get(0).partitions().get(0);
          if (errorOf(start.errorCode(), ApiKeys.LIST_OFFSETS) != Errors.NONE) {
            backOff(this::retry);
            return;
          }
          events.check(
              start.offset() > position,
              "Broker %d rejects offset %d of %s, which it has truncated",
              state.leader,
              position,
              partition);
          skipTo(state.leader, start.offset());
          run();
        },
        this::retry);
  }
}
