package io.tidelog.broker.node;

import io.tidelog.broker.Broker;
import io.tidelog.broker.InvalidSettingException;
import io.tidelog.controller.Controller;
import io.tidelog.controller.NewTopic;
import io.tidelog.controller.Outcome;
import io.tidelog.replica.CombinedNode;
import io.tidelog.storage.runtime.Platform;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.internals.Topic;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the topics that a setting names, if they are missing. It never changes a topic. */
final class StartupTopics {
  static final String SETTING = "tidelog.create.topics";

  private static final Logger LOG = LoggerFactory.getLogger(Broker.class);
  private static final int MAX_TOPICS = 10_000;
  private static final int TOPICS_PER_REQUEST = 100;
  private static final long RETRY_MS = 200;
  private static final long TIMEOUT_MS = 30_000;

  private StartupTopics() {}

  /**
   * Semicolons or line breaks separate the topics if there are any, so that values can have commas.
   */
  static List<NewTopic> parse(String text) {
    Map<String, NewTopic> topics = new LinkedHashMap<>();
    for (String entry :
        text.split(text.contains(";") || text.contains("\n") ? ",?[;\n]" : ",", -1)) {
      if (!entry.isBlank()) {
        NewTopic topic = parseOne(entry.strip());
        if (topics.put(topic.name(), topic) != null || topics.size() > MAX_TOPICS) {
          throw invalid(entry, "expected each topic once, and at most " + MAX_TOPICS);
        }
      }
    }
    return List.copyOf(topics.values());
  }

  private static NewTopic parseOne(String entry) {
    String[] fields = entry.split("\\s*:\\s*", -1);
    if (!Topic.isValid(fields[0]) || fields[0].startsWith("__")) {
      throw invalid(entry, "expected the name of a topic that is not internal");
    }
    NewTopic topic = NewTopic.named(fields[0]);
    Map<String, String> configs = new LinkedHashMap<>();
    for (int i = 1; i < fields.length; i++) {
      int equals = fields[i].indexOf('=');
      if (equals > 0) {
        configs.put(fields[i].substring(0, equals), fields[i].substring(equals + 1));
      } else if (i <= 2 && fields[i].matches("[1-9][0-9]{0,5}")) {
        int count = Integer.parseInt(fields[i]);
        topic = i == 1 ? topic.withPartitions(count) : topic.withReplicationFactor(count);
      } else if (i == 3 && fields[i].matches("(compact|delete|,)+")) {
        configs.put("cleanup.policy", fields[i]);
      } else if (!fields[i].isEmpty()) {
        throw invalid(entry, "expected NAME[:PARTITIONS[:REPLICAS]][:CONFIG=VALUE]...");
      }
    }
    return topic.withConfigs(configs);
  }

  /** In a cluster it waits for enough brokers, and returns early if startup is cancelled. */
  static void create(String text, CombinedNode node, Platform platform, BrokerHooks hooks)
      throws IOException {
    List<NewTopic> missing = new ArrayList<>(parse(text));
    String reported = "";
    try {
      while (!hooks.isCancelled()) {
        missing.removeIf(topic -> node.cache().find(topic.name()).isPresent());
        if (missing.isEmpty()) {
          return;
        }
        String reason =
            attempt(
                missing.subList(0, Math.min(missing.size(), TOPICS_PER_REQUEST)), node, platform);
        if (!reason.isEmpty()) {
          if (!reason.equals(reported)) {
            LOG.info("Waiting to create the topics of {}: {}", SETTING, reason);
            hooks.waiting(reason);
            reported = reason;
          }
          pause(platform);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }

  /** Returns why to try again; empty if all were created. */
  private static String attempt(List<NewTopic> topics, CombinedNode node, Platform platform)
      throws IOException, InterruptedException {
    boolean mayWait = node.cluster().isPresent();
    List<? extends Outcome<?>> outcomes;
    try {
      outcomes =
          platform.await(
              node.control().createTopics(List.copyOf(topics), Controller.Mode.APPLY), TIMEOUT_MS);
    } catch (ExecutionException | TimeoutException e) {
      String reason =
          e.getCause() == null ? "the controller does not respond" : e.getCause().toString();
      if (mayWait) {
        return reason;
      }
      throw new IOException("Could not create the topics of " + SETTING + ": " + reason, e);
    }
    String reason = "";
    for (int i = 0; i < outcomes.size(); i++) {
      ApiException error = outcomes.get(i).error();
      if (error instanceof TopicExistsException
          || (mayWait
              && (error instanceof InvalidReplicationFactorException
                  || error instanceof RetriableException))) {
        reason = topics.get(i).name() + ": " + error.getMessage();
      } else if (error != null) {
        throw invalid(topics.get(i).name(), error.getMessage());
      }
    }
    return reason;
  }

  private static void pause(Platform platform) throws InterruptedException {
    try {
      platform.await(new CompletableFuture<Void>(), RETRY_MS);
    } catch (ExecutionException | TimeoutException over) {
      // Nothing completes that future.
    }
  }

  private static InvalidSettingException invalid(String entry, String problem) {
    return InvalidSetting.of(SETTING, entry.strip(), problem);
  }
}
