package io.tidelog.healing;

import io.tidelog.controller.ClusterControl;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.IntPredicate;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;

/**
 * Sends the fetches of healing to other brokers, one request at a time to each. They carry the
 * replica id of a future replica, for which any replica of Tidelog or Kafka reads to its log end.
 * Thread-safe.
 */
public final class ReplicaReaders {
  private static final int FETCH_BYTES = 1 << 20;

  private record Key(Uuid topicId, int index) {}

  private record Read(
      Key key,
      FetchPartition request,
      boolean wantsMarkers,
      CompletableFuture<PartitionData> response) {
    /** It returns no records, so it can share a request: a restart asks for many partitions. */
    boolean isSmall() {
      return request.lastFetchedEpoch() >= 0;
    }
  }

  private final ClusterControl control;
  private final Executor executor;
  private final IntPredicate isUp;

  /** By broker id. Guarded by this, like the next field. */
  private final Map<Integer, List<Read>> queued = new HashMap<>();

  private final Map<Integer, Map<Key, Read>> inFlight = new TreeMap<>();

  ReplicaReaders(ClusterControl control, Executor executor, IntPredicate isUp) {
    this.control = control;
    this.executor = executor;
    this.isUp = isUp;
  }

  public ReplicaReader of(Uuid topicId, int index) {
    Key key = new Key(topicId, index);
    return new ReplicaReader() {
      @Override
      public CompletableFuture<PartitionData> fetch(
          int replicaId, long offset, boolean wantsMarkers) {
        return read(replicaId, key, offset, -1, wantsMarkers);
      }

      @Override
      public CompletableFuture<PartitionData> endOfEpoch(int replicaId, int leaderEpoch) {
        return read(replicaId, key, BEYOND_ANY_LOG, leaderEpoch, false);
      }
    };
  }

  private synchronized CompletableFuture<PartitionData> read(
      int brokerId, Key key, long offset, int lastFetchedEpoch, boolean wantsMarkers) {
    FetchPartition request =
        new FetchPartition()
            .setPartition(key.index)
            .setFetchOffset(offset)
            .setLastFetchedEpoch(lastFetchedEpoch)
            .setPartitionMaxBytes(FETCH_BYTES);
    Read read = new Read(key, request, wantsMarkers, new CompletableFuture<>());
    queued.computeIfAbsent(brokerId, id -> new ArrayList<>()).add(read);
    send(brokerId);
    return read.response.thenApplyAsync(response -> response, executor);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the callback handles both outcomes
  private void send(int brokerId) {
    List<Read> waiting = queued.getOrDefault(brokerId, List.of());
    if (waiting.isEmpty() || inFlight.containsKey(brokerId)) {
      return;
    }
    Map<Key, Read> reads = new LinkedHashMap<>();
    List<Read> rest = new ArrayList<>();
    for (Read read : waiting) {
      boolean fits = reads.isEmpty() || (read.isSmall() && waiting.get(0).isSmall());
      if (!fits || reads.putIfAbsent(read.key, read) != null) {
        rest.add(read);
      }
    }
    queued.put(brokerId, rest);
    inFlight.put(brokerId, reads);
    if (!isUp.test(brokerId)) {
      finish(brokerId, reads, null);
      return;
    }
    FetchRequestData request = new FetchRequestData().setMaxBytes(FETCH_BYTES);
    request.replicaState().setReplicaId(FetchRequest.FUTURE_LOCAL_REPLICA_ID);
    if (waiting.get(0).wantsMarkers) {
      request.setIsolationLevel(IsolationLevel.READ_COMMITTED.id());
    }
    for (Read read : reads.values()) {
      request
          .topics()
          .add(new FetchTopic().setTopicId(read.key.topicId).setPartitions(List.of(read.request)));
    }
    control
        .sendToBroker(brokerId, new FetchRequest.SimpleBuilder(request))
        .whenComplete((response, failure) -> finish(brokerId, reads, response));
  }

  /**
   * @param response null if there is none
   */
  @SuppressWarnings("ReferenceEquality") // a later request may have equal reads
  private synchronized void finish(int brokerId, Map<Key, Read> reads, AbstractResponse response) {
    if (inFlight.get(brokerId) != reads) {
      return;
    }
    inFlight.remove(brokerId);
    if (response instanceof FetchResponse fetched) {
      for (FetchableTopicResponse topic : fetched.data().responses()) {
        for (PartitionData partition : topic.partitions()) {
          Read read = reads.get(new Key(topic.topicId(), partition.partitionIndex()));
          if (read != null) {
            read.response.complete(partition);
          }
        }
      }
    } else {
      // The waiting reads would each meet the same timeout.
      queued.getOrDefault(brokerId, List.of()).forEach(read -> read.response.complete(null));
      queued.remove(brokerId);
    }
    reads.values().forEach(read -> read.response.complete(null));
    send(brokerId);
  }

  /** Ends the wait for brokers that the controller has fenced. */
  synchronized void dropFenced() {
    for (int brokerId : List.copyOf(inFlight.keySet())) {
      if (!isUp.test(brokerId)) {
        finish(brokerId, inFlight.get(brokerId), null);
      }
    }
  }
}
