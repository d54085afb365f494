package io.tidelog.replica;

import io.tidelog.disk.GuardedBy;
import io.tidelog.healing.LostRangeTag;
import io.tidelog.healing.ReplicaReader;
import io.tidelog.healing.ReplicaReaders;
import io.tidelog.metadata.Ids;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.CompactedCopy;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.LogStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the replicas that a reassignment takes from this broker. Thread-safe.
 *
 * <p>Its invariant: <b>a replica is deleted only after the remaining replicas have shown a valid
 * copy of its committed records.</b> A replica that the reassignment has added shows that, because
 * it has just copied and checked them. If there is none, the others may be corrupt where nobody has
 * read. The directory then becomes a {@code -stray}, which every startup keeps, and its offsets are
 * fetched from the others, one partition at a time.
 */
@NullMarked
final class RemovedReplicas {
  private static final Logger LOG = LoggerFactory.getLogger(RemovedReplicas.class);

  /** No replication throttle applies to these fetches, so they pause for 50 MB/s at most. */
  private static final int BYTES_PER_MS = 50_000;

  private static final long RETRY_MS = 10_000;

  /**
   * A directory that was set aside.
   *
   * @param next the other replicas have, or have deleted, the offsets below this one
   * @param end its high watermark
   */
  private record Stray(Path directory, Uuid topicId, TopicPartition name, long next, long end) {
    Stray at(long offset) {
      return new Stray(directory, topicId, name, offset, end);
    }
  }

  private final MetadataCache cache;
  private final LogStore store;
  private final Scheduler scheduler;
  private final ReplicaReaders readers;

  /** The first one is being checked. */
  @GuardedBy("this")
  private final Queue<Stray> waiting = new ArrayDeque<>();

  RemovedReplicas(
      MetadataCache cache, LogStore store, Scheduler scheduler, ReplicaReaders readers) {
    this.cache = cache;
    this.store = store;
    this.scheduler = scheduler;
    this.readers = readers;
  }

  /**
   * @param replicas each with the last state in which it was assigned to this broker
   */
  void remove(List<Partition> replicas) {
    List<TopicPartition> copied = new ArrayList<>();
    List<PartitionLog> others = new ArrayList<>();
    for (Partition replica : replicas) {
      reportLosses(replica.log());
      if (needsCheck(replica)) {
        others.add(replica.log());
      } else {
        copied.add(replica.topicPartition());
      }
    }
    delete(copied);
    setAside(others);
  }

  /** A cancelled reassignment leaves all the replicas that the partition had before it. */
  private boolean needsCheck(Partition replica) {
    PartitionRegistration before = replica.state();
    int[] earlier = Replicas.copyWithout(before.replicas, before.addingReplicas);
    PartitionRegistration now =
        stateOf(Ids.uuid(replica.log().topicId()), replica.topicPartition());
    return now != null
        && !replica.isClosed()
        && replica.offsets().highWatermark() > replica.offsets().localStart()
        && Replicas.contains(earlier, cache.node().nodeId())
        && Arrays.stream(now.isr).allMatch(id -> Replicas.contains(earlier, id));
  }

  /** Null if the topic is deleted. */
  private @Nullable PartitionRegistration stateOf(Uuid topicId, TopicPartition name) {
    TopicImage topic = cache.image().topics().getTopic(topicId);
    return topic == null ? null : topic.partitions().get(name.partition());
  }

  private static void reportLosses(PartitionLog log) {
    LogLosses losses = LogLosses.of(log);
    if (!losses.all().isEmpty()) {
      LOG.warn(
          "{} has a loss that nobody gave up. Health stops reporting it, because only this replica had it on record. Lost: {}, reused: {}{}",
          log.topicPartition(),
          losses.skipped().stream().map(OffsetRange::describe).toList(),
          losses.reused().stream().map(OffsetRange::describe).toList(),
          losses.hasRestarted()
              ? ", restarted at offset " + losses.restartedAt().orElseThrow()
              : "");
    }
  }

  private void delete(List<TopicPartition> names) {
    if (names.isEmpty()) {
      return;
    }
    LOG.info("Deleting the replicas of {}, which are no longer assigned to this broker", names);
    try {
      store.deleteAll(names);
    } catch (IOException e) {
      LOG.error("Could not delete {}: {}. The deletion will be retried.", names, e.getMessage());
    }
  }

