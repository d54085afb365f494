package io.tidelog.console.backend;

import io.tidelog.console.backend.FetchCache.Fetched;
import io.tidelog.console.backend.Measures.Measure;
import io.tidelog.console.backend.PartitionData.OpenTransaction;
import io.tidelog.record.ControlType;
import io.tidelog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * A partition that is fetched from its leader, as a consumer would. The offsets are those at the
 * start of the request. A method throws {@link TopicRecords.Dropped} if the leader fails.
 */
final class RemotePartition implements PartitionRecords {
  /** The last version that names topics. */
  private static final int FETCH_VERSION = 12;

  private static final int MIN_FETCH_BYTES = 64 << 10;
  private static final int MAX_FETCH_BYTES = 1 << 20;

  /** The most fetches that look for transaction markers. */
  private static final int MARKER_FETCHES = 4;

  private final TopicRecords topic;
  private final Nodes nodes;
  private final FetchCache cache;
  private final TopicPartition name;
  private final int leader;
  private final long stable;
  private final long end;
  private long start;
  private List<OpenTransaction> open;
  private int markerFetches;

  RemotePartition(
      TopicRecords topic,
      Nodes nodes,
      FetchCache cache,
      TopicPartition name,
      int leader,
      Measures offsets) {
    this.topic = topic;
    this.nodes = nodes;
    this.cache = cache;
    this.name = name;
    this.leader = leader;
    this.start = offsets.get(name, Measure.START);
    this.stable = offsets.get(name, Measure.STABLE);
    this.end = offsets.get(name, Measure.END);
  }

  int leader() {
    return leader;
  }

  @Override
  public int index() {
    return name.partition();
  }

  @Override
  public long startOffset() {
    return start;
  }

  @Override
  public long stableOffset() {
    return stable;
  }

  @Override
  public long endOffset() {
    return end;
  }

  @Override
  public Optional<RecordBatch> header(long offset) {
    return Optional.empty();
  }

  @Override
  public long offsetAtTime(long timestampMs) {
    long found = known(topic.search(name, timestampMs)).offset();
    return found < 0 ? end : found;
  }

  @Override
  public Chunk read(long offset, int maxBytes) {
    long from = Math.max(offset, start);
    Fetched cached = cache.find(index(), from);
    Chunk chunk = cached == null ? load(from, maxBytes) : new Chunk.Batches(cached.batches());
    if (!(chunk instanceof Chunk.Batches all)) {
      return chunk;
    }
    List<RecordBatch> batches = new ArrayList<>();
    long bytes = 0;
    for (RecordBatch batch : all.batches()) {
      if (batch.lastOffset() >= from) {
        bytes += batch.sizeBytes();
        if (bytes > maxBytes && !batches.isEmpty()) {
          break;
        }
        batches.add(batch);
      }
    }
    return new Chunk.Batches(batches);
  }

  /** Fetches, and caches the valid batches. */
  private Chunk load(long offset, int maxBytes) {
    if (offset >= end) {
      return Chunk.END;
    }
    var result = fetch(offset, Math.max(MIN_FETCH_BYTES, Math.min(MAX_FETCH_BYTES, maxBytes)));
    if (result.errorCode() == Errors.CORRUPT_MESSAGE.code()) {
      String reason = "the leader, node %d, reports corrupt data".formatted(leader);
      return new Chunk.Unreadable(offset, endOfCorruptRange(offset), true, reason, null, null);
    }
    if (result.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code() && startHasPassed(offset)) {
      return load(start, maxBytes);
    }
    require(nodes.succeeded(leader, result.errorCode()));
    ByteBuffer bytes =
        result.records() instanceof MemoryRecords records
            ? records.buffer().slice()
            : ByteBuffer.allocate(0);
    if (!bytes.hasRemaining()) {
      // Only a gap may be skipped. A new leader can be behind, and a selector can name a follower.
      if (bound(result, offset) <= offset || result.preferredReadReplica() >= 0) {
        nodes.fail(leader, "returned no records");
        throw dropped();
      }
      return Chunk.END;
    }
    Chunk chunk = Chunk.of(bytes, offset, end);
    if (chunk instanceof Chunk.Batches valid && !valid.batches().isEmpty()) {
      Set<Long> aborted = offset < stable ? aborted(valid.batches(), result) : null;
      cache.add(new Fetched(index(), offset, valid.batches(), aborted, bytes.limit()));
    }
    return chunk;
  }

  private long bound(FetchResponseData.PartitionData result, long offset) {
    return offset < stable ? result.lastStableOffset() : result.highWatermark();
  }

