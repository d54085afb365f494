package io.tidelog.console.backend;

import io.tidelog.config.ConfigLookup;
import io.tidelog.console.backend.Measures.Measure;
import io.tidelog.replica.MetadataCache;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.image.ConfigurationsImage;

/** Some partitions of a topic whose records the user may read, for one request. Not thread-safe. */
public final class TopicRecords {
  /** Each fetch is a round trip, however few bytes it returns. */
  private static final int ENOUGH_FETCHES = 200;

  private final String topic;
  private final Map<Integer, PartitionData> local;
  private final Map<Integer, RemotePartition> remote = new HashMap<>();
  private final FetchCache fetched = new FetchCache();

  /** By the time that was searched for. */
  private final Map<Long, Map<TopicPartition, ListOffsetsPartitionResponse>> searches =
      new HashMap<>();

  private Map<Integer, Long> bounds;
  private int fetches;

  /** Null if all partitions are local. */
  private Nodes nodes;

  /** Work that only reads, so that it can start again. */
  public interface Reading<T> {
    T run() throws IOException;
  }

  /** Ends a {@link Reading}. The partition's leader is already noted as missing. */
  static final class Dropped extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int index;

    Dropped(int index) {
      super(null, null, false, false);
      this.index = index;
    }
  }

  TopicRecords(String topic, Map<Integer, PartitionData> local) {
    this.topic = topic;
    this.local = local;
  }

  /** Adds partitions that are read from their leaders. Leaves out those that are unknown. */
  void addRemote(Nodes brokers, List<TopicPartition> partitions) {
    nodes = brokers;
    Measures offsets = new Measures();
    new PartitionQueries(nodes)
        .measure(partitions, EnumSet.of(Measure.START, Measure.STABLE, Measure.END), offsets);
    boolean fits = largestBatch(nodes.cache()) <= FetchCache.MAX_RESPONSE_BYTES;
    for (TopicPartition name : partitions) {
      int leader = nodes.leader(name).orElse(-1);
      if (leader < 0
          || offsets.offsets(name) == null
          || offsets.get(name, Measure.STABLE) == null) {
        continue;
      }
      if (leader == nodes.self()) {
        nodes.fail(leader, "has just become a leader");
      } else if (!fits) {
        nodes.fail(
            leader,
            "has the records, and max.message.bytes of the topic is over a quarter of this node's"
                + " heap. Use the console of that node");
      } else {
        remote.put(
            name.partition(), new RemotePartition(this, nodes, fetched, name, leader, offsets));
      }
    }
  }

  /** A broker sends the first batch whole, whatever limit the fetch has. */
  private long largestBatch(MetadataCache cache) {
    ConfigurationsImage configs = cache.image().configs();
    String limit =
        cache
            .configs()
            .logSettings(configs, configs.configMapForResource(ConfigLookup.topic(topic)))
            .values()
            .get(TopicConfig.MAX_MESSAGE_BYTES_CONFIG);
    return Math.min(
        Long.parseLong(limit.strip()), cache.settings().number("socket.request.max.bytes"));
  }

  void countFetch() {
    fetches++;
  }

  /** Whether a scan that has made progress should end its page. */
  public boolean hasFetchedEnough() {
    return fetches >= ENOUGH_FETCHES;
  }

  /** Empty if its leader is missing. */
  public Optional<PartitionRecords> partition(int index) {
    return Optional.ofNullable(local.containsKey(index) ? local.get(index) : remote.get(index));
  }

  /**
   * Runs a reading. If a leader fails meanwhile, it runs again without those partitions.
   *
   * @throws io.tidelog.http.HttpException with status 503 if no partition is left
   */
  public <T> T read(Reading<T> reading) throws IOException {
    while (nodes == null || !local.isEmpty() || !remote.isEmpty()) {
      try {
        return reading.run();
      } catch (Dropped dropped) {
        remote.remove(dropped.index);
        remote.values().removeIf(partition -> nodes.isSilent(partition.leader()));
      }
    }
    throw nodes.unavailable();
  }

  /**
   * The newest or the oldest timestamp of those of these partitions that other brokers have, as far
   * as it is known. A merge then fetches only the partitions that can reach its page.
   */
  public Map<Integer, Long> timestampBounds(Collection<Integer> indexes, boolean isNewest) {
    if (bounds == null) {
      bounds = new HashMap<>();
      List<TopicPartition> names = remoteNames(indexes);
      if (indexes.size() > 1 && !names.isEmpty()) {
        new PartitionQueries(nodes)
            .search(names, isNewest ? ListOffsetsRequest.MAX_TIMESTAMP : 0, false)
            .forEach((name, found) -> {
              if (found.offset() >= 0) {
                bounds.put(name.partition(), found.timestamp());
              }
            });
      }
    }
    return bounds;
  }

  /** The first call searches all remote partitions at once. Null if the result is unknown. */
  ListOffsetsPartitionResponse search(TopicPartition name, long timestampMs) {
    return searches
        .computeIfAbsent(
            timestampMs,
            time -> new PartitionQueries(nodes).search(remoteNames(remote.keySet()), time, true))
        .get(name);
  }

  private List<TopicPartition> remoteNames(Collection<Integer> indexes) {
    List<TopicPartition> names = new ArrayList<>();
    for (int index : indexes) {
      if (remote.containsKey(index)) {
        names.add(new TopicPartition(topic, index));
      }
    }
    return names;
  }
}
