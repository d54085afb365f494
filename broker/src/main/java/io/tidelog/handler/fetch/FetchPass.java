package io.tidelog.handler.fetch;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.handler.common.LogErrors;
import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.log.EpochEnd;
import io.tidelog.log.LogSlice;
import io.tidelog.log.LogView;
import io.tidelog.log.PartitionLog;
import io.tidelog.log.ReadUpTo;
import io.tidelog.protocol.SliceRecords;
import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchResponse;

/**
 * One read of a fetch's partitions, in order, and the response that it builds. The first partition
 * with data returns one whole batch of any size; after that, only whole batches that fit the limit
 * are added. An incremental fetch skips unchanged partitions without touching their logs.
 *
 * <p>A pass runs on an event loop. From the first partition whose records may be cold, it defers
 * all reads. A worker then calls {@link #readDeferred}, and the loop {@link #collectDeferred}.
 *
 * <p>The response pins file slices, so every pass must end in {@link #commit} or {@link #discard}.
 */
final class FetchPass {
  private static final short LAST_VERSION_WITHOUT_STORAGE_ERROR = 5;
  private static final short FIRST_VERSION_WITH_LEADER_HINT = 16;

  /** The loop leaves further reads of a pass to a worker, even if their records are cached. */
  private static final int MAX_READS_ON_LOOP = 256;

  /** For all partitions of a pass together. */
  private static final int MAX_READ_AHEAD_BYTES = 16 << 20;

  /** A read that is left to a worker. */
  private static final class Deferred {
    private final FetchedPartition partition;
    private final PartitionRead read;
    private final boolean mustInclude;
    private Exception failure;

    Deferred(FetchedPartition partition, PartitionRead read, boolean mustInclude) {
      this.partition = partition;
      this.read = read;
      this.mustInclude = mustInclude;
    }
  }

  private final FetchParams params;
  private final FetchedPartitions partitions;
  private final boolean isIncremental;
  private final LogErrors errors;
  private final FetchResponseData response = new FetchResponseData();
  private final Map<FetchedPartition, PartitionData> included = new LinkedHashMap<>();
  private List<Deferred> deferred = List.of();
  private int deferredDone;
  private int readAheadBytes;
  private int reads;
  private int bytes;
  private boolean mustRespond;

  FetchPass(
      FetchParams params, FetchedPartitions partitions, boolean isIncremental, LogErrors errors) {
    this.params = params;
    this.partitions = partitions;
    this.isIncremental = isIncremental;
    this.errors = errors;
  }

  FetchPass read() {
    partitions.visit(this::visit);
    return this;
  }

  /** Like {@link #read}, but watches each log first, so that no later append is missed. */
  FetchPass readAndWatch() {
    partitions.visitAndWatch(this::visit);
    return this;
  }

  /** Whether a worker must read before the pass can be used. */
  boolean hasDeferred() {
    return deferredDone < deferred.size();
  }

  /** Does the deferred reads, at least one, and loads their records into the page cache. */
  void readDeferred(BooleanSupplier shouldYield) {
    do {
      Deferred next = deferred.get(deferredDone++);
      try {
        LogSlice slice = next.read.read(bytes, params.maxBytes());
        bytes += slice.sizeBytes();
        long offset = next.read.requested().fetchOffset();
        int maxAheadBytes = Math.max(0, MAX_READ_AHEAD_BYTES - readAheadBytes);
        readAheadBytes += next.read.log().load(slice, offset, maxAheadBytes);
      } catch (IOException | RuntimeException thrown) {
        next.failure = thrown;
      }
    } while (hasDeferred() && !shouldYield.getAsBoolean());
  }

  /** Puts the results of the deferred reads into the response. */
  void collectDeferred() {
    for (Deferred done : deferred) {
      if (done.failure != null) {
        release(done.read.data());
        addError(done.partition, errors.of(done.failure, done.partition.found()));
      } else if (!done.mustInclude && done.read.data().records().sizeInBytes() == 0) {
        included.remove(done.partition);
      }
    }
  }

