package io.tidelog.backup.write;

import io.tidelog.backup.format.LogId;
import io.tidelog.coordinator.txn.MarkerGate;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.feature.LineCall;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.LogStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One broker's side of a cut. The writer takes all brokers through each step before the next. A
 * step is its name, the cut's id and the writer's {@link #viewOf view}. The response is "ok" and a
 * line for each partition, or the reason for a failure. Nodes of different versions exchange these,
 * so only add fields at the end. Thread-safe.
 */
final class Barrier {
  static final LineCall CALL =
      new LineCall("tidelog.backup.barrier", "barrier", Permission.CLUSTER_ACTION);
  static final String OK = "ok";

  /** In a step: the writer lets the partitions lag that the response to a hold names. */
  static final String MAY_LAG = "may-lag";

  private static final Logger LOG = LoggerFactory.getLogger(BackupAgent.class);

  /** A writer that dies delays the markers for this long, unless its step asks for more. */
  static final long MIN_HOLD_MS = 2_000;

  static final long MAX_HOLD_MS = 30_000;

  /** In their order. */
  enum Step {
    /** Returns {@link #digestOf} the logs. If they have not changed, only the flush follows. */
    DIGEST,
    /**
     * Reads the log start offsets. A client may delete the records that a transaction has consumed
     * as soon as that is decided, so a later start could hide the input of an absent transaction.
     */
    STARTS,
    /**
     * Waits until no transaction has only some of its markers, and keeps it so. The response names
     * the partitions in which a commit is stuck.
     */
    HOLD,
    /** Reads the ends of the internal topics, before those of the records that they refer to. */
    INTERNAL_ENDS,
    ENDS,
    /** Fails unless the hold has lasted. */
    RELEASE,

    /**
     * Flushes the logs and checkpoints their ends. Recovery then takes any damage to the records of
     * a point for a loss, and does not assign their offsets again.
     */
    FLUSH
  }

  private record Prepared(String cut, MarkerGate.Hold hold) {}

  private final MetadataCache cache;
  private final LogStore store;
  private final Transactions transactions;
  private final Scheduler scheduler;
  private final Executor flushThread;

  /** The flush that has not begun yet, or null. Later cuts share it. */
  private final AtomicReference<CompletableFuture<List<String>>> nextFlush =
      new AtomicReference<>();

  private volatile Prepared prepared;

  /** The end offsets that the checkpoints have. */
  private Map<PartitionLog, Long> flushed = Map.of();

  Barrier(
      MetadataCache cache,
      LogStore store,
      Transactions transactions,
      Scheduler scheduler,
      Executor flushThread) {
    this.flushThread = flushThread;
    this.cache = cache;
    this.store = store;
    this.transactions = transactions;
    this.scheduler = scheduler.lane(Scheduler.Lane.TIMERS);
  }

  /**
   * A hash of the live brokers and all leader epochs. If all brokers have the same at each step, no
   * deposed leader has reported an end, and no new coordinator has written markers.
   */
  static String viewOf(MetadataImage image) {
    long sum = 0;
    for (BrokerRegistration broker : image.cluster().brokers().values()) {
      sum += broker.fenced() ? 0 : mix(mix(broker.id() + 1L) + broker.epoch());
    }
    for (TopicImage topic : image.topics().topicsById().values()) {
      for (Map.Entry<Integer, PartitionRegistration> one : topic.partitions().entrySet()) {
        sum +=
            mix(
                mix(topic.id().getLeastSignificantBits() + one.getKey())
                    + one.getValue().leaderEpoch);
      }
    }
    return Long.toHexString(sum);
  }

  /** A hash of what the view leaves out. Those of all brokers add up to that of a cut. */
  static long digestOf(List<Source.Log> logs) {
    long sum = 0;
    for (Source.Log log : logs) {
      long id = mix(log.id().topicId().getLeastSignificantBits() + log.id().index());
      long content = mix(mix(mix(id + log.start()) + log.end()) + log.sizeBytes());
      sum += mix(mix(content + log.deleteRetentionMs()) + (log.hasLoss() ? 1 : 0));
    }
    return sum;
  }

  private static long mix(long value) {
    long product = value * 0x9E3779B97F4A7C15L;
    return (product ^ (product >>> 31)) * 0xBF58476D1CE4E5B9L;
  }

  /** The result does not fail. */
  CompletableFuture<List<String>> run(List<String> request) {
    return CompletableFuture.completedFuture(request)
        .thenCompose(
            f -> run(Step.valueOf(f.get(0)), f.get(1), f.get(2), f.contains(MAY_LAG), holdMsOf(f)))
        .exceptionally(
            failure -> List.of(String.valueOf(Errors.maybeUnwrapException(failure).getMessage())));
  }

  private static long holdMsOf(List<String> request) {
    return request.size() > 5 ? Math.min(MAX_HOLD_MS, Long.parseLong(request.get(5))) : MIN_HOLD_MS;
  }

  private CompletableFuture<List<String>> run(
      Step step, String cut, String view, boolean mayLag, long holdMs) {
    if (step == Step.FLUSH) {
      return flushSoon();
    }
    if (step == Step.RELEASE) {
      require(holdOf(cut).release(), "the transactions could not be held for long enough");
    }
    require(view.equals(viewOf(cache.image())), "topics or leaders are changing");
    return switch (step) {
      case DIGEST -> {
        long digest = digestOf(ledLogs(topic -> BackupAgent.copies(topic.name())));
        yield CompletableFuture.completedFuture(List.of(OK, Long.toString(digest)));
      }
      case STARTS ->
          transactions
              .prepareHold()
              .thenCombine(
                  describe(topic -> true),
                  (hold, lines) -> {
                    prepared = new Prepared(cut, hold);
                    return lines;
                  });
      case HOLD -> {
        MarkerGate.Hold hold = holdOf(cut);
        CompletableFuture<Set<TopicPartition>> drained = hold.begin();
        scheduler.after(holdMs, hold::release);
        // Stuck markers get only a part of the time, or they would lengthen each next hold.
        scheduler.after(
            Math.max(MIN_HOLD_MS, holdMs / 4),
            () -> {
              if (!drained.isDone()) {
                hold.release();
              }
            });
        yield drained.thenApply(lacking -> {
          require(mayLag || lacking.isEmpty(), "a transaction is still writing its markers");
          return Stream.concat(Stream.of(OK), lacking.stream().map(TopicPartition::toString))
              .toList();
        });
      }
      case INTERNAL_ENDS -> describe(Topic::isInternal);
      case ENDS -> describe(topic -> !topic.isInternal());
      case RELEASE, FLUSH -> CompletableFuture.completedFuture(List.of(OK));
    };
  }

  /** A slow disk delays the response only as long as a hold, and the flush then ends later. */
  private CompletableFuture<List<String>> flushSoon() {
    CompletableFuture<List<String>> own = new CompletableFuture<>();
    CompletableFuture<List<String>> shared = nextFlush.compareAndExchange(null, own);
    if (shared != null) {
      return shared;
    }
    flushThread.execute(() -> {
      nextFlush.set(null);
      flush();
      own.complete(List.of(OK));
    });
    scheduler.after(MIN_HOLD_MS, () -> own.complete(List.of(OK)));
    return own;
  }

  /** The backup goes on if this fails, as on a full disk. */
  private void flush() {
    Map<PartitionLog, Long> ends = new HashMap<>();
    for (PartitionLog log : store.partitions()) {
      long end = log.view().end(); // A follower's high watermark lags.
      if (!log.isClosed() && LogHealing.of(log).hasCopy()) {
        try {
          if (log.recoveryPoint() < end
              || !flushed.containsKey(log)) { // It also lists the segments.
            log.flush();
          }
          ends.put(log, end);
        } catch (IOException | LogClosedException e) {
          LOG.debug("Could not flush {}", log.topicPartition(), e);
        }
      }
    }
    try {
      if (!ends.equals(flushed)) {
        store.saveCheckpoints();
        flushed = ends;
      }
    } catch (IOException e) {
      LOG.debug("Could not write the checkpoints", e);
    }
  }

  private MarkerGate.Hold holdOf(String cut) {
    Prepared now = prepared;
    require(now != null && now.cut.equals(cut), "another broker is writing a restore point");
    return now.hold;
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new IllegalStateException(otherwise);
    }
  }

  private List<Source.Log> ledLogs(Predicate<Topic> wanted) {
    List<Source.Log> logs = new ArrayList<>();
    for (Topic topic : cache.all().stream().filter(wanted).toList()) {
      for (Partition partition : topic.ledPartitions()) {
        if (!partition.isHighWatermarkCurrent()) {
          continue;
        }
        Source.Log log =
            Source.Log.of(
                new LogId(topic.name(), topic.id(), partition.index()),
                cache.node().nodeId(),
                partition);
        if (partition.isStillLeader() && !partition.isClosed()) {
          logs.add(log);
        }
      }
    }
    return logs;
  }

  private CompletableFuture<List<String>> describe(Predicate<Topic> wanted) {
    List<String> lines = new ArrayList<>(List.of(OK));
    for (Source.Log log : ledLogs(wanted)) {
      lines.add(
          Stream.of(
                  log.id().topic(),
                  log.id().topicId(),
                  log.id().index(),
                  log.leader(),
                  log.leaderEpoch(),
                  log.start(),
                  log.end(),
                  log.sizeBytes(),
                  log.deleteRetentionMs(),
                  log.hasLoss())
              .map(Object::toString)
              .collect(Collectors.joining(" ")));
    }
    return CompletableFuture.completedFuture(lines);
  }

  static Source.Log parse(String line) {
    String[] f = line.split(" ", -1);
    return new Source.Log(
        new LogId(f[0], Uuid.fromString(f[1]), Integer.parseInt(f[2])),
        Integer.parseInt(f[3]),
        Integer.parseInt(f[4]),
        Long.parseLong(f[5]),
        Long.parseLong(f[6]),
        Long.parseLong(f[7]),
        Long.parseLong(f[8]),
        f.length > 9 && Boolean.parseBoolean(f[9]));
  }
}
