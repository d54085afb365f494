package io.tidelog.cluster.broker;

import io.tidelog.cluster.net.DiskTags.Decision;
import io.tidelog.cluster.net.DiskTags.Report;
import io.tidelog.cluster.net.DiskTags.Stage;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.raft.MetadataSource;
import io.tidelog.disk.GuardedBy;
import io.tidelog.replica.LeaderReplica;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.PendingWrites;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.server.common.TopicIdPartition;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A broker's side of the hand-over for a hung disk. It reports in the heartbeats, and the
 * controller decides, because this broker's metadata may wait for the same disk. Nothing here waits
 * for a disk, an event loop or the lock of a log. Thread-safe.
 *
 * <p>Its invariant: <b>a hand-over loses no acknowledged record.</b> {@link #mayMissElection} holds
 * from before the first request until the broker has applied the last decision. Leaders acknowledge
 * only committed records in that time, and each request excludes the partitions in which an earlier
 * acknowledgement is not committed yet.
 *
 * <p>The whole broker hands over, whichever directory hangs, because all directories share the
 * fetchers and the metadata thread. A broker that hangs again stays away for longer, because each
 * return to an ISR can cost producers another timeout.
 */
@NullMarked
final class DiskHandOver {
  private static final Logger LOG = LoggerFactory.getLogger(DiskHandOver.class);
  private static final long SAMPLE_MS = NodeContext.TICK_MS;

  /** A little less than a sample, whose timer is not exact. */
  private static final long SLOW_MS = 200;

  /** By then, the requests that wait for no disk have their responses, as do most long polls. */
  private static final long SETTLE_MS = 700;

  /** In timeouts: the longest wait before a return, and the quiet time that resets that wait. */
  private static final int MAX_HOLD = 32;

  private static final int FORGET_AFTER = 90;

  private final NodeContext context;
  private final MetadataSource raft;
  private final MetadataFeed feed;
  private final MetadataCache cache;
  private final PendingWrites writes;
  private final Executor threads;
  private final List<DiskWatch> disks;
  private final long timeoutMs;

  private volatile LongConsumer whileHandedOver = sinceMs -> {};

  // These four are written under this.
  private volatile Stage stage = Stage.SERVING;
  private volatile boolean isStalled;
  private volatile boolean isFenced;
  private volatile Set<TopicIdPartition> handedOver = Set.of();

  @GuardedBy("this")
  private long sequence;

  @GuardedBy("this")
  private long lastHungMs;

  /** When the last partition was handed over. */
  @GuardedBy("this")
  private long handedOverMs;

  /** How long the broker stays away after its disk has responded. */
  @GuardedBy("this")
  private long holdMs;

  @GuardedBy("this")
  private long nextHoldMs;

  /** The metadata that ends RETURNING; empty until the controller has named it. */
  @GuardedBy("this")
  private OptionalLong returnOffset = OptionalLong.empty();

  DiskHandOver(
      NodeContext context,
      MetadataSource raft,
      MetadataFeed feed,
      MetadataCache cache,
      PendingWrites writes) {
    this.context = context;
    this.raft = raft;
    this.feed = feed;
    this.cache = cache;
    this.writes = writes;
    this.threads = context.around().scheduler().lane(Scheduler.Lane.SYNCS)::execute;
    this.timeoutMs = context.settings().number("tidelog.disk.hang.timeout.ms");
    this.disks =
        context.identity().directoryIds().keySet().stream()
            .sorted()
            .map(directory -> new DiskWatch(context.around().disk(), directory, threads))
            .toList();
  }

  void start() {
    if (timeoutMs > 0) {
      context.atTickAfter(SAMPLE_MS, this::sample);
    }
  }

  /** It begins with the stall, so that the followers get the last records before writes block. */
  boolean mayMissElection() {
    return isStalled || stage != Stage.SERVING;
  }

  void whileHandedOver(LongConsumer action) {
    whileHandedOver = action;
  }

  boolean staysOut() {
    return stage.staysOut();
  }

  /** A fenced broker cannot join an ISR. So it catches up, and is ready if another broker fails. */
  Set<TopicIdPartition> handedOver() {
    return isFenced && !isStalled ? Set.of() : handedOver;
  }

  private synchronized void sample() {
    context.atTickAfter(SAMPLE_MS, this::sample);
    boolean hasSlowWrite = isSlow(writes.sampleMs()) || isSlow(raft.pendingSyncsMs());
    DiskWatch worst = disks.get(0);
    for (DiskWatch disk : disks) {
      disk.sample(hasSlowWrite);
      worst = disk.stalledSamples() > worst.stalledSamples() ? disk : worst;
    }
    isStalled = worst.stalledSamples() > 0;
    long nowMs = context.time().hiResClockMs();
    if (worst.stalledSamples() * SAMPLE_MS >= timeoutMs) {
      if (stage != Stage.LEAVING) {
        leave(worst.directory(), nowMs);
      }
      lastHungMs = nowMs;
      if (!handedOver.isEmpty() && nowMs - handedOverMs >= SETTLE_MS) {
        whileHandedOver.accept(nowMs - handedOverMs);
      }
    } else if (stage == Stage.LEAVING) {
      stage = Stage.AWAY;
    } else if (stage == Stage.AWAY
        && (handedOver.isEmpty() || (!isStalled && nowMs - lastHungMs >= holdMs))) {
      stage = Stage.RETURNING;
      returnOffset = OptionalLong.empty();
      handedOver = Set.of();
      log(() ->
          LOG.info(
              "The disks of broker {} respond again, and it rejoins its partitions",
              context.nodeId()));
    } else if (stage == Stage.RETURNING
        && returnOffset.isPresent()
        && feed.current().offset() >= returnOffset.getAsLong()) {
      stage = Stage.SERVING;
    }
  }

  private static boolean isSlow(Map<Path, Long> waitsMs) {
    return !waitsMs.isEmpty() && Collections.max(waitsMs.values()) >= SLOW_MS;
  }

  @GuardedBy("this")
  private void leave(Path directory, long nowMs) {
    stage = Stage.LEAVING;
    holdMs = nowMs - lastHungMs < FORGET_AFTER * timeoutMs ? nextHoldMs : 0;
    nextHoldMs = Math.min(Math.max(4 * timeoutMs, 2 * holdMs), MAX_HOLD * timeoutMs);
    log(() ->
        LOG.warn(
            "The disk of {} has completed no write for {} ms. Broker {} asks to hand over the partitions that other in-sync replicas can serve",
            directory,
            timeoutMs,
            context.nodeId()));
  }

  /** The broker's own log may be on the hung disk, and the heartbeats share this thread. */
  private void log(Runnable line) {
    threads.execute(line);
  }

  /**
   * Adds the report to a heartbeat, and returns what takes a response without an error.
   *
   * @param hasController if not, the quorum may hang too, and would act when the hang is over
   */
  synchronized Consumer<BrokerHeartbeatResponseData> reportIn(
      BrokerHeartbeatRequestData request, boolean hasController) {
    Stage reported = stage == Stage.LEAVING && !hasController ? Stage.AWAY : stage;
    Map<TopicIdPartition, Partition> replicas = reported.staysOut() ? replicas() : Map.of();
    long knownOffset = cache.image().offset(); // Read second: no role is newer than this.
    Set<TopicIdPartition> uncommitted = new HashSet<>();
    replicas.forEach((id, replica) -> {
      if (replica instanceof LeaderReplica led && led.leader().hasUncommittedAcks()) {
        uncommitted.add(id);
      }
    });
    new Report(++sequence, reported, isStalled, uncommitted).addTo(request);
    return response -> responded(reported, replicas, knownOffset, response);
  }

  private Map<TopicIdPartition, Partition> replicas() {
    Map<TopicIdPartition, Partition> replicas = new HashMap<>();
    for (Topic topic : cache.all()) {
      for (Partition replica : topic.localPartitions()) {
        replicas.put(new TopicIdPartition(topic.id(), replica.index()), replica);
      }
    }
    return replicas;
  }

  private synchronized void responded(
      Stage reported,
      Map<TopicIdPartition, Partition> replicas,
      long knownOffset,
      BrokerHeartbeatResponseData response) {
    isFenced = response.isFenced();
    Optional<Decision> decision = Decision.of(response); // Kafka and earlier releases send none.
    long offset = decision.map(Decision::metadataOffset).orElse(knownOffset);
    if (offset < knownOffset) {
      return; // That controller has been replaced.
    }
    if (reported == Stage.RETURNING && returnOffset.isEmpty()) {
      returnOffset = OptionalLong.of(offset);
    } else if (reported.staysOut() && stage.staysOut()) {
      Set<TopicIdPartition> left = new HashSet<>(replicas.keySet());
      left.removeAll(decision.map(Decision::kept).orElse(replicas.keySet()));
      handedOverMs = handedOver.containsAll(left) ? handedOverMs : context.time().hiResClockMs();
      handedOver = left;
      for (TopicIdPartition id : left) {
        if (replicas.get(id) instanceof LeaderReplica led) {
          led.leader().depose();
        }
      }
    }
  }
}
