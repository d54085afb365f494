package io.tidelog.bench.wire;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;

/**
 * A topic that was created for a load.
 *
 * @param port of its broker
 * @param name its name
 * @param id its id
 * @param partitions how many it has
 */
public record Topic(int port, String name, Uuid id, int partitions) {
  private static final int WAIT_MS = 300_000;

  /** Kafka refuses a request that makes more than 10,000 metadata records. */
  private static final int MOST_AT_ONCE = 5000;

  /** Creates it; all partitions are served when it returns. */
  public static Topic create(int port, String name, int partitions, Map<String, String> configs)
      throws Exception {
    NewTopic wanted =
        new NewTopic(name, Optional.of(Math.min(partitions, MOST_AT_ONCE)), Optional.empty())
            .configs(configs);
    try (Admin admin = admin(port)) {
      CreateTopicsResult created = admin.createTopics(List.of(wanted));
      Topic topic = new Topic(port, name, created.topicId(name).get(), partitions);
      for (int there = MOST_AT_ONCE; there < partitions; there += MOST_AT_ONCE) {
        NewPartitions more = NewPartitions.increaseTo(Math.min(partitions, there + MOST_AT_ONCE));
        admin.createPartitions(Map.of(name, more)).all().get();
      }
      EndOffsets.awaitServed(topic);
      return topic;
    }
  }

  /** Deletes it. */
  public void delete() throws IOException {
    try (Admin admin = admin(port)) {
      admin.deleteTopics(List.of(name)).all().toCompletionStage().toCompletableFuture().join();
    } catch (CompletionException e) {
      throw new IOException(name + " was not deleted", e);
    }
  }

  private static Admin admin(int port) {
    return Admin.create(
        Map.of(
            AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG,
            "127.0.0.1:" + port,
            AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG,
            WAIT_MS,
            AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG,
            WAIT_MS));
  }
}
