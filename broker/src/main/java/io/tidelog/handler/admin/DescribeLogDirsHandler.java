package io.tidelog.handler.admin;

import io.tidelog.disk.Disk;
import io.tidelog.handler.common.Background;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.LogDirAssignments;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.storage.store.MovingLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;

/** DescribeLogDirs: returns the partitions, size and free space of each log directory. */
final class DescribeLogDirsHandler implements RequestHandler {
  private final MetadataCache cache;
  private final LogDirAssignments logDirs;
  private final Disk disk;
  private final Executor background;

  /**
   * @param background runs the request, which queries the disk
   */
  DescribeLogDirsHandler(
      MetadataCache cache, LogDirAssignments logDirs, Disk disk, Executor background) {
    this.cache = cache;
    this.logDirs = logDirs;
    this.disk = disk;
    this.background = background;
  }

  @Override
  public void handle(Request request, Responder responder) {
    DescribeLogDirsRequest requested = request.body(DescribeLogDirsRequest.class);
    Background.run(background, responder, () -> responder.complete(describe(requested)));
  }

  private DescribeLogDirsResponseData describe(DescribeLogDirsRequest requested) {
    Map<Path, Map<String, DescribeLogDirsTopic>> held = new TreeMap<>();
    logDirs.all().forEach(path -> held.put(path, new TreeMap<>()));
    Wanted wanted = Wanted.by(requested);
    // Read first, or a move that finishes meanwhile would show only the old directory.
    Collection<MovingLog> moves = logDirs.moving();
    for (Topic topic : cache.all()) {
      for (Partition partition : topic.localPartitions()) {
        if (wanted.contains(topic.name(), partition.index())) {
          add(held.get(partition.directory().getParent()), topic, partition);
        }
      }
    }
    for (MovingLog moving : moves) {
      var partition = moving.partition();
      if (wanted.contains(partition.topic(), partition.partition())) {
        partitions(held.get(moving.directory()), partition.topic()).add(copy(moving));
      }
    }
    DescribeLogDirsResponseData body = new DescribeLogDirsResponseData();
    held.forEach((path, found) -> body.results().add(result(path, found)));
    return body;
  }

  private static void add(
      Map<String, DescribeLogDirsTopic> held, Topic topic, Partition partition) {
    partitions(held, topic.name())
        .add(
            new DescribeLogDirsPartition()
                .setPartitionIndex(partition.index())
                .setPartitionSize(partition.sizeBytes()));
  }

  private static List<DescribeLogDirsPartition> partitions(
      Map<String, DescribeLogDirsTopic> held, String topic) {
    return held.computeIfAbsent(topic, name -> new DescribeLogDirsTopic().setName(name))
        .partitions();
  }

  private static DescribeLogDirsPartition copy(MovingLog moving) {
    return new DescribeLogDirsPartition()
        .setPartitionIndex(moving.partition().partition())
        .setPartitionSize(moving.copiedBytes())
        .setOffsetLag(moving.offsetLag())
        .setIsFutureKey(true);
  }

  private DescribeLogDirsResult result(Path path, Map<String, DescribeLogDirsTopic> held) {
    DescribeLogDirsResult result =
        new DescribeLogDirsResult().setLogDir(path.toAbsolutePath().toString());
    if (logDirs.isOffline(path)) {
      return result.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
    }
    result.setTopics(List.copyOf(held.values())).setIsCordoned(logDirs.isCordoned(path));
    try {
      return result.setTotalBytes(disk.totalBytes(path)).setUsableBytes(disk.usableBytes(path));
    } catch (IOException e) {
      return result.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
    }
  }

  /** The requested partitions. */
  private record Wanted(boolean isAll, Set<TopicPartition> partitions) {
    static Wanted by(DescribeLogDirsRequest requested) {
      if (requested.isAllTopicPartitions()) {
        return new Wanted(true, Set.of());
      }
      Set<TopicPartition> partitions = new HashSet<>();
      requested
          .data()
          .topics()
          .forEach(topic ->
              topic
                  .partitions()
                  .forEach(index -> partitions.add(new TopicPartition(topic.topic(), index))));
      return new Wanted(false, partitions);
    }

    boolean contains(String topic, int partition) {
      return isAll || partitions.contains(new TopicPartition(topic, partition));
    }
  }
}
