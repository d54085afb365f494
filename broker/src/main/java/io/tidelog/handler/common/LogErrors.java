package io.tidelog.handler.common;

import io.tidelog.coordinator.TransactionErrors;
import io.tidelog.disk.DiskFullException;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.FencedLogException;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.NoRoomException;
import io.tidelog.storage.pace.LogInterval;
import io.tidelog.storage.producer.ProducerStateException;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.view.OffsetOutOfRangeException;
import java.io.IOException;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maps exceptions from a partition's log to Kafka's error codes. */
public final class LogErrors {
  private static final Logger LOG = LoggerFactory.getLogger(LogErrors.class);
  private static final long LOG_INTERVAL_MS = 10_000;

  /** The rate-limit key for failures that affect all partitions. */
  private static final Object ANY_LOG = new Object();

  private final MetadataCache cache;

  /** The keys are weak, so an entry ends with its log. */
  private final Map<Object, LogInterval> logLines =
      Collections.synchronizedMap(new WeakHashMap<>());

  public LogErrors(MetadataCache cache) {
    this.cache = cache;
  }

  /** Health reports a topic that accepts nothing. */
  public void noteInvalid(InvalidBatchException invalid, PartitionLookup found) {
    long nowNanos = cache.limits().reportingClock().getAsLong();
    found.topic().traffic().foundInvalid(invalid.getMessage(), nowNanos);
  }

  /**
   * The error code for an exception. Client errors are not logged, disk errors are logged at a
   * limited rate, and bugs are logged with their stack trace.
   */
  public Errors of(Exception thrown, PartitionLookup found) {
    if (thrown instanceof ApiException) {
      return Errors.forException(thrown);
    }
    if (thrown instanceof FencedLogException) {
      return Errors.NOT_LEADER_OR_FOLLOWER;
    }
    if (thrown instanceof InvalidBatchException) {
      return Errors.CORRUPT_MESSAGE;
    }
    if (thrown instanceof ProducerStateException rejected) {
      return TransactionErrors.of(rejected.reason());
    }
    if (thrown instanceof OffsetOutOfRangeException) {
      return Errors.OFFSET_OUT_OF_RANGE;
    }
    if (thrown instanceof LogClosedException || found.partition().isClosed()) {
      return ofClosedLog(found);
    }
    if (thrown instanceof LostOffsetsException) {
      return Errors.CORRUPT_MESSAGE; // The store has logged the corrupt range.
    }
    if (thrown instanceof NoRoomException) {
      return Errors.KAFKA_STORAGE_ERROR; // The store has logged the lack of free space.
    }
    TopicPartition partition = found.partition().topicPartition();
    Object replica = found.partition().appender(); // The same in every role.
    if (thrown instanceof CorruptLogException) {
      if (shouldLog(replica)) {
        LOG.error("A request for {} found corrupt data: {}", partition, thrown.getMessage());
      }
      return Errors.CORRUPT_MESSAGE;
    }
    if (thrown instanceof IOException) {
      if (shouldLog(thrown instanceof DiskFullException ? ANY_LOG : replica)) {
        LOG.error("A request for {} failed with a disk error: {}", partition, thrown.getMessage());
      }
      return Errors.KAFKA_STORAGE_ERROR;
    }
    LOG.error("A request for {} failed with an internal error", partition, thrown);
    return Errors.UNKNOWN_SERVER_ERROR;
  }

  /**
   * Like {@link #of}, for a consumer's read. If another replica may have the lost offsets, the
   * consumer retries until they are restored.
   */
  public Errors ofConsumerRead(Exception thrown, PartitionLookup found) {
    if (thrown instanceof LostOffsetsException lost
        && !found.partition().isLostEverywhere(lost.stretch().part().firstOffset())) {
      return Errors.NOT_LEADER_OR_FOLLOWER;
    }
    return of(thrown, found);
  }

  /**
   * The error code for a closed log: its topic was deleted, it was reassigned, or its disk failed.
   */
  public Errors ofClosedLog(PartitionLookup found) {
    Topic topic = cache.find(found.topic().id()).orElse(null);
    if (topic == null) {
      return found.unknownTopicError();
    }
    return topic.partitions().get(found.partition().index()).isSameReplica(found.partition())
        ? Errors.KAFKA_STORAGE_ERROR
        : Errors.NOT_LEADER_OR_FOLLOWER;
  }

  /** Clients retry, so one line per partition and interval is enough. */
  private boolean shouldLog(Object key) {
    long nowMs = cache.limits().reportingClock().getAsLong() / 1_000_000;
    return logLines.computeIfAbsent(key, first -> new LogInterval(LOG_INTERVAL_MS)).tryLog(nowMs);
  }
}
