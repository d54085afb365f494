package io.tidelog.replica;

import io.tidelog.controller.AdoptedLog;
import io.tidelog.controller.Controller;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.Ids;
import io.tidelog.storage.checkpoint.PendingTopics;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.store.LogStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.TopicImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the logs that the library API created into topics, and their options into topic configs.
 * The list of these logs is removed only when that is durable, so the next startup completes an
 * interrupted adoption.
 */
final class TopicAdoption {
  private static final Logger LOG = LoggerFactory.getLogger(TopicAdoption.class);

  /** Keeps a metadata batch below 1 MiB. */
  private static final int TOPICS_PER_BATCH = 200;

  private final LogStore store;
  private final Disk disk;

  /** The configs that the metadata does not have yet, by topic. */
  private final Map<String, Map<String, String>> options;

  TopicAdoption(LogStore store, Disk disk) throws IOException {
    this.store = store;
    this.disk = disk;
    this.options =
        new ConcurrentHashMap<>(
            PendingTopics.topicConfigs(
                disk, store.directories(), damage -> LOG.warn("{}", damage.getMessage())));
  }

  /**
   * The configs that a topic's logs go by. A full disk postpones the adoption, but no retention.
   */
  Map<String, String> withOptions(String topic, Map<String, String> stored) {
    Map<String, String> configs = new HashMap<>(stored);
    configs.putAll(options.getOrDefault(topic, Map.of()));
    return configs;
  }

  /** Runs after the controller is active. It may be repeated. */
  void run(MetadataCache cache, Controller controller) throws IOException {
    List<AdoptedLog> logs = new ArrayList<>();
    for (Map.Entry<String, Map<String, String>> log : new TreeMap<>(options).entrySet()) {
      TopicImage topic = cache.image().topics().getTopic(log.getKey());
      if (topic != null) {
        logs.add(new AdoptedLog(topic.name(), topic.id(), log.getValue()));
      }
    }
    for (Path directory : store.directories()) {
      for (Map.Entry<TopicPartition, TopicId> log :
          new PendingTopics(disk, directory).read().entrySet()) {
        Uuid id = Ids.uuid(log.getValue());
        String name = log.getKey().topic();
        if (cache.image().topics().getTopic(id) == null && cache.find(name).isEmpty()) {
          logs.add(new AdoptedLog(name, id, withOptions(name, PendingTopics.KEEP_ALL)));
        }
      }
    }
    for (int from = 0; from < logs.size(); from += TOPICS_PER_BATCH) {
      controller.adoptTopics(logs.subList(from, Math.min(logs.size(), from + TOPICS_PER_BATCH)));
    }
    logs.forEach(this::report);
    for (Path directory : store.directories()) {
      new PendingTopics(disk, directory).remove();
    }
    options.clear();
  }

  private void report(AdoptedLog log) {
    if (options.containsKey(log.name())) {
      LOG.info("The library's log {} is a topic with its options: {}", log.name(), log.configs());
    } else {
      LOG.info(
          "Adopted the library's log {} as a topic. It keeps all records until you set its retention.ms or retention.bytes.",
          log.name());
    }
  }
}
