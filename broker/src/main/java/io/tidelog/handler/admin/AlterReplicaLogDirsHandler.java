package io.tidelog.handler.admin;

import io.tidelog.handler.common.Background;
import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.LogDirAssignments;
import io.tidelog.replica.MetadataCache;
import io.tidelog.storage.ids.TopicPartition;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDir;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDirTopic;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirPartitionResult;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterReplicaLogDirsRequest;

/**
 * AlterReplicaLogDirs: starts moving partitions between log directories. DescribeLogDirs shows the
 * progress.
 */
final class AlterReplicaLogDirsHandler implements RequestHandler {
  private static final int MAX_NAME_CHARS = 255;
  private static final int FUTURE_DIR_SUFFIX_CHARS = 40;

  private final MetadataCache cache;
  private final LogDirAssignments logDirs;
  private final Executor background;

  /**
   * @param background runs the request, which may wait for a move that is finishing
   */
  AlterReplicaLogDirsHandler(MetadataCache cache, LogDirAssignments logDirs, Executor background) {
    this.cache = cache;
    this.logDirs = logDirs;
    this.background = background;
  }

  @Override
  public void handle(Request request, Responder responder) {
    AlterReplicaLogDirsRequestData wanted = request.body(AlterReplicaLogDirsRequest.class).data();
    Background.run(background, responder, () -> responder.complete(move(wanted)));
  }

  private AlterReplicaLogDirsResponseData move(AlterReplicaLogDirsRequestData wanted) {
    Map<String, AlterReplicaLogDirTopicResult> results = new LinkedHashMap<>();
    for (AlterReplicaLogDir directory : wanted.dirs()) {
      for (AlterReplicaLogDirTopic topic : directory.topics()) {
        AlterReplicaLogDirTopicResult result =
            results.computeIfAbsent(
                topic.name(), name -> new AlterReplicaLogDirTopicResult().setTopicName(name));
        for (int index : topic.partitions()) {
          result
              .partitions()
              .add(
                  new AlterReplicaLogDirPartitionResult()
                      .setPartitionIndex(index)
                      .setErrorCode(move(topic.name(), index, directory.path()).code()));
        }
      }
    }
    AlterReplicaLogDirsResponseData body = new AlterReplicaLogDirsResponseData();
    body.results().addAll(results.values());
    return body;
  }

  /** As in Kafka, the directory of an unknown partition is remembered until it is created. */
  private Errors move(String topic, int index, String directory) {
    if (isTooLong(topic, index)) {
      return Errors.INVALID_TOPIC_EXCEPTION;
    }
    Optional<Path> target = logDirs.directory(directory);
    if (target.isEmpty()) {
      return Errors.LOG_DIR_NOT_FOUND;
    }
    if (logDirs.isOffline(target.get())) {
      return Errors.KAFKA_STORAGE_ERROR;
    }
    if (logDirs.isCordoned(target.get())) {
      return Errors.INVALID_REPLICA_ASSIGNMENT;
    }
    PartitionLookup found = PartitionLookup.byName(cache, topic, index).orFollower();
    if (found.isUsable()) {
      logDirs.move(found.partition().topicPartition(), target.get());
    } else if (TopicPartition.problemWithTopic(topic).isEmpty() && index >= 0) {
      logDirs.place(new TopicPartition(topic, index), target.get());
    }
    return found.error() == Errors.NOT_LEADER_OR_FOLLOWER
        ? Errors.REPLICA_NOT_AVAILABLE
        : found.error();
  }

  /** The directory of the future replica has the longest name. */
  private static boolean isTooLong(String topic, int index) {
    return topic.length() + 1 + Integer.toString(index).length() + FUTURE_DIR_SUFFIX_CHARS
        > MAX_NAME_CHARS;
  }
}
