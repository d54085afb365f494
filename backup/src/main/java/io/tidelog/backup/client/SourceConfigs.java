package io.tidelog.backup.client;

import io.tidelog.config.Printable;
import io.tidelog.config.TopicConfigs;
import io.tidelog.storage.checkpoint.PendingTopics;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** The configs that the copies of topics get. */
final class SourceConfigs {
  private static final int TOPICS_AT_ONCE = 500;
  private static final String POLICY = "cleanup.policy";
  private static final String UNLIMITED = Long.toString(Long.MAX_VALUE);

  /** Before Kafka 4.0, it stands for both of the next. */
  private static final String TIMESTAMP_DIFFERENCE = "message.timestamp.difference.max.ms";

  private static final List<String> TIMESTAMP_LIMITS =
      List.of("message.timestamp.before.max.ms", "message.timestamp.after.max.ms");

  /** They decide which records a topic takes and keeps, so a broker's default is copied too. */
  private static final Pattern INHERITED =
      Pattern.compile(
          "cleanup\\.policy|(delete\\.)?retention\\.(ms|bytes)|(min|max)\\.compaction\\.lag\\.ms"
              + "|min\\.cleanable\\.dirty\\.ratio|message\\.timestamp\\..*|max\\.message\\.bytes|segment\\.(ms|bytes)");

  /** Copied like those, but only if the broker sets them. */
  private static final Set<String> INHERITED_IF_SET =
      Set.of("compression.type", "tidelog.retention.clock");

  private static final Pattern TIERING = Pattern.compile("(remote|local)\\..*");

  /** Lacks the topics whose configs are unknown. */
  private final Map<String, Map<String, String>> known = new HashMap<>();

  SourceConfigs(SourceCluster cluster, Set<String> topics, Notes omissions) throws SourceException {
    List<DescribeConfigsResource> all =
        topics.stream()
            .map(name ->
                new DescribeConfigsResource()
                    .setResourceType(ConfigResource.Type.TOPIC.id())
                    .setResourceName(name)
                    .setConfigurationKeys(null))
            .toList();
    for (int from = 0; from < all.size(); from += TOPICS_AT_ONCE) {
      var request =
          new DescribeConfigsRequestData()
              .setResources(all.subList(from, Math.min(all.size(), from + TOPICS_AT_ONCE)));
      for (DescribeConfigsResult topic : describe(cluster, request)) {
        try {
          SourceException.check(
              topic.errorCode(), "the configs of " + Printable.of(topic.resourceName()));
          known.put(topic.resourceName(), usable(topic, omissions));
        } catch (SourceException e) {
          e.reasonToOmit();
        }
      }
    }
    known.values().removeIf(configs -> !configs.containsKey(POLICY));
    for (String topic : topics) {
      if (!known.containsKey(topic)) {
        omissions.addUnreadable(
            "The configs of these topics could not be read, which needs DescribeConfigs. Their copies have neither retention nor compaction",
            topic);
      }
    }
  }

  private static List<DescribeConfigsResult> describe(
      SourceCluster cluster, DescribeConfigsRequestData request) throws SourceException {
    try {
      return cluster
          .askAny(new DescribeConfigsRequest.Builder(request), DescribeConfigsResponse.class)
          .data()
          .results();
    } catch (SourceException e) {
      e.reasonToOmit();
      return List.of();
    }
  }

  private static Map<String, String> usable(DescribeConfigsResult topic, Notes omissions) {
    Map<String, String> given = new TreeMap<>();
    for (var config : topic.configs()) {
      boolean isOwn = config.configSource() == ConfigSource.TOPIC_CONFIG.id();
      boolean isSet = config.configSource() != ConfigSource.DEFAULT_CONFIG.id();
      if (isOwn
          || INHERITED.matcher(config.name()).matches()
          || (isSet && INHERITED_IF_SET.contains(config.name()))) {
        given.put(config.name(), config.value());
      }
    }
    String difference = given.remove(TIMESTAMP_DIFFERENCE);
    for (String limit : TIMESTAMP_LIMITS) {
      if (difference != null && UNLIMITED.equals(given.getOrDefault(limit, UNLIMITED))) {
        given.put(limit, difference);
      }
    }
    Map<String, String> usable = new TreeMap<>();
    given.forEach((name, value) -> {
      if (value != null && !TIERING.matcher(name).matches() && TopicConfigs.isValid(name, value)) {
        usable.put(name, value.strip());
      } else {
        omissions.add(
            "The config %s=%s does not apply to the copy, and is dropped from"
                .formatted(name, value),
            topic.resourceName());
      }
    });
    return usable;
  }

  boolean isKnown(String topic) {
    return known.containsKey(topic);
  }

  /** A retention that is unknown is unlimited. */
  Map<String, String> of(String topic, boolean keepsRetention) {
    Map<String, String> configs = new TreeMap<>(known.getOrDefault(topic, Map.of()));
    if (!keepsRetention) {
      configs.keySet().removeAll(Set.of("retention.ms", "retention.bytes"));
    }
    PendingTopics.KEEP_ALL.forEach(configs::putIfAbsent);
    return configs;
  }

  /** How long tombstones are certain to stay; empty if the topic is known not to be compacted. */
  OptionalLong deleteRetentionMs(String topic) {
    Map<String, String> configs = known.getOrDefault(topic, Map.of(POLICY, "compact"));
    return configs.get(POLICY).contains("compact")
        ? OptionalLong.of(Long.parseLong(configs.getOrDefault("delete.retention.ms", "0")))
        : OptionalLong.empty();
  }
}
