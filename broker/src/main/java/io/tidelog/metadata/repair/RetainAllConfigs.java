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
 * Configs that make every non-internal topic retain all records, because any lost metadata record
 * may have extended its retention. Compaction is suspended through its lag, because cleanup.policy
 * also determines whether a log may have offset gaps.
 */
final class RetainAllConfigs {
  private static final String NEVER = Long.toString(Long.MAX_VALUE);
  private static final Map<String, String> NO_RETENTION =
      Map.of("retention.ms", "-1", "retention.bytes", "-1");
  private static final Map<String, String> NO_COMPACTION =
      Map.of("min.compaction.lag.ms", NEVER, "max.compaction.lag.ms", NEVER);

  private final List<ApiMessageAndVersion> records = new ArrayList<>();
  private final List<String> replaced = new ArrayList<>();

  RetainAllConfigs(MetadataImage image) {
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
    keeping.forEach((config, value) -> {
      records.add(MetadataRecords.topicConfig(topic, config, value));
      if (!own.getOrDefault(config, value).equals(value)) {
        replaced.add("%s %s=%s".formatted(topic, config, own.get(config)));
      }
    });
  }

  List<ApiMessageAndVersion> records() {
    return records;
  }

  /** Describes the configs for the repair plan. */
  String sentence() {
    return "all topics but the internal ones keep every record until you set their retention.ms, retention.bytes, min.compaction.lag.ms and max.compaction.lag.ms again; this overrides the broker defaults"
        + (replaced.isEmpty() ? "" : " and " + String.join(", ", replaced));
  }
}
