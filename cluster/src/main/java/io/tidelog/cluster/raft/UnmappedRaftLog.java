package io.tidelog.cluster.raft;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.raft.LogAppendInfo;
import org.apache.kafka.raft.MetadataLogConfig;
import org.apache.kafka.raft.internals.KafkaRaftLog;
import org.apache.kafka.server.util.Scheduler;
import org.apache.kafka.storage.internals.log.LocalLog;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.LogSegments;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;
import org.jspecify.annotations.NullMarked;

/**
 * Kafka's metadata log, which touches no page of its memory-mapped indexes once it is open. A Java
 * thread whose page fault waits for a hung disk cannot reach a safepoint, so the next garbage
 * collection would stop the heartbeats and the hand-over of the partitions.
 *
 * <p>Kafka's code recovers the log and creates the segments. This class replaces each of them with
 * a {@link HeapIndexedSegment}.
 */
@NullMarked
final class UnmappedRaftLog extends KafkaRaftLog {
  private final LogSegments segments;
  private final Time time;

  private UnmappedRaftLog(
      KafkaRaftLog recovered, Time time, Scheduler scheduler, MetadataLogConfig config, int nodeId)
      throws IOException {
    super(
        field(recovered, "log"),
        time,
        scheduler,
        field(recovered, "snapshots"),
        recovered.topicPartition(),
        config,
        nodeId);
    UnifiedLog log = field(recovered, "log");
    // Nothing reads these meters, and each would wake a thread every five seconds.
    UnmappedRaftLog.<BrokerTopicStats>field(log, "brokerTopicStats").close();
    LocalLog localLog = field(log, "localLog");
    this.segments = localLog.segments();
    this.time = time;
    // An append that rolls writes to one of Kafka's segments before it can be replaced.
    Map<String, Object> settings = new HashMap<>(log.config().originals());
    settings.put(TopicConfig.INDEX_INTERVAL_BYTES_CONFIG, HeapIndexedSegment.NEVER_BYTES);
    log.updateConfig(new LogConfig(settings));
    for (LogSegment segment : log.logSegments()) {
      segments.add(new HeapIndexedSegment(segment, time));
    }
  }

  /** Recovers the log, which reads all its segments. */
  static UnmappedRaftLog open(
      File directory, Time time, Scheduler scheduler, MetadataLogConfig config, int nodeId)
      throws IOException {
    KafkaRaftLog recovered =
        createLog(
            Topic.CLUSTER_METADATA_TOPIC_PARTITION,
            Uuid.METADATA_TOPIC_ID,
            directory,
            time,
            scheduler,
            config,
            nodeId);
    try {
      return new UnmappedRaftLog(recovered, time, scheduler, config, nodeId);
    } catch (IOException | RuntimeException e) {
      Utils.closeQuietly(recovered, "the metadata log");
      throw e;
    }
  }

  @Override
  public LogAppendInfo appendAsLeader(Records records, int epoch) {
    LogAppendInfo appended = super.appendAsLeader(records, epoch);
    replaceNewSegment();
    return appended;
  }

  @Override
  public LogAppendInfo appendAsFollower(Records records, int epoch) {
    LogAppendInfo appended = super.appendAsFollower(records, epoch);
    replaceNewSegment();
    return appended;
  }

  /** Only the Raft thread changes the segments, so this needs no lock. */
  private void replaceNewSegment() {
    LogSegment active = segments.activeSegment();
    if (!(active instanceof HeapIndexedSegment)) {
      try {
        HeapIndexedSegment segment = new HeapIndexedSegment(active, time);
        segment.index(active.log().batches(), 0);
        segments.add(segment);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Reads a private field of one of Kafka's objects. */
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // each start checks the types
  static <T> T field(Object owner, String name) {
    try {
      Field field = owner.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return (T) field.get(owner);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(owner.getClass().getName() + " hides " + name, e);
    }
  }
}