  /** Whether the response has enough bytes, an error, or a diverging epoch. */
  boolean isSatisfied() {
    return mustRespond || bytes >= params.minBytes();
  }

  /** Returns the response, and records that the client has seen its offsets. */
  FetchResponseData commit() {
    partitions.markSent(included);
    included.forEach(FetchPass::count);
    // Consecutive partitions of one topic share a topic entry.
    FetchedPartition.Key lastKey = null;
    List<PartitionData> lastTopic = null;
    for (Map.Entry<FetchedPartition, PartitionData> entry : included.entrySet()) {
      FetchedPartition.Key key = entry.getKey().key();
      if (lastKey == null || !lastKey.isSameTopic(key)) {
        lastTopic = new ArrayList<>();
        response
            .responses()
            .add(
                new FetchableTopicResponse()
                    .setTopic(key.topic())
                    .setTopicId(key.topicId())
                    .setPartitions(lastTopic));
      }
      lastKey = key;
      lastTopic.add(entry.getValue());
    }
    return response;
  }

  private static void count(FetchedPartition partition, PartitionData data) {
    if (partition.found().topic() != null) {
      boolean hasError = data.errorCode() != Errors.NONE.code();
      partition.found().topic().traffic().fetched(data.records().sizeInBytes(), hasError);
    }
  }

  /** Releases the file slices of a response that will not be sent. */
  void discard() {
    included.values().forEach(FetchPass::release);
  }

  private static void release(PartitionData data) {
    if (data.records() instanceof SliceRecords slice) {
      slice.release();
    }
  }

  private void visit(FetchedPartition partition) {
    Errors denial = params.authorize(partition);
    if (denial != Errors.NONE) {
      addDenial(partition, denial);
      return;
    }
    if (isIncremental && partition.isUnchanged()) {
      return;
    }
    partition.markUnchanged();
    Errors error = check(partition);
    if (error == Errors.NONE) {
      try {
        readPartition(partition, partition.found().log());
        return;
      } catch (IOException | RuntimeException thrown) {
        error = errors.of(thrown, partition.found());
      }
    }
    addError(partition, error);
  }

  private Errors check(FetchedPartition partition) {
    int clientEpoch =
        Math.max(partition.requested().currentLeaderEpoch(), RecordBatch.NO_LEADER_EPOCH);
    PartitionLookup found = partition.found().checkEpoch(clientEpoch);
    if (!found.isUsable()) {
      return found.error();
    }
    if (params.isFromFollower()) {
      // Every partition has one replica, so there are no followers.
      return clientEpoch < 0 ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.UNKNOWN_LEADER_EPOCH;
    }
    return found.log().isClosed() ? errors.ofClosedLog(found) : Errors.NONE;
  }

  private void readPartition(FetchedPartition partition, PartitionLog log) throws IOException {
    LogView view = log.view();
    FetchPartition requested = partition.requested();
    long offset = requested.fetchOffset();
    EpochEndOffset diverging = requested.lastFetchedEpoch() < 0 ? null : divergence(partition);
    // As in Kafka, a diverging epoch takes precedence over an offset beyond the log end.
    if (offset < view.start() || (diverging == null && offset > view.end())) {
      addError(partition, Errors.OFFSET_OUT_OF_RANGE);
      return;
    }
    boolean isBehind = diverging == null && offset < view.bound(params.bound());
    if (isBehind && Math.min(requested.partitionMaxBytes(), params.maxBytes()) < 0) {
      addError(partition, Errors.UNKNOWN_SERVER_ERROR); // Kafka's error for a negative limit.
      return;
    }
    boolean mustInclude = !isIncremental || diverging != null || !partition.wasSent(view);
    if (!isBehind && !mustInclude) {
      return;
    }
    partition.markChanged();
    PartitionData data =
        PartitionRead.setOffsets(new PartitionData(), view)
            .setPartitionIndex(requested.partition())
            .setAbortedTransactions(
                params.bound() == ReadUpTo.LAST_STABLE_OFFSET ? List.of() : null)
            .setRecords(MemoryRecords.EMPTY);
    if (isBehind) {
      // The slice is empty if the last offsets of the log are lost. The fetch then waits for the
      // next append: an invented empty batch would make some clients loop.
      PartitionRead read = new PartitionRead(log, requested, params.bound(), data);
      if (!tryRead(read)) {
        deferred = deferred.isEmpty() ? new ArrayList<>() : deferred;
        deferred.add(new Deferred(partition, read, mustInclude));
        included.put(partition, data); // This keeps its place in the response.
        return;
      }
    }
    if (diverging != null) {
      mustRespond = true;
      data.setDivergingEpoch(diverging);
    }
    if (mustInclude || data.records().sizeInBytes() > 0) {
      included.put(partition, data);
    }
  }

