package io.tidelog.cli.configs;

import io.tidelog.cli.client.BrokerAdmin;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Warns of a dead-letter topic that cannot be written. A broker accepts any name, and checks it
 * only at the first write.
 */
final class DeadLetterCheck {
  private static final String PREFIX = "errors.deadletterqueue.topic.name.prefix";
  private static final String CREATES = "errors.deadletterqueue.auto.create.topics.enable";
  private static final String ENABLE = "errors.deadletterqueue.group.enable";

  private DeadLetterCheck() {}

  /** Empty also if the user may not see the configs that decide it. */
  static Optional<String> whyUnusable(BrokerAdmin admin, String topic) {
    Config broker = null;
    try {
      int id = admin.admin().describeCluster().nodes().get().iterator().next().id();
      broker =
          describe(admin, new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(id)));
      String prefix = valueOf(broker, PREFIX);
      if (topic.startsWith("__") || !topic.startsWith(prefix)) {
        return Optional.of(
            "the name %s must begin with \"%s\" (%s), and not with \"__\""
                .formatted(topic, prefix, PREFIX));
      }
      return valueOf(describe(admin, new ConfigResource(ConfigResource.Type.TOPIC, topic)), ENABLE)
              .equals("true")
          ? Optional.empty()
          : Optional.of("the topic %s lacks %s=true".formatted(topic, ENABLE));
    } catch (ExecutionException e) {
      return e.getCause() instanceof UnknownTopicOrPartitionException
              && broker != null
              && !valueOf(broker, CREATES).equals("true")
          ? Optional.of("create the topic %s with %s=true".formatted(topic, ENABLE))
          : Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  private static Config describe(BrokerAdmin admin, ConfigResource resource)
      throws ExecutionException, InterruptedException {
    return admin.admin().describeConfigs(List.of(resource)).values().get(resource).get();
  }

  private static String valueOf(Config config, String name) {
    return Optional.ofNullable(config.get(name)).map(ConfigEntry::value).orElse("");
  }
}
