package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Cluster.Topic;
import io.tidelog.bench.cluster.ClusterLoad.Kind;
import io.tidelog.bench.cluster.Traffic.Consumers;
import io.tidelog.bench.cluster.Traffic.Pace;
import io.tidelog.bench.cluster.Traffic.Producers;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;

/** The clients of each load, with their rates and settings. The rates suit two processors. */
final class Shapes {
  private static final Topic WIDE = new Topic("wide", 100);
  private static final Topic NARROW = new Topic("narrow", 6);
  private static final Topic EMPTY = new Topic("empty", 30);
  private static final Topic WARM_UP = new Topic("warm-up", 3);

  private static final double UNLIMITED = Double.POSITIVE_INFINITY;
  private static final int BATCH_BYTES = 128 << 10;
  private static final int BACKLOG = 50_000;
  private static final int COMMIT_EVERY_MS = 5000;
  private static final Consumers ONE = new Consumers(1, 1, COMMIT_EVERY_MS);
  private static final Consumers FOUR = new Consumers(1, 4, COMMIT_EVERY_MS);

  private final Cluster cluster;
  private final double speed;
  private final Set<Topic> created = new HashSet<>();

  Shapes(Cluster cluster, double speed) {
    this.cluster = cluster;
    this.speed = speed;
  }

  Clients steady() throws Exception {
    return traffic(WIDE, new Producers(4, linger(13), BATCH_BYTES, false), FOUR, 9000);
  }

  /** Over thousands of partitions each record is a batch, which costs several times as much. */
  Clients keyed(OptionalInt partitions) throws Exception {
    int perSecond = partitions.isEmpty() ? 4500 : 1000;
    return traffic(keyedTopic(partitions), keyedProducers(), FOUR, perSecond);
  }

  /**
   * @param backlog the records on their way, which decide how large the batches get
   */
  Clients keyedHighest(OptionalInt partitions, int backlog) throws Exception {
    Pace pace = new Pace(UNLIMITED, backlog);
    return new Traffic(cluster, keyedTopic(partitions), keyedProducers(), FOUR, pace);
  }

  private Producers keyedProducers() {
    return new Producers(2, linger(33), 16 << 10, true);
  }

  private Topic keyedTopic(OptionalInt partitions) throws Exception {
    if (partitions.isEmpty()) {
      return topic(WIDE);
    }
    Topic topic = new Topic("wide-" + partitions.getAsInt(), partitions.getAsInt());
    if (!created.contains(topic)) {
      // A partition's first record costs more than the others.
      IdlePartitions.writeToEach(cluster, List.of(topic(topic)));
    }
    return topic;
  }

  Clients bulk() throws Exception {
    return traffic(WIDE, new Producers(4, linger(133), 1 << 20, false), FOUR, 36_000);
  }

  Clients single() throws Exception {
    return traffic(NARROW, new Producers(1, 0, BATCH_BYTES, true), ONE, 150);
  }

  Clients highest() throws Exception {
    return traffic(WIDE, new Producers(4, linger(13), BATCH_BYTES, false), FOUR, UNLIMITED);
  }

  Clients fanout(int groups) throws Exception {
    var consumers = new Consumers(groups, 1, COMMIT_EVERY_MS);
    return traffic(WIDE, new Producers(1, linger(8), BATCH_BYTES, false), consumers, 3000);
  }

  Clients waiters(int count) throws Exception {
    return new Waiters(cluster, topic(EMPTY), count, 500);
  }

  Clients groups(int count) throws Exception {
    return new Groups(cluster, topic(EMPTY), count, 1);
  }

  Clients transactions(OptionalInt perSecond) throws Exception {
    double rate = perSecond.isPresent() ? perSecond.getAsInt() : UNLIMITED;
    return new Transactions(cluster, topic(NARROW), 12, rate);
  }

  /** Small requests at full speed on each path of these loads, which gets it compiled soonest. */
  List<Clients> warmUp(Set<Kind> kinds) throws Exception {
    List<Clients> all = new ArrayList<>();
    // Batches of many records, and fetches that time out, take branches of their own.
    var batches = new Producers(1, 10, BATCH_BYTES, false);
    all.add(new Traffic(cluster, topic(WARM_UP), batches, ONE, new Pace(1000, BACKLOG)));
    all.add(new Waiters(cluster, topic(EMPTY), 3, kinds.contains(Kind.WAITERS) ? 2 : 50));
    if (kinds.contains(Kind.GROUPS)) {
      all.add(new Groups(cluster, topic(EMPTY), 6, 1000));
    }
    if (kinds.contains(Kind.TRANSACTIONS)) {
      all.add(transactions(OptionalInt.empty()));
    }
    var eager = new Consumers(1, 2, 20);
    var keyed = new Producers(2, 0, 16 << 10, true);
    all.add(new Traffic(cluster, topic(WIDE), keyed, eager, new Pace(UNLIMITED, 6)));
    return all;
  }

  private int linger(int ms) {
    return (int) Math.round(ms / speed);
  }

  private Clients traffic(Topic topic, Producers producers, Consumers consumers, double perSecond)
      throws Exception {
    return new Traffic(
        cluster, topic(topic), producers, consumers, new Pace(perSecond * speed, BACKLOG));
  }

  private Topic topic(Topic topic) throws Exception {
    if (created.add(topic)) {
      cluster.create(topic, Map.of());
    }
    return topic;
  }
}
