package io.tidelog.cluster.fetch;

import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.cluster.fetch.HealingReplica.State;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.log.LogClosedException;
import io.tidelog.log.PartitionLog;
import io.tidelog.producer.OffsetRange;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import java.io.Closeable;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.apache.kafka.metadata.BrokerRegistration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the local replicas for corrupt or missing ranges, and carries out what {@link
 * HealingReplica} decides. A leader cannot remove itself from the ISR, so a replica is reported as
 * offline, as after a disk failure.
 */
public final class Healer implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(Healer.class);
  private static final long SCAN_MS = 500;

  private final NodeContext context;
  private final MetadataCache cache;
  private final BiConsumer<TopicPartition, Boolean> setOffline;
  private final long waitMs;

  /** Guarded by this, like the flag. */
  private final Map<PartitionLog, HealingReplica> healing = new HashMap<>();

  private boolean isClosed;

  /** The logs whose loss is being written to disk. */
  private final Set<PartitionLog> givingUp = ConcurrentHashMap.newKeySet();

  private Healer(
      NodeContext context, CombinedNode node, BiConsumer<TopicPartition, Boolean> setOffline) {
    this.context = context;
    this.cache = node.cache();
    this.setOffline = setOffline;
    this.waitMs = context.settings().number("replica.lag.time.max.ms");
  }

  /**
   * @param setOffline reports a replica to the controller as offline, or as online again
   */
  public static Healer start(
      NodeContext context, CombinedNode node, BiConsumer<TopicPartition, Boolean> setOffline) {
    Healer healer = new Healer(context, node, setOffline);
    healer.scan();
    return healer;
  }

  private synchronized void scan() {
    if (isClosed) {
      return;
    }
    List.copyOf(healing.keySet()).stream().filter(PartitionLog::isClosed).forEach(this::forget);
    for (Topic topic : cache.all()) {
      for (Partition partition : topic.partitions()) {
        if (partition.isLocal() && !partition.log().isClosed()) {
          check(partition);
        }
      }
    }
    context.after(SCAN_MS, this::scan);
  }

  private void check(Partition partition) {
    PartitionLog log = partition.log();
    List<OffsetRange> lost = log.firstLostOffset() < 0 ? List.of() : log.lostRanges();
    HealingReplica replica = healing.get(log);
    if (lost.isEmpty()) {
      if (replica != null) {
        if (replica.state() == State.OFFLINE) {
          LOG.info("{} has no corrupt or missing range any more", log.topicPartition());
        }
        forget(log);
      }
      return;
    }
    State before = replica == null ? null : replica.state();
    if (replica == null) {
      replica = new HealingReplica(context.nodeId(), waitMs);
      healing.put(log, replica);
    }
    State state =
        replica.update(
            partition.state(), lost, canReportOffline(), this::isUp, context.time().hiResClockMs());
    if (state != before) {
      enter(state, log, lost);
    }
    if (state == State.LAST_COPY && partition.isLeader() && log.hasMissingOffsets()) {
      giveUpMissing(log);
    }
  }

  private void report(PartitionLog log) {
    HealingReplica replica = healing.get(log);
    boolean isOffline = replica != null && replica.state() == State.OFFLINE;
    setOffline.accept(log.topicPartition(), isOffline);
  }

  private boolean isUp(int brokerId) {
    BrokerRegistration broker = cache.image().cluster().broker(brokerId);
    return broker != null && !broker.fenced();
  }

  private boolean canReportOffline() {
    return cache.image().features().metadataVersionOrThrow().isDirectoryAssignmentSupported();
  }

  private void enter(State state, PartitionLog log, List<OffsetRange> lost) {
    report(log);
    if (state == State.LAST_COPY) {
      cache.lastCopies().add(log);
    } else {
      cache.lastCopies().remove(log);
    }
    LOG.warn(
        "{} cannot read {}. {}",
        log.topicPartition(),
        lost.stream().limit(3).map(OffsetRange::describe).collect(Collectors.joining(", "))
            + (lost.size() > 3 ? " and " + (lost.size() - 3) + " more ranges" : ""),
        switch (state) {
          case OFFLINE -> "This replica is offline until it has fetched them from another one.";
          case WAITING -> "It waits for another replica to join the ISR.";
          case LAST_COPY ->
              "No replica in the ISR has them. Restore the files, or run `tidelog repair`.";
        });
  }

  private void forget(PartitionLog log) {
    healing.remove(log);
    cache.lastCopies().remove(log);
    report(log);
  }

  private void giveUpMissing(PartitionLog log) {
    if (!givingUp.add(log)) {
      return;
    }
    context
        .around()
        .scheduler()
        .execute(
            () -> {
              try {
                log.giveUpMissing();
              } catch (IOException | LogClosedException e) {
                LOG.debug("Recording the loss in {} failed and is repeated", log, e);
              } finally {
                givingUp.remove(log);
              }
            });
  }

  @Override
  public synchronized void close() {
    isClosed = true;
  }
}
