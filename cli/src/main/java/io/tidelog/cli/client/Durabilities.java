package io.tidelog.cli.client;

import static io.tidelog.config.ServerSettings.DURABILITY;

import io.tidelog.cli.terminal.Output;
import io.tidelog.config.ServerSettings;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSynonym;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the durability that is in effect. A topic's configs do not show it, because each broker has
 * its own default and a node in fsync mode overrides them. So it asks each broker, once.
 */
@NullMarked
public final class Durabilities {
  private static final String WHAT = "the durability of the brokers could not be read";
  private static final int TIMEOUT_MS = 2000;

  private final BrokerAdmin admin;
  private final Map<Integer, Optional<OfBroker>> brokers = new HashMap<>();

  private record OfBroker(String topicDefault, boolean isFsyncMode) {}

  public Durabilities(BrokerAdmin admin) {
    this.admin = admin;
  }

  /**
   * The durability of a topic's running replicas, or "mixed" if they differ. Empty if one of their
   * brokers is Kafka, does not respond, or does not let the user describe its configs.
   *
   * @param own the configs that are set on the topic
   */
  public Optional<String> of(TopicDescription topic, List<ConfigEntry> own) {
    Optional<String> wanted =
        own.stream()
            .filter(entry -> entry.name().equals(DURABILITY))
            .findFirst()
            .map(ConfigEntry::value);
    Set<String> modes = new HashSet<>();
    for (TopicPartitionInfo partition : topic.partitions()) {
      for (Node node : partition.replicas().stream().filter(each -> !each.isEmpty()).toList()) {
        if (!(broker(node).orElse(null) instanceof OfBroker(String fallback, boolean overrides))) {
          return Optional.empty();
        }
        modes.add(overrides ? "fsync" : wanted.orElse(fallback).trim());
      }
    }
    return modes.size() > 1 ? Optional.of("mixed") : modes.stream().findFirst();
  }

  /** Warns if these new configs ask for the page cache, and a broker overrides that. */
  public void warnIfOverridden(Map<String, String> configs, Output output) {
    if (!configs.getOrDefault(DURABILITY, "").trim().equals("page-cache")) {
      return;
    }
    List<Integer> overriding =
        admin
            .awaitUnless(ApiException.class, WHAT, admin.admin().describeCluster().nodes())
            .stream()
            .flatMap(Collection::stream)
            .filter(node -> broker(node).filter(OfBroker::isFsyncMode).isPresent())
            .map(Node::id)
            .sorted()
            .toList();
    if (!overriding.isEmpty()) {
      output.note(
          "warning: page-cache has no effect on the brokers %s, which are in fsync mode. Start them with tidelog.durability=page-cache to let each topic choose."
              .formatted(overriding));
    }
  }

  private Optional<OfBroker> broker(Node node) {
    return brokers.computeIfAbsent(node.id(), _ -> ask(node));
  }

  private Optional<OfBroker> ask(Node node) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.BROKER, node.idString());
    DescribeConfigsOptions options =
        new DescribeConfigsOptions().includeSynonyms(true).timeoutMs(TIMEOUT_MS);
    return admin
        .awaitUnless(
            ApiException.class,
            WHAT,
            admin.admin().describeConfigs(List.of(resource), options).values().get(resource))
        .flatMap(Durabilities::read);
  }

  /** Kafka lists the setting only if its file has it, and then hides the value. */
  private static Optional<OfBroker> read(Config configs) {
    ConfigEntry durability = configs.get(DURABILITY);
    if (durability == null || durability.value() == null) {
      return Optional.empty();
    }
    Map<String, String> atStartup = new HashMap<>();
    for (ConfigEntry entry : configs.entries()) {
      for (ConfigSynonym synonym : entry.synonyms()) {
        // The default is the broker's own, because earlier releases have another.
        if (synonym.value() != null
            && (synonym.source() == ConfigSource.STATIC_BROKER_CONFIG
                || (synonym.source() == ConfigSource.DEFAULT_CONFIG
                    && synonym.name().equals(DURABILITY)))) {
          atStartup.putIfAbsent(synonym.name(), synonym.value());
        }
      }
    }
    return Optional.of(
        new OfBroker(durability.value(), new ServerSettings(atStartup).isFsyncMode()));
  }
}