  /** The point where the reader's log diverges from this one; null if it does not. */
  private static EpochEndOffset divergence(FetchedPartition partition) {
    FetchPartition requested = partition.requested();
    EpochEnd end = partition.found().endOfEpoch(requested.lastFetchedEpoch());
    if (end.equals(EpochEnd.UNKNOWN)) {
      throw Errors.OFFSET_OUT_OF_RANGE.exception();
    }
    boolean matches =
        end.epoch() == requested.lastFetchedEpoch() && end.endOffset() >= requested.fetchOffset();
    return matches
        ? null
        : new EpochEndOffset().setEpoch(end.epoch()).setEndOffset(end.endOffset());
  }

  /** Returns false if a worker must read. Reads keep their order, which the byte limit needs. */
  private boolean tryRead(PartitionRead read) throws IOException {
    if (!deferred.isEmpty() || reads == MAX_READS_ON_LOOP) {
      return false;
    }
    try {
      int readBytes = read.tryRead(bytes, params.maxBytes());
      bytes += readBytes;
      reads += bytes < params.maxBytes() ? 1 : 0;
      return true;
    } catch (WouldBlockException cold) {
      return false;
    }
  }

  /** The same whether or not the partition exists. */
  private void addDenial(FetchedPartition partition, Errors error) {
    mustRespond = true;
    partition.markChanged();
    included.put(
        partition, FetchResponse.partitionResponse(partition.requested().partition(), error));
  }

  private void addError(FetchedPartition partition, Errors error) {
    mustRespond = true;
    partition.markChanged();
    PartitionData data =
        FetchResponse.partitionResponse(
            partition.requested().partition(), forVersion(error, partition.found()));
    if (partition.found().partition() != null) {
      data.setAbortedTransactions(null); // Kafka sends null for a partition that exists.
    }
    boolean isLeaderError =
        error == Errors.NOT_LEADER_OR_FOLLOWER || error == Errors.FENCED_LEADER_EPOCH;
    if (isLeaderError && params.version() >= FIRST_VERSION_WITH_LEADER_HINT) {
      addLeaderHint(partition, data);
    }
    included.put(partition, data);
  }

  private Errors forVersion(Errors error, PartitionLookup found) {
    if (error == Errors.KAFKA_STORAGE_ERROR
        && params.version() <= LAST_VERSION_WITHOUT_STORAGE_ERROR) {
      return Errors.NOT_LEADER_OR_FOLLOWER;
    }
    if (error == Errors.UNKNOWN_TOPIC_OR_PARTITION
        && found.topic() == null
        && params.version() >= FetchParams.FIRST_VERSION_WITH_TOPIC_IDS) {
      return Errors.UNKNOWN_TOPIC_ID; // The request has the zero topic id.
    }
    return error;
  }

  /** Saves the client a Metadata request (KIP-951). */
  private void addLeaderHint(FetchedPartition partition, PartitionData data) {
    data.currentLeader()
        .setLeaderId(params.nodeId())
        .setLeaderEpoch(partition.found().partition().leaderEpoch());
    if (response.nodeEndpoints().isEmpty() && !params.isFromFollower()) {
      InetSocketAddress address = params.leaderAddress();
      response
          .nodeEndpoints()
          .add(
              new NodeEndpoint()
                  .setNodeId(params.nodeId())
                  .setHost(address.getHostString())
                  .setPort(address.getPort()));
    }
  }
}
