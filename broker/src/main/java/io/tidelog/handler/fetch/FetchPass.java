package io.tidelog.handler.fetch;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.handler.common.Brokers;
import io.tidelog.handler.common.LogErrors;
import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.healing.LostRangeTag;
import io.tidelog.protocol.SliceRecords;
import io.tidelog.protocol.WorkerPool;
import io.tidelog.record.RecordBatch;
import io.tidelog.replica.Partition;
import io.tidelog.replication.ExpiryTag;
import io.tidelog.replication.FollowerProgress;
import io.tidelog.storage.epoch.EpochEnd;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * One read of a fetch's partitions, in order, and the response that it builds. The first partition
 * with data returns one whole batch of any size; after that, only whole batches that fit the limit
 * are added. An incremental fetch skips its idle partitions.
 *
 * <p>A pass runs on an event loop. From the first partition whose records may be cold, it defers
 * all reads. A worker then calls {@link #readDeferred}, and the loop {@link #collectDeferred}.
 *
 * <p>The first pass of a follower's fetch also reports the follower's offsets to each leader, which
 * may advance the high watermark.
 *
 * <p>The response pins file slices, so every pass must end in {@link #commit} or {@link #discard}.
 */
final class FetchPass {
  private static final short LAST_VERSION_WITHOUT_STORAGE_ERROR = 5;
  private static final short FIRST_VERSION_WITH_TAGS = 12;
  private static final short FIRST_VERSION_WITH_LEADER_HINT = 16;

  /** The loop leaves further reads of a pass to a worker, even if their records are cached. */
  private static final int MAX_READS_ON_LOOP = 256;

  /** For all slices of a pass that are not left to {@link ReadAhead}. The response waits for it. */
  private static final int MAX_READ_AHEAD_BYTES = 16 << 20;

  /** About the size of the fixed fields of a response, and of each of its partitions. */
  private static final int HEADER_BYTES = 50;

  /** A partition of the response. */
  private record Included(FetchedPartition partition, PartitionData data) {}

  /** A read that is left to a worker. */
  private static final class Deferred {
    private final FetchedPartition partition;
    private final PartitionRead read;
    private final boolean mustInclude;

    /** Its index among the included partitions. */
    private final int place;

    private Exception failure;
    private byte[] lostMarkers;

    Deferred(FetchedPartition partition, PartitionRead read, boolean mustInclude, int place) {
      this.partition = partition;
      this.read = read;
      this.mustInclude = mustInclude;
      this.place = place;
    }

    void readLostMarkers() {
      try {
        lostMarkers = read.partition().lostMarkersAt(read.requested().fetchOffset());
      } catch (IOException | RuntimeException thrown) {
        failure = thrown;
      }
    }

    void load(LogSlice slice, int maxAheadBytes) {
      try {
        read.partition().load(slice, read.requested().fetchOffset(), maxAheadBytes);
      } catch (RuntimeException thrown) {
        failure = thrown;
      }
    }
  }

  private final FetchParams params;
  private final FetchedPartitions partitions;
  private final boolean isIncremental;
  private final LogErrors errors;
  private final FetchResponseData response = new FetchResponseData();
  private final List<Included> included = new ArrayList<>(2);
  private List<Deferred> deferred = List.of();
  private final ReadAhead readAhead = new ReadAhead();
  private int deferredDone;
  private int readAheadBytes;
  private int reads;
  private int bytes;
  private boolean mustRespond;
  private boolean hasMore;
  private boolean hasNewOffsetsForFollower;

  /** Whether the leaders learn the follower's offsets. */
  private boolean reportsProgress;

  FetchPass(
      FetchParams params, FetchedPartitions partitions, boolean isIncremental, LogErrors errors) {
    this.params = params;
    this.partitions = partitions;
    this.isIncremental = isIncremental;
    this.errors = errors;
  }

  /** The first read of a request. A session watches its logs, to skip them in later requests. */
  FetchPass readFirst() {
    reportsProgress = params.isFromFollower();
    read(isIncremental);
    if (reportsProgress) {
      partitions.fetchedAt(params.replicas().nowMs());
    }
    return this;
  }

  /**
   * @param watches whether to watch each log first, so that no later append is missed
   */
  FetchPass read(boolean watches) {
    if (params.access() != null) {
      partitions.authorize(params.access());
    }
    partitions.readDue(watches, this::findsNothing);
    return this;
  }

  /** Whether a worker must read before the pass can be used. */
  boolean hasDeferred() {
    return deferredDone < deferred.size();
  }

  /**
   * Does the deferred reads, at least one, and loads their records into the page cache. Spare
   * threads of the pool help to load, because a disk is faster with several reads at a time.
   */
  void readDeferred(WorkerPool pool) {
    boolean hasSpareThreads = pool.spareThreads() > 0;
    try (WorkerPool.Forks loads = pool.newForks()) {
      do {
        Deferred next = deferred.get(deferredDone++);
        try {
          LogSlice slice = next.read.read(bytes, params.maxBytes());
          bytes += slice.sizeBytes();
          hasMore |= next.read.hasMore();
          addExpiryTag(next.read);
          boolean isLong = readAhead.addIfLong(next.read, slice);
          int aheadBytes = isLong && hasSpareThreads ? 0 : reserveReadAhead(slice.sizeBytes());
          if (isLong && hasDeferred()) {
            loads.fork(() -> next.load(slice, aheadBytes));
          } else {
            next.load(slice, aheadBytes);
          }
        } catch (IOException | RuntimeException thrown) {
          next.failure = thrown;
          if (thrown instanceof LostOffsetsException && params.wantsLostMarkers()) {
            next.readLostMarkers();
          }
        }
      } while (hasDeferred() && !loads.shouldYield());
    }
  }

  /** A slice gets an equal share, or enough for one more read, while the pass has any left. */
  private int reserveReadAhead(int sizeBytes) {
    int wanted = sizeBytes == 0 ? 0 : Math.max(sizeBytes, MAX_READ_AHEAD_BYTES / deferred.size());
    int reserved = Math.min(wanted, MAX_READ_AHEAD_BYTES - readAheadBytes);
    readAheadBytes += reserved;
    return reserved;
  }

  /** Puts the results of the deferred reads into the response. */
  void collectDeferred() {
    for (Deferred done : deferred) {
      if (hasLostLeadership(done.partition)) {
        release(done.read.data());
        included.set(done.place, failed(done.partition, Errors.NOT_LEADER_OR_FOLLOWER));
      } else if (done.failure != null) {
        release(done.read.data());
        Included failed = failed(done.partition, errorOf(done.failure, done.partition));
        if (done.lostMarkers != null && params.version() >= FIRST_VERSION_WITH_TAGS) {
          LostRangeTag.addMarkers(failed.data, done.lostMarkers);
        }
        included.set(done.place, failed);
      } else if (!done.mustInclude && done.read.data().records().sizeInBytes() == 0) {
        included.set(done.place, null);
      }
    }
    included.removeIf(Objects::isNull);
  }

  /**
   * Whether the response has enough bytes, an error or a diverging epoch, or has had to leave
   * records out. A wait would then only hold back a reader that is behind.
   */
  boolean isSatisfied() {
    return mustRespond || hasMore || bytes >= params.minBytes();
  }

  /** Whether a follower's session lacks an offset that a client may be waiting for. */
  boolean hasNewOffsetsForFollower() {
    return hasNewOffsetsForFollower;
  }

  /** Asks the client's quota whether the response may be sent. Call it once. */
  boolean tryAdmit() {
    if (!params.isOverByteRate()) {
      return true;
    }
    long sizeBytes = (long) bytes + HEADER_BYTES;
    for (Included entry : included) {
      sizeBytes += HEADER_BYTES + entry.partition.key().topic().length();
    }
    return params.origin().quota().admitsFetched(sizeBytes, hasMore);
  }

  /** Call this before the response is sent, while it has its slices. */
  void startReadAhead(WorkerPool pool) {
    readAhead.start(params.origin(), pool);
  }

  /** Returns the response, and records that the client has seen its offsets. */
  FetchResponseData commit() {
    // Consecutive partitions of one topic share a topic entry.
    FetchedPartition.Key lastKey = null;
    List<PartitionData> lastTopic = null;
    for (Included entry : included) {
      partitions.markSent(entry.partition, entry.data);
      count(entry.partition, entry.data);
      FetchedPartition.Key key = entry.partition.key();
      if (lastKey == null || !lastKey.isSameTopic(key)) {
        lastTopic = new ArrayList<>(2);
        response
            .responses()
            .add(
                new FetchableTopicResponse()
                    .setTopic(key.topic())
                    .setTopicId(key.topicId())
                    .setPartitions(lastTopic));
      }
      lastKey = key;
      lastTopic.add(entry.data);
    }
    return response;
  }

  /** As in Kafka, replication is not part of a topic's outgoing bytes. */
  private void count(FetchedPartition partition, PartitionData data) {
    PartitionLookup found = partition.found();
    if (found.topic() == null) {
      return;
    }
    int sizeBytes = data.records().sizeInBytes();
    if (params.isFromFollower()) {
      params.replicas().sentToFollower(found, params.request().replicaId(), sizeBytes);
      sizeBytes = 0;
    }
    found.topic().traffic().fetched(sizeBytes, data.errorCode() != Errors.NONE.code());
  }

  /** Releases the file slices of a response that will not be sent. */
  void discard() {
    for (Included entry : included) {
      release(entry.data);
    }
  }

  private static void release(PartitionData data) {
    if (data.records() instanceof SliceRecords slice) {
      slice.release();
    }
  }

  /** Reads a partition, and returns whether it can be skipped until its log changes. */
  private boolean findsNothing(FetchedPartition partition) {
    Errors denial = params.authorize(partition);
    if (denial != Errors.NONE) {
      addDenial(partition, denial);
      return false;
    }
    Errors error = check(partition);
    if (error == Errors.NONE) {
      try {
        Partition source = partition.found().partition();
        return !readPartition(partition, source)
            && (!params.isFromFollower()
                || source.trySkipFollower(params.request().replicaId(), partition));
      } catch (IOException | RuntimeException thrown) {
        error = errorOf(thrown, partition);
      }
    }
    addError(partition, error);
    return false;
  }

  private Errors errorOf(Exception thrown, FetchedPartition partition) {
    return params.isFromFollower() || params.isHealing()
        ? errors.of(thrown, partition.found())
        : errors.ofConsumerRead(thrown, partition.found());
  }

  private Errors check(FetchedPartition partition) {
    int clientEpoch =
        Math.max(partition.requested().currentLeaderEpoch(), RecordBatch.NO_LEADER_EPOCH);
    PartitionLookup found = partition.found().checkEpoch(clientEpoch);
    if (!found.isUsable()) {
      return found.error();
    }
    if (params.isFromFollower() && !isAssigned(found.partition())) {
      return clientEpoch < 0 ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.UNKNOWN_LEADER_EPOCH;
    }
    if (found.partition().isClosed()) {
      return errors.ofClosedLog(found);
    }
    // A waiting consumer of a former leader gets the error too, so that it finds the new one.
    Partition replica = found.partition();
    boolean isElected =
        replica.isLeader() || replica.state().leader == params.cache().node().nodeId();
    boolean acceptsAnyEpoch = clientEpoch < 0 && !params.isFromFollower();
    boolean leads = acceptsAnyEpoch ? replica.hasStayedLeader() : replica.isStillLeader();
    boolean mayRead = params.isHealing() || (isElected ? leads : params.mayReadFollower());
    return mayRead ? Errors.NONE : Errors.NOT_LEADER_OR_FOLLOWER;
  }

  /** Whether the fetching broker has another replica. */
  private boolean isAssigned(Partition partition) {
    int replicaId = params.request().replicaId();
    return replicaId != params.cache().node().nodeId()
        && Replicas.contains(partition.state().replicas, replicaId);
  }

  /** A log that has lost its role may have been truncated, so a follower must not get its reads. */
  private boolean hasLostLeadership(FetchedPartition partition) {
    if (!params.isFromFollower()) {
      return false;
    }
    PartitionLookup found = partition.found();
    return !found.isUsable() || !found.partition().isStillLeader();
  }

  /** Returns false if the client has all that the partition could return. */
  private boolean readPartition(FetchedPartition partition, Partition source) throws IOException {
    LogView view = source.offsets();
    FetchPartition requested = partition.requested();
    long offset = requested.fetchOffset();
    int lastEpoch = requested.lastFetchedEpoch();
    EpochEnd diverging = lastEpoch < 0 ? null : source.divergence(lastEpoch, offset);
    // As in Kafka, a diverging epoch takes precedence over an offset beyond the log end.
    if (offset < view.start() || (diverging == null && offset > view.end())) {
      addError(
          partition,
          hasLostLeadership(partition)
              ? Errors.NOT_LEADER_OR_FOLLOWER
              : Errors.OFFSET_OUT_OF_RANGE);
      return true;
    }
    boolean isRemote = diverging == null && offset < view.localStart();
    if (isRemote && params.isFromFollower()) {
      addError(partition, Errors.OFFSET_MOVED_TO_TIERED_STORAGE);
      return true;
    }
    int preferred = FetchResponse.INVALID_PREFERRED_REPLICA_ID;
    if (diverging == null) {
      if (reportsProgress) {
        reportProgress(source, requested);
        view = source.offsets();
      } else if (params.mayReadFollower() && !params.isHealing()) {
        preferred = params.replicas().preferredReplica(params.origin(), partition.found(), offset);
      }
    }
    boolean isRedirect = diverging != null || preferred >= 0;
    boolean isBehind = !isRedirect && offset < view.bound(params.bound());
    if (isBehind && Math.min(requested.partitionMaxBytes(), params.maxBytes()) < 0) {
      addError(partition, Errors.UNKNOWN_SERVER_ERROR); // Kafka's error for a negative limit.
      return true;
    }
    boolean hasNewStart = !partition.wasLogStartSent(view);
    boolean mustInclude =
        !isIncremental || isRedirect || hasNewStart || !partition.wasHighWatermarkSent(view);
    if (isIncremental && mustInclude && params.isFromFollower()) {
      hasNewOffsetsForFollower |=
          hasNewStart || params.replicas().servesFromFollowers() || source.hurriesHighWatermark();
    }
    // A follower needs the log start offset to join the ISR, and may have ignored an earlier
    // response.
    mustInclude |=
        params.isFromFollower()
            && !FollowerProgress.hasLogStart(requested.logStartOffset(), view.start());
    if (!isBehind && !mustInclude) {
      return false;
    }
    PartitionData data =
        PartitionRead.setOffsets(new PartitionData(), view)
            .setPartitionIndex(requested.partition())
            .setAbortedTransactions(
                params.bound() == ReadUpTo.LAST_STABLE_OFFSET ? List.of() : null)
            .setRecords(MemoryRecords.EMPTY);
    if (isBehind && params.isFromFollower()) {
      addTag(data, source.lostRangeWantedFrom(params.request().replicaId(), offset));
    }
    if (isBehind && !isThrottled(partition)) {
      // The slice is empty if the last offsets of the log are lost. The fetch then waits for the
      // next append: an invented empty batch would make some clients loop.
      PartitionRead read = new PartitionRead(source, requested, params.bound(), data);
      if (params.isOverByteRate() && (isRemote || hasMore)) {
        hasMore = true; // The quota would reject what this reads.
      } else if (isRemote) {
        takeRemote(partition, read);
      } else if (!tryRead(read)) {
        deferred = deferred.isEmpty() ? new ArrayList<>() : deferred;
        deferred.add(new Deferred(partition, read, mustInclude, included.size()));
        included.add(new Included(partition, data));
        return true;
      }
      hasMore |= read.hasMore();
    }
    if (isRedirect) {
      mustRespond = true;
      data.setPreferredReadReplica(preferred);
      if (diverging != null) {
        data.setDivergingEpoch(
            new EpochEndOffset().setEpoch(diverging.epoch()).setEndOffset(diverging.endOffset()));
        addTag(data, params.isHealing() ? source.openEnd() : null);
      }
    }
    if (hasLostLeadership(partition)) {
      release(data);
      addError(partition, Errors.NOT_LEADER_OR_FOLLOWER);
    } else if (mustInclude || data.records().sizeInBytes() > 0) {
      included.add(new Included(partition, data));
    }
    return true;
  }

  private void reportProgress(Partition leader, FetchPartition requested) {
    leader
        .onFollowerFetch(
            params.request().replicaId(),
            params.request().replicaEpoch(),
            requested.fetchOffset(),
            requested.logStartOffset())
        .maybeThrow();
  }

  private boolean isThrottled(FetchedPartition partition) {
    return params.isFromFollower()
        && params.replicas().mustPause(partition.found(), params.request().replicaId());
  }

  private void takeRemote(FetchedPartition partition, PartitionRead read) throws IOException {
    bytes +=
        read.takeRemote(
            params.remote().of(partition, read, params.maxBytes()), bytes, params.maxBytes());
  }

  /** Returns false if a worker must read. Reads keep their order, which the byte limit needs. */
  private boolean tryRead(PartitionRead read) throws IOException {
    if (!deferred.isEmpty() || reads == MAX_READS_ON_LOOP || params.wantsLostMarkers()) {
      return false;
    }
    try {
      LogSlice slice = read.tryRead(bytes, params.maxBytes());
      addExpiryTag(read);
      readAhead.addIfLong(read, slice);
      bytes += slice.sizeBytes();
      reads += bytes < params.maxBytes() ? 1 : 0;
      return true;
    } catch (WouldBlockException cold) {
      return false;
    }
  }

  /** The same whether or not the partition exists. */
  private void addDenial(FetchedPartition partition, Errors error) {
    mustRespond = true;
    PartitionData data = FetchResponse.partitionResponse(partition.requested().partition(), error);
    included.add(new Included(partition, data));
  }

  private void addError(FetchedPartition partition, Errors error) {
    included.add(failed(partition, error));
  }

  private Included failed(FetchedPartition partition, Errors error) {
    mustRespond = true;
    PartitionData data =
        FetchResponse.partitionResponse(
            partition.requested().partition(), forVersion(error, partition.found()));
    if (partition.found().partition() != null) {
      data.setAbortedTransactions(null); // Kafka sends null for a partition that exists.
    }
    if (error == Errors.CORRUPT_MESSAGE || error == Errors.OFFSET_OUT_OF_RANGE) {
      addLostRange(partition, data);
    }
    boolean isLeaderError =
        error == Errors.NOT_LEADER_OR_FOLLOWER || error == Errors.FENCED_LEADER_EPOCH;
    if (isLeaderError
        && params.version() >= FIRST_VERSION_WITH_LEADER_HINT
        && partition.found().partition() != null) {
      addLeaderHint(partition, data);
    }
    return new Included(partition, data);
  }

  private void addLostRange(FetchedPartition partition, PartitionData data) {
    if (params.isFromFollower() || params.isHealing()) {
      Partition replica = partition.found().partition();
      long offset = partition.requested().fetchOffset();
      boolean isInLog = data.errorCode() == Errors.CORRUPT_MESSAGE.code();
      if (isInLog == (offset >= replica.offsets().start())) {
        addTag(data, replica.lostRangeAt(offset, params.isFromFollower()));
      }
    }
  }

  private void addExpiryTag(PartitionRead read) {
    if (params.isFromFollower() && params.version() >= FIRST_VERSION_WITH_TAGS) {
      ExpiryTag.add(read.data(), read.partition().expiredBelow(), read.requested().fetchOffset());
    }
  }

  private void addTag(PartitionData data, LostRangeTag tag) {
    if (tag != null && params.version() >= FIRST_VERSION_WITH_TAGS) {
      tag.addTo(data);
    }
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
    PartitionLookup found = partition.found();
    PartitionRegistration state =
        Brokers.withLeader(params.cache().image(), found.topic().id(), data.partitionIndex());
    if (state == null) {
      return;
    }
    // The image is ahead during a change of roles. A sole replica's epoch can be ahead of it.
    if (state.leaderEpoch <= found.partition().leaderEpoch()) {
      state = found.partition().state();
    }
    if (data.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()
        && !Brokers.isOtherLeader(state, params.cache())) {
      return;
    }
    int leaderId = state.leader;
    data.currentLeader().setLeaderId(leaderId).setLeaderEpoch(state.leaderEpoch);
    if (response.nodeEndpoints().find(leaderId) == null && !params.isFromFollower()) {
      params
          .endpointOf(leaderId)
          .map(node ->
              new NodeEndpoint()
                  .setNodeId(node.id())
                  .setHost(node.host())
                  .setPort(node.port())
                  .setRack(node.rack()))
          .ifPresent(response.nodeEndpoints()::add);
    }
  }
}
