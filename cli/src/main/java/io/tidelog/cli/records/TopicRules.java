package io.tidelog.cli.records;

import static org.apache.kafka.common.config.TopicConfig.CLEANUP_POLICY_COMPACT;
import static org.apache.kafka.common.config.TopicConfig.CLEANUP_POLICY_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.CLEANUP_POLICY_DELETE;
import static org.apache.kafka.common.config.TopicConfig.MAX_MESSAGE_BYTES_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.RETENTION_MS_CONFIG;

import java.time.Instant;
import java.util.Optional;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.jspecify.annotations.NullMarked;

/** Which records a topic takes and keeps. A config that the user may not read forbids nothing. */
@NullMarked
final class TopicRules {
  private final String topic;
  private final Config config;
  private final boolean needsKey;
  private final boolean replacesTimestamps;
  private final long retentionMs;
  private final long maxBehindMs;
  private final long maxAheadMs;

  TopicRules(String topic, Config config) {
    this.topic = topic;
    this.config = config;
    String policy = value(CLEANUP_POLICY_CONFIG).orElse("");
    boolean expiresByTimestamp =
        policy.contains(CLEANUP_POLICY_DELETE)
            && !value("tidelog.retention.clock").orElse("").equals("append");
    this.needsKey = policy.contains(CLEANUP_POLICY_COMPACT);
    this.replacesTimestamps =
        value(MESSAGE_TIMESTAMP_TYPE_CONFIG).orElse("").equals("LogAppendTime");
    this.retentionMs = expiresByTimestamp ? limitMs(RETENTION_MS_CONFIG) : Long.MAX_VALUE;
    this.maxBehindMs = limitMs(MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG);
    this.maxAheadMs = limitMs(MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG);
  }

  private Optional<String> value(String name) {
    return Optional.ofNullable(config.get(name)).map(ConfigEntry::value);
  }

  private long limitMs(String name) {
    return value(name).map(Long::valueOf).filter(ms -> ms >= 0).orElse(Long.MAX_VALUE);
  }

  Optional<Integer> maxBatchBytes() {
    return value(MAX_MESSAGE_BYTES_CONFIG).map(Integer::valueOf);
  }

  boolean needsKey() {
    return needsKey;
  }

  /** Why the topic would replace this timestamp, reject its record, or soon delete it. */
  Optional<String> objectionTo(long timestamp, long nowMs) {
    if (replacesTimestamps) {
      return objection(timestamp, "replace", MESSAGE_TIMESTAMP_TYPE_CONFIG, "CreateTime");
    } else if (timestamp - nowMs > maxAheadMs) {
      return objection(timestamp, "reject", MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG, "MS");
    } else if (nowMs - timestamp > maxBehindMs) {
      return objection(timestamp, "reject", MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG, "MS");
    } else if (nowMs - timestamp > retentionMs) {
      return objection(timestamp, "treat as expired and delete", RETENTION_MS_CONFIG, "-1");
    }
    return Optional.empty();
  }

  private Optional<String> objection(long timestamp, String effect, String name, String remedy) {
    return Optional.of(
        "has the timestamp %s, which %s would %s, because its %s is %s (use `tidelog topics alter %s --config %s=%s`, or --raw to send it anyway)"
            .formatted(
                Instant.ofEpochMilli(timestamp),
                topic,
                effect,
                name,
                value(name).orElseThrow(),
                topic,
                name,
                remedy));
  }
}