  /** Only read_committed reports aborted transactions, and it ends at the last stable offset. */
  private FetchResponseData.PartitionData fetch(long offset, int maxBytes) {
    var partition =
        new FetchRequestData.FetchPartition()
            .setPartition(index())
            .setFetchOffset(offset)
            .setPartitionMaxBytes(maxBytes);
    IsolationLevel isolation =
        offset < stable ? IsolationLevel.READ_COMMITTED : IsolationLevel.READ_UNCOMMITTED;
    var request = new FetchRequestData().setMaxBytes(maxBytes).setIsolationLevel(isolation.id());
    request
        .topics()
        .add(
            new FetchRequestData.FetchTopic()
                .setTopic(name.topic())
                .setPartitions(List.of(partition)));
    topic.countFetch();
    FetchResponseData response =
        nodes
            .ask(leader, request, FETCH_VERSION, FetchResponseData.class, Nodes.READ_MS)
            .orElseThrow(this::dropped);
    require(nodes.succeeded(leader, response.errorCode()));
    var result = response.responses().stream().flatMap(one -> one.partitions().stream()).findAny();
    if (result.isEmpty()) {
      nodes.fail(leader, "throttles the fetches of this node");
    }
    return result.orElseThrow(this::dropped);
  }

  /** Whether retention has moved the log start offset past this one. */
  private boolean startHasPassed(long offset) {
    Measures now = new Measures();
    new PartitionQueries(nodes).measure(List.of(name), EnumSet.of(Measure.START), now);
    start = known(now.get(name, Measure.START));
    return start > offset;
  }

  /** A consumer is not told where the range ends, so this probes in doubling and halving steps. */
  private long endOfCorruptRange(long offset) {
    long corrupt = offset;
    long readable = end;
    for (long step = 1; readable - corrupt > 1; step = Math.min(step, Long.MAX_VALUE / 2) * 2) {
      long probe = corrupt + Math.min(step, (readable - corrupt) / 2);
      if (fetch(probe, 1).errorCode() == Errors.CORRUPT_MESSAGE.code()) {
        corrupt = probe;
      } else {
        readable = probe;
      }
    }
    return readable;
  }

  /** A producer's batches are aborted from a listed first offset to its next marker. */
  private static Set<Long> aborted(
      List<RecordBatch> batches, FetchResponseData.PartitionData result) {
    PriorityQueue<AbortedTransaction> waiting =
        new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));
    if (result.abortedTransactions() != null) {
      waiting.addAll(result.abortedTransactions());
    }
    Set<Long> producers = new HashSet<>();
    Set<Long> aborted = new HashSet<>();
    for (RecordBatch batch : batches) {
      while (!waiting.isEmpty() && waiting.peek().firstOffset() <= batch.lastOffset()) {
        producers.add(waiting.remove().producerId());
      }
      if (batch.isControl()) {
        producers.remove(batch.producerId());
      } else if (batch.isTransactional() && producers.contains(batch.producerId())) {
        aborted.add(batch.baseOffset());
      }
    }
    return aborted;
  }

  @Override
  public Outcome outcome(RecordBatch batch) {
    read(batch.lastOffset(), 1);
    Fetched fetched = cache.find(index(), batch.lastOffset());
    if (fetched != null && fetched.aborted() != null) {
      return fetched.aborted().contains(batch.baseOffset()) ? Outcome.ABORTED : Outcome.COMMITTED;
    }
    if (open == null) {
      open = known(new PartitionQueries(nodes).openTransactions(List.of(name)).get(name));
    }
    boolean isOpen =
        open.stream()
            .anyMatch(one ->
                one.producerId() == batch.producerId() && one.firstOffset() <= batch.baseOffset());
    return isOpen ? Outcome.OPEN : byMarker(batch);
  }

  private Outcome byMarker(RecordBatch batch) {
    long offset = batch.nextOffset();
    while (offset < end) {
      if ((cache.find(index(), offset) == null && ++markerFetches > MARKER_FETCHES)
          || !(read(offset, MAX_FETCH_BYTES) instanceof Chunk.Batches read)
          || read.batches().isEmpty()) {
        return Outcome.UNKNOWN;
      }
      for (RecordBatch later : read.batches()) {
        if (later.isControl() && later.producerId() == batch.producerId()) {
          return outcomeIn(later);
        }
        offset = later.nextOffset();
      }
    }
    return Outcome.OPEN; // It ended after this request began.
  }

  private static Outcome outcomeIn(RecordBatch marker) {
    ByteBuffer bytes = marker.buffer().slice(marker.position(), marker.sizeBytes());
    var records = MemoryRecords.readableRecords(bytes).records().iterator();
    if (!records.hasNext()) {
      return Outcome.UNKNOWN;
    }
    return ControlType.ofKey(records.next().key()) == ControlType.ABORT
        ? Outcome.ABORTED
        : Outcome.COMMITTED;
  }

  private <T> T known(T value) {
    require(value != null);
    return value;
  }

  private void require(boolean hasSucceeded) {
    if (!hasSucceeded) {
      throw dropped();
    }
  }

  private TopicRecords.Dropped dropped() {
    return new TopicRecords.Dropped(index());
  }
}
