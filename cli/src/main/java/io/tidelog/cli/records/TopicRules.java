package io.tidelog.cli.records;

import static org.apache.kafka.common.config.TopicConfig.CLEANUP_POLICY_COMPACT;
import static org.apache.kafka.common.config.TopicConfig.CLEANUP_POLICY_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.CLEANUP_POLICY_DELETE;
import static org.apache.kafka.common.config.TopicConfig.MAX_MESSAGE_BYTES_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.RETENTION_MS_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.SEGMENT_MS_CONFIG;

import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.jspecify.annotations.NullMarked;

/** Which records a topic takes and keeps. A config that the user may not read forbids nothing. */
@NullMarked
final class TopicRules {
  static final ConfigEntry NO_EXPIRY = new ConfigEntry(RETENTION_MS_CONFIG, "-1");

  private final String topic;
  private final Config config;
  private final boolean needsKey;
  private final boolean replacesTimestamps;
  private final long retentionMs;
  private final long segmentMs;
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
    this.segmentMs = limitMs(SEGMENT_MS_CONFIG);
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

  TopicRules withoutExpiry() {
    Stream<ConfigEntry> others =
        config.entries().stream().filter(entry -> !entry.name().equals(NO_EXPIRY.name()));
    return new TopicRules(topic, new Config(Stream.concat(others, Stream.of(NO_EXPIRY)).toList()));
  }

  /** Whether only a newer record in the same segment would keep a record with this timestamp. */
  boolean isExpired(long timestamp, long nowMs) {
    return !replacesTimestamps && nowMs - timestamp > retentionMs;
  }

  /**
   * Why the topic would replace this timestamp, reject its record, or soon delete it.
   *
   * @param isCopy whether to accept what a topic with the same configs can have. Its oldest segment
   *     has expired records, and it has replaced the timestamps already.
   */
  Optional<String> objectionTo(long timestamp, long nowMs, boolean isCopy) {
    if (replacesTimestamps) {
      return isCopy
          ? Optional.empty()
          : objection(timestamp, "replace", MESSAGE_TIMESTAMP_TYPE_CONFIG, "CreateTime");
    } else if (timestamp - nowMs > maxAheadMs) {
      return objection(timestamp, "reject", MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG, "MS");
    } else if (nowMs - timestamp > maxBehindMs) {
      return objection(timestamp, "reject", MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG, "MS");
    }
    boolean maySurvive = isCopy && nowMs - timestamp <= (double) retentionMs + segmentMs;
    return maySurvive ? Optional.empty() : expiryOf(timestamp, nowMs);
  }

  Optional<String> expiryOf(long timestamp, long nowMs) {
    return isExpired(timestamp, nowMs)
        ? objection(timestamp, "treat as expired and delete", NO_EXPIRY.name(), NO_EXPIRY.value())
        : Optional.empty();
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