  private void setAside(List<PartitionLog> logs) {
    if (logs.isEmpty()) {
      return;
    }
    try {
      for (Map.Entry<PartitionLog, Path> aside : store.setAsideAll(logs).entrySet()) {
        PartitionLog log = aside.getKey();
        LOG.info(
            "{} is no longer assigned to this broker. It was renamed to {}, and is deleted once its records have been read from the other replicas. After a restart, delete it yourself.",
            log.topicPartition(),
            aside.getValue());
        add(
            new Stray(
                aside.getValue(),
                Ids.uuid(log.topicId()),
                log.topicPartition(),
                log.view().localStart(),
                log.view().highWatermark()));
      }
    } catch (IOException e) {
      LOG.error(
          "Could not rename the replicas of {}, which are no longer assigned to this broker: {}. Their files are kept.",
          logs.stream().map(PartitionLog::topicPartition).toList(),
          e.getMessage());
    }
  }

  private synchronized void add(Stray stray) {
    waiting.add(stray);
    if (waiting.size() == 1) {
      scheduler.execute(() -> check(stray));
    }
  }

  private synchronized void checkNext() {
    waiting.remove();
    Stray next = waiting.peek();
    if (next != null) {
      scheduler.execute(() -> check(next));
    }
  }

  private void check(Stray stray) {
    PartitionRegistration state = stateOf(stray.topicId, stray.name);
    if (state != null && stray.next < stray.end) {
      ask(stray, Replicas.toList(state.replicas), true);
      return;
    }
    try {
      store.deleteAside(stray.directory);
      LOG.info("Deleted {}, which {} no longer needs", stray.directory, stray.name);
    } catch (IOException e) {
      LOG.error("Could not delete {}: {}. Delete it yourself.", stray.directory, e.getMessage());
    }
    checkNext();
  }

  /**
   * Asks these replicas in turn for the next records.
   *
   * @param isLost whether each replica that was asked before has reported that it lacks them
   */
  private void ask(Stray stray, List<Integer> replicas, boolean isLost) {
    if (replicas.isEmpty()) {
      if (isLost) {
        LOG.error(
            "No replica of {} can read offset {}. {} is kept, because it may have the last valid copy. Restore the partition from it, or delete it to accept the loss.",
            stray.name,
            stray.next,
            stray.directory);
      } else {
        scheduler.after(RETRY_MS, () -> add(stray));
      }
      checkNext();
      return;
    }
    CompletableFuture<Void> _ =
        fetch(readers.of(stray.topicId, stray.name.partition()), replicas.getFirst(), stray.next)
            .thenAccept(response -> {
              long end = response == null ? -1 : confirmedEnd(response);
              if (end > stray.next) {
                int bytes = response.records() == null ? 0 : response.records().sizeInBytes();
                scheduler.after(bytes / BYTES_PER_MS, () -> check(stray.at(end)));
              } else {
                ask(stray, replicas.subList(1, replicas.size()), isLost && lacks(response));
              }
            });
  }

  /** Kafka sends no log start offset with OFFSET_OUT_OF_RANGE, but with a diverging epoch. */
  static CompletableFuture<PartitionData> fetch(ReplicaReader reader, int replicaId, long offset) {
    return reader
        .fetch(replicaId, offset, false)
        .thenCompose(response ->
            response != null
                    && response.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()
                    && LostRangeTag.of(response) == null
                ? reader.endOfEpoch(replicaId, 0)
                : CompletableFuture.completedFuture(response));
  }

  /** The end of the valid batches in a response, or of what retention has deleted; otherwise -1. */
  static long confirmedEnd(PartitionData response) {
    if (FetchResponse.isDivergingEpoch(response)) {
      return response.logStartOffset();
    }
    if (response.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()) {
      LostRangeTag deleted = LostRangeTag.of(response);
      return deleted == null ? -1 : deleted.end();
    }
    try {
      return response.records() instanceof MemoryRecords records
          ? CompactedCopy.validEnd(records.buffer())
          : -1;
    } catch (InvalidBatchException _) {
      return -1; // Kafka sends corrupt batches.
    }
  }

  private static boolean lacks(@Nullable PartitionData response) {
    return response != null
        && (response.errorCode() == Errors.CORRUPT_MESSAGE.code()
            || (response.records() != null && response.records().sizeInBytes() > 0));
  }
}
