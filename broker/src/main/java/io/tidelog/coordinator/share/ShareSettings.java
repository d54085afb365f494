package io.tidelog.coordinator.share;

import io.tidelog.config.ServerSettings;
import io.tidelog.coordinator.StateWriter;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.internals.AutoOffsetResetStrategy;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Range;
import org.apache.kafka.common.config.ConfigDef.Type;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfig;
import org.apache.kafka.coordinator.share.ShareCoordinatorConfig;

/** The broker's settings for share groups, and how a group's own configs override them. */
public final class ShareSettings {
  private static final String DELAY = "tidelog.share.redelivery.delay.ms";
  private static final String MAX_DELAY = "tidelog.share.redelivery.delay.max.ms";

  /** The group configs that Kafka does not have. */
  public static final ConfigDef OWN_GROUP_CONFIGS =
      new ConfigDef()
          .define(
              DELAY,
              Type.LONG,
              ShareGroupSettings.DEFAULTS.redeliveryDelayMs(),
              Range.between(0, 3_600_000),
              Importance.MEDIUM,
              "How long a record waits after its first failed delivery. Each further one doubles the delay. 0 turns the delay off.")
          .define(
              MAX_DELAY,
              Type.LONG,
              ShareGroupSettings.DEFAULTS.maxRedeliveryDelayMs(),
              Range.between(0, 86_400_000),
              Importance.LOW,
              "The longest delay before a record is delivered again.");

  private final ServerSettings server;
  private final ShareGroupConfig groups;
  private final ShareCoordinatorConfig coordinator;

  /**
   * Loads Kafka's definitions, which takes too long for a startup.
   *
   * @throws ConfigException or IllegalArgumentException if a value is invalid
   */
  public ShareSettings(Map<String, String> given) {
    server = new ServerSettings(given);
    groups = ShareGroupConfig.fromProps(given);
    coordinator =
        new ShareCoordinatorConfig(
            new AbstractConfig(ShareCoordinatorConfig.CONFIG_DEF, given, false)) {
          @Override
          public int shareCoordinatorCachedBufferMaxBytes() {
            return StateWriter.cachedBufferBytes(super.shareCoordinatorCachedBufferMaxBytes());
          }
        };
  }

  public ShareGroupConfig groups() {
    return groups;
  }

  ShareCoordinatorConfig coordinator() {
    return coordinator;
  }

  /** What the name of a dead-letter topic must begin with. */
  String deadLetterPrefix() {
    return server.text("errors.deadletterqueue.topic.name.prefix");
  }

  boolean createsDeadLetterTopics() {
    return server.flag("errors.deadletterqueue.auto.create.topics.enable");
  }

  /**
   * As in Kafka, a value is capped by this broker's bounds, which may have changed since it was
   * set.
   *
   * @param own the configs that are set on the group
   * @param hasDeadLetters whether share.version allows them
   */
  ShareGroupSettings of(Map<String, String> own, boolean hasDeadLetters) {
    ShareGroupSettings usual = ShareGroupSettings.DEFAULTS;
    return new ShareGroupSettings(
        within(
            value(
                own,
                "share.record.lock.duration.ms",
                Integer::valueOf,
                groups.shareGroupRecordLockDurationMs()),
            groups.shareGroupMinRecordLockDurationMs(),
            groups.shareGroupMaxRecordLockDurationMs()),
        within(
            value(
                own,
                "share.delivery.count.limit",
                Integer::valueOf,
                groups.shareGroupDeliveryCountLimit()),
            groups.shareGroupMinDeliveryCountLimit(),
            groups.shareGroupMaxDeliveryCountLimit()),
        within(
            value(
                own,
                "share.partition.max.record.locks",
                Integer::valueOf,
                groups.shareGroupPartitionMaxRecordLocks()),
            groups.shareGroupMinPartitionMaxRecordLocks(),
            groups.shareGroupMaxPartitionMaxRecordLocks()),
        value(own, "share.renew.acknowledge.enable", Boolean::valueOf, usual.allowsRenewal()),
        value(own, "share.isolation.level", "read_committed"::equalsIgnoreCase, false),
        value(
            own,
            "share.auto.offset.reset",
            AutoOffsetResetStrategy::fromString,
            usual.offsetReset()),
        hasDeadLetters ? value(own, "errors.deadletterqueue.topic.name", name -> name, "") : "",
        value(own, "errors.deadletterqueue.copy.record.enable", Boolean::valueOf, false),
        value(own, DELAY, Long::valueOf, usual.redeliveryDelayMs()),
        value(own, MAX_DELAY, Long::valueOf, usual.maxRedeliveryDelayMs()));
  }

  /** A value that another version has stored may not parse, and must not stop the group. */
  private static <T> T value(
      Map<String, String> own, String name, Function<String, T> parser, T otherwise) {
    String text = own.get(name);
    try {
      return text == null ? otherwise : parser.apply(text.trim());
    } catch (IllegalArgumentException invalid) {
      return otherwise;
    }
  }

  private static int within(int value, int min, int max) {
    return Math.max(min, Math.min(max, value));
  }
}
