package io.tidelog.replica;

import io.tidelog.checkpoint.PendingTopics;
import io.tidelog.checkpoint.TopicId;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.controller.Controller;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.Ids;
import io.tidelog.store.LogStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the logs that the library API created into topics. The list of these logs is removed only
 * when their topics are durable, so the next startup completes an interrupted adoption.
 */
final class TopicAdoption {
  private static final Logger LOG = LoggerFactory.getLogger(TopicAdoption.class);

  /** Keeps a metadata batch below 1 MiB. */
  private static final int TOPICS_PER_BATCH = 500;

  private TopicAdoption() {}

  /** Runs after the controller is active. It may be repeated. */
  static void run(LogStore store, Disk disk, MetadataCache cache, Controller controller)
      throws IOException {
    for (Path directory : store.directories()) {
      PendingTopics file = new PendingTopics(disk, directory);
      List<Map.Entry<TopicPartition, TopicId>> pending = List.copyOf(file.read().entrySet());
      for (int from = 0; from < pending.size(); from += TOPICS_PER_BATCH) {
        adopt(
            pending.subList(from, Math.min(pending.size(), from + TOPICS_PER_BATCH)),
            cache,
            controller);
      }
      file.remove();
    }
  }

  private static void adopt(
      List<Map.Entry<TopicPartition, TopicId>> logs, MetadataCache cache, Controller controller)
      throws IOException {
    Map<String, Uuid> topics = new TreeMap<>();
    for (Map.Entry<TopicPartition, TopicId> log : logs) {
      Uuid id = Ids.uuid(log.getValue());
      String name = log.getKey().topic();
      if (cache.image().topics().getTopic(id) == null && cache.find(name).isEmpty()) {
        topics.put(name, id);
      }
    }
    controller.adoptTopics(topics);
    for (String name : topics.keySet()) {
      LOG.info(
          "Adopted the library's log {} as a topic. It keeps all records until you set its retention.ms or retention.bytes.",
          name);
    }
  }
}
