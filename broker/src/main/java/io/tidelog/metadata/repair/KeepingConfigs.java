package io.tidelog.metadata.repair;

import io.tidelog.config.ConfigLookup;
import io.tidelog.metadata.MetadataRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Configs with which all topics but the internal ones keep every record: any lost record of the
 * metadata may have been one that kept them. Compaction is held by its lag, since the policy also
 * says whether a log may have gaps.
 */
final class KeepingConfigs {
  private static final String NEVER = Long.toString(Long.MAX_VALUE);
  private static final Map<String, String> NO_RETENTION =
      Map.of("retention.ms", "-1", "retention.bytes", "-1");
  private static final Map<String, String> NO_COMPACTION =
      Map.of("min.compaction.lag.ms", NEVER, "max.compaction.lag.ms", NEVER);

  private final List<ApiMessageAndVersion> records = new ArrayList<>();
  private final List<String> replaced = new ArrayList<>();

  KeepingConfigs(MetadataImage image) {
    for (String topic : new TreeSet<>(image.topics().topicsByName().keySet())) {
      if (!org.apache.kafka.common.internals.Topic.isInternal(topic)) {
        keep(topic, image.configs().configMapForResource(ConfigLookup.topic(topic)));
      }
    }
  }

  private void keep(String topic, Map<String, String> own) {
    Map<String, String> keeping = new TreeMap<>(NO_RETENTION);
    if (!"delete".equals(own.get("cleanup.policy"))) {
      keeping.putAll(NO_COMPACTION);
    }
    keeping.forEach(
        (config, value) -> {
          records.add(MetadataRecords.topicConfig(topic, config, value));
          if (!own.getOrDefault(config, value).equals(value)) {
            replaced.add("%s %s=%s".formatted(topic, config, own.get(config)));
          }
        });
  }

  /** What sets them. */
  List<ApiMessageAndVersion> records() {
    return records;
  }

  /** What a plan says of them. */
  String sentence() {
    return "all topics but the internal ones keep every record until their retention.ms,"
        + " retention.bytes, min.compaction.lag.ms and max.compaction.lag.ms are set again, which"
        + " replaces the defaults of the server"
        + (replaced.isEmpty() ? "" : " and " + String.join(", ", replaced));
  }
}
