package io.tidelog.backup.write;

import io.tidelog.backup.format.LogId;
import io.tidelog.coordinator.txn.MarkerGate;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.feature.LineCall;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.security.acl.Permission;
import io.tidelog.store.Scheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;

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

  /** A writer that dies delays the markers for this long. */
  private static final long MAX_HOLD_MS = 2_000;

  /** In their order. */
  enum Step {
    /**
     * Reads the log start offsets. A client may delete the records that a transaction has consumed
     * as soon as that is decided, so a later start could hide the input of an absent transaction.
     */
    STARTS,
    /** Waits until no transaction has only some of its markers, and keeps it so. */
    HOLD,
    /** Reads the ends of the internal topics, before those of the records that they refer to. */
    INTERNAL_ENDS,
    ENDS,
    /** Fails unless the hold has lasted. */
    RELEASE
  }

  private record Prepared(String cut, MarkerGate.Hold hold) {}

  private final MetadataCache cache;
  private final Transactions transactions;
  private final Scheduler scheduler;
  private volatile Prepared prepared;

  Barrier(MetadataCache cache, Transactions transactions, Scheduler scheduler) {
    this.cache = cache;
    this.transactions = transactions;
    this.scheduler = scheduler;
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

  private static long mix(long value) {
    long product = value * 0x9E3779B97F4A7C15L;
    return (product ^ (product >>> 31)) * 0xBF58476D1CE4E5B9L;
  }

  /** The result does not fail. */
  CompletableFuture<List<String>> run(List<String> request) {
    return CompletableFuture.completedFuture(request)
        .thenCompose(f -> run(Step.valueOf(f.get(0)), f.get(1), f.get(2)))
        .exceptionally(
            failure -> List.of(String.valueOf(Errors.maybeUnwrapException(failure).getMessage())));
  }

  private CompletableFuture<List<String>> run(Step step, String cut, String view) {
    if (step == Step.RELEASE) {
      require(holdOf(cut).release(), "the transactions could not be held for long enough");
    }
    require(view.equals(viewOf(cache.image())), "topics or leaders are changing");
    return switch (step) {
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
        CompletableFuture<Void> drained = hold.begin();
        scheduler.after(MAX_HOLD_MS, hold::release);
        yield drained.thenApply(done -> List.of(OK));
      }
      case INTERNAL_ENDS -> describe(Topic::isInternal);
      case ENDS -> describe(topic -> !topic.isInternal());
      case RELEASE -> CompletableFuture.completedFuture(List.of(OK));
    };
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

  private CompletableFuture<List<String>> describe(Predicate<Topic> wanted) {
    List<String> lines = new ArrayList<>(List.of(OK));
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
          lines.add(
              Stream.of(
                      topic.name(),
                      topic.id(),
                      partition.index(),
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
      }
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
