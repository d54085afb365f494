package io.tidelog.conformance;

import io.tidelog.config.ConfigLookup;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.Compactor;
import java.io.File;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.storage.internals.log.LogCleaner;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.test.TestUtils;

/** Stands in for Kafka's {@code LogManager} and its cleaner. */
record LogManagerStub(Node node) {
  private Optional<PartitionLog> find(TopicPartition partition) {
    return node.internals().store().partitions().stream()
        .filter(log -> log.topicPartition().toString().equals(partition.toString()))
        .findAny();
  }

  public Optional<UnifiedLog> getLog(TopicPartition partition) {
    return find(partition).map(log -> LogStub.of(node, log));
  }

  public Optional<UnifiedLog> getLog(TopicPartition partition, boolean isFuture) {
    if (isFuture) {
      throw new NeedsInternals("a future log");
    }
    return getLog(partition);
  }

  public List<File> liveLogDirs() {
    return node.config().logDirs().stream()
        .filter(this::isLogDirOnline)
        .map(directory -> new File(directory).getAbsoluteFile())
        .toList();
  }

  public boolean isLogDirOnline(String directory) {
    return !node.internals().store().health().isOffline(Path.of(directory));
  }

  public LogCleaner cleaner() {
    return Stubs.of(LogCleaner.class, this);
  }

  public boolean awaitCleaned(TopicPartition partition, long offset, long timeoutMs)
      throws InterruptedException {
    PartitionLog log = find(partition).orElseThrow();
    Compactor compactor = node.internals().store().compactor();
    TestUtils.waitForCondition(
        () ->
            compactor.outlook(log.topicPartition()).orElseThrow().plan().firstDirtyOffset()
                >= offset,
        timeoutMs,
        partition + " was not compacted");
    return true;
  }

  public LogConfig initialDefaultConfig() {
    ConfigLookup configs = node.internals().node().cache().configs();
    Map<String, Object> values =
        new HashMap<>(configs.logSettings(ConfigurationsImage.EMPTY, Map.of()).values());
    values.put(
        "min.insync.replicas", configs.minInsyncReplicas(ConfigurationsImage.EMPTY, Map.of()));
    return new LogConfig(values);
  }
}
