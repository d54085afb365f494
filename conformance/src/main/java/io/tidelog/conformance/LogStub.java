package io.tidelog.conformance;

import io.tidelog.config.TierPolicy;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.tier.LogTier;
import java.io.File;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.storage.internals.epoch.LeaderEpochFileCache;
import org.apache.kafka.storage.internals.log.EpochEntry;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.UnifiedLog;

/** Stands in for Kafka's {@code UnifiedLog} and its leader epoch cache. */
record LogStub(Node node, PartitionLog log) {
  static UnifiedLog of(Node node, PartitionLog log) {
    return Stubs.of(UnifiedLog.class, new LogStub(node, log));
  }

  public long logStartOffset() {
    return log.view().start();
  }

  public long localLogStartOffset() {
    return log.view().localStart();
  }

  public long highWatermark() {
    return log.view().highWatermark();
  }

  public long logEndOffset() {
    return log.view().end();
  }

  public long size() {
    return log.sizeBytes();
  }

  public File dir() {
    return log.directory().toAbsolutePath().toFile();
  }

  public String parentDir() {
    return dir().getParent();
  }

  public LogConfig config() {
    TierPolicy tiering =
        node.internals()
            .node()
            .cache()
            .configs()
            .tierPolicy(node.image().configs(), log.topicPartition().topic());
    Map<String, Object> values = new HashMap<>(log.settings().values());
    values.put("remote.storage.enable", log.settings().isTiered());
    values.put("remote.log.copy.disable", tiering.isCopyDisabled());
    values.put("remote.log.delete.on.disable", tiering.deletesOnDisable());
    values.put("local.retention.ms", tiering.localRetentionMs());
    values.put("local.retention.bytes", tiering.localRetentionBytes());
    return new LogConfig(values);
  }

  public void roll() throws IOException {
    log.rollIfNotEmpty();
  }

  public int numberOfSegments() {
    return log.segmentInfos().size();
  }

  public List<LogSegment> logSegments() {
    return log.segmentInfos().stream()
        .map(segment -> Stubs.of(LogSegment.class, new SegmentStub(segment.sizeBytes())))
        .toList();
  }

  public LeaderEpochFileCache leaderEpochCache() {
    return Stubs.of(LeaderEpochFileCache.class, this);
  }

  public Optional<EpochEntry> earliestEntry() {
    long offset = LogTier.of(log).epochsBegin();
    return log.latestEpoch() < 0
        ? Optional.empty()
        : Optional.of(new EpochEntry(log.epochAt(offset), offset));
  }

  record SegmentStub(int size) {}
}
