package io.tidelog.coordinator.share;

import org.apache.kafka.clients.consumer.internals.AutoOffsetResetStrategy;

/**
 * The settings in effect for the share partitions of one group.
 *
 * @param deadLetterTopic empty if the group has none, or share.version is below 2
 * @param copiesDeadLetters whether a dead letter has the record's key and value
 * @param redeliveryDelayMs the delay after the first failed delivery; 0 for none
 */
public record ShareGroupSettings(
    int lockDurationMs,
    int deliveryCountLimit,
    int maxRecordLocks,
    boolean allowsRenewal,
    boolean isReadCommitted,
    AutoOffsetResetStrategy offsetReset,
    String deadLetterTopic,
    boolean copiesDeadLetters,
    long redeliveryDelayMs,
    long maxRedeliveryDelayMs) {

  /** Of a group without configs, on a broker without settings. */
  public static final ShareGroupSettings DEFAULTS =
      new ShareGroupSettings(
          30_000, 5, 2_000, true, false, AutoOffsetResetStrategy.LATEST, "", false, 0, 300_000);
}
