package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Cluster.Topic;
import io.tidelog.bench.wire.GroupMember;
import io.tidelog.bench.wire.Pause;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.apache.kafka.common.TopicPartition;

/** Groups of one member each, which send heartbeats and commit the offsets of ten partitions. */
final class Groups extends Clients {
  private static final int PARTITIONS = 10;

  /** Hundreds of connections at once would overflow a listener's backlog. */
  private static final long JOIN_APART_MS = 2;

  private final Cluster cluster;
  private final List<TopicPartition> partitions;
  private final int count;
  private final long heartbeatEveryNs;
  private final long commitEveryNs;
  private final AtomicInteger joined = new AtomicInteger();
  private final Recorder heartbeats = latencies();
  private final Recorder commits = latencies();

  /**
   * @param speed 1 for the intervals of a Java consumer, which are 3 s and 5 s
   */
  Groups(Cluster cluster, Topic topic, int count, double speed) {
    this.cluster = cluster;
    this.partitions =
        IntStream.range(0, PARTITIONS).mapToObj(i -> new TopicPartition(topic.name(), i)).toList();
    this.count = count;
    this.heartbeatEveryNs = (long) (3e9 / speed);
    this.commitEveryNs = (long) (5e9 / speed);
  }

  @Override
  void start() throws Exception {
    String name = cluster.newName();
    Random random = new Random(1);
    long begunNs = System.nanoTime();
    for (int i = 0; i < count; i++) {
      String group = name + "-" + i;
      long heartbeatNs = begunNs + random.nextLong(heartbeatEveryNs);
      long commitNs = begunNs + random.nextLong(commitEveryNs);
      run(() -> work(group, heartbeatNs, commitNs));
      Pause.millis(JOIN_APART_MS);
    }
    await("all groups have their members", () -> joined.get() == count);
  }

  private void work(String group, long heartbeatNs, long commitNs) throws Exception {
    int port = cluster.nodes().node(1).port();
    try (GroupMember member = GroupMember.join(cluster.sockets(), port, group, partitions)) {
      joined.incrementAndGet();
      long nextHeartbeatNs = next(heartbeatNs, heartbeatEveryNs);
      long nextCommitNs = next(commitNs, commitEveryNs);
      while (runsAt(Math.min(nextHeartbeatNs, nextCommitNs))) {
        long begunNs = System.nanoTime();
        if (nextHeartbeatNs < nextCommitNs) {
          member.heartbeat();
          heartbeats.recordValue(System.nanoTime() - begunNs);
          nextHeartbeatNs = next(nextHeartbeatNs, heartbeatEveryNs);
        } else {
          member.commit();
          commits.recordValue(System.nanoTime() - begunNs);
          nextCommitNs = next(nextCommitNs, commitEveryNs);
        }
      }
    }
  }

  /** The next time of a schedule. A member that is late skips requests, which lowers the rate. */
  private static long next(long phaseNs, long everyNs) {
    long now = System.nanoTime();
    return now + Math.floorMod(phaseNs - now, everyNs);
  }

  @Override
  String unit() {
    return "request";
  }

  @Override
  double count(Window window) {
    Histogram committed = commits.getIntervalHistogram();
    Histogram beaten = heartbeats.getIntervalHistogram();
    double requests = (double) (committed.getTotalCount() + beaten.getTotalCount());
    window.requireRate(
        "requests", requests, count * (1e9 / heartbeatEveryNs + 1e9 / commitEveryNs));
    window.addLatencies("commit", committed, true);
    window.addLatencies("heartbeat", beaten, true);
    return requests;
  }
}
